// The budgets of rustqueued under a memory limit.
#include "core/config/memory_fit.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <fstream>
#include <sstream>

#include "core/config/config_sizes.h"
#include "services/rustqueued/options.h"
#include "source_dir.h"

namespace rq::broker {
namespace {

constexpr std::uint64_t kFitMiB = 1 << 20;

TEST(MemoryFit, TheDefaultsFitTwoGibibytesAtEveryLevel) {
  for (const std::int64_t level : {1, 2, 3}) {
    Config config = load_config({{"storage.feature_level", level}, {"websocket.enabled", true}}, {}).value();
    raise_unset_sizes(config);
    EXPECT_TRUE(fit_to_memory(config, 2'048 * kFitMiB).empty()) << level;
  }
}

// The image starts with that file.
TEST(MemoryFit, TheExampleConfigurationFollowsASmallLimit) {
  std::ostringstream text;
  text << std::ifstream(RQ_SOURCE_DIR "/rustqueued.example.toml").rdbuf();
  Config config = service::load_text("example", text.str(), {}).value();
  EXPECT_EQ(fit_to_memory(config, 128 * kFitMiB).size(), 7u);
  EXPECT_EQ(config.storage.entry_cache_bytes, 8 * kFitMiB);
  EXPECT_EQ(config.storage.message_index_cache_bytes, 8 * kFitMiB);
  EXPECT_EQ(config.limits.node_publish_inflight_bytes / kFitMiB, 83u);
  EXPECT_EQ(config.limits.connection_delivery_inflight_bytes, config.queue.max_message_bytes);
  EXPECT_EQ(config.limits.node_delivery_inflight_bytes / kFitMiB, 45u);
}

RC_GTEST_PROP(MemoryFit, AValidConfigurationStaysValidAndOnlyUnsetBudgetsFall, ()) {
  const auto size = [](int bits_max) {
    const int bits = *rc::gen::resize(100, rc::gen::inRange(10, bits_max + 1));
    return *rc::gen::resize(100, rc::gen::inRange<std::int64_t>(std::int64_t{1} << (bits - 1), std::int64_t{1} << bits));
  };
  ConfigFile file{{"storage.feature_level", *rc::gen::element<std::int64_t>(1, 2, 3)},
                  {"websocket.enabled", *rc::gen::arbitrary<bool>()}};
  if (*rc::gen::arbitrary<bool>()) file.emplace_back("queue.max_message_bytes", size(26));
  if (*rc::gen::arbitrary<bool>()) file.emplace_back("limits.max_body_bytes", size(27));
  for (const char* key : {"storage.entry_cache_bytes", "limits.node_publish_inflight_bytes", "limits.max_rdy_count",
                          "limits.connection_publish_inflight_bytes", "limits.node_delivery_inflight_bytes",
                          "limits.connection_delivery_inflight_bytes"})
    if (*rc::gen::element(true, false, false, false)) file.emplace_back(key, size(21) * 1'024);
  Config before = load_config(file, {}).value();
  raise_unset_sizes(before);
  RC_PRE(!validate(before));

  Config after = before;
  const std::vector<std::string_view> lowered = fit_to_memory(after, static_cast<std::uint64_t>(size(22)) * 1'024);
  RC_ASSERT(!validate(after));
  for (const std::string_view key : config_keys()) {
    const std::string was = config_value_text(before, key), is = config_value_text(after, key);
    RC_ASSERT((was != is) == (std::ranges::count(lowered, key) == 1));
    if (was == is) continue;
    RC_ASSERT(!before.gives(key) && std::stoull(is) < std::stoull(was));
    RC_ASSERT(key.ends_with("_cache_bytes") || key.find("_inflight_") != key.npos);
  }
}

}  // namespace
}  // namespace rq::broker
