// Delays of days.
#include <map>
#include <set>

#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kReminders = "[[topics]]\nname = 't'\nmax_defer_seconds = '30d'\nchannels = ['c', 'd']\n";
constexpr std::int64_t kDayMs = 86'400'000;

TEST(Delays, ATopicsLimitAppliesToItsPublishesAlone) {
  DeclaredBroker b(kReminders, 3);
  EXPECT_EQ(b.post("/pub?topic=t&defer=2592000000", "x"), "200");
  EXPECT_NE(b.h.http("POST", "/pub?topic=t&defer=2592000001", "x").body.find("max_defer_seconds"), std::string::npos);
  EXPECT_EQ(DeclaredBroker(kReminders, 2).post("/pub?topic=other&defer=3600001", "x"), "400 INVALID_DEFER");
  Client& producer = b.h.connect();
  producer.dpub("t", 30 * kDayMs, "x");
  EXPECT_EQ(producer.answer().payload, "OK");
  producer.dpub("t", 30 * kDayMs + 1, "x");
  EXPECT_EQ(producer.answer().payload, "E_INVALID DPUB timeout 2592000001 out of range 0-2592000000");
  b.publish("t", 1, 1);
  Client& consumer = b.h.consumer("t", "c");
  consumer.req(consumer.message().value().id, kDayMs);
  b.h.run_for(1'000);
  b.h.process().wall_offset_ns += 3'600 * kSecond;
  EXPECT_TRUE(consumer.message());
  EXPECT_EQ(b.logged("topics_file_doubtful"), 0u);
  EXPECT_EQ(DeclaredBroker(kReminders, 2).logged("keeps all later segments"), 1u);
}

TEST(Delays, OverHttpThirtyDaysNeedNoDeclarationWhileNsqKeepsItsHour) {
  DeclaredBroker b("[[topics]]\nname = 'short'\nmax_defer_seconds = 60", 3);
  EXPECT_EQ(b.post("/pub?topic=t&defer=2592000000", "x"), "200");
  EXPECT_EQ(b.post("/pub?topic=t&defer=2592000001", "x"), "400 INVALID_DEFER");
  EXPECT_EQ(b.post("/pub?topic=short&defer=60001", "x"), "400 INVALID_DEFER");
  Client& producer = b.h.connect();
  producer.dpub("t", 3'600'001, "x");
  EXPECT_EQ(producer.answer().payload, "E_INVALID DPUB timeout 3600001 out of range 0-3600000");
  DeclaredBroker chosen("", 3, [](broker::Config& c) { c.given_keys.emplace_back("queue.max_defer_ms"); });
  EXPECT_EQ(chosen.post("/pub?topic=t&defer=3600001", "x"), "400 INVALID_DEFER");
}

TEST(Delays, AnHttpWorkersRetryWaitsADayWithoutADeclaration) {
  for (const char* counts : {"true", "false"}) {
    DeclaredBroker b("[[topics]]\nname = 't'\nchannels = ['c']", 3, [](broker::Config& c) { c.queue.http_consumers = true; });
    b.publish("t", 1, 1);
    const auto receive = [&] { return b.h.http("POST", "/v1/receive?topic=t&channel=c&wait=0"); };
    const std::string receipt(receive().header("x-rustqueue-receipt"));
    const HttpReply reply =
        b.h.http("POST", "/v1/requeue?topic=t&channel=c&defer=86400000&receipt=" + receipt + "&attempt=" + counts);
    EXPECT_EQ(reply.status, 200) << reply.body;
    EXPECT_EQ(reply.header("x-rustqueue-defer-shortened"), "");
    for (const auto& [hours, status] : {std::pair{23, 204}, std::pair{1, 200}}) {
      b.h.process().wall_offset_ns += hours * 3'600 * kSecond;
      b.h.run_for(1'000);
      EXPECT_EQ(receive().status, status) << hours;
    }
  }
}

TEST(Delays, OneBeyondTheTtlIsAcceptedCountedAndLogged) {
  DeclaredBroker b(std::string(kReminders) + "ttl_seconds = 2", 3);
  for (const char* delay : {"1000", "2001", "3000"}) EXPECT_EQ(b.post(std::string("/pub?topic=t&defer=") + delay, "x"), "200");
  EXPECT_FALSE(b.h.consumer("t", "c", 10).wait_messages(2));
  EXPECT_NE(b.h.http("GET", "/metrics").body.find("rustqueue_delays_beyond_ttl_total 2\n"), std::string::npos);
  EXPECT_EQ(b.logged("warn delay_beyond_ttl"), 1u);
  EXPECT_EQ(b.logged("beyond ttl_seconds"), 1u);
}

TEST(Delays, RetentionCountsFromTheDueTime) {
  DeclaredBroker b(kReminders, 3, [](broker::Config& c) { c.queue.message_retention_seconds = 2; });
  b.post("/pub?topic=t&defer=3000", "x");
  EXPECT_TRUE(b.h.consumer("t", "c").message());
  b.h.run_for(2'100);
  EXPECT_FALSE(b.h.consumer("t", "d").message());
  EXPECT_EQ(b.topic("t.d.DLQ").message_count, 1u);
}

TEST(Delays, ADrainShowsTheLastDueTime) {
  DeclaredBroker b(kReminders, 3);
  const auto minutes_left = [&] {
    b.post("/v1/drain", R"({"enabled":true})");
    const HttpReply reply = b.h.http("GET", "/v1/drain");
    b.post("/v1/drain", R"({"enabled":false})");
    EXPECT_NE(wire::read_drain(reply.body).value().holding.find("is due by 20"), std::string::npos);
    return (json_of(reply).at("last_due_at_ms").as_int64() - b.wall_ms() + 30'000) / 60'000;
  };
  b.publish("t", 1, 1);
  Client& consumer = b.h.consumer("t", "c");
  consumer.req(consumer.message().value().id, 600'000);
  b.post("/pub?topic=t&defer=120000", "x");
  EXPECT_EQ(minutes_left(), 10);
  b.post("/v1/drain", R"({"enabled":true})");
  EXPECT_EQ(json_of(b.h.http("GET", "/v1/drain")).at("holding").at(0).at("deferred"), 2);
  b.post("/v1/drain", R"({"enabled":false})");
  b.post("/pub?topic=t&defer=86400000", "x");
  ASSERT_TRUE(b.h.restart());
  EXPECT_EQ(minutes_left(), 1'440);
}

TEST(Delays, ADrainLeavesOutACountThatItDoesNotHave) {
  DeclaredBroker b(kReminders, 3);
  b.post("/pub?topic=t&defer=120000", "x");
  ASSERT_TRUE(b.h.restart());
  b.post("/v1/drain", R"({"enabled":true})");
  const auto holding = [&] { return json_of(b.h.http("GET", "/v1/drain")).at("holding").at(0).as_object(); };
  EXPECT_FALSE(holding().contains("deferred"));
  b.topic("t");
  EXPECT_EQ(holding().at("deferred"), 1);
  b.post("/v1/drain", R"({"enabled":true,"freeze_deliveries":true})");
  EXPECT_EQ(holding().at("deferred"), 1);
}

// The two Channels would stop at about 91 gaps each.
void few_gaps(broker::Config& config) { config.limits.node_gap_bytes = 7'700; }

// Every second reminder is cancelled, so each cancel opens a gap.
TEST(Delays, CancelsAreRefusedLaterThanDelayedPublishesAndNeverStopAChannel) {
  DeclaredBroker b(kReminders, 3, few_gaps);
  const auto remind = [&] { return b.h.http("POST", "/pub?topic=t&defer=86400000", "0"); };
  Bodies ids;
  for (int i = 0; i < 400; ++i) ids.emplace_back(remind().header("x-rustqueue-message-id"));
  const auto cancel = [&](std::size_t number) { return b.post("/topic/cancel?topic=t&id=" + ids.at(number)); };
  std::size_t next = 1;
  while (cancel(next) == "200") next += 2;
  EXPECT_EQ(cancel(next), "429 E_THROTTLED");
  EXPECT_GT(next, 100u);
  EXPECT_EQ(remind().status, 429);
  EXPECT_NE(b.h.http("GET", "/metrics").body.find("rustqueue_cancels_refused_total 2\n"), std::string::npos);
  b.publish("t", 1, 1);
  EXPECT_EQ(b.consume("t", "c"), "1");
  for (std::size_t closes = 2; closes < 40; closes += 2) EXPECT_EQ(cancel(closes), "200");
  b.h.run_for(1'100);
  EXPECT_EQ(cancel(next), "200");
}

TEST(Delays, NearTheLimitOnGapsOnlyDelayedPublishesAreRefusedAlsoWhileTheConsumersAreAway) {
  for (const int batch : {10, 120}) {
    DeclaredBroker b(kReminders, 3, few_gaps);
    int accepted = 0;
    for (int number = 1; number <= 120; ++number) {
      accepted += b.post("/pub?topic=t&defer=86400000", "0") == "200";
      b.publish("t", number, number);
      if (number % batch != 0) continue;
      for (const char* channel : {"c", "d"}) ASSERT_EQ(std::ssize(drain(b.h, "t", channel)), batch) << number;
    }
    EXPECT_NEAR(accepted, 82, 2);
    EXPECT_EQ(b.logged("warn delays_refused topic=t"), 1u);
    ASSERT_TRUE(b.h.restart());
    b.h.run_for(100);
    Client& producer = b.h.connect();
    producer.dpub("t", 1'000, "0");
    producer.dpub("other", 1'000, "0");
    EXPECT_EQ(producer.answer().payload, "E_THROTTLED DPUB too many delayed messages");
    EXPECT_EQ(producer.answer().payload, "OK");
    const std::string metrics = b.h.http("GET", "/metrics").body;
    EXPECT_NE(metrics.find(R"(rustqueue_channel_gap_percent{topic="t",channel="c"} 9)"), metrics.npos);
    EXPECT_NE(metrics.find("rustqueue_delays_refused_total 1\n"), metrics.npos);
    b.h.process().wall_offset_ns += kDayMs * kMillisecond;
    for (const char* channel : {"c", "d"}) EXPECT_EQ(std::ssize(drain(b.h, "t", channel)), accepted);
    EXPECT_EQ(b.post("/pub?topic=t&defer=86400000", "0"), "200");
  }
}

TEST(Delays, ATopicThatDeclaresNoneIsGuardedOnceItHasALongOne) {
  DeclaredBroker b("[[topics]]\nname = 't'\nchannels = ['c', 'd']", 3, few_gaps);
  const auto offer = [&](int first, int last) {
    int accepted = 0;
    for (int number = first; number <= last; ++number) {
      accepted += b.post("/pub?topic=t&defer=86400000", "0") == "200";
      b.publish("t", number, number);
    }
    return accepted;
  };
  EXPECT_NEAR(offer(1, 120), 82, 2);
  ASSERT_TRUE(b.h.restart());
  EXPECT_LE(offer(121, 150), 10);  // A few pass while it reads the stored ones.
  EXPECT_EQ(b.consume("t", "c"), "1-150");
}

TEST(Delays, DoctorNamesThoseThatHoldUpAScaleDown) {
  DeclaredBroker b(kReminders, 3);
  b.post("/mpub?topic=t&defer=86400000", "x\ny");
  b.post("/v1/drain", R"({"enabled":true})");
  diagnosis::Examination examination;
  examination.add("b", bytes_of(b.h.http("GET", "/v1/observe").body));
  const auto findings = examination.findings({.kubernetes = true, .leaving = "b"});
  const auto leaving = std::ranges::find(findings, "broker_draining", &diagnosis::Finding::code);
  ASSERT_NE(leaving, findings.end());
  EXPECT_TRUE(leaving->detail.contains("waits for 4 deferred messages (2 in t/c)")) << leaving->detail;
}

TEST(Delays, StoredOnesCountAfterARestartAlthoughNobodyAsksForStatistics) {
  DeclaredBroker b(kReminders, 3, few_gaps);
  Random random(1);
  const auto fill = [&] {
    int accepted = 0;
    while (accepted < 1'000 && b.post("/pub?topic=t&defer=" + std::to_string(kDayMs + random.below(kDayMs)), "0") == "200")
      ++accepted;
    return accepted;
  };
  EXPECT_NEAR(fill(), 300, 100);
  ASSERT_TRUE(b.h.restart());
  EXPECT_LE(fill(), 10);
}

TEST(Delays, ThoseWithoutOrdinaryMessagesBetweenThemTakeLittleOfThatLimit) {
  DeclaredBroker b(kReminders, 3, few_gaps);
  b.h.consumer("t", "c");
  for (int i = 0; i < 300; ++i) ASSERT_EQ(b.post("/pub?topic=t&defer=86400000", "0"), "200");
}

TEST(Delays, AScrapeCountsManyGapsAndDueRetriesOverSeveralTurnsAndExactly) {
  constexpr std::uint64_t kGaps = 20'000;
  DeclaredBroker b("[[topics]]\nname = 't'\nmax_backlog_bytes = '1GiB'\nchannels = ['c']\n", 3,
                   [](broker::Config& c) { c.storage.max_segment_bytes = 100 << 20; });
  b.h.world().net().fragment = false;
  Client& producer = b.h.connect();
  for (int i = 0; i < 8; ++i) {
    producer.mpub("t", std::vector<std::string>(kGaps / 4, "m"));
    ASSERT_EQ(producer.answer().payload, "OK");
  }
  const std::uint64_t all_bytes = b.topic("t").declared.value().backlog_bytes;
  Client& consumer = b.h.consumer("t", "c", 2'500);
  for (std::uint64_t count = 0; count < 2 * kGaps && consumer.wait_frames(1);)
    for (const Frame& frame : consumer.take_frames())
      ++count % 2 == 0 ? consumer.fin(message_of(frame).value().id) : consumer.req(message_of(frame).value().id, 600'000);
  consumer.rdy(0);
  b.h.run_for(1'000);
  b.h.process().wall_offset_ns += 3'600 * kSecond;
  const wire::TopicCounts topic = b.topic("t");
  EXPECT_EQ(topic.channels.at(0).depth, kGaps);
  EXPECT_EQ(topic.channels.at(0).deferred_count, 0u);
  EXPECT_NEAR(topic.declared.value().backlog_bytes, all_bytes / 2.0, 1'000);
}

// Forty days pass in steps of the wall clock. Reminders are published in the first nine, between messages that are finished at
// once. After each step, a Channel has had exactly those that are due. Returns what is wrong.
std::string forty_days(std::uint64_t seed, const char* bug = nullptr) {
  DeclaredBroker b(kReminders, 3);
  if (bug != nullptr) b.plant(bug);
  Random random(seed);
  struct Due {
    std::int64_t earliest_ms, latest_ms;
  };
  std::map<std::string, Due> due;
  std::map<std::string, std::set<std::string>> owed;  // by Channel
  std::uint64_t compactions = 0;
  for (int day = 0; day <= 40; ++day) {
    for (int i = 0; day < 9 && i < 30; ++i) {
      const auto delay_ms = static_cast<std::int64_t>(random.chance(300) ? random.below(30 * kDayMs + 1) : 0);
      const std::string body = DeclaredBroker::body(day * 30 + i);
      const std::int64_t sent_ms = b.wall_ms();
      if (b.post("/pub?topic=t&defer=" + std::to_string(delay_ms), body) != "200") return "refused";
      due[body] = {sent_ms + delay_ms, b.wall_ms() + delay_ms};
      for (const char* channel : {"c", "d"}) owed[channel].insert(body);
    }
    b.h.run_for(static_cast<std::int64_t>(random.below(6'000)));
    compactions = std::max(compactions, b.h.broker().engine().metrics().compactions);
    const std::uint64_t fault = random.below(5);
    if (fault == 0 && !b.h.stop()) return "no clean stop";
    if (fault == 1) b.h.kill();
    if (fault == 2) b.lose_power_in("/topic/create?topic=x" + std::to_string(day), static_cast<int>(random.between(1, 20)));
    b.h.process().wall_offset_ns += kDayMs * kMillisecond;
    if (!b.h.running() && !b.h.start()) return b.h.last_exit_reason();
    for (auto& [channel, bodies] : owed) {
      if (day < 40 && random.chance(256)) continue;
      const std::int64_t asked_ms = b.wall_ms();
      for (const std::string& body : drain(b.h, "t", channel)) {
        if (b.wall_ms() < due.at(body).earliest_ms) return "early";
        bodies.erase(body);
      }
      if (std::ranges::any_of(bodies, [&](const std::string& body) { return due.at(body).latest_ms < asked_ms; }))
        return "missing";
    }
  }
  return compactions > 0 ? "" : "nothing was compacted";
}

TEST(Delays, NoneComesEarlyAndNoneIsMissingThroughRestartsAndCompaction) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) EXPECT_EQ(forty_days(seed), "") << seed;
  EXPECT_EQ(forty_days(1, "wrap_long_delays"), "early");
  EXPECT_EQ(forty_days(1, "collect_past_a_channel"), "missing");
}

}  // namespace
}  // namespace rq::sim
