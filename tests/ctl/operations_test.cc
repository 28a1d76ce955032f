// Changes to Topics, Channels and dead letters on several owners.
#include "core/wire/proxy_status.h"
#include "tests/ctl/cluster.h"
#include "tests/support/backup.h"

namespace rq::ctl::test {
namespace {

using Operations = ThreeBrokers;

TEST_F(Operations, PauseReachesEveryOwnerOnEveryWay) {
  tokens.admin = "the admin";
  for (const std::string& way : {std::string(), std::string(" --direct"), by_address()}) {
    EXPECT_EQ(must("channel pause orders billing" + way), "paused Channel orders/billing on 3 of 3 Brokers\n");
    const std::string paused = must("topics orders");
    for (const char* name : {"rustqueue-0", "rustqueue-1", "rustqueue-2"})
      EXPECT_TRUE(has(paused, std::string("billing\t") + name + "\t0\t-\t0\t0\t0\t0\ttrue\t0\t-\n")) << paused;
    must("channel unpause orders billing" + way);
    EXPECT_FALSE(has(must("topics orders"), "true"));
  }
  EXPECT_EQ(run("channel pause orders biling").err, "Error: no Broker has the Channel orders/biling\n");
}

TEST_F(Operations, ADestructiveCommandStatesItsImpactAndAsks) {
  publish_everywhere("orders", 5);
  input = "yes\n";
  const Result unattended = run("topic empty orders");
  EXPECT_EQ(unattended.status, 1);
  EXPECT_EQ(unattended.err,
            "This discards 30 unfinished messages in 2 Channels (billing, shipping) of the Topic orders on 3 Brokers.\n"
            "Error: nothing was changed; there is no terminal to ask on, so confirm with --yes\n");
  typed = "\n";
  EXPECT_TRUE(run("channel delete orders billing").err.ends_with("Continue? [y/N] Error: cancelled; nothing was changed\n"));
  EXPECT_EQ(depth("orders billing"), 15);
  typed = "Y\n";
  EXPECT_EQ(must("channel empty orders billing"), "emptied Channel orders/billing on 3 of 3 Brokers, where it had 15 messages\n");
  EXPECT_EQ(depth("orders billing"), 0);
  EXPECT_EQ(depth("orders shipping"), 15);
  EXPECT_EQ(input, "yes\n");
}

TEST_F(Operations, ATopicIsEmptiedWithOrWithoutChannelsAndDeleted) {
  publish_everywhere("orders", 2);
  publish(*brokers[1], "ordres", 4);
  EXPECT_TRUE(has(run("topic empty orders --yes --up-to other=0001000000000001").err, "--up-to names none of these Brokers"));
  must("topic empty orders --yes");
  EXPECT_EQ(depth("orders billing") + depth("orders shipping"), 0);
  EXPECT_EQ(must("topic empty ordres --yes"),
            "emptied Topic ordres on 1 of 3 Brokers (the others had nothing to do), where it had 4 messages\n");
  EXPECT_EQ(depth("ordres"), 0);
  EXPECT_TRUE(has(run("topic delete orders --yes").err, "A client that still uses this name creates it again."));
  EXPECT_EQ(run("topics orders").status, 1);
  EXPECT_EQ(must("topic delete orders --yes"), "no Broker has the Topic orders\n");
}

TEST_F(Operations, AResumedCommandLeavesTheNewMessagesOfARestoredBrokerAlone) {
  sim::BrokerProcess& broker = *brokers[0];
  broker.kill();
  const sim::Backup backup(broker.process().disk());
  restart(broker);
  const auto publish_both = [&](int count) {
    for (const char* topic : {"orders", "orders.billing.DLQ"}) publish(broker, topic, count);
  };
  std::vector<std::string> resumes;
  for (const std::string command : {"channel empty", "dead-letters redrive", "dead-letters purge"}) {
    publish_both(command.ends_with("redrive") ? 1'001 : 2);  // A smaller one does not print its tails.
    const std::string line = command + " orders billing --yes", said = run(line).err;
    const std::size_t at = said.find(" --up-to ");
    ASSERT_NE(at, said.npos) << said;
    std::string up_to = said.substr(at, said.find('\n', at) - at);
    std::erase(up_to, '\'');
    resumes.push_back(line + up_to);
  }
  broker.kill();
  backup.restore();
  restart(broker);
  publish_both(10);
  for (const std::string& line : resumes) EXPECT_TRUE(has(run(line).err, "restored or replaced")) << line;
  EXPECT_EQ(depth("orders billing"), 10);
  EXPECT_EQ(depth("orders.billing.DLQ"), 10);
}

TEST_F(Operations, ATtlHoldsOnEveryBroker) {
  EXPECT_EQ(must("topic create prices --ttl 30s"), "created Topic prices with a TTL of 30s on 3 of 3 Brokers\n");
  add_broker("rustqueue-3");
  must("channel create prices archive");  // brings the Topic to the new Broker
  publish_everywhere("prices", 2);
  EXPECT_EQ(depth("prices archive"), 8);
  world.run_for(40 * kSecond);
  EXPECT_EQ(depth("prices archive"), 0);

  publish_everywhere("prices", 2);
  must("topic configure prices --ttl 1h");
  EXPECT_TRUE(
      run("topic configure prices --ttl 5s").err.starts_with("The Topic prices has 8 unfinished messages. Those older than 5s"));
  must("topic configure prices --reliable --broker 0");
  EXPECT_TRUE(has(run("topic create prices").err, "different delivery policies"));
  EXPECT_EQ(run("topic configure prcies --ttl 5s").status, 1);
}

TEST_F(Operations, AnUnreachableOwnerIsReportedOrWaitedFor) {
  brokers[1]->kill();
  const Result partly = run("topic pause orders -o json");
  EXPECT_EQ(partly.status, 1);
  const kube::Json report = boost::json::parse(partly.out);
  EXPECT_EQ(kube::text_at(kube::list_at(report, {"brokers"}).at(1), {"result"}), "failed");
  EXPECT_EQ(kube::text_at(report, {"resume"}), "rustqueuectl topic pause orders -o json");
  world.at(20 * kSecond, [&] { brokers[1]->boot(); });
  const Result waited = run("topic pause orders --wait");
  EXPECT_EQ(waited.out, "paused Topic orders on 3 of 3 Brokers\n");
  EXPECT_TRUE(waited.err.starts_with("waiting for rustqueue-1")) << waited.err;

  set_status("rustqueues", "rustqueue", R"({"desiredBrokers":3})");
  drop("pods", "rustqueue-2");
  EXPECT_TRUE(run("topic unpause orders").err.starts_with("rustqueue-2: its Pod does not exist\n"));
  world.at(20 * kSecond, [&] { put_pod("rustqueue-2", brokers[2]->process().ip()); });
  EXPECT_EQ(must("topic unpause orders --wait=1m"), "unpaused Topic orders on 3 of 3 Brokers\n");
}

TEST_F(Operations, AMessageBecomesADeadLetterAndReturnsToItsChannelOnly) {
  publish_everywhere("orders", 2);
  const kube::Json page = boost::json::parse(must("peek orders billing -o json"));
  const std::string id(kube::text_at(kube::list_at(page, {"messages"}).at(3), {"id"}));
  EXPECT_EQ(must("dead-letters move orders billing " + id), "moved 1 message of Channel orders/billing to its dead letters\n");
  EXPECT_TRUE(has(run("dead-letters move orders billing " + id).err, "no Broker has an unfinished message " + id));
  EXPECT_EQ(depth("orders billing"), 5);
  EXPECT_EQ(lines_of(must("dead-letters list orders billing")), 2u);
  EXPECT_EQ(must("dead-letters redrive orders billing"),
            "redrove 1 dead letter to Channel orders/billing on 1 of 3 Brokers (the others had nothing to do)\n");
  EXPECT_EQ(depth("orders billing"), 6);
  EXPECT_EQ(depth("orders shipping"), 6);

  publish_everywhere("orders.billing.DLQ", 3);
  EXPECT_TRUE(run("dead-letters purge orders billing").err.starts_with("This discards 9 dead letters"));
  EXPECT_EQ(must("dead-letters purge orders billing -y"), "purged 9 dead letters of Channel orders/billing on 3 of 3 Brokers\n");
  EXPECT_EQ(must("dead-letters list orders billing --raw"), "");
  for (const char* verb : {"list", "redrive", "purge"})
    EXPECT_TRUE(has(run(std::string("dead-letters ") + verb + " orders biling").err, "no Broker has the Channel orders/biling"))
        << verb;
}

TEST_F(Operations, DoctorSuggestsACommandThatFixesTheFinding) {
  tokens.admin = "the admin";
  EXPECT_EQ(run_words({"doctor"}, true).out, "No problems found on 3 Brokers.\n");
  publish_everywhere("orders.billing.DLQ", 3);
  must("drain " + address(1) + " enable --freeze" + by_address());
  const Result sick = run("doctor -o json" + by_address());
  EXPECT_EQ(sick.status, 1);
  const kube::Json report = boost::json::parse(sick.out);
  ASSERT_EQ(kube::list_at(report, {"findings"}).size(), 2u) << sick.out;
  for (const kube::Json& finding : kube::list_at(report, {"findings"}))
    must(std::string(kube::text_at(finding, {"fix"}).substr(std::string_view("rustqueuectl ").size())));
  EXPECT_EQ(depth("orders billing"), 0);  // The command for dead letters only lists them.
  must("dead-letters redrive orders billing");
  must("doctor");
}

TEST_F(Operations, DoctorSaysWhomTheProxiesAvoidAndWhatTheyLack) {
  const auto proxy = [&](const std::string& name, const std::string& document) {
    return add_web_pod(name, sim::WebServer::document(document)).process().ip();
  };
  const std::string sick =
      proxy("sick", wire::proxy_status_json(
                        {2, true, 30, {"b3"}, {{2, "b2", "b2", 4151, "slow", "", 9}, {3, "b3", "b3", 4151, "refused", "", 1}}}));
  const Result result = run("doctor --proxies " + sick + "," + sick + ":1" + by_address());
  for (const std::string& finding : {"broker_avoided\t" + address(1), std::string("proxy_unreachable"),
                                     std::string("proxy_without_discovery"), std::string("proxy_without_dns")})
    EXPECT_TRUE(has(result.out, finding)) << result.out;
  EXPECT_TRUE(has(result.err, "found 4 problems")) << result.err;
  EXPECT_TRUE(has(result.out, "warning\tproxy_unreachable") && !has(result.err, "No proxy was checked")) << result.out;
  EXPECT_TRUE(has(run("doctor --proxies " + sick + ":1" + by_address()).out, "critical\tproxy_unreachable"));
  const Result none = run("doctor" + by_address());
  EXPECT_TRUE(none.status == 0 && has(none.err, "No proxy was checked") && has(none.err, "--proxies")) << none.err;
  const Result other = run("doctor --proxies " + address(0) + by_address());
  EXPECT_TRUE(other.status == 0 && has(other.err, "1 of the proxies is unknown")) << other.err;
  EXPECT_EQ(run("doctor --proxies " + sick).status, 2);
}

}  // namespace
}  // namespace rq::ctl::test
