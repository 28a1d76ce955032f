// A cancelled job stays cancelled: through rewinds, new Channels, redrives, crashes and damage.
#include <fmt/format.h>

#include "core/base/hex.h"
#include "core/storage/format/cancel_records.h"
#include "core/wire/cancellation.h"
#include "sim/broker/damage_site.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kCancelLog = "data/topics/74/channels/2363616e63656c6c6564.wal";

// The Topic t has the Channels c and d.
struct Reminders : DeclaredBroker {
  explicit Reminders(std::uint64_t level, std::uint64_t window_seconds = 3'600)
      : DeclaredBroker("[[topics]]\nname = 't'\nchannels = ['c', 'd']", level, [window_seconds](broker::Config& config) {
          config.queue.bootstrap_retention_seconds = window_seconds;
          config.security.open_bodies = true;
        }) {}

  void add_jobs(int count, const std::string& more = "") {
    for (; count > 0; --count)
      ids.emplace_back(
          h.http("POST", "/pub?topic=t" + more, body(static_cast<int>(ids.size()))).header("x-rustqueue-message-id"));
  }
  std::string target(std::size_t job, const std::string& channel = "") const {
    return "/topic/cancel?topic=t&id=" + ids.at(job) + (channel.empty() ? "" : "&channel=" + channel);
  }
  std::string cancel(std::size_t job, const std::string& channel = "") {
    return wire::read_cancellation(h.http("POST", target(job, channel)).body).value().results.at(0).result;
  }
  // Such as "stored c=finished d=cancelled".
  std::string find(std::size_t job) {
    const wire::Whereabouts found = wire::read_whereabouts(h.http("GET", "/v1/find?topic=t&id=" + ids.at(job)).body).value();
    std::string text = found.status;
    for (const wire::Fate& fate : found.channels)
      text += " " + fate.channel + "=" + (fate.cancelled == true ? "cancelled" : fate.state);
    return text;
  }
  std::string replay(const std::string& channel) {
    EXPECT_EQ(post("/v1/channels/rewind?topic=t&since_ms=0&create=true&channel=" + channel), "200");
    return consume("t", channel);
  }
  void crash() {
    h.power_loss();
    ASSERT_TRUE(h.start()) << h.last_exit_reason();
  }
  std::uint64_t memory() { return h.broker().engine().metrics().cancellation_bytes; }

  Bodies ids{""};  // by the job's number
};

class StaysCancelled : public testing::TestWithParam<std::uint64_t> {};
INSTANTIATE_TEST_SUITE_P(Levels, StaysCancelled, testing::Values(1, 3));

TEST_P(StaysCancelled, ThroughRewindsAndInNewChannelsOnlyIfItWasForAll) {
  Reminders b(GetParam());
  b.add_jobs(5);
  ASSERT_EQ(b.cancel(2) + b.cancel(4, "c"), "cancelledcancelled");
  for (const std::string round : {"1", "2"}) {
    EXPECT_EQ(b.replay("c"), "1,3,5");
    EXPECT_EQ(b.replay("d"), "1,3-5");
    EXPECT_EQ(b.consume("t", "subscribed" + round), "1,3-5");
    EXPECT_EQ(b.replay("created" + round), "1,3-5");
    b.crash();
  }
}

TEST_P(StaysCancelled, FindTellsItFromAJobThatHasRun) {
  Reminders b(GetParam());
  b.add_jobs(3);
  ASSERT_EQ(b.consume("t", "c"), "1-3");
  ASSERT_EQ(b.cancel(1) + b.cancel(2, "c"), "cancelledfinished");
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(b.find(1), "stored c=finished d=cancelled");
    EXPECT_EQ(b.find(2), "stored c=finished d=waiting");
    EXPECT_EQ(b.replay("c"), "3");
    b.crash();
  }
}

TEST_P(StaysCancelled, ANewChannelDoesNotCountItAsDelayed) {
  Reminders b(GetParam());
  b.add_jobs(3, "&defer=600000");
  ASSERT_EQ(b.cancel(2), "cancelled");
  ASSERT_EQ(b.post("/channel/create?topic=t&channel=new"), "200");
  b.h.run_for(2'000);
  for (const wire::ChannelCounts& row : b.topic("t").channels) EXPECT_TRUE(row.depth == 2 && row.deferred_count == 2) << row.name;
}

TEST_P(StaysCancelled, ACrashAtAnyStepLeavesItCancelledInAllChannelsOrDeliverable) {
  for (int steps = 1;; ++steps) {
    Reminders b(GetParam());
    b.add_jobs(2);
    const bool interrupted = b.lose_power_in(b.target(1), steps);
    const std::string found = b.find(1), rewound = b.replay("c");
    EXPECT_TRUE(rewound == "2" ? found == "stored c=cancelled d=cancelled" : interrupted && rewound == "1-2") << steps << found;
    if (!interrupted) break;
  }
}

TEST_P(StaysCancelled, ACrashAtAnyStepOfARedriveHidesNoCopy) {
  const std::string letters = "?topic=t&channel=c";
  for (int steps = 1;; ++steps) {
    Reminders b(GetParam());
    b.add_jobs(1);
    ASSERT_EQ(b.post("/v1/dead-letters/move" + letters + "&id=" + b.ids[1]), "200");
    ASSERT_EQ(b.cancel(1, "d"), "cancelled");
    const bool interrupted = b.lose_power_in("/v1/dead-letters/redrive" + letters, steps);
    ASSERT_EQ(b.post("/v1/dead-letters/redrive" + letters), "200");
    EXPECT_EQ(b.cancel(1, "c"), "cancelled") << steps;
    EXPECT_EQ(b.consume("t", "c") + b.consume("t", "d") + b.replay("c"), "") << steps;
    if (!interrupted) break;
  }
}

TEST_P(StaysCancelled, AJobWhoseWaitingCopyIsUnknownIsNotCalledFinished) {
  Reminders b(GetParam(), 1);
  b.add_jobs(1);
  ASSERT_EQ(b.post("/v1/dead-letters/move?topic=t&channel=c&id=" + b.ids[1]), "200");
  ASSERT_EQ(b.post("/v1/dead-letters/redrive?topic=t&channel=c"), "200");
  ASSERT_EQ(b.post("/topic/delete?topic=t.c.DLQ"), "200");
  ASSERT_TRUE(b.h.stop());
  b.h.disk().remove("data/dead-letters.origins");
  forget_letter_log(b.h);
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(b.cancel(1, "c"), "finished_or_letter");
  EXPECT_EQ(b.consume("t", "c"), "1");
  EXPECT_EQ(b.cancel(1, "c"), "finished");
}

TEST_P(StaysCancelled, TheRecordGoesWithItsMessage) {
  Reminders b(GetParam(), 1);
  b.add_jobs(20);
  for (std::size_t job = 1; job <= 20; job += 2) ASSERT_EQ(b.cancel(job), "cancelled");
  ASSERT_TRUE(b.memory() > 0 && b.h.disk().exists(kCancelLog));
  for (const char* channel : {"c", "d"}) b.consume("t", channel);
  b.h.run_for(60'000);
  EXPECT_TRUE(b.memory() == 0 && !b.h.disk().exists(kCancelLog));
  EXPECT_EQ(b.find(1), "gone");
  b.add_jobs(1);
  EXPECT_EQ(b.cancel(21), "cancelled");
  b.crash();
  EXPECT_EQ(b.find(21), "stored c=cancelled d=cancelled");
}

TEST(StaysCancelledAtLevel3, CompactionTakesTheRecordsOfTheMessagesThatItRemoves) {
  Reminders b(3, 1);
  b.add_jobs(1, "&defer=3000000");
  b.add_jobs(60);
  for (std::size_t job = 2; job <= 40; job += 2) ASSERT_EQ(b.cancel(job), "cancelled");
  for (const char* channel : {"c", "d"}) b.consume("t", channel);
  b.h.run_for(60'000);
  EXPECT_EQ(b.memory(), 0u);
  EXPECT_EQ(b.find(1), "stored c=deferred d=deferred");
}

TEST_P(StaysCancelled, AtTheLimitACancelIsRefusedAndNoneIsForgotten) {
  Reminders b(GetParam());
  b.h.config().limits.node_gap_bytes = 1;
  ASSERT_TRUE(b.h.restart());
  std::string lines;
  for (int i = 0; i < 6'000; ++i) lines += "1\n";
  const boost::json::value stored = json_of(b.h.http("POST", "/mpub?topic=t&ids=true", lines));
  const std::uint64_t first = parse_hex16(stored.at("first_id").as_string()).value();
  ASSERT_EQ(b.post("/channel/empty?topic=t&channel=c"), "200");  // So the cancels open no gaps.
  std::uint64_t cancelled = 0;
  for (;; cancelled += 250) {
    ASSERT_LT(cancelled, 3'000u);
    std::string list;
    for (std::uint64_t i = 0; i < 250; ++i) list += (i == 0 ? "" : ",") + hex16(first + 2 * (cancelled + i));
    const HttpReply reply = b.h.http("POST", "/topic/cancel?topic=t&channel=c&id=" + list);
    if (reply.status == 200) continue;
    EXPECT_TRUE(reply.status == 429 && reply.body.find("limits.node_gap_bytes") != std::string::npos) << reply.body;
    break;
  }
  EXPECT_TRUE(cancelled > 0 && b.memory() <= 65'536);
  b.crash();
  const boost::json::value rewound = json_of(b.h.http("POST", "/v1/channels/rewind?topic=t&channel=c&since_ms=0"));
  EXPECT_EQ(rewound.at("depth").to_number<std::uint64_t>(), 6'000 - cancelled);
}

TEST_P(StaysCancelled, ARecordWithAnotherIdHidesNothing) {
  Reminders b(GetParam());
  b.add_jobs(3);
  ASSERT_TRUE(b.h.stop());
  std::string file;
  const auto id_of = [&](std::size_t job) { return parse_hex16(b.ids[job]).value(); };
  storage::put_cancel_frames(file, {"", false, {{{1, 1}, id_of(2)}, {{3, 4}, id_of(3)}}});
  b.h.disk().put(kCancelLog, file + "RCX7");
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(b.h.disk().content(kCancelLog), file) << "its torn end is cut";
  b.add_jobs(1);
  b.crash();
  EXPECT_EQ(b.consume("t", "c"), "1-2,4");
}

TEST_P(StaysCancelled, DamageRefusesTheStartAndSalvageKeepsTheRecordsBeforeIt) {
  Reminders b(GetParam());
  b.add_jobs(3);
  for (const std::size_t job : {1u, 2u}) ASSERT_EQ(b.cancel(job), "cancelled");
  ASSERT_TRUE(b.h.stop());
  DataFiles files = data_files(b.h.disk());
  files.at(std::string(kCancelLog).substr(5)).back() ^= 2;
  DamageSite site(files, {.seed = 1, .feature_level = static_cast<std::uint32_t>(GetParam())});
  EXPECT_FALSE(site.verify().ok);
  EXPECT_NE(site.start().find("damaged record of a cancellation"), std::string::npos);
  site.kill();
  EXPECT_NE(site.salvage().text.find("delivers what was cancelled behind it"), std::string::npos);
  EXPECT_NE(site.verify().text.find("1 cancelled for all Channels"), std::string::npos);
  EXPECT_EQ(site.start(), "");
}

}  // namespace
}  // namespace rq::sim
