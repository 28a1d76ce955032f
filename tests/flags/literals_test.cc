// Integers, durations and booleans as the flags of nsqd accept them.
#include "core/flags/literals.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/base/time.h"
#include "core/base/utc.h"

namespace rq::flags {
namespace {

TEST(Literals, IntegersHaveFourBasesAndUnderscores) {
  const std::pair<const char*, std::int64_t> good[] = {{"0", 0},
                                                       {"-0", 0},
                                                       {"+7", 7},
                                                       {"010", 8},
                                                       {"0o10", 8},
                                                       {"0X1f", 31},
                                                       {"0b101", 5},
                                                       {"0_7", 7},
                                                       {"0x_10", 16},
                                                       {"1_000", 1'000},
                                                       {"-9223372036854775808", INT64_MIN}};
  for (const auto& [text, value] : good) EXPECT_EQ(parse_integer(text), value) << text;
  for (const char* bad : {"", "-", "--1", "0x", "0b", "08", "0b2", "1a", "_1", "1_", "1__0", "0_x1", "1.0", "1e3", " 1", "10M",
                          "9223372036854775808", "99999999999999999999999999999999999999999"})
    EXPECT_EQ(parse_integer(bad), std::nullopt) << bad;
  EXPECT_EQ(parse_plain_integer("010"), 10);
  EXPECT_EQ(parse_plain_integer("1_0"), std::nullopt);
}

RC_GTEST_PROP(Literals, AnIntegerIsReadBackFromEveryBase, (std::int64_t value)) {
  for (const std::string& text :
       {fmt::format("{}", value), fmt::format("{:#x}", value), fmt::format("{:#o}", value), fmt::format("{:#b}", value)})
    RC_ASSERT(parse_integer(text) == value);
}

TEST(Literals, DurationsNeedAUnit) {
  const std::pair<const char*, std::int64_t> good[] = {
      {"0", 0},         {"1.5m", 90 * kSecond},      {"3h0m0s", 10'800 * kSecond}, {".5s", kSecond / 2},
      {"1.s", kSecond}, {"-2ms", -2 * kMillisecond}, {"1\u00b5s1us1ns", 2'001},    {"0.0000000019s", 1}};
  for (const auto& [text, value] : good) EXPECT_EQ(parse_duration(text), value) << text;
  for (const char* bad : {"", "60", "s", ".s", "1d", "1S", "1 s", "1s2", "1s-2s", "1..5s", "2562048h"})
    EXPECT_EQ(parse_duration(bad), std::nullopt) << bad;
}

RC_GTEST_PROP(Literals, ADurationIsReadBackAsNsqdPrintsIt, ()) {
  const auto ns = *rc::gen::inRange<std::int64_t>(0, INT64_MAX) >> *rc::gen::inRange(0, 63);
  RC_ASSERT(parse_duration(duration_text(ns)) == ns);
}

TEST(Literals, BooleansHaveTwelveSpellings) {
  for (const char* yes : {"1", "t", "T", "true", "True", "TRUE"}) EXPECT_EQ(parse_boolean(yes), true) << yes;
  for (const char* no : {"0", "f", "F", "false", "False", "FALSE"}) EXPECT_EQ(parse_boolean(no), false) << no;
  for (const char* bad : {"", "yes", "tRUE", "2"}) EXPECT_EQ(parse_boolean(bad), std::nullopt) << bad;
}

}  // namespace
}  // namespace rq::flags
