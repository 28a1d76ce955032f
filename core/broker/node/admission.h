// What publishes are charged for, and the switches that gate what clients may do.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "core/broker/node/counters.h"
#include "core/config/working_bytes.h"

namespace rq::broker {

inline constexpr std::uint64_t kAdmissionUnitBytes = 4'096;

constexpr std::uint64_t admission_units(std::uint64_t bytes) {
  return (bytes + kAdmissionUnitBytes - 1) / kAdmissionUnitBytes * kAdmissionUnitBytes;
}
constexpr std::uint64_t publish_charge(std::uint64_t body_bytes, std::uint64_t messages) {
  return admission_units(publish_working_bytes(body_bytes, messages));
}
constexpr std::uint64_t control_charge(std::uint64_t body_bytes) { return admission_units(2 * body_bytes); }

// A body is charged before it arrives, so a few slow uploads of large ones could hold all of the node's budget. They leave an
// eighth of it to small publishes, unless the budget is so tight that one of them needs most of it.
inline constexpr std::uint64_t kSmallPublishChargeBytes = 512 << 10;
constexpr bool intrudes_on_reserve(std::uint64_t charge, std::uint64_t used_by_others, std::uint64_t limit) {
  return charge > kSmallPublishChargeBytes && charge <= limit / 4 * 3 && used_by_others + charge > limit - limit / 8;
}

// What a request's charge has above its record. Its own need of space is judged without that, or a batch of many messages could
// be refused for ever on a volume that is not short enough to free any space.
constexpr std::uint64_t charge_beyond_record(std::uint64_t charge, std::uint64_t body_bytes, std::uint64_t messages) {
  constexpr std::uint64_t kStoredMessageBytes = 20;
  return charge - std::min(charge, body_bytes + kRecordChargeBytes + kStoredMessageBytes * messages);
}

constexpr std::uint64_t answered_charges(const BrokerCounters& counters) {
  return counters.publish_bytes + kMessageChargeBytes * counters.publish_messages;
}

struct Gates {
  bool draining = false;        // publishes refused
  bool frozen = false;          // deliveries stopped
  bool stopping = false;        // both
  bool handed_over = false;     // it drains for good and has given up its Channels: SUB is refused
  bool disk_pressure = false;   // publishes throttled
  bool disk_starved = false;    // DiskGuard::starved()
  std::string_view disk_key{};  // DiskGuard::key()
  // Publishes that arrive together can exceed a small storage.min_free_bytes between two readings of the volume. So the charges
  // of those that were answered and of those in flight must stay below this.
  std::uint64_t charges_max = UINT64_MAX;
  bool lacks_space(const BrokerCounters& counters, std::uint64_t in_flight) const {
    return disk_pressure || answered_charges(counters) + in_flight > charges_max;
  }
  bool accepting() const { return !draining && !stopping; }
  bool delivering() const { return !frozen && !stopping; }
};

}  // namespace rq::broker
