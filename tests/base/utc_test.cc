#include "core/base/utc.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace rq {
namespace {

TEST(Utc, reads_the_times_that_servers_write) {
  EXPECT_EQ(parse_rfc3339("1970-01-01T00:00:00Z"), 0);
  EXPECT_EQ(parse_rfc3339("2026-11-29T23:17:13Z"), 1'795'994'233);
  EXPECT_EQ(parse_rfc3339("2024-02-29T12:00:00.123456Z"), 1'709'208'000);
}

TEST(Utc, refuses_what_is_no_time) {
  for (const char* text :
       {"", "2026-11-29", "2026-02-30T00:00:00Z", "2026-11-29T24:00:00Z", "2026-11-29T23:17:13+01:00", "2026-11-29T23:17:13.x1Z",
        "2026/11/29T23:17:13Z", "2026-13-01T00:00:00Z", "2026-11-29T23:17:60Z", "2026-11-29T+3:17:13Z", "2026-11-29Txx:17:13Z"})
    EXPECT_EQ(parse_rfc3339(text), std::nullopt) << text;
}

TEST(Utc, writes_any_number_as_a_date) {
  EXPECT_EQ(http_date(784'111'777), "Sun, 06 Nov 1994 08:49:37 GMT");
  EXPECT_EQ(http_date(-1), "Wed, 31 Dec 1969 23:59:59 GMT");
  EXPECT_EQ(rfc3339_seconds(INT64_MIN), "0000-01-01T00:00:00Z");
  EXPECT_EQ(rfc3339_seconds(INT64_MAX), "9999-12-31T23:59:59Z");
}

RC_GTEST_PROP(Utc, reads_what_it_writes, ()) {
  const auto seconds = *rc::gen::inRange<std::int64_t>(-62'000'000'000, 250'000'000'000);
  RC_ASSERT(parse_rfc3339(rfc3339_seconds(seconds)) == seconds);
}

}  // namespace
}  // namespace rq
