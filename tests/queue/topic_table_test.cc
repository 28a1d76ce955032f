// A Topic is deleted while it is on each work list. It leaves the list, and the Broker goes on.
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

TEST_F(ListedTopicIsDeleted, WhileTheStopHasYetToFlushIt) {
  w.ask(Admin::delete_topic, "t");
  w.engine().stop();
  ASSERT_EQ(inside.to_flush.size(), 1u);
  EXPECT_TRUE(w.stop());
  EXPECT_EQ(inside.topics.size(), 0u);
}

}  // namespace
}  // namespace rq::queue
