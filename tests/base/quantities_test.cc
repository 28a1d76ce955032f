// Sizes and durations with units.
#include "core/base/quantities.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/base/utc.h"

namespace rq {
namespace {

TEST(Quantities, SizesAndDurationsAreReadAsPeopleWriteThem) {
  for (const char* text : {"10GiB", "10Gi", "10 gib", " 10737418240 ", "10_737_418_240", "10240MiB", "10.0 GiB"})
    EXPECT_EQ(parse_bytes(text), 10ull << 30) << text;
  for (const char* text : {"1.5G", "1.5 GB", "1500mb", "1500000000 bytes"}) EXPECT_EQ(parse_bytes(text), 1'500'000'000u) << text;
  for (const char* text : {"", "GiB", "-1", "1,5G", "1.2.3", "10 GiB each", "1e9", "99999999999TiB", "10g b", "."})
    EXPECT_EQ(parse_bytes(text), std::nullopt) << text;
  for (const char* text : {"5400", "90m", "1h30m", "1h 30m", "1.5h", "1.5 Hours", "1h30m0s"})
    EXPECT_EQ(parse_seconds(text), 5'400u) << text;
  for (const char* text : {"", "h", "500ms", "0.5s", "1h30", "-1h", "1 month", "9999999999999999999w"})
    EXPECT_EQ(parse_seconds(text), std::nullopt) << text;
}

TEST(Quantities, AFractionNeverBecomesNoLimit) {
  for (const char* text : {"0.4", "0.0001k", "8388608.5"}) EXPECT_EQ(parse_bytes(text), std::nullopt) << text;
  EXPECT_EQ(parse_seconds("0.0000000001"), std::nullopt);
  EXPECT_EQ(parse_bytes("1.1KiB"), 1'126u);
}

TEST(Quantities, ABareNumberHasTheUnitOfItsSetting) {
  for (const char* name : {"a_ms", "--a-seconds", "--a-minutes", "a_bytes"}) EXPECT_EQ(SettingUnit::of(name)->parse("7"), 7u);
  EXPECT_EQ(SettingUnit::of("a_ms")->parse("3d"), 259'200'000u);
  EXPECT_EQ(SettingUnit::of("--a-minutes")->parse("90s"), std::nullopt);
  EXPECT_FALSE(SettingUnit::of("--batch-size") || SettingUnit::of("max_items"));
}

TEST(Quantities, OnlyALeadingCapitalMIsDoubted) {
  for (const char* text : {"6M", " 6 M", "1M15d"}) EXPECT_NE(duration_doubt(text), "") << text;
  for (const char* text : {"6m", "6MS", "6 Min", "1H30M", "M", ""}) EXPECT_EQ(duration_doubt(text), "") << text;
}

RC_GTEST_PROP(Quantities, APrintedDurationIsReadBack, (std::uint64_t bits)) {
  const auto ns = static_cast<std::int64_t>(bits >> 1);
  RC_ASSERT(parse_nanoseconds(duration_text(ns)).value_or(-1) == ns);
}

}  // namespace
}  // namespace rq
