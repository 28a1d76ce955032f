#include "services/rustqueuectl/since.h"

#include <fmt/format.h>

#include <ctime>
#include <regex>
#include <string>

#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/declared/quantities.h"

namespace rq::service {
namespace {

constexpr std::int64_t kLeastUnixSeconds = 100'000'000;  // A bare number below this, three years, is a duration in seconds.
constexpr std::int64_t kLeastUnixMs = 1'000 * kLeastUnixSeconds;
constexpr std::size_t kSinceBytesMax = 64;

// The Unix time at which this machine's clocks show what those of UTC show at `seconds`.
std::int64_t as_local(std::int64_t seconds) {
  const std::time_t time = seconds;
  std::tm fields{};
  gmtime_r(&time, &fields);
  fields.tm_isdst = -1;
  return std::mktime(&fields);
}

std::optional<std::int64_t> read_date_ms(const std::string& text) {
  static const std::regex kForm(R"((\d{4}-\d\d-\d\d)(?:[t ](\d\d:\d\d)(:\d\d)?(?:[.,](\d+))?)? ?(z|utc|([+-])(\d\d):?(\d\d)?)?)");
  std::smatch parts;
  if (!std::regex_match(text, parts, kForm) || (parts[4].matched && !parts[3].matched)) return std::nullopt;
  const auto part = [&](std::size_t index, const char* absent) { return parts[index].matched ? parts[index].str() : absent; };
  const auto seconds = parse_rfc3339(fmt::format("{}T{}{}Z", part(1, ""), part(2, "00:00"), part(3, ":00")));
  if (!seconds) return std::nullopt;
  const std::int64_t offset = (std::stoi(part(7, "0")) * 60L + std::stoi(part(8, "0"))) * (part(6, "+") == "-" ? -60 : 60);
  return (parts[5].matched ? *seconds - offset : as_local(*seconds)) * 1'000 + std::stoi((part(4, "") + "000").substr(0, 3));
}

}  // namespace

std::optional<ctl::Since> read_since(std::string_view given) {
  std::string text = lower(trimmed(given, " \t\r\n"));
  if (text == "oldest") return ctl::Since{};
  if (text.size() > kSinceBytesMax) return std::nullopt;
  if (const auto ms = read_date_ms(text)) return *ms >= kLeastUnixMs ? std::optional(ctl::Since{*ms}) : std::nullopt;
  if (const auto number = parse_decimal(text); number && *number >= kLeastUnixSeconds) {
    if (*number >= 1'000 * kLeastUnixMs) return std::nullopt;
    const auto value = static_cast<std::int64_t>(*number);
    return ctl::Since{value < kLeastUnixMs ? value * 1'000 : value};
  }
  if (text.ends_with(" ago")) text.resize(text.size() - 4);
  const auto seconds = declared::parse_seconds(text);
  // The Broker takes 0 for the oldest message, so a bare 0 could mean either end of the history.
  if (!seconds || text == "0" || *seconds >= 10 * kLeastUnixSeconds) return std::nullopt;
  return ctl::Since{static_cast<std::int64_t>(*seconds) * 1'000, true};
}

}  // namespace rq::service
