// find, and the first id of a dead letter.
#include "sim/plants/planted.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

class Finding : public ThreeBrokers {
 protected:
  kube::Json find(const std::string& flags) { return boost::json::parse(run("find orders -o json " + flags).out); }
  std::string verdict(const std::string& flags) { return std::string(kube::text_at(find(flags), {"result"})); }
  std::string states(const std::string& flags) {
    std::string out;
    const kube::Json found = find(flags);
    for (const kube::Json& message : kube::list_at(found, {"messages"}))
      for (const kube::Json& fate : kube::list_at(message, {"channels"}))
        out.append(out.empty() ? "" : " ").append(kube::text_at(fate, {"state"}));
    return out;
  }
  std::string of_first(const std::string& line, const char* key = "id") {
    return std::string(kube::text_at(boost::json::parse(must(line + " -o json")).at("messages").at(0), {key}));
  }
  std::string add(const std::string& body, const std::string& topic = "orders") {
    publish(*brokers[1], topic, 1, body);
    return of_first("find " + topic + " --contains " + body);
  }
  void collect() {
    must("topic empty orders --yes");
    world.run_for(200 * kSecond);
  }
};

TEST_F(Finding, EachChannelHasItsOwnRow) {
  const std::string id = add("one");
  EXPECT_EQ(states("--id " + id), "waiting waiting");
  sim::Client consumer(world, world.make_disk("consumer"), "consumer");
  ASSERT_TRUE(consumer.connect(brokers[1]->process().ip() + ":4150"));
  consumer.identify(R"({"hostname":"worker"})");
  consumer.sub("orders", "billing");
  consumer.rdy(1);
  ASSERT_TRUE(consumer.message());
  EXPECT_TRUE(has(must("find orders --id " + id), "\tbilling\tin_flight\t1\theld by worker ("));
  consumer.req(id, 5'000);
  EXPECT_TRUE(has(must("find orders --id " + id), "\tbilling\tdeferred\t1\tuntil 2027-"));
  consumer.fin(consumer.message().value().id);
  world.run_for(100 * kSecond);
  must("channel create orders late");
  EXPECT_EQ(states("--id " + id), "finished skipped waiting");
  EXPECT_TRUE(has(must("find unread --id " + add("two", "unread")), "\t-\twaiting\t"));
}

TEST_F(Finding, ALetterIsFollowedByEitherIdThroughRestartsAndARedrive) {
  const std::string id = add("poison"), other = add("venom");
  for (const std::string& each : {id, other}) must("dead-letters move orders billing " + each);
  EXPECT_EQ(states("--contains poison"), "dead_letter waiting");
  collect();
  brokers[1]->kill();
  restart(*brokers[1]);
  const std::string letter = of_first("dead-letters list orders billing --id " + id);
  EXPECT_EQ(of_first("dead-letters list orders billing --id " + letter, "first_id"), id);
  for (const std::string& flags : {"--id " + id, "--id " + letter, std::string("--contains poison")})
    EXPECT_TRUE(
        has(must("find orders " + flags), id + "\trustqueue-1\t-\tbilling\tdead_letter\t-\tcause: moved; letter " + letter))
        << flags;
  must("dead-letters redrive orders billing --id " + id);
  must("dead-letters purge orders billing --yes");
  brokers[1]->kill();
  restart(*brokers[1]);
  const std::string copy = of_first("peek orders billing");
  EXPECT_TRUE(has(must("find orders --id " + id), "now message " + copy));
  EXPECT_EQ(states("--id " + copy), "waiting skipped");
  EXPECT_EQ(states("--id " + other), "letter_removed");
}

TEST_F(Finding, TheBodyIsShownForAsLongAsAnyCopyIsStored) {
  const std::string body = "poison" + std::string(5'000, '.'), id = add(body);
  const std::string line = "find orders --raw --id " + id;
  must("dead-letters move orders billing " + id);
  must("channel empty orders shipping --yes");
  EXPECT_EQ(must(line), body + "\n");
  EXPECT_EQ(must("find orders --raw --contains poison"), body + "\n");
  EXPECT_EQ(of_first("find orders --id " + id, "body"), body);
  EXPECT_TRUE(has(must("find orders --body --id " + id), "\t" + body + "\n"));
  EXPECT_FALSE(has(must("find orders --id " + id), "poison"));
  EXPECT_TRUE(has(run("peek orders billing --id " + id).err, "`find orders --id " + id + " --body`"));
  collect();
  EXPECT_EQ(of_first("find orders --id " + id, "status"), "gone");
  EXPECT_EQ(must(line), body + "\n");
  must("dead-letters redrive orders billing --yes");
  world.run_for(200 * kSecond);
  EXPECT_EQ(must(line), body + "\n");
  collect();
  const Result gone = run(line);
  EXPECT_TRUE(gone.status == 1 && gone.out.empty() && has(gone.err, "no longer stored")) << gone.err;
}

TEST_F(Finding, ABrokerThatWithholdsBodiesStillTellsTheStateOfThePublishedId) {
  add_broker("rustqueue-3", false);
  const std::string place = " --brokers " + address(3);
  const kube::Json published = boost::json::parse(must("pub open secret -o json" + place));
  const std::string flags = " --id " + std::string(kube::text_at(published, {"first_id"})) + place;
  const Result shown = run("find open --body" + flags);
  EXPECT_TRUE(shown.status == 0 && has(shown.out, "waiting") && has(shown.err, "no admin token")) << shown.err;
  EXPECT_EQ(run("find open --raw" + flags).status, 1);
}

TEST_F(Finding, PubTellsTheIdsThatFindTakes) {
  input = "one\ntwo\nthree\n";
  const kube::Json published = boost::json::parse(must("pub orders -o json --proxied"));
  EXPECT_EQ(must("find orders --raw --id " + std::string(kube::text_at(published, {"first_id"}))), "one\n");
  EXPECT_EQ(must("find orders --raw --id " + std::string(kube::text_at(published, {"last_id"}))), "three\n");
  const std::string told = run_words({"pub", "orders", "订单"}, true).out;
  EXPECT_EQ(told, "published 1 message to orders, with the id " + of_first("find orders --contains 订单") + "\n");
  EXPECT_TRUE(has(must("peek orders billing --body-bytes 4"), "\t订...\n"));
}

TEST_F(Finding, NoLongerStoredIsToldFromABrokerThatIsDown) {
  const std::string id = add("one"), foreign = add("two", "other");
  EXPECT_TRUE(has(run("find orders --id " + foreign).err, "Topic orders has no message"));
  EXPECT_TRUE(has(run("find orders --id 0009000000000001").err, "none of these Brokers"));
  EXPECT_TRUE(has(run("find typo --id " + id).err, "no Broker has"));
  EXPECT_EQ(run("find orders").status, 2);
  collect();
  brokers[0]->kill();
  EXPECT_EQ(verdict("--id " + id), "no_longer_stored");
  brokers[1]->kill();
  EXPECT_EQ(verdict("--id " + id), "broker_down");
  EXPECT_EQ(verdict("--contains one"), "broker_down");
  const sim::Planted bugs({"find_ignores_a_silent_broker"});
  EXPECT_EQ(verdict("--id " + id), "not_found");
}

TEST_F(Finding, ASearchByContentReadsItsSpanAndSaysSo) {
  add("needle-old");
  world.run_for(60 * kSecond);
  publish(*brokers[1], "orders", 1'100, "hay");
  publish(*brokers[1], "orders", 1, std::string(10'000, '.') + "needle-new\x1b");
  const Result recent = run("find orders --contains needle --since 30s");
  EXPECT_TRUE(lines_of(recent.out) == 3 && has(recent.out, "needle-new\\x1b")) << recent.out;
  EXPECT_TRUE(has(recent.err, "rustqueue-1: read 1,101 stored messages, covering 2027-")) << recent.err;
  EXPECT_EQ(lines_of(must("find orders --contains needle")), 5u);
  const Result cut = run("find orders --contains hay --limit 2");
  EXPECT_TRUE(lines_of(cut.out) == 5 && has(cut.err, "stopped early")) << cut.err;
  EXPECT_EQ(verdict("--contains nothing"), "not_found");
  publish(add_broker("rustqueue-3", false), "orders", 1);
  EXPECT_TRUE(has(run("find orders --contains x").err, "shows no bodies"));
}

}  // namespace
}  // namespace rq::ctl::test
