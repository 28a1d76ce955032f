// A message that comes due reads only the index entries around its own.
#include <gtest/gtest.h>

#include "core/storage/format/sidecar.h"
#include "sim/plants/planted.h"
#include "tests/queue/engine_world.h"

namespace rq::queue {
namespace {

class DueReads : public testing::TestWithParam<bool> {};  // The parameter plants the bug.
INSTANTIATE_TEST_SUITE_P(Planted, DueReads, testing::Bool());

// A bad sector in the same page of the index shows how much is read.
TEST_P(DueReads, TheRestOfThePageIsNotTouched) {
  EngineOptions options;
  options.max_segment_bytes = 64 << 10;
  options.maintenance_startup_delay_seconds = 3'600;
  options.message_index_cache_bytes = 128 << 10;
  sim::Planted bug;
  if (GetParam()) bug.set({"read_a_page_for_one_message"});
  EngineWorld w(7, options);
  w.restart();
  w.shard().writes_at_once = true;
  w.subscribe("t", "c", 1000);
  ASSERT_EQ(w.publish_and_wait("t", {"late"}, 60'000), Code::ok);
  for (int batch = 0; batch < 3; ++batch) {
    ASSERT_EQ(w.publish_and_wait("t", std::vector<std::string>(900, "early")), Code::ok);
    ASSERT_TRUE(w.wait_deliveries(900));
    w.finish_all();
  }
  ASSERT_TRUE(w.disk.spoil("data/topics/74/segments/segment-00000000000000000001.rqidx",
                           100 * std::uint64_t{storage::kMetadataEntryBytes}));
  w.world.run_for(61 * kSecond);
  EXPECT_EQ(w.bodies(), GetParam() ? std::vector<std::string>{} : std::vector<std::string>{"late"});
}

}  // namespace
}  // namespace rq::queue
