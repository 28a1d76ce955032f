// Dead letters on a volume that has no room for all of them, and the messages that therefore stay in their Channel.
#include <fmt/format.h>

#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr std::uint64_t kPercent = 100'000;

// Each letter of `channels` is a Channel of the Topic t, which delivers a message once.
struct SmallVolume : DeclaredBroker {
  static std::string file_of(std::string_view channels) {
    std::string file = "[[topics]]\nname = 't'\nchannels = [";
    for (const char name : channels) file += fmt::format("{{name = '{}', max_deliveries = 1}},", name);
    return file + "]";
  }
  SmallVolume(std::string_view channels, std::uint64_t level, const BrokerHarness::Tweak& tweak = {})
      : DeclaredBroker(file_of(channels), level, [&](broker::Config& c) {
          c.storage.min_free_bytes = c.storage.max_reserve_bytes = 5 * kPercent;
          c.storage.max_segment_bytes = 2 * kPercent;
          c.queue.max_message_bytes = kPercent;
          if (tweak) tweak(c);
        }) {
    h.disk().capacity = 100 * kPercent;
    h.run_for(2'000);
  }
  void publish_percent(int count) {
    for (int i = 0; i < 2 * count; ++i) ASSERT_EQ(h.publish("t", std::to_string(i).append(kPercent / 2, '.')), "OK");
  }
  void fill_to(std::uint64_t percent) {
    h.disk().put("filler", std::string(percent * kPercent - h.disk().used(), 'f'));
    h.run_for(2'000);
  }
  // It requeues the first `failures` messages, and finishes the others.
  std::vector<Message> work(char channel, std::size_t failures) {
    std::vector<Message> got;
    Client& consumer = h.consumer("t", std::string(1, channel), 100);
    while (const std::optional<Message> message = consumer.message(300)) {
      got.size() < failures ? consumer.req(message->id, 0) : consumer.fin(message->id);
      got.push_back(*message);
    }
    consumer.close();
    return got;
  }
  std::uint64_t used_percent() { return h.disk().used() / kPercent; }
  std::uint64_t pending() { return topic("t").channels.at(0).dead_letters_pending; }
  auto transfer(std::string_view route, std::string_view more = "") {
    return json_of(h.http("POST", fmt::format("/v1/dead-letters/{}?topic=t&channel=a{}", route, more)));
  }
};

void evict_soon(broker::Config& c) {
  c.storage.protective_eviction_enabled = true;
  c.storage.disk_pressure_grace_seconds = 1;
}

void refuse_letters(broker::Config& c) { c.queue.max_topics = 1; }

TEST(LetterSpace, ThreeFailingChannelsLeaveRoomAndRoundsOfRedrivesEmptyTheVolume) {
  for (const std::uint64_t level : {1u, 3u}) {
    for (const bool evicts : {false, true}) {
      SCOPED_TRACE(fmt::format("level {}, eviction {}", level, evicts));
      SmallVolume b("abc", level, evicts ? evict_soon : BrokerHarness::Tweak());
      b.publish("other", 1, 3);
      b.publish_percent(40);
      for (const char channel : {'a', 'b', 'c'}) b.work(channel, 80);
      for (int restart = 0; restart < 3; ++restart) ASSERT_TRUE(b.h.restart());
      b.h.run_for(30'000);
      EXPECT_NEAR(static_cast<double>(b.used_percent()), evicts ? 79 : 88, 1);
      std::size_t handled = 0;
      for (int round = 0; round < 10 && handled < 240; ++round) {
        for (const char channel : {'a', 'b', 'c'}) {
          b.post(fmt::format("/v1/dead-letters/redrive?topic=t&channel={}", channel));
          handled += b.work(channel, 0).size();
        }
        b.h.run_for(20'000);
      }
      EXPECT_EQ(handled, 240u);
      EXPECT_LT(b.used_percent(), 10u);
      EXPECT_EQ(b.logged("disk_pressure_on") == 0, evicts);
      EXPECT_EQ(b.consume("other", "c"), "1-3");
    }
  }
}

// At level 1 one delayed message keeps the log of t, and redrives have filled their share of the volume behind it.
struct PinnedVolume : SmallVolume {
  PinnedVolume() : SmallVolume("abc", 1, [](broker::Config& c) { c.storage.journal_bytes = 64 << 20; }) {
    h.http("POST", "/pub?topic=t&defer=3000000", "later");
    publish_percent(40);
    for (const char channel : {'a', 'b', 'c'}) work(channel, 80);
    EXPECT_LT(redrive_in_rounds(3), 200u);
  }
  std::size_t redrive_in_rounds(int rounds) {
    for (int round = 0; round < rounds; ++round) {
      h.run_for(20'000);
      for (const char channel : {'a', 'b', 'c'}) {
        post(fmt::format("/v1/dead-letters/redrive?topic=t&channel={}", channel));
        handled += work(channel, 0).size();
      }
    }
    return handled;
  }
  std::size_t handled = 0;
};

TEST(LetterSpace, BehindADelayTheRoundsGoOnWithTheJournalThatDoctorNames) {
  PinnedVolume b;
  EXPECT_TRUE(b.doctor_says("feature_level_low", "set storage.journal_bytes to 65536 "));
  b.h.config().storage.feature_level = 3;
  b.h.config().storage.journal_bytes = 65'536;
  ASSERT_TRUE(b.h.restart());
  EXPECT_EQ(b.redrive_in_rounds(4), 240u);
  EXPECT_EQ(b.topic("t").channels.at(0).deferred_count, 1u);
}

TEST(LetterSpace, BehindADelayTheRoundsGoOnAfterTheMovesThatDoctorNames) {
  PinnedVolume b;
  const auto peeked = json_of(b.h.http("GET", "/v1/peek?topic=t&channel=a"));
  const std::string id(peeked.at("messages").at(0).at("id").as_string());
  for (const char channel : {'a', 'b', 'c'}) {
    EXPECT_TRUE(b.doctor_says("disk_pressure", fmt::format("`dead-letters move t {} ID`", channel)));
    EXPECT_EQ(b.post(fmt::format("/v1/dead-letters/move?topic=t&channel={}&id={}", channel, id)), "200");
  }
  EXPECT_EQ(b.redrive_in_rounds(4), 243u);
}

TEST(LetterSpace, ARestartGivesRedrivesNoNewShare) {
  PinnedVolume b;
  const std::size_t handled = b.handled;
  for (int restart = 0; restart < 3; ++restart) {
    ASSERT_TRUE(b.h.restart());
    b.redrive_in_rounds(1);
  }
  EXPECT_EQ(b.handled, handled);
}

TEST(LetterSpace, DoctorPromisesNoSpaceThatRefusedMessagesKeep) {
  SmallVolume b("a", 1, [](broker::Config& c) {
    refuse_letters(c);
    c.storage.max_segment_bytes = 50 * kPercent;
  });
  b.publish_percent(10);
  b.work('a', 0);
  b.publish_percent(1);
  b.work('a', 2);
  b.fill_to(90);
  EXPECT_TRUE(b.doctor_says("disk_pressure", "until a `dead-letters redrive`"));
}

TEST(LetterSpace, OnePoisonMessageMovesBeyondTheBudgetOnceItAloneKeepsTheLog) {
  SmallVolume b("abc", 1);
  b.publish_percent(40);
  b.fill_to(95);
  b.work('a', 1);
  b.work('b', 1);
  EXPECT_EQ(b.topic("t").channels.at(0).dead_letters_refused, "storage");
  b.work('c', 1);
  b.h.run_for(20'000);
  EXPECT_EQ(b.topic("t").message_count, 0u);
  EXPECT_EQ(b.topic("t.a.DLQ").message_count, 1u);
  EXPECT_FALSE(b.h.broker().disk_pressure());
}

TEST(LetterSpace, OneChannelsBacklogMovesBeyondTheBudgetAsFastAsItsSegmentsGo) {
  SmallVolume b("a", 1, [](broker::Config& c) { c.queue.bootstrap_retention_seconds = 90; });
  b.publish_percent(20);
  b.fill_to(90);
  b.work('a', 40);
  b.h.run_for(30'000);
  EXPECT_LE(b.used_percent(), 93u);
  b.h.run_for(120'000);
  EXPECT_EQ(b.topic("t.a.DLQ").message_count, 40u);
}

TEST(LetterSpace, WithEvictionAMoveBeyondTheBudgetCausesNoPressure) {
  SmallVolume b("a", 1, [](broker::Config& c) {
    evict_soon(c);
    c.storage.max_segment_bytes = 30 * kPercent;
  });
  b.publish_percent(20);
  b.fill_to(80);
  b.work('a', 40);
  b.h.run_for(30'000);
  EXPECT_GT(b.pending(), 0u);
  EXPECT_EQ(b.logged("disk_pressure_on"), 0u);
}

// The Topics x and y are beyond the budget, and their Channel has set aside every `nth` message.
struct TwoTopics : SmallVolume {
  TwoTopics(int count, std::size_t bytes, int nth, const BrokerHarness::Tweak& tweak) : SmallVolume("a", 1, tweak) {
    for (const char* name : {"x", "y"}) {
      post(fmt::format("/topic/create?topic={}", name));
      post(fmt::format("/channel/create?topic={}&channel=a", name));
      std::string lines;
      for (int i = 1; i <= count; ++i) {
        lines.append(bytes, i % nth == 0 ? '!' : '.').push_back('\n');
        if (lines.size() > kPercent / 2 || i == count)
          h.http("POST", fmt::format("/mpub?topic={}", name), std::exchange(lines, {}));
      }
    }
  }
  void fail(const char* name) {
    Client& consumer = h.consumer(name, "a", 2'500);
    while (const std::optional<Message> message = consumer.message(300))
      message->body.ends_with('!') ? consumer.req(message->id, 0) : consumer.fin(message->id);
  }
  std::uint64_t moved() { return h.broker().engine().metrics().dead_letter_messages; }
};

void one_large_segment(broker::Config& c) {
  c.queue.max_delivery_attempts = 2;
  c.storage.max_segment_bytes = 50 * kPercent;
}

TEST(LetterSpace, ATopicWaitsUntilTheSegmentOfAnotherIsFreed) {
  TwoTopics b(20, 10'000, 1, [](broker::Config& c) {
    one_large_segment(c);
    c.queue.bootstrap_retention_seconds = 90;
  });
  b.fill_to(90);
  b.fail("x");
  b.fail("y");
  b.h.run_for(60'000);
  EXPECT_EQ(b.moved(), 20u);
  ASSERT_TRUE(b.h.run_until([&] { return b.moved() > 20; }, 60'000));
  EXPECT_EQ(b.topic("x").message_count, 0u);
}

TEST(LetterSpace, ATopicThatCannotProceedLosesItsTurn) {
  for (const bool deleted : {false, true}) {
    TwoTopics b(30, 10'000, 1, [](broker::Config& c) {
      one_large_segment(c);
      c.storage.max_reserve_bytes = 0;
    });
    b.rewrite("[[topics]]\nname = 'x.a.DLQ'\nmax_backlog_bytes = 10000");
    b.fill_to(90);
    b.fail("x");
    b.h.run_for(1'500);
    ASSERT_TRUE(b.moved() > 0 && b.moved() < 30) << b.moved();
    const std::uint64_t before = b.moved();
    if (deleted) b.post("/topic/delete?topic=x");
    b.fail("y");
    b.h.run_for(deleted ? 2'000 : 8'000);
    EXPECT_EQ(b.moved() - before, 30u);
  }
}

TEST(LetterSpace, OnlyTheDeadMessagesOfASegmentHaveToFit) {
  for (const auto& [nth, moves] : {std::pair(10, 1'000u), std::pair(1, 0u)}) {
    TwoTopics b(10'000, 150, nth, [](broker::Config& c) {
      one_large_segment(c);
      c.storage.max_segment_bytes = 15 * kPercent;
    });
    b.fill_to(90);
    b.fail("x");
    b.h.run_for(30'000);
    EXPECT_EQ(b.moved(), moves);
  }
}

TEST(Revival, KeepsTheIdRenewsTheAttemptsAndObeysIdAndLimit) {
  SmallVolume b("a", 3, refuse_letters);
  b.publish("t", 1, 5);
  const std::vector<Message> failed = b.work('a', 5);
  EXPECT_EQ(b.transfer("redrive-one", "&id=" + failed[3].id).at("revived"), 1);
  const std::vector<Message> again = b.work('a', 0);
  EXPECT_TRUE(again.size() == 1 && again[0].id == failed[3].id && again[0].attempts == 1);
  EXPECT_FALSE(b.transfer("redrive-one", "&id=" + failed[3].id).as_object().contains("revived"));
  const auto answer = b.transfer("redrive", "&limit=3");
  EXPECT_TRUE(answer.at("revived") == 3 && answer.at("moved") == 0 && answer.at("remaining") == 1) << answer;
  EXPECT_EQ(b.consume("t", "a"), "1-3");
}

TEST(Revival, AConsumerThatStillFailsCannotMakeARedriveLoop) {
  SmallVolume b("a", 1, refuse_letters);
  b.publish("t", 1, 5);
  const std::string arguments = "&limit=2&tail=" + b.work('a', 5).back().id;
  for (const std::size_t revived : {2u, 2u, 1u, 2u}) {  // The last request begins another redrive.
    EXPECT_EQ(b.transfer("redrive", arguments).at("remaining") == 0, revived == 1);
    EXPECT_EQ(b.work('a', 5).size(), revived);
  }
}

TEST(Revival, SparesOldMessagesInAnyNumberOfSlices) {
  SmallVolume b("a", 3, [](broker::Config& c) {
    refuse_letters(c);
    c.queue.message_retention_seconds = 5;
  });
  std::string lines;
  for (int i = 0; i < 2'100; ++i) lines += "x\n";
  b.h.http("POST", "/mpub?topic=t", lines);
  b.h.run_for(6'000);
  EXPECT_TRUE(b.work('a', 0).empty());
  EXPECT_EQ(b.transfer("redrive").at("revived"), 2'100);
  EXPECT_EQ(b.work('a', 0).size(), 2'100u);
}

TEST(Revival, APowerLossAtAnyStepLosesNothingAndKeepsWhatWasAnswered) {
  for (const std::uint64_t level : {1u, 3u}) {
    bool cut = true;
    for (int steps = 1; cut; ++steps) {
      SmallVolume b("a", level, refuse_letters);
      b.publish("t", 1, 5);
      b.work('a', 5);
      cut = b.lose_power_in("/v1/dead-letters/redrive?topic=t&channel=a", steps);
      b.h.run_for(1'000);
      if (cut) b.transfer("redrive");
      EXPECT_EQ(b.consume("t", "a"), "1-5") << steps;
    }
  }
}

TEST(RefusedMessages, APurgeTakesThemOnlyOnRequestAndUpToItsTail) {
  SmallVolume b("a", 3, refuse_letters);
  b.publish("t", 1, 5);
  const std::vector<Message> failed = b.work('a', 5);
  EXPECT_EQ(b.transfer("purge").at("purged"), 0);
  EXPECT_EQ(b.transfer("purge", "&with_refused=true&tail=" + failed[2].id).at("purged_refused"), 3);
  b.transfer("redrive");
  EXPECT_EQ(b.consume("t", "a"), "4-5");
}

}  // namespace
}  // namespace rq::sim
