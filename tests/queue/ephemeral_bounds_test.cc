// What counts as room in an ephemeral queue, who loses at the node's budget, and the limits on ephemeral names.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/queue/engine_impl.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

EngineOptions bounded_by(std::uint64_t messages, std::uint64_t bytes = 1 << 20) {
  EngineOptions options;
  options.ephemeral_queue_messages = messages;
  options.node_ephemeral_bytes = bytes;
  options.max_topics = 3;
  return options;
}

TEST(EphemeralBounds, FreeRdyIsRoomUnlessTheChannelIsPaused) {
  for (const char* topic : {"t", "t#ephemeral"}) {
    EngineWorld w(1, bounded_by(1));
    w.subscribe(topic, "c#ephemeral", 30);
    w.subscribe(topic, "c#ephemeral", 20);
    w.publish_and_wait(topic, std::vector<std::string>(60, "m"));
    EXPECT_TRUE(w.wait_deliveries(50));
    EXPECT_EQ(w.engine().metrics().ephemeral_dropped_messages, 9u);
    w.admin(Admin::pause_channel, topic, "c#ephemeral");
    w.finish_all();
    w.publish_and_wait(topic, {"m"});
    EXPECT_EQ(w.engine().metrics().ephemeral_dropped_messages, 10u);
  }
}

TEST(EphemeralBounds, DelayedMessagesTakeNoRoom) {
  for (const char* topic : {"t", "t#ephemeral"}) {
    EngineWorld w(1, bounded_by(1));
    const ConsumerId consumer = w.subscribe(topic, "c#ephemeral", 1);
    for (std::size_t i = 0; i < 5; ++i) {
      w.publish_and_wait(topic, {"later"}, 600'000);
      w.publish_and_wait(topic, {"now"});
      ASSERT_TRUE(w.wait_deliveries(i + 1));
      w.engine().requeue(consumer, w.shard().deliveries[i].id, 600'000, w.now());
    }
    EXPECT_EQ(w.stats().at(0).channels.at(0).depth, 10u);
  }
}

// The stalled Channels are on the reader's Topic and on two others, and may hold their messages in flight.
RC_GTEST_PROP(EphemeralBounds, AConsumerThatKeepsUpLosesNothingToStalledOnesAndEveryDropIsCounted, ()) {
  constexpr std::uint64_t kBudget = 20'000;
  const std::string topics[] = {"a#ephemeral", "b#ephemeral", "c#ephemeral"};
  EngineWorld w(1, bounded_by(10'000, kBudget));
  w.shard().writes_at_once = true;
  w.engine().keep_for_known_channels(*rc::gen::arbitrary<bool>());
  for (const std::string& topic : topics) w.subscribe(topic, "stalled", *rc::gen::element(0u, 2u, 2'500u));
  const ConsumerId reader = w.subscribe(topics[0], "reader", 1);
  const auto sizes = *rc::gen::container<std::vector<std::size_t>>(rc::gen::inRange<std::size_t>(1, 3'000));
  for (const std::size_t size : sizes) {
    RC_ASSERT(w.publish_and_wait(topics[size % 3], {std::string(size, 'm')}) == Code::ok);
    RC_ASSERT(w.engine().internals().shared.ephemeral.used_bytes <= kBudget);
    std::erase_if(w.shard().deliveries, [&](const Delivery& each) { return each.consumer != reader; });
    RC_ASSERT(w.shard().deliveries.size() == (size % 3 == 0 ? 1u : 0u));
    w.finish_all();
  }
  std::uint64_t held = 0;
  for (const TopicStats& topic : w.stats()) held += topic.channels.back().depth;
  RC_ASSERT(held + w.engine().metrics().ephemeral_dropped_messages == sizes.size());
}

TEST(EphemeralBounds, TheTopicThatHoldsMostLosesItsNewestMessages) {
  EngineWorld w(1, bounded_by(10'000, 10 * (storage::MemoryLog::kOverheadBytes + 1)));
  w.publish_and_wait("a#ephemeral", {"0", "1", "2", "3", "4", "5", "6", "7"});
  w.publish_and_wait("b#ephemeral", {"b", "b"});
  w.publish_and_wait("c#ephemeral", std::vector<std::string>(9, "c"));
  w.subscribe("a#ephemeral", "c", 100);
  EXPECT_EQ(w.stats().at(1).message_count, 2u);
  EXPECT_EQ(w.stats().at(2).message_count, 4u);
  EXPECT_EQ(w.bodies(), (std::vector<std::string>{"0", "1", "2", "3"}));
  EXPECT_EQ(w.engine().metrics().ephemeral_dropped_messages, 9u);
}

TEST(EphemeralBounds, EphemeralNamesDoNotUseUpTheLimitsOfDurableOnes) {
  EngineWorld w(1, bounded_by(1));
  for (const std::string suffix : {"#ephemeral", ""}) {
    for (const char* name : {"a", "b", "c"}) EXPECT_EQ(w.publish_and_wait(name + suffix, {"m"}), Code::ok);
    EXPECT_EQ(w.publish_and_wait("d" + suffix, {"m"}), Code::topic_limit);
  }
  w.admin(Admin::delete_topic, "a#ephemeral");
  EXPECT_EQ(w.publish_and_wait("d", {"m"}), Code::topic_limit);
  EXPECT_EQ(w.publish_and_wait("d#ephemeral", {"m"}), Code::ok);
  for (int i = 0; i < 1'100; ++i) w.ask(Admin::create_channel, "a", std::to_string(i) + "#ephemeral");
  EXPECT_EQ(w.admin(Admin::create_channel, "a", "durable"), Code::ok);
  EXPECT_EQ(w.stats().at(0).channels.size(), 1'101u);
}

}  // namespace
}  // namespace rq::queue
