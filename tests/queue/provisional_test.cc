// A provisional Channel under every operation that protects or counts the messages of a durable one.
#include <gtest/gtest.h>

#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

constexpr WaiterId kAdministrator{1ull << 41};

class Provisional : public testing::Test {
 protected:
  static EngineOptions following() {
    EngineOptions options;
    options.follows_owners = true;
    options.bootstrap_retention_seconds = 5;
    options.maintenance_startup_delay_seconds = 0;
    return options;
  }
  // A complete answer of discovery, in which the Topic has these Channels.
  void list(std::vector<std::string> names, const std::string& topic = "t") {
    OwnersAnswer answer;
    answer.complete = true;
    answer.dated = w.now().mono;
    answer.topics.emplace_back().name = topic;
    answer.topics.back().channels = std::move(names);
    w.engine().follow_owners(answer, w.now());
    run(1);
  }
  void run(std::int64_t seconds) {
    w.wait([] { return false; }, seconds * kSecond);
  }
  void must(Admin action, const std::string& channel, const std::string& topic = "t") {
    if (action == Admin::create_channel) w.admin(Admin::create_topic, topic);
    EXPECT_EQ(w.admin(action, topic, channel), Code::ok);
  }
  void publish(std::size_t count, const std::string& topic = "t", std::int64_t defer_ms = 0) {
    EXPECT_EQ(w.publish_and_wait(topic, std::vector<std::string>(count, "m"), defer_ms), Code::ok);
  }
  TransferDone transfer(TransferRequest request) {
    w.shard().transferred.clear();
    w.engine().transfer(std::move(request), kAdministrator);
    EXPECT_TRUE(w.wait([&] { return !w.shard().transferred.empty(); }));
    return w.shard().transferred.at(0);
  }
  TopicStats topic_row(const std::string& name) {
    for (const TopicStats& topic : w.stats())
      if (topic.name == name) return topic;
    return {};
  }
  // "name=depth" for each Channel, with "?" behind a provisional one, and then the unrouted messages if there are any.
  std::string depths(const std::string& topic = "t") {
    std::string text;
    const TopicStats stats = topic_row(topic);
    for (const ChannelStats& row : stats.channels)
      text += row.name + (row.provisional ? "?=" : "=") + std::to_string(row.depth) + " ";
    if (stats.unrouted_depth > 0) text += "unrouted=" + std::to_string(stats.unrouted_depth) + " ";
    return text.substr(0, text.size() - 1);
  }

  EngineWorld w{1, following()};
};

TEST_F(Provisional, ItKeepsItsMessagesAcrossTheDeletionOfTheLastOrdinaryChannelAndARestart) {
  must(Admin::create_channel, "retired");
  list({"kept", "retired"});
  publish(1);
  run(60);
  list({"kept", "retired"});
  must(Admin::delete_channel, "retired");
  w.restart(true);
  run(60);
  list({"kept"});
  EXPECT_EQ(depths(), "kept?=1");
  w.subscribe("t", "kept", 1);
  EXPECT_TRUE(w.wait_deliveries(1));
}

TEST_F(Provisional, WithoutOneTheLastChannelTakesItsMessagesWithIt) {
  must(Admin::create_channel, "retired");
  list({"retired"});
  publish(1);
  must(Admin::delete_channel, "retired");
  w.restart(true);
  EXPECT_EQ(depths(), "");
}

TEST_F(Provisional, ADeletionBeforeTheFirstAnswerKeepsTheWindowOnlyForChannelsThatTurnUp) {
  for (const char* topic : {"t", "u"}) {
    must(Admin::create_channel, "retired", topic);
    publish(1, topic);
  }
  w.restart();
  for (const char* topic : {"t", "u"}) must(Admin::delete_channel, "retired", topic);
  publish(2, "u");
  list({"kept"});
  EXPECT_EQ(depths("t"), "kept?=1");
  EXPECT_EQ(depths("u"), "unrouted=2");
}

TEST_F(Provisional, WhatWasKeptForUnknownChannelsGoesWhenTheExtensionEnds) {
  must(Admin::create_channel, "retired");
  publish(1);
  must(Admin::delete_channel, "retired");
  run(30);
  EXPECT_EQ(depths(), "unrouted=1");
  w.engine().set_disk_short(true);
  run(30);
  EXPECT_EQ(depths(), "");
}

TEST_F(Provisional, OnlyCompleteAnswersRemoveIt) {
  must(Admin::create_channel, "c");
  for (const bool planted : {false, true}) {
    sim::Planted bugs;
    bugs.set({planted ? "review_by_incomplete_answers" : "none"});
    list({"c", "kept"});
    for (int i = 0; i < 3; ++i) {
      w.engine().follow_owners({.complete = false, .dated = w.now().mono, .topics = {}}, w.now());
      run(1);
    }
    EXPECT_EQ(depths(), planted ? "c=0" : "c=0 kept?=0");
  }
}

TEST_F(Provisional, EmptyingTheTopicSparesIt) {
  publish(3);
  list({"kept"});
  must(Admin::empty_topic, "");
  w.restart(true);
  list({"kept"});
  EXPECT_EQ(depths(), "kept?=3");
  must(Admin::empty_channel, "kept");
  EXPECT_EQ(depths(), "kept=0");
}

TEST_F(Provisional, ARedriveReachesNeitherItNorAChannelThatIsCreatedLater) {
  must(Admin::create_channel, "c");
  list({"c", "other"});
  publish(20);
  publish(5, "t.c.DLQ");
  EXPECT_EQ(transfer({.topic = "t", .channel = "c"}).count, 5u);
  publish(1);
  EXPECT_EQ(depths(), "c=26 other?=21");
  w.engine().peek({.topic = "t", .channel = "other", .limit = 100}, kAdministrator);
  ASSERT_TRUE(w.wait([&] { return !w.shard().peeked.empty(); }));
  EXPECT_EQ(w.shard().peeked[0].messages.size(), 21u);
  for (const char* channel : {"other", "later"}) must(Admin::create_channel, channel);
  w.restart(true);
  EXPECT_EQ(depths(), "c=26 later=21 other=21");
}

TEST_F(Provisional, OneThatHoldsOnlyRedrivenCopiesLeavesNoUnroutedBacklog) {
  must(Admin::create_channel, "c");
  list({"c", "other"});
  publish(5, "t.c.DLQ");
  transfer({.topic = "t", .channel = "c"});
  for (const char* channel : {"c", "other"}) must(Admin::delete_channel, channel);
  EXPECT_EQ(depths(), "");
}

// Returns for how many moments of its creation a Channel gets the copy.
int copies_for_channels_in_creation(const std::set<std::string>& plants) {
  int copies = 0;
  for (std::uint64_t events = 0; events < 24; ++events) {
    const sim::Planted bugs(plants);
    EngineWorld w(events);
    w.admin(Admin::create_channel, "t", "c");
    w.publish_and_wait("t.c.DLQ", {"letter"});
    w.engine().transfer({.topic = "t", .channel = "c"}, kAdministrator);
    w.wait([&, left = events]() mutable { return !w.shard().transferred.empty() || left-- == 0; });
    EXPECT_EQ(w.admin(Admin::create_channel, "t", "new"), Code::ok);
    EXPECT_TRUE(w.wait([&] { return !w.shard().transferred.empty(); }, kSecond));
    copies += static_cast<int>(w.stats().at(0).channels.at(1).depth);
    w.restart(true);
    copies += static_cast<int>(w.stats().at(0).channels.at(1).depth);
  }
  return copies;
}

TEST(Redrive, AChannelThatIsCreatedAtAnyMomentOfItGetsNoCopy) {
  EXPECT_EQ(copies_for_channels_in_creation({}), 0);
  EXPECT_GT(copies_for_channels_in_creation({"redrive_skips_a_channel_in_creation"}), 0);
}

TEST_F(Provisional, AMoveOrARedriveMakesItOrdinary) {
  publish(2);
  const MessageId id = w.engine().tail();
  list({"a", "b"});
  EXPECT_EQ(transfer({.kind = TransferRequest::Kind::move, .topic = "t", .channel = "a", .ids = {id}}).count, 1u);
  EXPECT_EQ(transfer({.topic = "t", .channel = "b"}).count, 0u);
  EXPECT_EQ(depths(), "a=1 b?=2");
  publish(1, "t.b.DLQ");
  EXPECT_EQ(transfer({.topic = "t", .channel = "b"}).count, 1u);
  EXPECT_EQ(depths(), "a=1 b=3");
}

TEST_F(Provisional, APurgeTakesTheLettersOfTheChannelThatItNamesOrOfAll) {
  for (const char* channel : {"a", "b"}) {
    const std::string letters = std::string("t.") + channel + ".DLQ";
    must(Admin::create_channel, channel);
    publish(2, letters);
    list({"archive", "review"}, letters);
    const std::string via = *channel == 'a' ? "review" : "";
    EXPECT_EQ(transfer({.kind = TransferRequest::Kind::purge, .topic = "t", .channel = channel, .via = via}).count, 2u);
    EXPECT_EQ(depths(letters), via.empty() ? "archive?=0 review?=0" : "archive?=2 review=0");
  }
}

TEST_F(Provisional, ItMakesTheNameOfADeadLetterTopicAmbiguous) {
  must(Admin::create_channel, "c", "a.b");
  publish(1, "a");
  list({"b.c"}, "a");
  publish(1, "a.b.c.DLQ");
  EXPECT_EQ(transfer({.kind = TransferRequest::Kind::purge, .topic = "a.b", .channel = "c"}).outcome.code, Code::ambiguous_name);
}

TEST_F(Provisional, NewChannelsDoNotTakeItsPlaceAtTheLimit) {
  publish(1);
  std::vector<std::string> names;
  for (std::size_t i = 0; i < storage::kChannelsMax; ++i) names.push_back(std::to_string(10'000 + i));
  list(names);
  EXPECT_EQ(w.admin(Admin::create_channel, "t", "one_more"), Code::channel_limit);
  must(Admin::create_channel, names.back());
}

TEST_F(Provisional, ItHoldsNothingThatHasExpired) {
  publish(1);
  list({"kept"});
  ASSERT_EQ(w.configure("t", {.ttl_discard = true, .ttl_seconds = 1}).code, Code::ok);
  run(30);
  EXPECT_EQ(depths(), "kept?=0");
  EXPECT_EQ(topic_row("t").segment_bytes, 0u);
}

TEST_F(Provisional, ACancelMakesItOrdinarySoThatARestartKeepsTheMessageFinished) {
  must(Admin::create_channel, "a");
  list({"a", "b"});
  publish(2);
  ASSERT_EQ(depths(), "a=2 b?=2");
  w.engine().cancel_messages({.topic = "t", .ids = {w.engine().tail()}}, kAdministrator);
  run(1);
  w.restart(true);
  EXPECT_EQ(depths(), "a=1 b=1");
}

TEST_F(Provisional, ItsFiguresAreThoseOfAnOrdinaryChannel) {
  must(Admin::create_channel, "a");
  list({"a", "b"});
  publish(2, "t", 25'000);
  publish(1, "t", 600'000);
  for (const std::uint64_t deferred : {3, 1}) {
    run(15);
    const TopicStats topic = topic_row("t");
    ASSERT_EQ(depths(), "a=3 b?=3");
    for (const ChannelStats& row : topic.channels) {
      EXPECT_EQ(row.deferred_count, deferred);
      EXPECT_EQ(row.message_count, 3u);
      EXPECT_EQ(row.waiting_seconds, deferred == 3 ? 0u : 5u);
    }
  }
}

}  // namespace
}  // namespace rq::queue
