// Slow clients of a whole Broker: they delay nobody else, and one that keeps reading is not taken for dead.
#include "sim/plants/planted.h"
#include "tests/broker/http_test_support.h"
#include "tests/broker/tcp_support.h"

namespace rq::broker::test {
namespace {

void begin_upload(BrokerHarness& h, std::uint64_t bytes) {
  Client& client = h.client();
  if (client.connect(h.http_address(), ""))
    client.send("POST /pub?topic=t HTTP/1.1\r\nHost: a\r\nContent-Length: " + std::to_string(bytes) + "\r\n\r\n");
}

bool probes_pass_slow_uploads(std::set<std::string> plants) {
  const sim::Planted bugs(std::move(plants));
  BrokerHarness h(1, [](Config& c) { c.limits.max_http_connections = 4; });
  EXPECT_TRUE(h.start());
  for (int i = 0; i < 4; ++i) begin_upload(h, 1);
  for (int i = 0; i < 70; ++i) h.client().connect(h.http_address(), "");  // these never say anything
  for (const char* path : {"/ping", "/v1/health", "/v1/registry/head", "/v1/registry", "/v1/drain", "/metrics"})
    if (h.http("GET", path, "", {}, 100).status != 200) return false;
  return sim::result_of(h.http("POST", "/pub?topic=t", "m")) == "503 E_CONNECTION_LIMIT";
}

TEST(Isolation, ProbesAreAnsweredWhileSlowUploadsHoldEveryHttpConnection) {
  EXPECT_TRUE(probes_pass_slow_uploads({}));
  EXPECT_FALSE(probes_pass_slow_uploads({"no_reserved_connections"}));
}

TEST(Isolation, SlowUploadsOfLargeBodiesLeaveThePublishBudgetRoomForSmallOnes) {
  constexpr std::uint32_t kBodyBytes = (1 << 20) - 4'096;  // with its record it is charged 1 MiB
  for (const bool by_http : {false, true}) {
    BrokerHarness h(1, [](Config& c) {
      c.queue.max_message_bytes = c.limits.max_body_bytes = 1 << 20;
      c.limits.connection_publish_inflight_bytes = c.limits.node_publish_inflight_bytes = 16 << 20;
    });
    ASSERT_TRUE(h.start());
    for (int i = 0; i < 20; ++i) by_http ? begin_upload(h, kBodyBytes) : h.connect().send("PUB t\n" + int32(kBodyBytes));
    h.run_for(100);
    EXPECT_EQ(h.broker().publish_bytes_in_flight(), 14u << 20);
    EXPECT_EQ(h.publish("t", "small"), "OK");
    EXPECT_EQ(h.http("POST", "/pub?topic=t", "small").status, 200);
  }
}

struct LargeFrame : testing::Test {
  // The socket takes 64 KiB for each round trip: a MiB needs about 5 s.
  Client& slow_reader(std::string_view identify_json) {
    EXPECT_TRUE(h.start());
    h.world().net().fragment = false;
    EXPECT_EQ(h.publish("t", std::string(1 << 20, 'x')), "OK");
    h.world().net().buffer_bytes = 64 << 10;
    h.world().net().latency_ns_min = h.world().net().latency_ns_max = 300 * kMillisecond;
    return h.consumer("t", "c", 1, identify_json);
  }
  BrokerHarness h;
};

TEST_F(LargeFrame, AConsumerThatKeepsReadingItMissesNoHeartbeatAndIsJudgedAgainAfterwards) {
  Client& client = slow_reader(R"({"heartbeat_interval":1000})");
  const Instant began = h.now();
  const auto message = client.message(30'000);
  ASSERT_TRUE(message);
  EXPECT_GT(h.now() - began, 4 * kSecond);
  client.fin(message->id);
  EXPECT_FALSE(client.wait_closed(20'000));
  EXPECT_EQ(h.broker().engine().metrics().finished_messages, 1u);
  client.answer_heartbeats(false);
  EXPECT_TRUE(client.wait_closed(3'000));
}

TEST_F(LargeFrame, ItEndsTheConnectionWhenItOutlastsTheMessageTimeout) {
  Client& client = slow_reader(R"({"heartbeat_interval":1000,"msg_timeout":3000})");
  EXPECT_TRUE(client.wait_closed(5'000));
  EXPECT_TRUE(client.messages().empty());
}

TEST(Isolation, AStalledConsumerStaysChargedForItsOutputAfterAFatalError) {
  BrokerHarness h;
  ASSERT_TRUE(h.start());
  h.world().net().fragment = false;
  ASSERT_EQ(h.publish("t", std::string(1 << 20, 'x')), "OK");
  for (const bool reads_again : {true, false}) {
    Client& client = h.consumer("t", "c", 0);
    client.stop_reading(true);
    client.rdy(1);
    h.run_for(100);
    client.send("NONSENSE\n");
    h.run_for(100);
    EXPECT_EQ(h.broker().engine().metrics().in_flight_messages, 0u);
    EXPECT_EQ(h.broker().engine().metrics().delivery_bytes, 2u << 20);
    client.stop_reading(!reads_again);
    EXPECT_TRUE(h.run_until([&] { return h.broker().engine().metrics().delivery_bytes == 0; }, reads_again ? 1'000 : 61'000));
  }
}

}  // namespace
}  // namespace rq::broker::test
