// Commands that ask every Broker.
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

using Fleet = Cluster;

const std::string kDenied = sim::WebServer::status(401, R"({"message":"E_UNAUTHORIZED"})");
const std::string kStats = sim::WebServer::document(R"({"complete":true,"node_id":1,"topics":[]})");

// CTL-13
TEST_F(Fleet, EachBrokerIsOneLine) {
  for (const char* name : {"rustqueue-0", "rustqueue-1", "rustqueue-2"}) add_broker(name);
  const Result all = run("stats");
  EXPECT_EQ(all.status, 0);
  EXPECT_EQ(all.err, "");
  EXPECT_EQ(lines_of(all.out), 3u);
  EXPECT_TRUE(all.out.starts_with("rustqueue-0\t{\"complete\":true,")) << all.out;

  put_pod("rustqueue-1", "");
  const Result without_address = run("stats");
  EXPECT_EQ(without_address.status, 1);
  EXPECT_EQ(lines_of(without_address.out), 2u);
  EXPECT_EQ(without_address.err, "rustqueue-1: has no address yet: Running\n");

  drop("pods", "rustqueue-1");
  add_web_pod("rustqueue-3", kDenied);
  const Result denied = run("stats");
  EXPECT_EQ(denied.status, 1);
  EXPECT_EQ(lines_of(denied.out), 2u);
  EXPECT_EQ(denied.err, "rustqueue-3: 401 E_UNAUTHORIZED\n");
  const kube::Json json = boost::json::parse(run("stats -o json").out);
  EXPECT_EQ(kube::text_at(json.as_array().at(2), {"error"}), "401 E_UNAUTHORIZED");
}

TEST_F(Fleet, NoBrokersAreNoFailure) {
  const Result none = run("stats");
  EXPECT_EQ(none.status, 0);
  EXPECT_EQ(none.out, "");
}

// CTL-14
TEST_F(Fleet, ScrubShowsTheAdminTokenAndStatsTheRegistryToken) {
  sim::WebServer& pod = add_web_pod("rustqueue-0", kStats);
  EXPECT_EQ(run("stats").status, 0);
  ASSERT_EQ(pod.heads.size(), 1u);
  EXPECT_TRUE(pod.heads[0].starts_with("GET /v1/stats "));
  EXPECT_NE(pod.heads[0].find("Authorization: Bearer the registry\r\n"), std::string::npos);
  EXPECT_EQ(run("scrub").status, 0);
  EXPECT_TRUE(pod.heads[1].starts_with("POST /v1/storage/scrub "));
  EXPECT_NE(pod.heads[1].find("Authorization: Bearer the admin\r\n"), std::string::npos);
}

TEST_F(Fleet, PubShowsTheAdminTokenOnlyUnderTheKodoProfile) {
  sim::WebServer& pod = add_web_pod("rustqueue-0", sim::WebServer::document("OK"));
  EXPECT_EQ(run("pub orders hello").status, 0);
  ASSERT_FALSE(pod.heads.empty());
  EXPECT_EQ(pod.heads.back().find("Authorization"), std::string::npos);
  put("rustqueues", "rustqueue", R"({"spec":{"image":"i","kodoCompatibility":{"enabled":true}}})");
  EXPECT_EQ(run("pub orders hello").status, 0);
  EXPECT_NE(pod.heads.back().find("Authorization: Bearer the admin\r\n"), std::string::npos);
}

// CTL-14
TEST_F(Fleet, AnotherSecretIsFoundByItsName) {
  sim::BrokerProcess& broker = add_broker("rustqueue-0");
  publish(broker, "orders", 3);
  const Result checked = run("scrub");
  EXPECT_EQ(checked.status, 0) << checked.err;
  EXPECT_TRUE(checked.out.starts_with("rustqueue-0\t{\"status\":\"ok\",\"records_checked\":")) << checked.out;
  put("rustqueues", "rustqueue", R"({"spec":{"image":"i","registrySecretName":"own"}})");
  put_secret("own", {{"admin-token", " the admin\n"}});  // as an editor leaves it
  EXPECT_EQ(run("scrub").status, 0);
  const std::uint64_t before = api.requests();
  const Result missing = run("stats");
  EXPECT_EQ(missing.status, 1);
  EXPECT_EQ(missing.err, "Error: Secret \"own\" has no usable registry-token\n");
  EXPECT_EQ(api.requests(), before + 2);  // the object and its Secret: no Pod was looked for
  put_secret("own", {{"admin-token", "wrong"}});
  const Result refused = run("scrub");
  EXPECT_EQ(refused.status, 1);
  EXPECT_TRUE(refused.err.starts_with("rustqueue-0: 401 ")) << refused.err;
}

TEST_F(Fleet, ALongScrubIsWaitedFor) {
  sim::WebServer& pod = add_web_pod("rustqueue-0", sim::WebServer::document(R"({"status":"ok","records_checked":9})"));
  pod.late_ns = [] { return 1'800 * kSecond; };
  const Result checked = run_words({"scrub"}, true);
  EXPECT_EQ(checked.status, 0);
  EXPECT_NE(checked.err.find("after 30s, still waiting for rustqueue-0\n"), std::string::npos) << checked.err;
  EXPECT_EQ(run("stats").status, 1);  // an answer that takes 30 s at most
}

// CTL-15
TEST_F(Fleet, ARedirectIsAFailure) {
  add_web_pod("rustqueue-0", "HTTP/1.1 302 Found\r\nLocation: http://elsewhere/\r\nContent-Length: 0\r\n\r\n");
  const Result moved = run("stats");
  EXPECT_EQ(moved.status, 1);
  EXPECT_EQ(moved.err, "rustqueue-0: 302: unexpected redirect; Brokers never redirect\n");
}

// CTL-15
TEST_F(Fleet, AnIpv6AddressHasBrackets) {
  put_pod("rustqueue-0", "fd00::7");
  const Result asked = run("stats --direct");
  EXPECT_EQ(asked.status, 1);
  EXPECT_TRUE(asked.err.starts_with("rustqueue-0: [fd00::7]:4151: ")) << asked.err;
}

TEST_F(Fleet, OutsideAPodTheApiServerComesFirst) {
  sim::WebServer& pod = add_web_pod("rustqueue-0", kStats);
  out_of_reach = {"rustqueue-0"};
  const Instant before = world.now();
  const Result found = run("stats");
  EXPECT_EQ(found.status, 0) << found.err;
  EXPECT_LT(world.now() - before, kSecond);
  ASSERT_EQ(pod.heads.size(), 1u);
  EXPECT_TRUE(has(pod.heads[0], "Authorization: Bearer the registry\r\n"));
}

TEST_F(Fleet, EitherWayStandsInForTheOther) {
  for (const char* name : {"rustqueue-0", "rustqueue-1"}) add_broker(name);
  in_pod = true;
  const std::uint64_t before = api.requests();
  EXPECT_EQ(run("stats").status, 0);
  EXPECT_EQ(api.requests(), before + 3);  // the object, its Secret and its Pods
  out_of_reach = {"rustqueue-0", "rustqueue-1"};
  EXPECT_EQ(run("scrub").status, 0);
  const Result refused = run("stats --direct");
  EXPECT_EQ(refused.status, 1);
  EXPECT_EQ(lines_of(refused.err), 2u);

  in_pod = false;
  out_of_reach.clear();
  world.partition("api", "rustqueue-1");
  EXPECT_EQ(run("stats").status, 0);
  const Result dropped = run("stats --proxied");
  EXPECT_EQ(dropped.status, 1);
  EXPECT_TRUE(dropped.err.starts_with("rustqueue-1: through the API server: ")) << dropped.err;
}

TEST_F(Fleet, TheRuntimesErrorForAClosedPortIsShown) {
  sim::WebServer closed(world, world.make_disk("rustqueue-0"), "rustqueue-0", "0.0.0.0:80");
  closed.start();
  put_pod("rustqueue-0", closed.process().ip());
  const Result result = run("stats --proxied");
  EXPECT_EQ(result.status, 1);
  EXPECT_TRUE(has(result.err, "error forwarding port 4151") && has(result.err, "refused")) << result.err;
}

// A Pod IP may lead to any host of the network that the program runs in.
TEST_F(Fleet, AStrangerAtAPodsAddressGetsNoToken) {
  sim::WebServer& printer = add_web_pod("rustqueue-0", sim::WebServer::document("{}"));
  sim::WebServer& staging =
      add_web_pod("rustqueue-1",
                  sim::WebServer::document(R"({"node_id":2,"broadcast_address":"rustqueue-1.rustqueue-brokers.staging.svc"})"));
  const Result refused = run("scrub --direct");
  EXPECT_EQ(refused.status, 1);
  EXPECT_TRUE(has(refused.err, ":4151: this is not a RustQueue Broker\n")) << refused.err;
  EXPECT_TRUE(has(refused.err, ":4151: the Broker there is \"rustqueue-1.rustqueue-brokers.staging.svc\"\n")) << refused.err;
  for (const sim::WebServer* stranger : {&printer, &staging}) {
    ASSERT_EQ(stranger->heads.size(), 1u);
    EXPECT_TRUE(stranger->heads[0].starts_with("GET /info ") && !has(stranger->heads[0], "the admin")) << stranger->heads[0];
  }
}

TEST_F(Fleet, TheProxyIsNotTakenForABroker) {
  sim::WebServer& proxy = add_web_pod("proxy", sim::WebServer::document(R"({"status":"ready","brokers":3})"));
  const Result refused = run("channel pause orders billing --brokers " + proxy.process().ip());
  EXPECT_EQ(refused.status, 1);
  EXPECT_TRUE(has(refused.err, "this is the proxy or discovery, not a Broker")) << refused.err;
  EXPECT_EQ(proxy.heads.size(), 1u);
}

TEST_F(Fleet, ABrokerThatDiscoveryHasLostIsReported) {
  const std::string ip = add_broker("rustqueue-0").process().ip();
  sim::WebServer& discovery =
      add_web_pod("discovery", sim::WebServer::document(R"({"expected":2,"producers":[{"broadcast_address":")" + ip +
                                                        R"(","http_port":4151,"node_id":1}]})"));
  tokens.admin = "the admin";
  const Result partly = run("topic create orders --lookup " + ip + ":1," + discovery.process().ip() + ":4151");
  EXPECT_EQ(partly.status, 1);
  EXPECT_EQ(partly.out, "created Topic orders on 1 of 2 Brokers\n");
  EXPECT_TRUE(has(partly.err, "unlisted-1: discovery expects 2 Brokers, but reaches only 1\n")) << partly.err;
}

TEST_F(Fleet, TheTokenOfTheLocalScriptsStaysOnThisMachine) {
  const std::string ip = add_broker("rustqueue-0").process().ip();
  tokens.local_admin = "the admin";
  const Result refused = run("topic create orders --brokers " + ip);
  EXPECT_EQ(refused.status, 1);
  EXPECT_TRUE(has(refused.err, "401 E_UNAUTHORIZED") && has(refused.err, "--token-file")) << refused.err;
}

TEST_F(Fleet, TopicsSayWhatWaitsAndWhere) {
  sim::BrokerProcess& first = add_broker("rustqueue-0");
  sim::BrokerProcess& second = add_broker("rustqueue-1");
  subscribe(first, "orders", "billing");
  subscribe(first, "orders", "audit");
  subscribe(second, "orders", "billing");
  subscribe(second, "quiet", "any");
  publish(first, "orders", 2);
  publish(second, "orders", 5);
  const Result all = run("topics");
  EXPECT_EQ(all.status, 0);
  EXPECT_TRUE(
      all.out.starts_with("TOPIC\tWAITING\tOLDEST\tIN FLIGHT\tDEFERRED\tSTORED\tMOST IN\tBROKERS\tON DISK\n"
                          "orders\t9\t0s\t0\t0\t7\tbilling\trustqueue-1,rustqueue-0\t"))
      << all.out;
  EXPECT_TRUE(all.out.ends_with("\nquiet\t0\t-\t0\t0\t0\t-\t-\t0\n")) << all.out;
  EXPECT_EQ(lines_of(run("topics --backlog").out), 2u);
  const Result one = run("topics orders");
  EXPECT_TRUE(one.out.starts_with("CHANNEL\tBROKER\tWAITING\t")) << one.out;
  EXPECT_EQ(lines_of(one.out), 4u);
  EXPECT_NE(one.out.find("\nbilling\trustqueue-1\t5\t"), std::string::npos) << one.out;
  const Result unknown = run("topics order");
  EXPECT_EQ(unknown.status, 1);
  EXPECT_EQ(unknown.err, "Error: no Broker has a Topic \"order\"\n");

  add_web_pod("rustqueue-2", kDenied);
  const Result partly = run_words({"topics"}, true);
  EXPECT_EQ(partly.status, 1);
  EXPECT_NE(partly.out.find("At least: without rustqueue-2\n"), std::string::npos) << partly.out;
  const kube::Json json = boost::json::parse(run("topics -o json").out);
  EXPECT_EQ(kube::list_at(json, {"missing_brokers"}).size(), 1u);
  EXPECT_EQ(kube::number_at(kube::list_at(json, {"topics"}).at(0), {"waiting"}), 9);
}

TEST_F(Fleet, ADelayDoesNotCountAsWaiting) {
  sim::BrokerProcess& broker = add_broker("rustqueue-0");
  subscribe(broker, "orders", "billing");
  sim::Client producer(world, world.make_disk("producer"), "producer");
  ASSERT_TRUE(producer.connect(broker.process().ip() + ":4150"));
  producer.dpub("orders", 100'000, "later");
  world.run_for(90 * kSecond);
  EXPECT_NE(run("topics").out.find("\norders\t0\t-\t0\t1\t"), std::string::npos) << run("topics").out;
  world.run_for(20'500 * kMillisecond);
  EXPECT_NE(run("topics orders").out.find("\nbilling\trustqueue-0\t1\t10s\t"), std::string::npos) << run("topics orders").out;
}

TEST_F(Fleet, WatchedTopicsSayHowTheyChange) {
  sim::BrokerProcess& broker = add_broker("rustqueue-0");
  subscribe(broker, "orders", "billing");
  publish(broker, "orders", 10);
  sim::Client producer(world, world.make_disk("producer"), "producer");
  ASSERT_TRUE(producer.connect(broker.process().ip() + ":4150"));
  world.at(3 * kSecond, [&] {
    for (int i = 0; i < 40; ++i) producer.pub("orders", "x");
  });
  const Result watched = run_words({"topics", "--watch"}, false, 5 * kSecond);
  EXPECT_EQ(watched.status, -1);  // it goes on until somebody ends it
  EXPECT_NE(watched.out.find("\norders\t10\t-\t"), std::string::npos) << watched.out;
  EXPECT_NE(watched.out.find("\norders\t10\t0\t"), std::string::npos) << watched.out;
  EXPECT_NE(watched.out.find("\norders\t50\t+20\t"), std::string::npos) << watched.out;
}

}  // namespace
}  // namespace rq::ctl::test
