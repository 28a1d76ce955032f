#include "core/http/fields.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/io/token_file.h"

namespace rq::http {
namespace {

bool frames_the_request(std::string_view name) {
  constexpr std::string_view kFraming[] = {"Content-Length", "Transfer-Encoding", "Connection", "Upgrade"};
  return std::ranges::any_of(kFraming, [&](std::string_view each) { return equal_ignoring_case(each, name); });
}

// Unix seconds of "Sun, 06 Nov 1994 08:49:37 GMT".
std::optional<std::int64_t> parse_http_date(std::string_view text) {
  constexpr std::string_view kMonths = " Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec ";
  if (text.size() != 29 || !text.ends_with(" GMT")) return std::nullopt;
  const std::size_t month = kMonths.find(text.substr(7, 5));
  if (month == kMonths.npos || month % 4 != 0) return std::nullopt;
  return parse_rfc3339(fmt::format("{}-{:02}-{}T{}Z", text.substr(12, 4), month / 4 + 1, text.substr(5, 2), text.substr(17, 8)));
}

}  // namespace

tl::expected<Headers, std::string> read_header_file(std::string_view text) {
  if (text.find('\0') != text.npos) return tl::unexpected<std::string>("it contains NUL bytes; save it as UTF-8");
  text = io::without_byte_order_mark(text);
  Headers out;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    const std::string_view line = trimmed(text.substr(0, end), " \t");
    text.remove_prefix(std::min(end + (text.substr(end).starts_with("\r\n") ? 2 : 1), text.size()));
    if (line.empty() || line.starts_with('#')) continue;
    const std::size_t colon = line.find(':');
    const std::string_view name = trimmed(line.substr(0, colon), " \t");
    if (colon == line.npos || !is_token(name)) return tl::unexpected(fmt::format("line {} is not \"Name: value\"", number));
    if (frames_the_request(name)) return tl::unexpected(fmt::format("line {}: {} cannot be set", number, name));
    const std::string_view value = trimmed(line.substr(colon + 1), " \t");
    if (std::ranges::any_of(value, [](char c) { return (static_cast<unsigned char>(c) < ' ' && c != '\t') || c == '\x7f'; }))
      return tl::unexpected(fmt::format("line {}: the value of {} contains a control character", number, name));
    out.add(name, value);
  }
  return out;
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
  const auto date = parse_http_date(value);
  if (!date) return std::nullopt;
  return std::clamp<std::int64_t>(*date - now.ns / kSecond, 0, kSecondsMax) * kSecond;
}

}  // namespace rq::http
