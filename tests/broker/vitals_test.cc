// What a Broker says while its disk hangs, and after its clock was ahead.
#include "core/broker/node/loop_load.h"
#include "tests/broker/http_test_support.h"

namespace rq::sim {
namespace {

class Vitals : public testing::TestWithParam<int> {
 protected:
  void SetUp() override {
    h.config().storage.feature_level = static_cast<std::uint32_t>(GetParam());
    h.world().net().fragment = false;
    ASSERT_TRUE(h.start());
    ASSERT_EQ(h.publish("t", "m"), "OK");
    h.run_for(5'000);
  }
  void hang(std::int64_t seconds) {  // each call from now on
    h.disk().faults.stall = 1024;
    h.disk().faults.stall_ns_max = seconds * kSecond;
  }
  bool shows(const char* path, const char* part) { return h.http("GET", path, "", {}, 750).body.find(part) != std::string::npos; }
  bool stalled() { return shows("/v1/registry/head", R"("stalled":true)"); }
  std::ptrdiff_t lines(const char* event) {
    return std::ranges::count_if(h.log, [&](const std::string& line) { return line.find(event) != line.npos; });
  }

  BrokerHarness h;
};

TEST_P(Vitals, AHungDiskStallsAfter3SecondsFailsHealthAfter20AndRefusesNothing) {
  Client& producer = h.connect();
  hang(30);
  for (int tenths = 1; tenths <= 300; ++tenths)  // so that later calls end at the same time
    h.world().at(tenths * 100 * kMillisecond, [this] { h.disk().faults.stall_ns_max -= 100 * kMillisecond; });
  producer.pub("t", "m");
  h.run_for(2'800);
  EXPECT_FALSE(stalled());
  h.run_for(300);
  EXPECT_TRUE(stalled() && shows("/v1/registry", R"("publish_ready":true)") && shows("/info", R"("stalled_ms":3)"));
  EXPECT_TRUE(shows("/metrics", "\nrustqueue_storage_stalled 1\n") && shows("/v1/health", R"("storage":"stalled")"));
  h.run_for(16'500);
  EXPECT_EQ(h.http("GET", "/v1/health").status, 200);
  h.run_for(600);
  EXPECT_EQ(h.http("GET", "/v1/health").status, 503);
  EXPECT_TRUE(shows("/v1/health", "storage_stalled") && shows("/ping", "OK") && shows("/v1/drain", R"("stalled_seconds":17)"));
  h.disk().faults.stall = 0;
  EXPECT_EQ(producer.answer(15'000).payload, "OK");
  EXPECT_EQ(h.http("GET", "/v1/health").status, 200);
  h.run_for(9'500);
  EXPECT_TRUE(stalled());
  h.run_for(1'000);
  EXPECT_FALSE(stalled());
  EXPECT_EQ(lines("storage_stalled"), 1);
  EXPECT_EQ(lines("storage_resumed"), 1);
}

TEST_P(Vitals, ASlowDiskThatMakesProgressIsNotStalled) {
  hang(2);
  Client& producer = h.connect();
  for (int i = 0; i < 5; ++i) producer.pub("new", "m");
  ASSERT_TRUE(producer.wait_frames(5, 300'000));
  EXPECT_EQ(lines("storage_stalled"), 0);
}

TEST_P(Vitals, StatisticsAnswerAlthoughTheDelaysCannotBeRead) {
  h.config().queue.max_message_bytes = h.config().limits.max_body_bytes = 1'000;
  h.config().storage.max_segment_bytes = 4'096;
  ASSERT_TRUE(h.restart());
  ASSERT_EQ(h.http("POST", "/channel/create?topic=t&channel=c").status, 200);
  for (int i = 0; i < 20; ++i) ASSERT_EQ(h.http("POST", "/pub?topic=t&defer=600000", std::string(900, 'x')).status, 200);
  ASSERT_TRUE(h.stop() && h.start());
  hang(600);
  EXPECT_NE(h.http("GET", "/metrics", "", {}, 3'500).body.find("\nrustqueue_storage_stalled 1\n"), std::string::npos);
  EXPECT_TRUE(shows("/v1/observe", "stalled_seconds"));
}

TEST_P(Vitals, TimestampsInTheFutureAreNamedAlsoAfterARestartAndUntilTheirTime) {
  h.process().wall_offset_ns = 300 * kSecond;
  ASSERT_EQ(h.publish("early", "m"), "OK");
  h.process().wall_offset_ns = 0;
  h.run_for(30'000);
  EXPECT_EQ(lines("timestamps_ahead topics=1 topic=early"), 1);
  ASSERT_TRUE(h.restart());
  EXPECT_TRUE(shows("/v1/observe/head", R"("ahead_topic":"early")"));
  h.run_for(230'000);
  EXPECT_TRUE(shows("/metrics", "\nrustqueue_timestamps_ahead_seconds 0\n"));
}

INSTANTIATE_TEST_SUITE_P(Levels, Vitals, testing::Values(1, 3));

broker::LoopTime g_loop_time;

// A loop that has spent these shares of one period in its own code and in the kernel.
broker::LoopLoad loaded_loop(std::uint64_t user_percent, std::uint64_t kernel_percent, std::uint64_t cores,
                             std::uint64_t threads) {
  broker::LoopLoad load([] { return g_loop_time; }, cores, threads);
  g_loop_time = {30'000'000, 30'000'000};  // The recovery does not count.
  load.look(Instant{});
  g_loop_time.user_us += user_percent * 100'000;
  g_loop_time.kernel_us += kernel_percent * 100'000;
  load.look(Instant{10 * kSecond});
  return load;
}

TEST(LoopLoad, NetworkThreadsAreAdvisedOnlyWhereTheyHelp) {
  EXPECT_EQ(loaded_loop(40, 50, 16, 0).busy_percent(), 90u);
  EXPECT_EQ(loaded_loop(40, 50, 16, 0).advised_io_threads(), 2u);
  EXPECT_EQ(loaded_loop(40, 50, 3, 0).advised_io_threads(), 1u);
  EXPECT_EQ(loaded_loop(40, 50, 2, 0).advised_io_threads(), 0u) << "no core is free";
  EXPECT_EQ(loaded_loop(40, 50, 16, 1).advised_io_threads(), 0u) << "it has them";
  EXPECT_EQ(loaded_loop(30, 40, 16, 0).advised_io_threads(), 0u) << "it has time left";
  EXPECT_EQ(loaded_loop(90, 10, 16, 0).advised_io_threads(), 0u) << "its sockets are not the cause";
}

TEST(LoopLoad, TheAdviceEndsWithTheLoad) {
  broker::LoopLoad load = loaded_loop(40, 50, 16, 0);
  load.look(Instant{19 * kSecond});
  EXPECT_EQ(load.advised_io_threads(), 2u);
  load.look(Instant{20 * kSecond});
  EXPECT_EQ(load.advised_io_threads(), 0u);
}

}  // namespace
}  // namespace rq::sim
