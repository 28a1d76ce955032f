#include "core/flags/literals.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/base/time.h"

namespace rq::flags {
namespace {

__extension__ using Magnitude = unsigned __int128;
constexpr Magnitude kMagnitudeMax = Magnitude{1} << 63;

bool take_minus(std::string_view& text) {
  const bool minus = text.starts_with('-');
  if (minus || text.starts_with('+')) text.remove_prefix(1);
  return minus;
}

std::string_view take_span(std::string_view& text, std::size_t end) {
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(taken.size());
  return taken;
}

std::optional<std::int64_t> with_sign(bool minus, std::optional<Magnitude> value) {
  if (!value || *value > kMagnitudeMax - (minus ? 0 : 1)) return std::nullopt;
  return static_cast<std::int64_t>(minus ? 0 - *value : *value);
}

// Underscores are skipped.
std::optional<Magnitude> magnitude_of(std::string_view digits, int base) {
  Magnitude value = 0;
  for (const char c : digits) {
    if (c == '_') continue;
    const int digit = hex_digit(c);
    if (digit < 0 || digit >= base || value > kMagnitudeMax) return std::nullopt;
    value = value * static_cast<unsigned>(base) + static_cast<unsigned>(digit);
  }
  return value > kMagnitudeMax ? std::nullopt : std::optional(value);
}

std::int64_t unit_ns(std::string_view unit) {
  constexpr std::pair<std::string_view, std::int64_t> kUnits[] = {
      {"ns", 1},      {"us", kMicrosecond}, {"\u00b5s", kMicrosecond}, {"\u03bcs", kMicrosecond}, {"ms", kMillisecond},
      {"s", kSecond}, {"m", 60 * kSecond},  {"h", 3'600 * kSecond}};
  for (const auto& [name, ns] : kUnits)
    if (name == unit) return ns;
  return 0;
}

}  // namespace

std::optional<bool> parse_boolean(std::string_view text) {
  for (const std::string_view yes : {"1", "t", "T", "true", "True", "TRUE"})
    if (text == yes) return true;
  for (const std::string_view no : {"0", "f", "F", "false", "False", "FALSE"})
    if (text == no) return false;
  return std::nullopt;
}

std::optional<std::int64_t> parse_integer(std::string_view text) {
  const bool minus = take_minus(text);
  if (text.empty() || text.front() == '_' || text.back() == '_' || text.find("__") != std::string_view::npos) return std::nullopt;
  if (text.front() != '0') return with_sign(minus, magnitude_of(text, 10));
  const char prefix = text.size() > 2 ? lower(text[1]) : '0';
  if (prefix != 'x' && prefix != 'o' && prefix != 'b') return with_sign(minus, magnitude_of(text, 8));
  return with_sign(minus, magnitude_of(text.substr(2), prefix == 'x' ? 16 : prefix == 'o' ? 8 : 2));
}

std::optional<std::int64_t> parse_plain_integer(std::string_view text) {
  const bool minus = take_minus(text);
  if (text.empty() || text.find('_') != std::string_view::npos) return std::nullopt;
  return with_sign(minus, magnitude_of(text, 10));
}

std::optional<std::int64_t> parse_duration(std::string_view text) {
  constexpr std::string_view kDigits = "0123456789";
  const bool minus = take_minus(text);
  if (text.empty()) return std::nullopt;
  if (text == "0") return 0;
  Magnitude total = 0;
  while (!text.empty()) {
    const std::string_view whole = take_span(text, text.find_first_not_of(kDigits));
    std::string_view fraction;
    if (text.starts_with('.')) {
      text.remove_prefix(1);
      fraction = take_span(text, text.find_first_not_of(kDigits)).substr(0, 18);
    }
    const auto unit = static_cast<Magnitude>(unit_ns(take_span(text, text.find_first_of(".0123456789"))));
    const std::optional<Magnitude> count = magnitude_of(whole, 10);
    if ((whole.empty() && fraction.empty()) || unit == 0 || !count) return std::nullopt;
    Magnitude scale = 1;
    for (std::size_t i = 0; i < fraction.size(); ++i) scale *= 10;
    total += *count * unit + magnitude_of(fraction, 10).value_or(0) * unit / scale;
    if (total > kMagnitudeMax) return std::nullopt;
  }
  return with_sign(minus, total);
}

}  // namespace rq::flags
