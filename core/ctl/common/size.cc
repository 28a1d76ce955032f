#include "core/ctl/common/size.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "core/kube/quantity.h"

namespace rq::ctl {
namespace {

std::size_t end_of_number(std::string_view text) { return std::min(text.find_first_not_of("0123456789."), text.size()); }

}  // namespace

std::optional<double> size_in_bytes(std::string_view size) {
  const std::string_view number = size.substr(0, end_of_number(size));
  if (number.starts_with('.') || number.ends_with('.') || size.ends_with('k')) return std::nullopt;
  return kube::approximate_bytes(size);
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
