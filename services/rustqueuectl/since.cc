#include "services/rustqueuectl/since.h"

#include <fmt/format.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <string>

// With AddressSanitizer, GCC warns about std::regex's own code, and the release gate fails on any warning.
#pragma GCC diagnostic push
#ifndef __clang__
#pragma GCC diagnostic ignored "-Wmaybe-uninitialized"
#endif
#include <regex>
#pragma GCC diagnostic pop

#include "core/base/quantities.h"
#include "core/base/text.h"
#include "core/base/time.h"
#include "core/base/utc.h"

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
  if (std::stoi(part(7, "0")) > 14 || std::stoi(part(8, "0")) > 59) return std::nullopt;
  const std::int64_t offset = (std::stoi(part(7, "0")) * 60L + std::stoi(part(8, "0"))) * (part(6, "+") == "-" ? -60 : 60);
  return (parts[5].matched ? *seconds - offset : as_local(*seconds)) * 1'000 + std::stoi((part(4, "") + "000").substr(0, 3));
}

// Rewrites the other forms of a date as read_date_ms() takes it.
std::string with_dashed_date(std::string text) {
  if ((text.size() == 8 || text.size() == 12) && parse_decimal(text)) {
    if (text.size() == 12) text.insert(10, ":").insert(8, " ");
    return text.insert(6, "-").insert(4, "-");
  }
  if (text.size() > 7 && text[4] == '/' && text[7] == '/') text[4] = text[7] = '-';
  if (text.find(':') == 1) text.insert(0, "0");
  // In another zone it may be another day, so a time with a zone needs its date.
  if (text.find(':') != 2 || text.find_first_not_of("0123456789:.") != std::string::npos) return text;
  const std::time_t now = std::time(nullptr);
  std::tm today{};
  localtime_r(&now, &today);
  return fmt::format("{}-{:02}-{:02} {}", today.tm_year + 1'900, today.tm_mon + 1, today.tm_mday, text);
}

// The C library takes a zone without its file for UTC, and doesn't say so. Empty if the zone needs no file, or has it.
std::string missing_zone_file() {
  namespace fs = std::filesystem;
  static const std::regex kNeedsNoFile(R"(|(Etc/)?(UTC|GMT|UCT|Universal|Zulu)|([A-Za-z]{3,}|<[^>]+>)[+-]?\d.*)");
  std::error_code ignored;
  const char *zone = std::getenv("TZ"), *folder = std::getenv("TZDIR");
  std::string name = zone != nullptr ? zone : "/etc/localtime";
  if (name.starts_with(':')) name.erase(0, 1);
  const fs::path file = fs::path(folder != nullptr && *folder != 0 ? folder : "/usr/share/zoneinfo") / name;
  const bool has_no_zone = file == "/etc/localtime" && !fs::is_symlink(file, ignored);
  return has_no_zone || std::regex_match(name, kNeedsNoFile) || fs::is_regular_file(file, ignored) ? "" : file.string();
}

// Without the "-" or " ago" that says that it lies in the past.
std::string_view span_in(std::string_view text) {
  text = trimmed(text, " \t\r\n");
  if (lower(text).ends_with(" ago")) return text.substr(0, text.size() - 4);
  return text.substr(text.starts_with('-') ? 1 : 0);
}

}  // namespace

std::optional<ctl::Since> read_since(std::string_view given) {
  const std::string text = lower(trimmed(given, " \t\r\n"));
  if (text == "oldest") return ctl::Since{};
  if (text.size() > kSinceBytesMax) return std::nullopt;
  if (const auto ms = read_date_ms(with_dashed_date(text)); ms && *ms >= kLeastUnixMs) return ctl::Since{*ms};
  if (const auto number = parse_decimal(text); number && *number >= kLeastUnixSeconds) {
    if (*number >= kLeastUnixMs * kMillisecond) return ctl::Since{static_cast<std::int64_t>(*number / kMillisecond)};
    if (*number >= 1'000 * kLeastUnixMs) return std::nullopt;
    const auto value = static_cast<std::int64_t>(*number);
    return ctl::Since{value < kLeastUnixMs ? value * 1'000 : value};
  }
  const auto seconds = parse_seconds(span_in(text));
  // The Broker takes 0 for the oldest message, so a bare 0 could mean either end of the history.
  if (!seconds || span_in(text) == "0" || *seconds >= 10 * kLeastUnixSeconds) return std::nullopt;
  return ctl::Since{static_cast<std::int64_t>(*seconds) * 1'000, true};
}

std::string since_refusal(std::string_view given) {
  const std::string text = with_dashed_date(lower(trimmed(given, " \t\r\n")));
  const bool is_local = text.size() <= kSinceBytesMax && read_date_ms(text + "z") >= kLeastUnixMs;
  const std::string file = is_local ? missing_zone_file() : "";
  if (file.empty()) return {};
  return fmt::format(
      "is a local time, but the time zone's file {} is missing; install tzdata, correct TZ, or add a zone, as in "
      "2026-03-01T14:30-05:00",
      file);
}

std::string since_doubt(std::string_view text) {
  const auto since = read_since(text);
  const std::string_view span = span_in(text);
  if (!since || span.find_first_not_of("0123456789._") != span.npos) return duration_doubt(span);
  const auto [ms, ago] = *since;
  if (ago)
    return fmt::format("\"{0}\" could be a duration or a time; add a unit, as in {0}s, or write a time such as 11:30", span);
  // A date with a digit too many or too few is a Unix time before 2001, or one in the future.
  const bool plausible = ms >= 10 * kLeastUnixMs && ms / 1'000 <= std::time(nullptr) + 86'400;
  if (plausible || read_date_ms(with_dashed_date(std::string(span))) == ms) return {};
  return fmt::format("\"{}\" is no valid date, and as a Unix time it would be {}; write a date such as 2026-03-01", span,
                     rfc3339_seconds(ms / 1'000));
}

}  // namespace rq::service
