// Pushes to statsd: names, counters across restarts, pauses and deletions, packets, and a server that is absent.
#include <rapidcheck/gtest.h>

#include "core/broker/stats/statsd_lines.h"
#include "sim/kit/scripted_server.h"
#include "sim/plants/planted.h"
#include "tests/broker/tcp_support.h"

namespace rq::broker::test {
namespace {

// Sums counters and keeps the last value of each gauge, as statsd does.
class StatsdServer final : public sim::ScriptedServer {
 public:
  explicit StatsdServer(BrokerHarness& h)
      : ScriptedServer(h.world(), h.world().make_disk("statsd"), "statsd", "127.0.0.1:8125") {}
  std::map<std::string, std::int64_t> figures;  // by "name|type"
  std::vector<Instant> arrivals;

 private:
  void on_bytes(Conversation& from, Instant now) override {
    for (std::size_t end = 0; (end = from.input.find('\n')) != std::string::npos; from.input.erase(0, end + 1)) {
      const std::size_t colon = from.input.find(':');
      const char type = from.input[end - 1];
      std::int64_t& figure = figures[from.input.substr(0, colon) + "|" + type];
      figure = std::stoll(from.input.substr(colon + 1)) + (type == 'c' ? figure : 0);
      arrivals.push_back(now);
    }
  }
};

class Statsd : public testing::Test {
 protected:
  Statsd() {
    h.config().metrics.statsd_address = "127.0.0.1:8125";
    h.config().metrics.statsd_interval_ms = 1'000;
    h.config().metrics.statsd_prefix = "";
  }
  void post(const char* target) { ASSERT_EQ(h.http("POST", target, "body").status, 200) << target; }
  std::int64_t pushed(const char* name) {
    h.run_for(2'500);
    return server.figures.contains(name) ? server.figures[name] : -1;
  }

  BrokerHarness h;
  StatsdServer server{h};
};

TEST_F(Statsd, ARestartAndAPauseCountNothingTwice) {
  server.start();
  ASSERT_TRUE(h.start());
  post("/topic/create?topic=t");
  post("/channel/create?topic=t&channel=c");
  for (int i = 0; i < 3; ++i) post("/pub?topic=t");
  EXPECT_EQ(pushed("topic.t.message_count|c"), 3);
  EXPECT_EQ(pushed("topic.t.channel.c.depth|g"), 3);
  ASSERT_TRUE(h.restart());
  post("/pub?topic=t");
  for (const char* target : {"/topic/pause?topic=t", "/topic/unpause?topic=t", "/channel/empty?topic=t&channel=c"}) {
    post(target);
    EXPECT_EQ(pushed("topic.t.message_count|c"), 4) << target;
  }
  EXPECT_EQ(pushed("topic.t.message_bytes|c"), 16);
  EXPECT_EQ(pushed("topic.t.channel.c.message_count|c"), 4);
  EXPECT_EQ(pushed("topic.t.channel.c.depth|g"), 0);
  post("/topic/delete?topic=t");
  post("/pub?topic=t");
  EXPECT_EQ(pushed("topic.t.message_count|c"), 5) << "a Topic that is created again counts from 0";
  EXPECT_TRUE(h.stop());
}

TEST_F(Statsd, AnAbsentServerCostsOneWarningAndLaterGetsTheWholeRise) {
  ASSERT_TRUE(h.start());
  post("/pub?topic=t");
  h.run_for(5'000);
  EXPECT_EQ(std::ranges::count_if(h.log, [](const std::string& line) { return line.find("statsd_failed") != line.npos; }), 1);
  server.start();
  EXPECT_EQ(pushed("topic.t.message_count|c"), 1);
}

TEST_F(Statsd, PacketsAreSpreadOverTheIntervalAndAStopDoesNotWaitForThem) {
  h.config().metrics.statsd_interval_ms = 11'000;
  server.start();
  ASSERT_TRUE(h.start());
  for (int i = 0; i < 50; ++i) ASSERT_EQ(h.publish("t" + std::to_string(i), "x"), "OK");
  ASSERT_TRUE(h.run_until([&] { return server.figures.contains("mem.gc_runs|c"); }, 22'000));
  EXPECT_EQ(server.arrivals.size(), server.figures.size());
  EXPECT_GT(server.arrivals.back() - server.arrivals.front(), 8 * kSecond);
  EXPECT_LT(server.arrivals.back() - server.arrivals.front(), 10 * kSecond);
  h.run_for(5'000);
  EXPECT_TRUE(h.stop(1'000));
}

// Publishes while the Broker loses power and the server comes and goes. A counter may miss what a crash or a lost packet cost,
// but it never counts a message twice, and it is exact again once the faults have ended. Returns what went wrong.
std::string statsd_under_faults(std::uint64_t seed, std::set<std::string> plants) {
  const sim::Planted bugs(std::move(plants));
  BrokerHarness h(seed);
  h.config().metrics.statsd_address = "127.0.0.1:8125";
  h.config().metrics.statsd_interval_ms = 1'000;
  h.config().metrics.statsd_prefix = "";
  StatsdServer server(h);
  const std::int64_t& counted = server.figures["topic.t.message_count|c"];
  std::int64_t published = 0;
  const auto publish = [&] { published += h.http("POST", "/pub?topic=t", "body").status == 200; };
  Random random = h.world().random("steps");
  bool server_runs = false;
  if (!h.start()) return "the Broker does not start";
  for (int step = 0; step < 40; ++step) {
    publish();
    h.run_for(static_cast<std::int64_t>(random.below(1'200)));
    if (random.chance(200)) (server_runs = !server_runs) ? server.start() : server.stop();
    if (random.chance(150)) {
      random.chance(512) ? h.power_loss() : h.kill();
      if (!h.start()) return "the Broker does not start again";
    }
    if (counted > published) return "a message is counted twice";
  }
  if (!server_runs) server.start();
  h.run_for(3'000);
  const std::int64_t missed = published - counted;
  publish();
  h.run_for(3'000);
  if (published != 41) return "a publish has failed";
  if (server.figures["topic.t.depth|g"] != published) return "the depth is wrong";
  return published - counted == missed && missed >= 0 ? "" : "the counter does not follow the publishes";
}

TEST(StatsdSeeds, CountNothingTwiceAndRecoverAfterFaults) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) EXPECT_EQ(statsd_under_faults(seed, {}), "") << "seed " << seed;
}

TEST(StatsdSeeds, CatchABrokerThatPushesItsStoredCountersAgain) {
  EXPECT_EQ(statsd_under_faults(1, {"push_stored_counters_again"}), "a message is counted twice");
}

TEST(StatsdPrefix, HoldsTheBroadcastAddressAndEndsInADot) {
  Config config;
  config.node.broadcast_address = "queue.example";
  config.network.advertised_http_port = 4'151;
  EXPECT_EQ(statsd_prefix(config), "nsq.queue_example_4151.");
  config.metrics.statsd_prefix = "%s.%s.";
  config.node.broadcast_address = "%s";
  EXPECT_EQ(statsd_prefix(config), "%s_4151.%s_4151.");
}

RC_GTEST_PROP(StatsdPackets, HoldWholeLinesWithinTheirSizeAndLoseNone, ()) {
  std::vector<queue::TopicStats> topics(*rc::gen::inRange<std::size_t>(0, 6));
  for (queue::TopicStats& topic : topics) topic.channels.resize(*rc::gen::inRange<std::size_t>(0, 4));
  const auto text_with = [&](std::uint64_t packet_bytes) {
    Config config;
    config.metrics.statsd_packet_bytes = packet_bytes;
    StatsdLines lines(config);
    std::string text;
    for (lines.begin(topics); !lines.done();) {
      const std::string packet = lines.take_packet();
      RC_ASSERT(packet.ends_with('\n') && (packet.size() <= packet_bytes || std::ranges::count(packet, '\n') == 1));
      text += packet;
    }
    return text;
  };
  RC_ASSERT(text_with(*rc::gen::inRange<std::uint64_t>(1, 600)) == text_with(kStatsdPacketBytesMax));
}

}  // namespace
}  // namespace rq::broker::test
