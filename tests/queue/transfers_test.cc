// A redrive under crashes, and the cost of a peek.
#include "core/queue/jobs/transfers.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"
#include "tests/support/findings.h"

namespace rq::queue {
namespace {

constexpr WaiterId kOnCall{1ull << 40};

PeekDone peek_page(EngineWorld& w, PeekRequest request) {
  w.shard().peeked.clear();
  w.engine().peek(std::move(request), kOnCall);
  EXPECT_TRUE(w.wait([&] { return !w.shard().peeked.empty(); }));
  return w.shard().peeked.at(0);
}

std::multiset<std::string> backlog_bodies(EngineWorld& w, const std::string& topic, const std::string& channel) {
  std::multiset<std::string> bodies;
  for (std::optional<Position> from = 1; from;) {
    const PeekDone page = peek_page(w, {.topic = topic, .channel = channel, .from = *from, .limit = 1'000, .body_bytes = 100});
    for (const PeekedMessage& message : page.messages) bodies.emplace(text_of(message.body.bytes()));
    from = page.next;
  }
  return bodies;
}

// Redrives in batches of at most 7 while letters keep arriving, and loses power at random moments. Returns what went wrong.
std::string redrive_under_crashes(std::uint64_t seed, const std::set<std::string>& plants) {
  constexpr std::uint64_t kLetters = 40, kBatch = 7;
  Random random(seed);
  EngineOptions options;
  options.ack_mode = static_cast<AckMode>(seed % 3);
  options.max_segment_bytes = 600;
  options.entry_cache_bytes = seed % 2 == 0 ? 1 : 1 << 20;
  options.bootstrap_retention_seconds = options.maintenance_startup_delay_seconds = 0;
  const sim::Planted bugs(plants);
  EngineWorld w(seed, options);
  const std::string via = seed % 4 == 3 ? "keep" : "";
  for (const char* channel : {"c", "other"}) w.admin(Admin::create_channel, "t", channel);
  if (!via.empty()) w.admin(Admin::create_channel, "t.c.DLQ", via);
  std::set<std::string> old_letters, new_letters;
  const auto add_letter = [&](std::set<std::string>& kind) {
    const std::string body = std::to_string(old_letters.size() + new_letters.size());
    w.publish_and_wait("t.c.DLQ", {body});
    w.world.run_for(100 * kMillisecond);  // durable in the relaxed modes, too
    kind.insert(body);
  };
  while (old_letters.size() < kLetters) add_letter(old_letters);
  const MessageId tail = w.engine().tail();
  w.restart();

  std::uint64_t crashes = 0;
  for (bool done = false; !done;) {
    add_letter(new_letters);
    w.shard().transferred.clear();
    w.engine().transfer({.topic = "t", .channel = "c", .via = via, .tail = tail, .limit = kBatch}, kOnCall);
    std::uint64_t events_left = crashes < 8 ? random.below(60) : UINT64_MAX;
    w.wait([&] { return !w.shard().transferred.empty() || events_left-- == 0; });
    if (w.shard().transferred.empty()) {
      w.restart(true);
      ++crashes;
      continue;
    }
    if (!w.shard().transferred[0].outcome.ok()) return "refused: " + w.shard().transferred[0].outcome.detail;
    done = w.shard().transferred[0].remaining == 0;
  }
  w.restart(true);
  const std::multiset<std::string> copies = backlog_bodies(w, "t", "c");
  if (std::set(copies.begin(), copies.end()) != old_letters) return "the Channel does not have exactly the old letters";
  if (copies.size() > kLetters + crashes * kBatch) return "more than one batch per crash is duplicated";
  if (backlog_bodies(w, "t", "other").size() > crashes * kBatch) return "another Channel got more than one batch per crash";
  const std::multiset<std::string> left = backlog_bodies(w, "t.c.DLQ", via);
  return std::set(left.begin(), left.end()) == new_letters ? "" : "the newer letters are not what is left";
}

TEST(Redrive, TheListOfCopiesIsWrittenAgainAfterAFailure) {
  EngineWorld w(1);
  w.admin(Admin::create_channel, "t", "c");
  w.publish_and_wait("t.c.DLQ", {"letter"});
  w.disk.put("data/topics/74/redriven.json.tmp/in-the-way", "x");
  w.engine().transfer({.topic = "t", .channel = "c", .tail = w.engine().tail(), .limit = 1}, kOnCall);
  ASSERT_TRUE(w.wait([&] { return w.engine().metrics().redriven_messages == 1; }));
  w.disk.remove("data/topics/74/redriven.json.tmp/in-the-way");
  w.disk.remove("data/topics/74/redriven.json.tmp");
  ASSERT_EQ(std::ranges::count(w.disk.files(), "data/topics/74/redriven.json"), 0);
  w.world.run_for(40 * kSecond);
  w.restart(true);
  w.admin(Admin::create_channel, "t", "later");
  EXPECT_EQ(backlog_bodies(w, "t", "later").size(), 0u);
}

TEST(Redrive, LosesNothingAcrossCrashesInEveryAckMode) {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) EXPECT_EQ(redrive_under_crashes(seed, {}), "") << "seed " << seed;
}

TEST(Redrive, ItsPlantedBugsAreCaught) {
  const auto with = [&](const char* bug) { return [&, bug](std::uint64_t seed) { return redrive_under_crashes(seed, {bug}); }; };
  EXPECT_TRUE(some_seed_finds("exactly the old letters", 200, with("remove_letters_before_their_copy")));
  EXPECT_TRUE(some_seed_finds("exactly the old letters", 200, with("redrive_empties_newer_letters")));
  EXPECT_TRUE(some_seed_finds("exactly the old letters", 200, with("empty_ignores_its_tail")));
}

// Redrives single letters from random places, and loses power at random moments. Returns what went wrong.
std::string redrive_singly_under_crashes(std::uint64_t seed, const std::set<std::string>& plants) {
  constexpr std::size_t kLetters = 12;
  Random random(seed);
  EngineOptions options;
  options.ack_mode = static_cast<AckMode>(seed % 3);
  options.max_segment_bytes = 300;
  options.entry_cache_bytes = seed % 2 == 0 ? 1 : 1 << 20;
  options.bootstrap_retention_seconds = options.maintenance_startup_delay_seconds = 0;
  const sim::Planted bugs(plants);
  EngineWorld w(seed, options);
  const std::string via = seed % 4 == 3 ? "keep" : "";
  w.admin(Admin::create_channel, "t", "c");
  if (!via.empty()) w.admin(Admin::create_channel, "t.c.DLQ", via);
  for (std::size_t i = 0; i < kLetters; ++i) w.publish_and_wait("t.c.DLQ", {std::to_string(i)});
  w.restart();

  std::multiset<std::string> asked;
  for (std::size_t round = 0; round < kLetters; ++round) {
    const PeekDone before = peek_page(w, {.topic = "t.c.DLQ", .channel = via, .body_bytes = 100});
    const PeekedMessage& letter = before.messages.at(random.below(before.messages.size()));
    const std::string body(text_of(letter.body.bytes()));
    asked.insert(body);
    w.shard().transferred.clear();
    w.engine().transfer({.topic = "t", .channel = "c", .via = via, .ids = {letter.id}}, kOnCall);
    std::uint64_t events_left = random.below(4) == 0 ? random.below(20) : UINT64_MAX;
    w.wait([&] { return !w.shard().transferred.empty() || events_left-- == 0; });
    const bool crashed = w.shard().transferred.empty();
    if (crashed) w.restart(true);
    const std::multiset<std::string> copies = backlog_bodies(w, "t", "c"), left = backlog_bodies(w, "t.c.DLQ", via);
    if (!crashed && (left.contains(body) || left.size() != before.messages.size() - 1)) return "not exactly that letter left";
    if (!std::ranges::includes(asked, copies)) return "the Channel has a copy that nobody asked for";
    for (std::size_t i = 0; i < kLetters; ++i)
      if (!copies.contains(std::to_string(i)) && !left.contains(std::to_string(i))) return "a letter is lost";
  }
  return "";
}

TEST(Redrive, OfSingleLettersLosesNothingAcrossCrashes) {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) EXPECT_EQ(redrive_singly_under_crashes(seed, {}), "") << "seed " << seed;
  const auto with = [&](const char* bug) {
    return [&, bug](std::uint64_t seed) { return redrive_singly_under_crashes(seed, {bug}); };
  };
  EXPECT_TRUE(some_seed_finds("a letter is lost", 200, with("remove_letters_before_their_copy")));
  EXPECT_TRUE(some_seed_finds("not exactly that letter left", 200, with("redrive_empties_newer_letters")));
}

TEST(Redrive, ManyLettersMoveInBatchesAndAStopEndsItBetweenTwo) {
  EngineWorld w(1);
  w.shard().check_invariants = false;
  for (const char* channel : {"c", "other"}) ASSERT_EQ(w.admin(Admin::create_channel, "t", channel), Code::ok);
  ASSERT_EQ(w.publish_and_wait("t", {"holds the floor"}), Code::ok);
  constexpr std::uint64_t kLetters = 20 * Transfers::kBatchMessagesMax;  // more finishes than one WAL may have
  ASSERT_EQ(w.publish_and_wait("t.c.DLQ", std::vector<std::string>(kLetters, "letter")), Code::ok);
  w.engine().transfer({.topic = "t", .channel = "c", .limit = kLetters}, kOnCall);
  ASSERT_TRUE(w.wait([&] { return w.engine().metrics().redriven_messages >= 17 * Transfers::kBatchMessagesMax; }));
  ASSERT_TRUE(w.stop());
  const TransferDone done = w.shard().transferred.at(0);
  EXPECT_EQ(done.stopped_by.code, Code::exiting);
  w.restart();
  EXPECT_EQ(peek_page(w, {.topic = "t", .channel = "c"}).depth, 1 + done.count);
  EXPECT_EQ(peek_page(w, {.topic = "t", .channel = "other"}).depth, 1u);
  EXPECT_EQ(peek_page(w, {.topic = "t.c.DLQ"}).depth, kLetters - done.count);
}

TEST(Peek, ReadsOnlyThePagesThatItNeeds) {
  EngineOptions options;
  options.max_segment_bytes = 100'000;
  EngineWorld w(2, options);
  ASSERT_EQ(w.admin(Admin::create_channel, "t", "c"), Code::ok);
  for (int i = 0; i < 32; ++i) ASSERT_EQ(w.publish_and_wait("t", std::vector<std::string>(2'048, "x")), Code::ok);
  const MessageId wanted = w.engine().tail() - 40'000;
  w.restart();
  const auto pages_for = [&](PeekRequest request, std::size_t messages) {
    const std::uint64_t before = w.engine().metrics().metadata_reads;
    const PeekDone page = peek_page(w, std::move(request));
    EXPECT_EQ(page.messages.size(), messages);
    return w.engine().metrics().metadata_reads - before;
  };
  EXPECT_EQ(pages_for({.topic = "t", .channel = "c", .state = MessageState::in_flight}, 0), 0u);
  EXPECT_EQ(pages_for({.topic = "t", .channel = "c", .state = MessageState::deferred}, 0), 0u);
  EXPECT_EQ(pages_for({.topic = "t", .channel = "c", .from = 50'000}, 20), 1u);
  EXPECT_LE(pages_for({.topic = "t", .channel = "c", .id = wanted}, 1), 8u);
}

TEST(Peek, ATopicThatIsDeletedMeanwhileWaitsForTheRead) {
  EngineOptions options;
  options.max_segment_bytes = 200;
  for (std::uint64_t events = 0; events < 30; ++events) {
    EngineWorld w(events, options);
    for (int i = 0; i < 8; ++i) ASSERT_EQ(w.publish_and_wait("t", {std::string(100, 'x')}), Code::ok);
    w.restart();
    w.engine().peek({.topic = "t", .body_bytes = 100}, kOnCall);
    std::uint64_t left = events;
    w.wait([&] { return left-- == 0; });
    ASSERT_EQ(w.admin(Admin::delete_topic, "t"), Code::ok);
    ASSERT_TRUE(w.wait([&] { return w.engine().quiet(); }));
    const PeekDone& page = w.shard().peeked.at(0);
    EXPECT_TRUE(page.outcome.ok() ? page.messages.size() == 8 : page.outcome.code == Code::topic_not_found) << events;
  }
}

}  // namespace
}  // namespace rq::queue
