#include "core/http/fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "core/base/base64.h"
#include "core/base/text.h"
#include "core/base/text_file.h"
#include "core/base/utc.h"
#include "core/http/query.h"

namespace rq::http {
namespace {

bool frames_the_request(std::string_view name) {
  constexpr std::string_view kFraming[] = {"Content-Length", "Transfer-Encoding", "Connection", "Upgrade"};
  return std::ranges::any_of(kFraming, [&](std::string_view each) { return equal_ignoring_case(each, name); });
}

std::vector<std::string_view> date_parts(std::string_view text) {
  std::vector<std::string_view> parts;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find_first_of(" ,-"), text.size());
    if (end > 0) parts.push_back(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return parts;
}

// A year of two digits is the latest one that is at most 50 years ahead.
std::string full_year(std::string_view year, WallTime now) {
  const auto digits = year.size() == 2 ? parse_decimal(year.substr(year[0] == '0' ? 1 : 0)) : std::nullopt;
  if (!digits) return std::string(year);
  const std::uint64_t latest = parse_decimal(rfc3339_seconds(now.ns / kSecond).substr(0, 4)).value_or(1970) + 50;
  return std::to_string(latest - (latest - *digits) % 100);
}

// Unix seconds of the three forms in RFC 9110 section 5.6.7: "Sun, 06 Nov 1994 08:49:37 GMT", "Sunday, 06-Nov-94 08:49:37 GMT"
// and "Sun Nov  6 08:49:37 1994".
std::optional<std::int64_t> parse_http_date(std::string_view text, WallTime now) {
  constexpr std::string_view kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  std::vector<std::string_view> parts = date_parts(text);
  if (parts.size() == 5) parts = {parts[0], parts[2], parts[1], parts[4], parts[3], "GMT"};
  if (parts.size() != 6 || parts[5] != "GMT") return std::nullopt;
  const auto month = std::ranges::find(kMonths, parts[2]) - kMonths + 1;
  const bool leap_second = parts[4] == "23:59:60";
  const auto date = parse_rfc3339(
      fmt::format("{}-{:02}-{:0>2}T{}Z", full_year(parts[3], now), month, parts[1], leap_second ? "23:59:59" : parts[4]));
  return date && leap_second ? *date + 1 : date;
}

}  // namespace

std::expected<Headers, std::string> read_header_file(std::string_view text) {
  const auto decoded = utf8_text(text);
  if (!decoded) return std::unexpected(fmt::format("it {}", decoded.error()));
  text = *decoded;
  Headers out;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = trimmed(text.substr(0, end), " \t");
    text.remove_prefix(std::min(end + (text.substr(end).starts_with("\r\n") ? 2 : 1), text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    const std::size_t colon = line.find(':');
    const std::string_view name = trimmed(line.substr(0, colon), " \t");
    if (colon == line.npos || !is_token(name)) return std::unexpected(fmt::format("line {} is not \"Name: value\"", number));
    if (frames_the_request(name)) return std::unexpected(fmt::format("line {}: {} cannot be set", number, name));
    const std::string_view value = trimmed(line.substr(colon + 1), " \t");
    if (std::ranges::any_of(value, [](char c) { return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == '\x7f'; }))
      return std::unexpected(fmt::format("line {}: the value of {} contains a control character", number, name));
    out.add(name, value);
  }
  return out;
}

std::expected<UrlWithUser, std::string> parse_url_with_user(std::string_view text) {
  const std::size_t mark = text.find("://"), authority = mark == text.npos ? text.size() : mark + 3;
  const std::string_view rest = text.substr(authority);
  const std::size_t at = rest.substr(0, rest.find_first_of("/?#")).rfind('@');
  auto url = parse_url(at == rest.npos ? std::string(text) : fmt::format("{}{}", text.substr(0, authority), rest.substr(at + 1)));
  if (!url) return std::unexpected(url.error());
  if (at == rest.npos || at == 0) return UrlWithUser{std::move(*url)};
  const std::string_view given = rest.substr(0, at);
  const std::size_t colon = std::min(given.find(':'), given.size());
  const auto user = percent_decode(given.substr(0, colon), false);
  const auto password = percent_decode(given.substr(std::min(colon + 1, given.size())), false);
  if (!user || !password) return std::unexpected<std::string>("has a % in its user or password that must be written as %25");
  if (user->find(':') != user->npos) return std::unexpected<std::string>("has a colon in its user, which HTTP cannot carry");
  return UrlWithUser{std::move(*url), "Basic " + to_base64(*user + ":" + *password)};
}

std::optional<std::int64_t> retry_after_ns(std::string_view value, WallTime now) {
  constexpr std::int64_t kSecondsMax = kRetryAfterNsMax / kSecond;
  value = trimmed(value, " \t");
  if (value.empty()) return std::nullopt;
  if (value.find_first_not_of("0123456789") == value.npos) {
    std::int64_t seconds = 0;
    for (const char digit : value) seconds = std::min(seconds * 10 + (digit - '0'), kSecondsMax);
    return seconds * kSecond;
  }
  const auto date = parse_http_date(value, now);
  if (!date) return std::nullopt;
  return std::clamp<std::int64_t>(*date - now.ns / kSecond, 0, kSecondsMax) * kSecond;
}

}  // namespace rq::http
