// The name of the Channel that `rustqueuectl tail` subscribes to. The Broker knows by it that the Channel only watches.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/hex.h"
#include "core/nsq/names.h"

namespace rq::nsq {

inline std::string tail_channel(std::uint32_t number) { return "tail-" + hex16(number).substr(8).append(kEphemeralSuffix); }

inline bool is_tail_channel(std::string_view name) {
  return name.starts_with("tail-") && name.find(kEphemeralSuffix) == 13 && from_hex(name.substr(5, 8));
}

}  // namespace rq::nsq
