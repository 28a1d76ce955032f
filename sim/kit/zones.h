// The time zones of the simulations. Real ones change their clocks too seldom, and their data changes from year to year.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/io/zones.h"

namespace rq::sim {

// One hour ahead of UTC, and two in every second period of three hours. It is its own port, and the only zone there.
class RestlessZone final : public io::Zone, public io::Zones {
 public:
  static constexpr std::string_view kName = "Sim/Restless";

  Period period_at(std::int64_t unix_seconds) const override {
    constexpr std::int64_t kHour = 3'600, kLength = 3 * kHour;
    const std::int64_t number = unix_seconds / kLength;
    return {number * kLength, (number + 1) * kLength, (1 + number % 2) * kHour};
  }
  std::string_view name() const override { return kName; }
  std::string_view version() const override { return "0000a"; }
  const io::Zone* find(std::string_view wanted) const override { return wanted == kName ? this : nullptr; }
};

inline constexpr RestlessZone kRestlessZone;

}  // namespace rq::sim
