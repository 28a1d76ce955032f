#include "core/nsq/rejections.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/text.h"

namespace rq::nsq {
namespace {

// In the order of Subcode.
constexpr std::string_view kSubcodeNames[] = {"",         "topic_full",  "too_many_delays",
                                              "fenced",   "opening",     "no_room_for_copies",
                                              "not_home", "pulling_off", "too_many_unique_ids"};

}  // namespace

std::string_view name_of(Subcode subcode) { return kSubcodeNames[static_cast<std::size_t>(subcode)]; }

Subcode subcode_named(std::string_view name) {
  const auto* row = std::ranges::find(kSubcodeNames, name);
  return row == std::end(kSubcodeNames) ? Subcode::none : static_cast<Subcode>(row - kSubcodeNames);
}

std::string with_subcode(Subcode subcode, std::string_view error, std::uint16_t home) {
  if (subcode == Subcode::not_home) return fmt::format("[{}={}] {}", name_of(subcode), home, error);
  return subcode == Subcode::none ? std::string(error) : fmt::format("[{}] {}", name_of(subcode), error);
}

std::uint16_t home_in(std::string_view frame) {
  constexpr std::string_view kStart = "[not_home=";
  const std::size_t end = frame.find("] ");
  if (!frame.starts_with(kStart) || end == frame.npos) return 0;
  const std::uint64_t home = parse_decimal(frame.substr(kStart.size(), end - kStart.size())).value_or(0);
  return home <= UINT16_MAX ? static_cast<std::uint16_t>(home) : 0;
}

Subcode take_subcode(std::string_view& frame) {
  const std::size_t end = frame.starts_with('[') ? frame.find("] ") : frame.npos;
  if (end == frame.npos) return Subcode::none;
  const Subcode subcode = subcode_named(frame.substr(1, std::min(end, frame.find('=')) - 1));
  frame.remove_prefix(end + 2);
  return subcode;
}

}  // namespace rq::nsq
