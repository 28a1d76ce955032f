// A rate of jobs as people write it, for a worker's --rate and for a Channel in the topics file.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace rq {

struct Rate {
  static constexpr std::uint64_t kRunsMax = 1'000'000;
  // A worker behind a proxy needs several round trips for a job. A Broker makes up for starts that are late by up to this much.
  static constexpr std::int64_t kSlackNs = 100 * kMillisecond;

  std::uint64_t runs = 0;  // 0: no limit
  std::int64_t per_ns = kSecond;

  // Between two starts, rounded up. 0 without a limit.
  std::int64_t interval_ns() const {
    const auto count = static_cast<std::int64_t>(runs);
    return count == 0 ? 0 : (per_ns + count - 1) / count;
  }
  bool operator==(const Rate&) const = default;
};

inline constexpr std::string_view kRateExpected = "a rate such as 10/s, 500/m or 100/h, with a whole number from 1 to 1000000";

// The unit ignores case and may be written out, as in "500 / minute".
std::optional<Rate> parse_rate(std::string_view text);
std::string rate_text(Rate rate);  // "500/m", for a rate that parse_rate() has returned

}  // namespace rq
