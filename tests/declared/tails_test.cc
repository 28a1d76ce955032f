// A short volume whose space is held by the newest segments of its Topics.
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

// No segment ever becomes full.
struct Tails : DeclaredBroker {
  static constexpr std::size_t kBodyBytes = 50'000;

  explicit Tails(const std::string& settings, std::uint64_t level = 3, const BrokerHarness::Tweak& tweak = {})
      : DeclaredBroker("[[topics]]\nname = 't*'\nmax_defer_seconds = '30d'\n" + settings, level, [&](broker::Config& config) {
          config.storage.max_segment_bytes = 100 << 20;
          if (tweak) tweak(config);
        }) {}

  void remind(const std::string& name, int number) {
    EXPECT_EQ(post("/pub?defer=86400000&topic=" + name, std::to_string(number)), "200");
  }
  // Publishes a large message and finishes it. False if it is refused.
  bool pass(const std::string& name, Client& consumer) {
    if (h.publish(name, std::string(kBodyBytes, '.')) != "OK") return false;
    consumer.fin(consumer.message().value().id);
    return true;
  }
  void fill(int reminders) {
    Client& consumer = h.consumer("t", "c", 10);
    for (int number = 1; number <= reminders; ++number) remind("t", number);
    for (int i = 0; i < 4; ++i) EXPECT_TRUE(pass("t", consumer));
    h.run_for(500);
    consumer.close();
  }
  void use_percent(std::uint64_t percent) {
    h.run_for(1'000);  // A start allocates its reserve.
    h.disk().capacity = h.disk().used() * 100 / percent;
  }
  std::string reminders() {
    h.process().wall_offset_ns += 86'400 * kSecond;
    return consume("t", "c");
  }
};

constexpr const char* kLongHistory = "keep_finished_seconds = '24h'";

TEST(ShortVolumeTails, TopicsWhoseConsumersKeepUpAreNeverRefused) {
  struct Case {
    const char* history;
    std::uint64_t level;
    int reminders;
  };
  for (const auto& [history, level, reminders] :
       {Case{kLongHistory, 1, 0}, {kLongHistory, 3, 4}, {kLongHistory, 3, 600}, {"", 3, 600}}) {
    Tails b(history, level, [](broker::Config& config) {
      config.queue.bootstrap_retention_seconds = 5;
      config.storage.max_reserve_bytes = 1 << 20;
    });
    b.h.disk().capacity = 10 << 20;
    ASSERT_TRUE(b.h.restart());
    std::vector<Client*> consumers;
    for (int i = 0; i < 4; ++i) consumers.push_back(&b.h.consumer("t" + std::to_string(i), "c", 10));
    for (int i = 0; i < 600; ++i) {
      const std::string name = "t" + std::to_string(i % 4);
      if (i < reminders) b.remind(name, i);
      ASSERT_TRUE(b.pass(name, *consumers[static_cast<std::size_t>(i % 4)])) << i << " at level " << level << " " << history;
      b.h.run_for(150);
    }
  }
}

TEST(ShortVolumeTails, TheActiveSegmentIsCompactedOnlyForAShortVolumeThatIsNotFrozen) {
  for (const char* history : {"", kLongHistory})
    for (const int reminders : {1, 20}) {
      Tails b(history);
      b.fill(reminders);
      b.h.run_for(20'000);
      b.post("/v1/drain", R"({"enabled":true,"freeze_deliveries":true})");
      b.use_percent(80);
      b.h.run_for(10'000);
      EXPECT_EQ(b.topic("t").segment_count, 1u);
      b.post("/v1/drain", R"({"enabled":false})");
      b.h.run_for(5'000);
      EXPECT_LT(b.topic("t").segment_bytes, 2'000u);
      EXPECT_EQ(b.reminders(), reminders == 1 ? "1" : "1-20");
    }
}

TEST(ShortVolumeTails, ASealedHistoryGoesAlsoIfMostOfItsMessagesAreSmallAndDelayed) {
  Tails b(kLongHistory, 3, [](broker::Config& config) { config.storage.max_segment_bytes = 160'000; });
  b.fill(20);
  b.use_percent(80);
  b.h.run_for(15'000);
  EXPECT_LT(b.topic("t").segment_bytes, 2'000u);
  EXPECT_EQ(b.reminders(), "1-20");
}

TEST(ShortVolumeTails, ATopicWithSteadyTrafficDoesNotLeaveAFileAtEveryLook) {
  Tails b("");
  b.use_percent(76);
  Client& consumer = b.h.consumer("t", "c", 10);
  for (int i = 0; i < 20; ++i) {
    b.remind("t", i);
    ASSERT_TRUE(b.pass("t", consumer));
    b.h.run_for(2'000);
  }
  EXPECT_LE(b.topic("t").segment_count, 4u);
}

TEST(ShortVolumeTails, APowerLossAtAnyStepLosesNothingAndLooksLikeNoDamage) {
  int steps = 0;
  for (bool cut = true; cut;) {
    Tails b("");
    b.fill(3);
    b.h.run_for(6'000);
    b.use_percent(80);
    int left = ++steps;
    b.h.disk().on_step = [&] { --left; };
    cut = b.h.run_until([&] { return left <= 0; }, 3'000);
    b.h.disk().on_step = nullptr;
    for (int number = 4; number <= 5; ++number) {
      b.h.power_loss();
      ASSERT_TRUE(b.h.start()) << steps << b.h.last_exit_reason();
      b.use_percent(80);
      b.h.run_for(3'000);
      EXPECT_LT(b.topic("t").segment_bytes, 2'000u) << steps;
      b.remind("t", number);
    }
    EXPECT_EQ(b.reminders(), "1-5") << steps;
    EXPECT_EQ(b.logged("storage_damage"), 0u) << steps;
  }
  EXPECT_GT(steps, 15);
}

TEST(ShortVolumeTails, TheLossOfTheSegmentBehindACompactedOneIsStillReported) {
  Tails b("", 3, [](broker::Config& config) { config.storage.max_segment_bytes = 210'000; });
  b.fill(1);
  b.use_percent(80);
  b.h.run_for(10'000);
  for (int i = 0; i < 2; ++i) ASSERT_EQ(b.h.publish("t", std::string(200'000, '.')), "OK");
  b.h.kill();
  b.h.disk().remove("data/topics/74/segments/segment-00000000000000000006.rqlog");
  b.h.disk().put("data/topics/74/segments/segment-00000000000000000007.rqlog", "");
  ASSERT_TRUE(b.h.start()) << b.h.last_exit_reason();
  EXPECT_EQ(b.logged("positions 6 to 6 are not in the log"), 1u);
}

TEST(ShortVolumeTails, EvictionWaitsOnceForTheWindowAndTakesNoBacklogBeforeAHistory) {
  for (const int reminders : {0, 1}) {
    Tails b(kLongHistory, 3, [](broker::Config& config) {
      config.queue.bootstrap_retention_seconds = 90;
      config.storage.protective_eviction_enabled = true;
    });
    b.publish("orders", 1, 10);
    b.fill(reminders);
    b.use_percent(90);
    ASSERT_TRUE(b.h.run_until([&] { return b.logged("warn eviction") > 0; }, 100'000));
    EXPECT_LT(b.topic("t").segment_bytes, 2'000u);
    EXPECT_EQ(b.logged("history_released"), 1u);
  }
}

}  // namespace
}  // namespace rq::sim
