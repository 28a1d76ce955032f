// A Topic is deleted while it is on each work list. It leaves the list, and the Broker goes on.
#include "core/queue/topic/topic_table.h"

#include <gtest/gtest.h>

#include "core/queue/engine_impl.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

class ListedTopicIsDeleted : public testing::Test {
 protected:
  static EngineOptions options() {
    EngineOptions options;
    options.feature_level = 3;
    options.journal_bytes = 65'536;
    options.max_segment_bytes = 50'000;
    options.message_index_cache_bytes = 2 * 65'536;
    options.ack_mode = AckMode::write_ack;
    options.relaxed_sync_interval_ms = 5'000;
    return options;
  }
  void SetUp() override { ASSERT_EQ(w.admin(Admin::create_topic, "t"), Code::ok); }
  void delete_while(const std::function<bool()>& listed) {
    ASSERT_TRUE(listed() || w.wait(listed));
    ASSERT_EQ(w.admin(Admin::delete_topic, "t"), Code::ok);
    EXPECT_FALSE(listed());
    EXPECT_EQ(w.publish_and_wait("t", {"again"}), Code::ok);
    w.world.run_for(120 * kSecond);
    EXPECT_EQ(w.stats().back().message_count, 1u);
    EXPECT_TRUE(w.stop());
  }

  EngineWorld w{1, options()};
  Engine::Impl& inside = w.engine().internals();
  Shared& shared = inside.shared;
};

TEST_F(ListedTopicIsDeleted, WhileItIsMarked) {
  w.publish("t", {"m"});
  delete_while([&] { return !shared.dirty.empty(); });
}

TEST_F(ListedTopicIsDeleted, WhileItWaitsForIds) {
  for (MessageId id = 0; shared.meta->take(1, id) == storage::MetaStore::Ids::ok;) continue;
  w.publish("t", {"m"});
  delete_while([&] { return !shared.waiting_for_ids.empty(); });
}

TEST_F(ListedTopicIsDeleted, WhileItHoldsPublishesBack) {
  for (int i = 0; i < 10; ++i) w.publish("t", {std::string(30'000, 'm')});
  delete_while([&] { return !shared.held_back.empty(); });
}

TEST_F(ListedTopicIsDeleted, WhileItsSyncIsScheduled) {
  w.publish("t", {"m"});
  delete_while([&] { return !shared.syncs.empty(); });
}

TEST_F(ListedTopicIsDeleted, WhileItsExpiryIsScheduled) {
  w.configure("t", DeliveryPolicy::of_ttl(30));
  w.publish("t", {"m"});
  delete_while([&] { return !shared.expiries.empty(); });
}

TEST_F(ListedTopicIsDeleted, WhileItHasAWorkerAndATail) {
  w.publish_and_wait("t", {"m"});
  delete_while([&] { return !shared.publish_workers.empty() || shared.metadata.active_bytes() > 0; });
}

TEST_F(ListedTopicIsDeleted, WhileItWaitsForTheMetadataBudget) {
  w.publish_and_wait("other", std::vector<std::string>(1'000, "m"));
  w.publish("t", std::vector<std::string>(1'000, "m"));
  delete_while([&] { return inside.topics.find("t") != nullptr && inside.topics.find("t")->metadata.waiting(); });
}

TEST_F(ListedTopicIsDeleted, WhileCompactionWantsIt) {
  for (int i = 0; i < 4; ++i) w.publish_and_wait("t", {std::string(30'000, 'm')});
  inside.compaction.look_at(*inside.topics.find("t"));
  delete_while([&] { return inside.compaction.may_gain_space(); });
}

TEST_F(ListedTopicIsDeleted, WhileTheStartHasYetToSettleIt) {
  inside.unsettled.push_back(inside.topics.find("t")->id());
  ASSERT_EQ(w.admin(Admin::delete_topic, "t"), Code::ok);
  inside.settle_opening(w.now());
  EXPECT_TRUE(inside.unsettled.empty());
}

TEST_F(ListedTopicIsDeleted, WhileItsPolicyWaitsForADeadLetter) {
  w.engine().declare(declared::Declarations({{.name = "other", .channels = {{.name = "c", .max_deliveries = 1}}}}));
  const ConsumerId consumer = w.subscribe("other", "c", 1);
  w.publish("other", {"m"});
  ASSERT_TRUE(w.wait_deliveries(1));
  w.engine().requeue(consumer, w.shard().deliveries[0].id, 0, w.now());
  ASSERT_TRUE(w.wait([&] { return !inside.dead_letters.idle(); }));
  ASSERT_FALSE(inside.dead_letters.begin_policy_change(*inside.topics.find("t")));
  delete_while([&] { return inside.topics.find("t") != nullptr; });
  EXPECT_EQ(w.engine().metrics().dead_letter_messages, 1u);
}

TEST_F(ListedTopicIsDeleted, WhileItIsRankedByItsMemory) {
  w.publish_and_wait("t#ephemeral", {"m"});
  ASSERT_EQ(shared.ephemeral_topics.size(), 1u);
  ASSERT_EQ(w.admin(Admin::delete_topic, "t#ephemeral"), Code::ok);
  EXPECT_TRUE(shared.ephemeral_topics.empty());
}

TEST_F(ListedTopicIsDeleted, WhileTheStopHasYetToFlushIt) {
  w.ask(Admin::delete_topic, "t");
  w.engine().stop();
  ASSERT_EQ(inside.to_flush.size(), 1u);
  EXPECT_TRUE(w.stop());
  EXPECT_EQ(inside.topics.size(), 0u);
}

}  // namespace
}  // namespace rq::queue
