// A cron schedule: the minutes at which it fires, in UTC. Times are Unix seconds.
//
//  I1 Every schedule fires at least once in eight years, so next() and latest() always find a tick.
//  I2 If both day fields are restricted, a day that matches either one counts, as in POSIX. Only `*` and `*/1` are unrestricted.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace rq::declared {

class Schedule {
 public:
  static constexpr std::size_t kTextBytesMax = 512;  // enough to list every value of every field

  // Five fields with names, ranges, lists and steps, or a shorthand such as `@daily`. An error says what to fix.
  static std::expected<Schedule, std::string> parse(std::string_view text);

  std::int64_t next(std::int64_t after) const;    // the first tick later than that
  std::int64_t latest(std::int64_t until) const;  // the last tick that is not later than that
  bool operator==(const Schedule&) const = default;

 private:
  Schedule() = default;
  bool fires_on(std::int64_t day) const;  // counted from 1970-01-01
  bool has_a_date() const;
  std::int64_t search(std::int64_t minute, int direction) const;

  // Bit n stands for the value n. Sunday is 0.
  std::uint64_t minutes_ = 0, hours_ = 0, days_ = 0, months_ = 0, weekdays_ = 0;
  bool either_day_ = false;  // I2
};

}  // namespace rq::declared
