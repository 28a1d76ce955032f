// consume, with runs that take virtual time.
#include "tests/ctl/worker.h"

namespace rq::ctl::test {
namespace {

TEST_F(Consuming, ACountTakesNoMessageThatItDoesNotHandle) {
  fill(30);
  must("consume orders billing --count 7 --parallel 5 -- work");
  for (int i = 0; i < 23; ++i) must("consume orders billing --count 1 -- work");
  EXPECT_EQ(handled.size(), 30u);
  EXPECT_EQ(most_running, 5u);
  EXPECT_EQ(depth("orders billing"), 0);
  const auto has_requeued = [&] {
    const std::string stats = boost::json::serialize(boost::json::parse(must("stats -o json")));
    return std::ranges::any_of(std::string_view("123456789"),
                               [&](char digit) { return has(stats, std::string("\"requeue_count\":") + digit); });
  };
  EXPECT_FALSE(has_requeued());
  fill(3);
  bugs.set({"consume_asks_every_owner"});
  run("consume orders billing --count 1 -- work");
  EXPECT_TRUE(has_requeued());
  EXPECT_EQ(letters(), 0u);
}

TEST_F(Consuming, ALongRunKeepsItsMessage) {
  run_ns = 150 * kSecond;
  fill(1);
  must("consume orders billing --count 1 -- work");
  EXPECT_EQ(letters(), 0u);
  fill(1);
  bugs.set({"consume_never_touches"});
  EXPECT_EQ(run("consume orders billing --count 1 -- work").status, 1);
  EXPECT_EQ(letters(), 1u);
}

TEST_F(Consuming, TheBackoffDoubles) {
  failures = 1'024;
  fill(1);
  EXPECT_TRUE(has(run("consume orders shipping --count 4 --backoff 2s -- work").err, "failed for 4 of 4"));
  for (std::size_t i = 1; i < 4; ++i) EXPECT_EQ((started.at(i) - started[i - 1]) / kSecond, 1 << i);
}

TEST_F(Consuming, TheLogPromisesNoAttemptAfterTheLast) {
  failures = 1'024;
  fill(1);
  const std::string declared = run("consume orders billing --count 1 -- work").err;
  EXPECT_TRUE(has(declared, "that was its last attempt") && !has(declared, "next attempt")) << declared;
  EXPECT_EQ(letters(), 1u);
  EXPECT_TRUE(has(run("consume orders shipping --count 1 -- work").err, "comes after 1s, unless this was the last"));
}

TEST_F(Consuming, TheLogFollowsAChangedLimitOnDeliveries) {
  failures = 1'024;
  meanwhile = [&](sim::ProgramProcess&, const Result&) {
    world.run_for(kSecond);
    brokers[0]->process().disk().put("topics.toml",
                                     "[[topics]]\nname = 'orders'\nchannels = [{name = 'shipping', max_deliveries = 2}]");
    world.run_for(20 * kSecond);
    fill(1);
  };
  EXPECT_TRUE(has(run("consume orders shipping --count 2 -- work").err, "attempt 2: exit status 1; that was its last attempt"));
}

TEST_F(Consuming, ABusyOwnerStarvesNoOtherAndAStopWaitsForTheRuns) {
  run_ns = kSecond;
  publish(*brokers[0], "orders", 100);
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    world.run_for(3 * kSecond);
    publish(add_broker("rustqueue-3"), "orders", 1, "late");
    EXPECT_TRUE(world.run_until([&] { return handled.contains("late") && !running.empty(); }, 15 * kSecond));
    interrupt(process);
  };
  must("consume orders billing -- work");
  EXPECT_EQ(depth("orders billing"), 101 - std::ssize(started));
  EXPECT_EQ(letters(), 0u);
}

TEST_F(Consuming, ASilentBrokerStopsNoPlaceForMoreThanTwoSeconds) {
  publish(*brokers[0], "orders", 1'500);
  meanwhile = [&](sim::ProgramProcess& process, const Result&) {
    world.run_for(kSecond);
    brokers[1]->process().stand_still(20 * kSecond);
    EXPECT_TRUE(world.run_until([&] { return handled.size() == 1'500; }, 60 * kSecond));
    interrupt(process);
  };
  must("consume orders billing -- work");
  std::int64_t longest_ns = 0;
  for (std::size_t i = 1; i < started.size(); ++i) longest_ns = std::max(longest_ns, started[i] - started[i - 1]);
  EXPECT_GT(longest_ns, kSecond);  // It has met the silent one.
  EXPECT_LE(longest_ns, 2 * kSecond);
}

TEST_F(Consuming, AHungRunIsEndedAndFailsWhateverItsStatus) {
  run_ns = 3'600 * kSecond;
  fill(1);
  const Instant begun = world.now();
  const Result result = run("consume orders shipping --count 2 --timeout 90s -- work");
  EXPECT_EQ(result.status, 1);
  EXPECT_TRUE(has(result.err, "attempt 2: it was ended after 1m30s (--timeout)")) << result.err;
  EXPECT_LT(world.now() - begun, 190 * kSecond);
  EXPECT_EQ(depth("orders shipping"), 1);
}

TEST_F(Consuming, ARunBeyondTheBrokersLimitIsReportedAndNotRepeated) {
  run_ns = 1'200 * kSecond;
  fill(1);
  meanwhile = [&](sim::ProgramProcess& process, const Result& so_far) {
    world.run_for(907 * kSecond);
    EXPECT_TRUE(has(so_far.err, "was taken back: the Broker delivers a message again after 15m0s (queue.max_message_timeout_ms)"))
        << so_far.err;
    world.run_for(300 * kSecond);
    interrupt(process);
  };
  must("consume orders shipping -- work");
  EXPECT_EQ(started.size(), 1u);
  EXPECT_EQ(depth("orders shipping"), 0);
}

TEST_F(Consuming, ANewChannelIsAnnouncedOnceAndTheWorkerHasItsHostName) {
  fill(3);
  meanwhile = [&, name = "ctl-" + std::to_string(processes + 1)](sim::ProgramProcess& process, const Result&) {
    world.run_for(2 * kSecond);
    EXPECT_TRUE(has(must("clients orders biling"), "\t" + name + "\t"));
    interrupt(process);
  };
  const std::string said = run("consume orders biling -- work").err;
  EXPECT_TRUE(said.starts_with("created the Channel orders/biling beside billing, shipping.")) << said;
  EXPECT_EQ(lines_of(said), 1u);
  EXPECT_EQ(run("consume orders billing --count 3 -- work").err, "");
}

TEST_F(Consuming, ALookupWithOnlyTheOwnersNsqPortsIsEnough) {
  std::string producers;
  sim::WebServer& lookup = add_web_pod("outside", "");
  lookup.answer = [&](const std::string& head) {
    if (!head.starts_with("GET /lookup?topic=orders ")) return sim::WebServer::status(404, R"({"message":"NOT_FOUND"})");
    return producers.empty() ? sim::WebServer::status(404, R"({"message":"TOPIC_NOT_FOUND"})")
                             : sim::WebServer::document(R"({"channels":[],"producers":[)" + producers.substr(1) + "]}");
  };
  const std::string place = " --lookup " + lookup.process().ip() + ":4151";
  fill(9);
  meanwhile = [&](sim::ProgramProcess&, const Result& so_far) {
    world.run_for(3 * kSecond);
    EXPECT_EQ(so_far.err, "waiting for a Broker with the Topic orders\n");
    for (const auto& broker : brokers)
      producers += R"(,{"tcp_port":4150,"http_port":0,"broadcast_address":")" + broker->process().ip() + "\"}";
  };
  must("consume orders billing --count 9" + place + " -- work");
  EXPECT_EQ(handled.size(), 9u);
  meanwhile = [&](sim::ProgramProcess&, const Result&) {
    world.run_for(kSecond);
    publish(*brokers[2], "orders", 1, "new");
  };
  EXPECT_EQ(must("tail orders --count 1" + place), "new\n");
  EXPECT_EQ(run("topics" + place).status, 1);
}

TEST_F(Consuming, ALineWithoutItsPartsOrAClusterWithoutBrokersIsRefused) {
  for (const char* line :
       {"consume orders billing", "consume orders billing work", "consume orders -- work now",
        "consume orders billing --parallel 0 -- work", "consume orders billing --timeout 0 -- work",
        "consume orders billing --post http://a/ -- work", "consume orders billing --hold 1m -- work",
        "consume orders billing --post a/b", "consume orders billing --post http://a/ --post-ca ca.pem",
        "consume orders billing --tls-cert own.pem -- work", "consume orders billing --log-format xml -- work"})
    EXPECT_EQ(run(line).status, 2) << line;
  for (const std::string rate : {"10", "0/s", "1.5/s", "/s", "10/", "10/d", "1000001/s"})
    EXPECT_TRUE(has(run("consume orders billing --rate " + rate + " -- work").err, "is not a rate such as 10/s")) << rate;
  for (const auto& broker : brokers) broker->kill();
  EXPECT_TRUE(has(run("consume orders billing -- work").err, "no Broker could be followed"));
}

}  // namespace
}  // namespace rq::ctl::test
