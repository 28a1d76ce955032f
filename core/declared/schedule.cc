#include "core/declared/schedule.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cstdlib>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/text.h"
#include "core/base/utc.h"

namespace rq::declared {
namespace {

constexpr std::int64_t kDayMinutes = 24 * 60, kDaySeconds = kDayMinutes * 60;
constexpr std::int64_t kGapDaysMax = 8 * 366;  // from 29 February 2096 to the next one, in 2104
constexpr unsigned kLateSunday = 7;

constexpr std::string_view kMonthNames[] = {"jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"};
constexpr std::string_view kWeekdayNames[] = {"sun", "mon", "tue", "wed", "thu", "fri", "sat"};
constexpr std::pair<std::string_view, std::string_view> kShorthands[] = {
    {"@hourly", "0 * * * *"},  {"@daily", "0 0 * * *"},  {"@midnight", "0 0 * * *"}, {"@weekly", "0 0 * * 0"},
    {"@monthly", "0 0 1 * *"}, {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}};

struct CronField {
  std::string_view name;
  unsigned first, last;  // of `*`
  unsigned value_max;
  std::span<const std::string_view> value_names{};  // from `first` on
};
constexpr CronField kCronFields[] = {{"minute", 0, 59, 59},
                                     {"hour", 0, 23, 23},
                                     {"day of the month", 1, 31, 31},
                                     {"month", 1, 12, 12, kMonthNames},
                                     {"day of the week", 0, 6, kLateSunday, kWeekdayNames}};

struct CronValues {
  std::uint64_t bits = 0;
  bool unrestricted = false;
};

constexpr bool has_bit(std::uint64_t bits, std::uint64_t n) { return (bits >> n & 1) != 0; }
constexpr std::int64_t floor_divide(std::int64_t a, std::int64_t b) { return a / b - (a % b < 0 ? 1 : 0); }

std::vector<std::string_view> split_at(std::string_view text, std::string_view separators) {
  std::vector<std::string_view> parts;
  for (std::size_t end = 0; end != std::string_view::npos; text.remove_prefix(std::min(text.size(), end + 1))) {
    end = text.find_first_of(separators);
    parts.push_back(text.substr(0, end));
  }
  return parts;
}

std::optional<unsigned> cron_number(std::string_view text) {
  unsigned number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::expected<unsigned, std::string> cron_value(const CronField& field, std::string_view text) {
  const auto& names = field.value_names;
  if (const auto name = std::ranges::find(names, lower(text)); name != names.end())
    return field.first + static_cast<unsigned>(name - names.begin());
  if (const auto number = cron_number(text); number && *number >= field.first && *number <= field.value_max) return *number;
  return std::unexpected(fmt::format("the {} must be {} to {}{}, not \"{}\"", field.name, field.first, field.value_max,
                                     names.empty() ? "" : fmt::format(" or {} to {}", names.front(), names.back()), text));
}

// `*`, `5` or `5-10`. Before a step, `5` runs to the field's end.
std::expected<std::pair<unsigned, unsigned>, std::string> cron_range(const CronField& field, std::string_view text,
                                                                     bool stepped) {
  if (text == "*") return std::pair(field.first, field.last);
  const std::size_t dash = text.find('-');
  const auto from = cron_value(field, text.substr(0, dash));
  if (!from) return std::unexpected(from.error());
  if (dash == std::string_view::npos) return std::pair(*from, stepped ? std::max(*from, field.last) : *from);
  const auto to = cron_value(field, text.substr(dash + 1));
  if (!to) return std::unexpected(to.error());
  if (*from <= *to) return std::pair(*from, *to);
  if (*to == 0 && field.value_max == kLateSunday) return std::pair(*from, kLateSunday);  // fri-sun
  return std::unexpected(fmt::format("the {}'s range \"{}\" runs backwards; write {}-{},{}-{}", field.name, text, *from,
                                     field.value_max, field.first, *to));
}

std::expected<CronValues, std::string> cron_values(const CronField& field, std::string_view list) {
  CronValues values;
  for (const std::string_view item : split_at(list, ",")) {
    const std::size_t slash = item.find('/');
    const bool stepped = slash != std::string_view::npos;
    const auto range = cron_range(field, item.substr(0, slash), stepped);
    if (!range) return std::unexpected(range.error());
    // A step starts over with each hour or day, so `*/90` would not mean every 90 minutes.
    const unsigned step = stepped ? cron_number(item.substr(slash + 1)).value_or(0) : 1, step_max = field.last - field.first + 1;
    if (step == 0 || step > step_max)
      return std::unexpected(
          fmt::format("the {}'s step must be 1 to {}, not \"{}\"", field.name, step_max, item.substr(slash + 1)));
    for (unsigned value = range->first; value <= range->second; value += step)
      values.bits |= std::uint64_t{1} << (value > field.last ? field.first : value);
    values.unrestricted = values.unrestricted || (item.starts_with('*') && step == 1);
  }
  return values;
}

using Words = std::vector<std::string_view>;

std::expected<Words, std::string> words_of(std::string_view text) {
  if (text.size() > Schedule::kTextBytesMax) return std::unexpected(fmt::format("it is over {} bytes", Schedule::kTextBytesMax));
  if (!std::ranges::all_of(text, [](char c) { return c == '\t' || (c >= ' ' && c <= '~'); }))
    return std::unexpected<std::string>("it must be one line of ASCII text");
  Words words = split_at(text, " \t");
  std::erase(words, std::string_view());
  return words;
}

// It takes the zone's name off the words. The result is null without one.
std::expected<const io::Zone*, std::string> take_zone(Words& words, const io::Zones* zones) {
  if (std::ranges::any_of(words, [](std::string_view word) { return lower(word).contains("tz="); }))
    return std::unexpected<std::string>("the time zone comes last, as in \"30 2 * * * Europe/Berlin\"");
  if (words.empty() || words.size() != (words.front().starts_with('@') ? 2 : std::size(kCronFields) + 1)) return nullptr;
  const std::string_view name = words.back();
  const char initial = lower(name.front());
  if (initial == '+' || initial == '-')
    return std::unexpected<std::string>("an offset knows no daylight saving, so name a time zone such as Europe/Berlin");
  if (initial < 'a' || initial > 'z' || cron_values(kCronFields[4], name)) return nullptr;  // a sixth field
  const io::Zone* zone = zones != nullptr ? zones->find(name) : nullptr;
  if (zone == nullptr)
    return std::unexpected(
        fmt::format("the time zone \"{}\" is unknown; name one such as Europe/Berlin, or update the package tzdata", name));
  words.pop_back();
  return zone;
}

// The latest local time that the clocks have shown so far. It stands still while they repeat themselves.
std::int64_t furthest_local(const io::Zone& zone, std::int64_t time) {
  io::Zone::Period period = zone.period_at(time);
  std::int64_t furthest = time + period.offset;
  while (period.begin > time - 2 * kDaySeconds) {
    period = zone.period_at(period.begin - 1);
    furthest = std::max(furthest, period.end - 1 + period.offset);
  }
  return furthest;
}

std::int64_t first_reached(const io::Zone& zone, std::int64_t local) {
  io::Zone::Period period = zone.period_at(local - kDaySeconds);
  while (local - period.offset >= period.end) period = zone.period_at(period.end);
  return std::max(period.begin, local - period.offset);
}

std::expected<Words, std::string> five_fields(Words words) {
  if (!words.empty() && words.front().starts_with('@')) {
    for (const auto& [shorthand, fields] : kShorthands)
      if (words.size() == 1 && equal_ignoring_case(words.front(), shorthand)) return split_at(fields, " ");
    return std::unexpected<std::string>("the shorthands are @hourly, @daily, @weekly, @monthly and @yearly");
  }
  if (words.size() == std::size(kCronFields)) return words;
  return std::unexpected(fmt::format("it needs five fields (minute, hour, day of the month, month, day of the week), not {}{}",
                                     words.size(), words.size() > 5 ? "; there is none for seconds or years" : ""));
}

}  // namespace

std::expected<Schedule, std::string> Schedule::parse(std::string_view text, const io::Zones* zones) {
  auto all_words = words_of(text);
  if (!all_words) return std::unexpected(all_words.error());
  const auto zone = take_zone(*all_words, zones);
  if (!zone) return std::unexpected(zone.error());
  const auto words = five_fields(std::move(*all_words));
  if (!words) return std::unexpected(words.error());
  CronValues fields[std::size(kCronFields)];
  for (std::size_t i = 0; i < std::size(fields); ++i) {
    const auto values = cron_values(kCronFields[i], (*words)[i]);
    if (!values) return std::unexpected(values.error());
    fields[i] = *values;
  }
  const auto& [minutes, hours, days, months, weekdays] = fields;
  Schedule schedule;
  schedule.minutes_ = minutes.bits;
  schedule.hours_ = hours.bits;
  schedule.days_ = days.bits;
  schedule.months_ = months.bits;
  schedule.weekdays_ = weekdays.bits;
  schedule.zone_ = *zone;
  schedule.either_day_ = !days.unrestricted && !weekdays.unrestricted;
  if (!schedule.has_a_date()) return std::unexpected<std::string>("it never fires, because none of its months has such a day");
  return schedule;
}

bool Schedule::has_a_date() const {
  constexpr unsigned kMonthDaysMax[] = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  for (unsigned month = 1; month <= 12; ++month) {
    const std::uint64_t its_days = (std::uint64_t{2} << kMonthDaysMax[month - 1]) - 1;
    if (has_bit(months_, month) && (either_day_ || (days_ & its_days) != 0)) return true;
  }
  return false;
}

bool Schedule::fires_on(std::int64_t day) const {
  const std::chrono::sys_days days{std::chrono::days(day)};
  const std::chrono::year_month_day date(days);
  const bool by_date = has_bit(days_, unsigned(date.day()));
  const bool by_weekday = has_bit(weekdays_, std::chrono::weekday(days).c_encoding());
  return has_bit(months_, unsigned(date.month())) && (either_day_ ? by_date || by_weekday : by_date && by_weekday);
}

// The nearest tick in that direction, beginning with `minute` itself.
std::int64_t Schedule::search(std::int64_t minute, int direction) const {
  const std::int64_t first_day = floor_divide(minute, kDayMinutes);
  std::int64_t of_day = minute - first_day * kDayMinutes;
  for (std::int64_t day = first_day;; day += direction, of_day = direction > 0 ? 0 : kDayMinutes - 1) {
    RQ_CHECK((day - first_day) * direction <= kGapDaysMax);  // I1
    if (!fires_on(day)) continue;
    for (; of_day >= 0 && of_day < kDayMinutes; of_day += direction) {
      const auto at = static_cast<std::uint64_t>(of_day);
      if (has_bit(hours_, at / 60) && has_bit(minutes_, at % 60)) return (day * kDayMinutes + of_day) * 60;
    }
  }
}

std::int64_t Schedule::next_local(std::int64_t after) const { return search(floor_divide(after, 60) + 1, 1); }
std::int64_t Schedule::latest_local(std::int64_t until) const { return search(floor_divide(until, 60), -1); }

bool Schedule::follows_real_time() const { return hours_ == (std::uint64_t{1} << 24) - 1; }

std::int64_t Schedule::next(std::int64_t after) const {
  if (zone_ == nullptr) return next_local(after);
  if (!follows_real_time()) return first_reached(*zone_, next_local(furthest_local(*zone_, after)));  // I3
  for (;;) {
    const io::Zone::Period period = zone_->period_at(after + 1);
    const std::int64_t tick = next_local(after + period.offset) - period.offset;
    if (tick < period.end) return tick;
    after = period.end - 1;
  }
}

std::int64_t Schedule::latest(std::int64_t until) const {
  if (zone_ == nullptr) return latest_local(until);
  if (!follows_real_time()) return first_reached(*zone_, latest_local(furthest_local(*zone_, until)));
  for (;;) {
    const io::Zone::Period period = zone_->period_at(until);
    const std::int64_t tick = latest_local(until + period.offset) - period.offset;
    if (tick >= period.begin) return tick;
    until = period.begin - 1;
  }
}

// Where the clocks jump to midnight, a skipped time gets the offset from before the jump.
std::string Schedule::text_of(std::int64_t tick) const {
  if (zone_ == nullptr) return rfc3339_seconds(tick);
  std::int64_t offset = zone_->period_at(tick).offset;
  if (floor_divide(latest_local(tick + offset), kDaySeconds) != floor_divide(tick + offset, kDaySeconds))
    offset = zone_->period_at(tick - 1).offset;
  std::string text = rfc3339_seconds(tick + offset);
  text.pop_back();
  const std::int64_t minutes = std::abs(offset) / 60;
  return fmt::format("{}{}{:02}:{:02}", text, offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
}

}  // namespace rq::declared
