#include "core/base/utc.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>

#include "core/base/time.h"

namespace rq {
namespace {

namespace chrono = std::chrono;

// The years 0 to 9999, which have four digits. A time outside them is shown as the nearer end.
constexpr std::int64_t kUnixSecondsMin = -62'167'219'200, kUnixSecondsMax = 253'402'300'799;

struct Civil {
  int year;
  unsigned month, day, weekday;  // month and day from 1, weekday 0 = Sunday
  std::string time;              // 23:17:13
};

Civil civil(std::int64_t unix_seconds) {
  const chrono::sys_seconds moment{chrono::seconds(std::clamp(unix_seconds, kUnixSecondsMin, kUnixSecondsMax))};
  const chrono::sys_days day = chrono::floor<chrono::days>(moment);
  const chrono::year_month_day date(day);
  const chrono::hh_mm_ss<chrono::seconds> time(moment - day);
  return {int(date.year()), unsigned(date.month()), unsigned(date.day()), chrono::weekday(day).c_encoding(),
          fmt::format("{:02}:{:02}:{:02}", time.hours().count(), time.minutes().count(), time.seconds().count())};
}

}  // namespace

std::string rfc3339_seconds(std::int64_t unix_seconds) {
  const Civil c = civil(unix_seconds);
  return fmt::format("{:04}-{:02}-{:02}T{}Z", c.year, c.month, c.day, c.time);
}

std::optional<std::int64_t> parse_rfc3339(std::string_view text) {
  constexpr std::string_view kForm = "YYYY-MM-DDThh:mm:ss";
  if (text.size() <= kForm.size() || !text.ends_with('Z')) return std::nullopt;
  const std::string_view fraction = text.substr(kForm.size(), text.size() - kForm.size() - 1);
  const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
  if (!fraction.empty() && (fraction.front() != '.' || !std::ranges::all_of(fraction.substr(1), is_digit))) return std::nullopt;
  const auto number = [&](std::size_t at, std::size_t digits) {
    unsigned value = 0;
    std::from_chars(text.data() + at, text.data() + at + digits, value);
    return value;
  };
  const auto date = chrono::year(static_cast<int>(number(0, 4))) / chrono::month(number(5, 2)) / chrono::day(number(8, 2));
  if (!date.ok()) return std::nullopt;
  const chrono::sys_seconds moment =
      chrono::sys_days(date) + chrono::hours(number(11, 2)) + chrono::minutes(number(14, 2)) + chrono::seconds(number(17, 2));
  const std::int64_t out = moment.time_since_epoch().count();
  // What is written another way than it was read is no date.
  if (rfc3339_seconds(out).substr(0, kForm.size()) != text.substr(0, kForm.size())) return std::nullopt;
  return out;
}

std::string http_date(std::int64_t unix_seconds) {
  static constexpr const char* kDays[] = {"Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"};
  static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  const Civil c = civil(unix_seconds);
  return fmt::format("{}, {:02} {} {:04} {} GMT", kDays[c.weekday], c.day, kMonths[c.month - 1], c.year, c.time);
}

std::string duration_text(std::int64_t ns) {
  if (ns <= 0) return "0s";
  const std::int64_t seconds = ns / kSecond;
  std::string out;
  if (seconds >= 3'600) out += fmt::format("{}h", seconds / 3'600);
  if (seconds >= 60) out += fmt::format("{}m", seconds / 60 % 60);
  out += std::to_string(seconds % 60);
  if (const std::int64_t part = ns % kSecond; part != 0) {
    std::string digits = fmt::format(".{:09}", part);
    digits.erase(digits.find_last_not_of('0') + 1);
    out += digits;
  }
  return out + "s";
}

}  // namespace rq
