// The consumers of a Channel take turns.
#include <gtest/gtest.h>

#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

TEST(ConsumerTurns, MessagesThatComeOneByOneAreSharedEvenly) {
  for (std::size_t consumers = 2; consumers <= 6; ++consumers) {
    EngineWorld w(consumers);
    std::map<ConsumerId, int> got;
    while (got.size() < consumers) got[w.subscribe("t", "c", 10)] = 0;
    for (std::size_t i = 0; i < 5 * consumers; ++i) {
      ASSERT_EQ(w.publish_and_wait("t", {"m"}), Code::ok);
      ASSERT_TRUE(w.wait_deliveries(1));
      ++got[w.shard().deliveries.front().consumer];
      w.finish_all();
    }
    for (const auto& [consumer, count] : got) EXPECT_EQ(count, 5) << "of " << consumers << " consumers";
  }
}

}  // namespace
}  // namespace rq::queue
