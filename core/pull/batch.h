// The JSON body of a receive with `max`.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/base/attributes.h"
#include "core/pull/request.h"

namespace rq::pull {

inline constexpr std::uint64_t kBatchBytesMax = 256 << 10;  // of all bodies; a larger message is sent alone, as it is

struct BatchMessage {
  Receipt receipt;
  std::uint32_t attempts = 0;
  std::int64_t timestamp_ms = 0, lease_ms = 0;
  std::string_view body;
  Attributes attributes{};
  bool last_attempt = false, run_alone = false;
};

// A body goes into `body` if it is UTF-8 whose only control characters are tabs and line ends, and otherwise into `body_base64`.
std::string batch_json(std::span<const BatchMessage> messages);

}  // namespace rq::pull
