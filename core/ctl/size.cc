#include "core/ctl/size.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"

namespace rq::ctl {
namespace {

constexpr std::string_view kUnits = "KMGTPE";

std::size_t end_of_number(std::string_view text) { return std::min(text.find_first_not_of("0123456789."), text.size()); }

}  // namespace

std::optional<double> size_in_bytes(std::string_view size) {
  const std::string_view number = size.substr(0, end_of_number(size)), unit = size.substr(number.size());
  if (number.empty() || number.front() == '.' || number.back() == '.') return std::nullopt;
  double value = 0, parts = 1;
  bool behind_point = false;
  for (const char c : number) {
    if (c == '.') {
      if (std::exchange(behind_point, true)) return std::nullopt;
      continue;
    }
    value = value * 10 + (c - '0');
    if (behind_point) parts *= 10;
  }
  value /= parts;
  if (unit.empty()) return value;
  const std::size_t power = kUnits.find(unit[0]);
  const bool binary = unit.substr(1) == "i";
  if (power == kUnits.npos || (unit.size() > 1 && !binary)) return std::nullopt;
  for (std::size_t i = 0; i <= power; ++i) value *= binary ? 1024 : 1000;
  return value;
}

std::optional<std::string> read_size(std::string_view text) {
  constexpr std::string_view kAround = " \t\r\n";
  text = trimmed(text, kAround);
  const std::string_view number = text.substr(0, end_of_number(text));
  std::string unit(trimmed(text.substr(number.size()), kAround));
  if (unit == "m") return std::nullopt;  // a thousandth in Kubernetes
  unit = lower(unit);
  if (unit.size() > 1 && unit.ends_with('b')) unit.pop_back();
  if (!unit.empty() && unit[0] >= 'a' && unit[0] <= 'z') unit[0] = static_cast<char>(unit[0] - 'a' + 'A');
  std::string size = std::string(number) + unit;
  const auto bytes = size_in_bytes(size);
  return bytes && *bytes >= 1 ? std::optional(std::move(size)) : std::nullopt;
}

}  // namespace rq::ctl
