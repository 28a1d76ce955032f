// A cron schedule: the minutes at which it fires, in UTC or in a time zone. Times are Unix seconds.
//
//  I1 Every schedule fires at least once in eight years, so next() and latest() always find a tick.
//  I2 If both day fields are restricted, a day that matches either one counts, as in POSIX. Only `*` and `*/1` are unrestricted.
//  I3 A local time fires when the clocks first reach or pass it. So one that they skip fires when they jump, and one that they
//     repeat fires only the first time. A schedule that covers every hour fires whenever the clocks show one of its times
//     instead.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "core/io/zones.h"

namespace rq::declared {

class Schedule {
 public:
  static constexpr std::size_t kTextBytesMax = 512;  // enough to list every value of every field

  // Five fields with names, ranges, lists and steps, or a shorthand such as `@daily`, and then perhaps the name of a time zone.
  // An error says what to fix.
  static std::expected<Schedule, std::string> parse(std::string_view text, const io::Zones* zones = nullptr);

  std::int64_t next(std::int64_t after) const;    // the first tick later than that
  std::int64_t latest(std::int64_t until) const;  // the last tick that is not later than that
  // In RFC 3339, on the day for which it was scheduled.
  std::string text_of(std::int64_t tick) const;
  const io::Zone* zone() const { return zone_; }  // null for UTC
  bool operator==(const Schedule&) const = default;

 private:
  Schedule() = default;
  bool fires_on(std::int64_t day) const;  // counted from 1970-01-01
  bool has_a_date() const;
  bool follows_real_time() const;
  // These take and give local times.
  std::int64_t search(std::int64_t minute, int direction) const;
  std::int64_t next_local(std::int64_t after) const;
  std::int64_t latest_local(std::int64_t until) const;

  // Bit n stands for the value n. Sunday is 0.
  std::uint64_t minutes_ = 0, hours_ = 0, days_ = 0, months_ = 0, weekdays_ = 0;
  bool either_day_ = false;  // I2
  const io::Zone* zone_ = nullptr;
};

}  // namespace rq::declared
