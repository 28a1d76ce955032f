// The names of the Channels that `rustqueuectl tail` and `nsq_tail` subscribe to. The Broker knows by them that a Channel only
// watches.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/hex.h"
#include "core/nsq/names.h"

namespace rq::nsq {

inline std::string tail_channel(std::uint32_t number) { return "tail-" + hex16(number).substr(8).append(kEphemeralSuffix); }

inline bool is_tail_channel(std::string_view name) {
  const std::size_t end = name.find(kEphemeralSuffix);
  if (name.starts_with("tail-")) return end == 13 && from_hex(name.substr(5, 8));
  return name.starts_with("tail") && end == 10 && name.find_first_not_of("0123456789", 4) == end;
}

}  // namespace rq::nsq
