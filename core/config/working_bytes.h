// The memory that a publish needs while it is stored. The configured budgets must have room for the largest one.
#pragma once

#include <cstdint>

namespace rq::broker {

// PUB and DPUB: messages = 1; MPUB: its count, which is read before the rest is admitted.
inline constexpr std::uint64_t kRecordChargeBytes = 52, kMessageChargeBytes = 128;  // beside the body
constexpr std::uint64_t publish_working_bytes(std::uint64_t body_bytes, std::uint64_t messages) {
  return body_bytes + kRecordChargeBytes + kMessageChargeBytes * messages;
}

}  // namespace rq::broker
