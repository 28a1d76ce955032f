// Unique IDs and request IDs at one Broker. sim/broker/names.h judges them under random faults.
#include <fmt/format.h>

#include "core/base/hex.h"
#include "core/storage/format/unique_records.h"
#include "sim/broker/damage_site.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kUniqueLog = "data/topics/74/channels/23756e69717565.wal";

// The Topic t has the Channels c and d.
struct NamedJobs : DeclaredBroker {
  explicit NamedJobs(std::uint64_t level, std::uint64_t window_seconds = 0, std::uint64_t budget = 1 << 28)
      : DeclaredBroker(
            fmt::format("[[topics]]\nname = 't'\nhome = 1\nunique_seconds = {}\nchannels = ['c', 'd']", window_seconds), level,
            [budget](broker::Config& config) { config.limits.node_unique_bytes = budget; }) {}

  // Such as "new 1" or "same 1", where jobs are counted as their ids first appear. Otherwise it is the error.
  std::string send(int number, const std::string& query, const std::string& request_id = "") {
    std::vector<std::pair<std::string, std::string>> headers;
    if (!request_id.empty()) headers.emplace_back("X-RustQueue-Request-Id", request_id);
    const HttpReply reply = h.http("POST", "/pub?topic=t&" + query, body(number), headers);
    if (reply.status != 200) return fmt::format("{} {}", reply.status, reply.body);
    const std::string id = reply.header("x-rustqueue-message-id");
    if (!std::ranges::contains(ids, id)) ids.push_back(id);
    return fmt::format("{} {}", reply.header("x-rustqueue-duplicate") == "true" ? "same" : "new",
                       std::ranges::find(ids, id) - ids.begin() + 1);
  }
  std::string consume_all() { return consume("t", "c") + " " + consume("t", "d"); }
  void crash() {
    h.power_loss();
    ASSERT_TRUE(h.start()) << h.last_exit_reason();
  }
  std::uint64_t memory() { return h.broker().engine().metrics().unique_bytes; }

  Bodies ids;
};

class UniqueId : public testing::TestWithParam<std::uint64_t> {};
INSTANTIATE_TEST_SUITE_P(Levels, UniqueId, testing::Values(1, 4));

TEST_P(UniqueId, IsTakenUntilEveryChannelHasFinishedItsJob) {
  NamedJobs b(GetParam());
  EXPECT_EQ(b.send(1, "unique_id=a"), "new 1");
  EXPECT_EQ(b.consume("t", "c"), "1");
  b.crash();
  EXPECT_EQ(b.send(2, "unique_id=a"), "same 1");
  EXPECT_EQ(b.consume("t", "d"), "1");
  EXPECT_EQ(b.send(3, "unique_id=a"), "new 2");
  EXPECT_EQ(b.consume_all(), "3 3");
}

TEST_P(UniqueId, OutlivesItsSegmentForTheWindowAndThenLeavesTheMemory) {
  NamedJobs b(GetParam(), 600);
  EXPECT_EQ(b.send(1, "unique_id=a"), "new 1");
  b.publish("t", 2, 20);
  EXPECT_EQ(b.consume_all(), "1-20 1-20");
  b.h.run_for(60'000);
  ASSERT_TRUE(b.h.http("GET", "/v1/find?topic=t&unique_id=a").body.contains(R"("status":"gone")"));
  b.crash();
  EXPECT_EQ(b.send(21, "unique_id=a"), "same 1");
  b.h.run_for(600'000);
  EXPECT_EQ(b.memory(), 0u);
  EXPECT_EQ(b.send(22, "unique_id=a"), "new 2");
}

TEST_P(UniqueId, ACancelByItFreesItAtOnceButOneByTheMessageIdDoesNot) {
  NamedJobs b(GetParam(), 600);
  EXPECT_EQ(b.send(1, "unique_id=a"), "new 1");
  EXPECT_EQ(b.send(2, "unique_id=a&replace=true"), "new 2");
  ASSERT_EQ(b.post("/topic/cancel?topic=t&id=" + b.ids.back()), "200");
  EXPECT_EQ(b.send(3, "unique_id=a"), "same 2");
  ASSERT_EQ(b.post("/topic/cancel?topic=t&unique_id=a"), "200");
  b.crash();
  EXPECT_EQ(b.h.http("POST", "/topic/cancel?topic=t&unique_id=a").status, 404);
  EXPECT_EQ(b.send(4, "unique_id=a"), "new 3");
  EXPECT_EQ(b.consume_all(), "4 4");
}

TEST_P(UniqueId, ACrashAtAnyStepOfAReplacementLeavesExactlyOneJob) {
  for (int steps = 1;; ++steps) {
    NamedJobs b(GetParam());
    ASSERT_EQ(b.send(1, "unique_id=a"), "new 1");
    const bool interrupted = b.lose_power_in("/pub?topic=t&unique_id=a&replace=true", steps, "2");
    const std::string named = b.send(3, "unique_id=a"), left = b.consume_all();
    EXPECT_TRUE(named + ": " + left == "same 2: 2 2" || (interrupted && named + ": " + left == "same 1: 1 1")) << steps << left;
    if (!interrupted) break;
  }
}

TEST_P(UniqueId, AReplacedReminderNoLongerCountsAsDelayed) {
  NamedJobs b(GetParam());
  for (int number = 1; number <= 30; ++number) b.send(number, "unique_id=a&replace=true&defer=100000");
  for (int round = 0; round < 2; ++round) {
    b.h.run_for(2'000);
    for (const wire::ChannelCounts& row : b.topic("t").channels) EXPECT_TRUE(row.depth == 1 && row.deferred_count == 1) << round;
    b.crash();
  }
  b.h.run_for(100'000);
  EXPECT_EQ(b.consume_all(), "30 30");
}

TEST_P(UniqueId, AtTheLimitANewOneIsRefusedAndNoneIsForgotten) {
  NamedJobs b(GetParam(), 0, 3 * 64);
  for (int number = 1; number <= 3; ++number) ASSERT_EQ(b.send(number, fmt::format("unique_id={}", number)).substr(0, 3), "new");
  const std::string refusal = b.send(4, "unique_id=4");
  EXPECT_TRUE(refusal.starts_with("429") && refusal.contains("limits.node_unique_bytes") &&
              refusal.contains("too_many_unique_ids"));
  EXPECT_TRUE(b.doctor_says("unique_ids_filling", "it refuses new ones"));
  EXPECT_EQ(b.send(5, "unique_id=1"), "same 1");
  EXPECT_EQ(b.send(6, "unique_id=2&replace=true"), "new 4");
  EXPECT_EQ(b.send(7, "", "a-request-without-room"), "new 5");
  EXPECT_EQ(b.consume_all(), "1,3,6-7 1,3,6-7");
  EXPECT_EQ(b.send(4, "unique_id=4"), "new 6");
}

TEST_P(UniqueId, ARepeatedRequestGetsItsFirstResponseForFiveMinutes) {
  NamedJobs b(GetParam());
  const std::string request = "0123456789abcdef";
  EXPECT_EQ(b.send(1, "", request), "new 1");
  EXPECT_EQ(b.send(2, "unique_id=a", request), "new 2") << "other bytes are another request";
  EXPECT_EQ(b.consume_all(), "1-2 1-2");
  b.h.run_for(250'000);
  b.crash();
  EXPECT_EQ(b.send(1, "", request), "new 1");
  EXPECT_EQ(b.send(2, "unique_id=a", request), "new 2");
  b.h.run_for(60'000);
  EXPECT_EQ(b.send(1, "", request), "new 3");
  EXPECT_EQ(b.consume_all(), "1 1");
}

TEST_P(UniqueId, TheLogStaysSmall) {
  NamedJobs b(GetParam(), 600);
  b.send(1, "unique_id=stays");
  for (int round = 0; round < 900; ++round) b.send(2, "unique_id=a&replace=true");
  b.h.run_for(30'000);
  EXPECT_LT(b.h.disk().content(kUniqueLog).size(), 65'536u);
  b.crash();
  EXPECT_EQ(b.send(3, "unique_id=stays"), "same 1");
  EXPECT_EQ(b.send(3, "unique_id=a"), "same 901");
}

TEST_P(UniqueId, DamageRefusesTheStartAndSalvageKeepsTheJobs) {
  NamedJobs b(GetParam());
  for (int number = 1; number <= 12; ++number) b.send(number, fmt::format("unique_id={}", number));
  ASSERT_TRUE(b.h.stop());
  DataFiles files = data_files(b.h.disk());
  files.at(std::string(kUniqueLog).substr(5))[100] ^= 2;
  DamageSite site(files, {.seed = 1, .feature_level = static_cast<std::uint32_t>(GetParam())});
  EXPECT_FALSE(site.verify().ok);
  EXPECT_TRUE(site.start().contains("damaged record of unique IDs"));
  site.kill();
  EXPECT_TRUE(site.salvage().text.contains("unique IDs"));
  EXPECT_TRUE(site.verify().ok);
  EXPECT_EQ(site.start(), "");
}

TEST(UniqueIds, BadInputIsNamedAndStoresNothing) {
  NamedJobs b(4);
  const std::pair<std::string, const char*> cases[] = {{"unique_id=", "unique_id"},
                                                       {"unique_id=a%0Ab", "unique_id"},
                                                       {"unique_id=" + std::string(129, 'x'), "128"},
                                                       {"unique_id=a&unique_id=b", "only once"},
                                                       {"uniqueId=a", "is unique_id"},
                                                       {"unique_id=a&id=1", "give only unique_id"},
                                                       {"unique_id=a&Replace=true", "lower case"},
                                                       {"replace=true", "replace needs a unique_id"},
                                                       {"unique_id=a&replace=yes", "true or false"}};
  for (const auto& [query, cause] : cases) {
    const std::string refusal = b.send(1, query);
    EXPECT_TRUE(refusal.starts_with("400") && refusal.contains(cause)) << query << ": " << refusal;
  }
  EXPECT_TRUE(b.send(1, "", "short").contains("16 to 64"));
  EXPECT_TRUE(b.h.http("POST", "/mpub?topic=t&unique_id=a", "1\n2").body.contains("binary=unique"));
  const HttpReply undeclared = b.h.http("POST", "/pub?topic=other&unique_id=a", "1");
  EXPECT_TRUE(undeclared.status == 409 && undeclared.body.contains("unique_seconds")) << undeclared.body;
  EXPECT_EQ(b.topic("t").message_count, 0u);
}

TEST(UniqueIds, ANoopRecordCountsOnlyWithItsPublish) {
  for (const bool planted : {false, true}) {
    NamedJobs b(1, 600);
    ASSERT_EQ(b.send(1, "unique_id=a"), "new 1");
    ASSERT_EQ(b.send(2, "unique_id=b"), "new 2");
    b.h.kill();
    const std::string path = "data/topics/74/segments/segment-00000000000000000001.rqlog", segment = b.h.disk().content(path);
    b.h.disk().put(path, segment.substr(0, segment.size() - 100));
    planted ? b.plant("trust_a_lone_noop") : b.crash();
    b.publish("t", 3, 3);
    EXPECT_EQ(b.send(4, "unique_id=a"), "same 1");
    EXPECT_EQ(b.send(5, "unique_id=b"), planted ? "same 2" : "new 3");
  }
}

TEST(UniqueIds, AFrameKeepsItsBytes) {
  const storage::UniqueEntry entry{storage::UniqueHash::of("abc"), 0x0001'0000'0000'0007, 3, 1'800'000'000};
  std::string frame;
  storage::put_unique_frames(frame, std::span(&entry, 1), entry.id);
  EXPECT_TRUE(frame.starts_with("RUQ7"));
  EXPECT_EQ(to_hex(frame.substr(storage::kFrameHeaderBytes)),
            "0001000000000007"
            "ba7816bf8f01cfea414140de5dae2223"
            "0001000000000007"
            "0000000000000003"
            "6b49d200"
            "0000"
            "0001");
}

}  // namespace
}  // namespace rq::sim
