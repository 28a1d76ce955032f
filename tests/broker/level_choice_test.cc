// The feature level that a configuration and its data come to.
#include "core/config/level_choice.h"

#include <gtest/gtest.h>

#include "core/storage/format/format_files.h"

namespace rq::broker {
namespace {

constexpr std::uint32_t kNoData = 0;

Config chosen(const ConfigFile& file, const Environment& environment, std::uint32_t stored) {
  Config config = load_config(file, environment).value();
  storage::Compatibility levels;
  levels.active_writer_level = levels.minimum_reader_level = stored;
  const std::string text = storage::encode_compatibility(levels);
  choose_level(config, environment, stored == kNoData ? std::nullopt : std::optional<std::string_view>(text));
  return config;
}

TEST(LevelChoice, AnUnsetLevelFollowsTheDataAndNewDataGetsTheHighest) {
  EXPECT_EQ(chosen({}, {}, kNoData).storage.feature_level, 4U);
  for (const std::uint32_t level : {1U, 2U, 3U, 4U}) EXPECT_EQ(chosen({}, {}, level).storage.feature_level, level);
}

TEST(LevelChoice, DataWhoseLevelCannotBeReadIsNotRaised) {
  Config config;
  for (const char* text : {"", "{damaged"}) {
    choose_level(config, {}, text);
    EXPECT_EQ(config.storage.feature_level, 1U);
  }
}

TEST(LevelChoice, ALevelThatIsWrittenOutStays) {
  for (const std::uint32_t stored : {kNoData, 3U}) {
    EXPECT_EQ(chosen({{"storage.feature_level", std::int64_t{1}}}, {}, stored).storage.feature_level, 1U);
    EXPECT_EQ(chosen({}, {{"RUSTQUEUE_STORAGE_FEATURE_LEVEL", "1"}}, stored).storage.feature_level, 1U);
  }
}

TEST(LevelChoice, TheOperatorsVariableAdoptsOnlyAHigherStoredLevel) {
  const Environment adopts{{std::string(kAdoptLevelVariable), "true"}};
  const ConfigFile one{{"storage.feature_level", std::int64_t{1}}}, three{{"storage.feature_level", std::int64_t{3}}};
  EXPECT_EQ(chosen(one, adopts, kNoData).storage.feature_level, 1U);
  EXPECT_EQ(chosen(three, adopts, 1).storage.feature_level, 3U);
  const Config adopted = chosen(one, adopts, 2);
  EXPECT_EQ(adopted.storage.feature_level, 2U);
  EXPECT_EQ(adopted.limits.connection_delivery_inflight_bytes, kMessageBytesCeiling);
  EXPECT_EQ(validate(adopted), std::nullopt);
}

TEST(LevelChoice, TheOperatorsLevelForNewDataRaisesNoOther) {
  const auto offer = [](const char* level) {
    return Environment{{std::string(kAdoptLevelVariable), "true"}, {std::string(kNewDataLevelVariable), level}};
  };
  const ConfigFile one{{"storage.feature_level", std::int64_t{1}}};
  const Config created = chosen(one, offer("3"), kNoData);
  EXPECT_EQ(created.storage.feature_level, 3U);
  EXPECT_EQ(created.limits.connection_delivery_inflight_bytes, kMessageBytesCeiling);
  EXPECT_EQ(validate(created), std::nullopt);
  for (const std::uint32_t stored : {1U, 2U}) EXPECT_EQ(chosen(one, offer("3"), stored).storage.feature_level, stored);
  EXPECT_EQ(chosen(one, offer("2"), kNoData).storage.feature_level, 2U);
  EXPECT_EQ(chosen(one, offer("99"), kNoData).storage.feature_level, highest_level());  // from a newer operator
}

}  // namespace
}  // namespace rq::broker
