// Which messages become dead letters, and where they go. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/nsq/dead_letter_name.h"
#include "core/storage/format/types.h"

namespace rq::queue {

struct DeadLetterSettings {
  std::uint64_t max_delivery_attempts = 16;     // a client sees at most one less; 0 = attempts are no reason
  std::uint64_t message_retention_seconds = 0;  // 0 = age is no reason
  std::string suffix = ".DLQ";                  // 1..16 bytes of a name, without '#'
  bool attempts_were_chosen = false;            // Otherwise the first is the default, which spares jobs that keep an order.
};

enum class DeadLetterCause : std::uint8_t { none, attempts, age, administrator, rejected };

// For a message at its hand-over: `attempts` of this reservation, timestamp in nanoseconds of the wall clock. A Topic whose name
// ends in the suffix has no dead letters; that of a TTL Topic is the caller's to know (R49). The Channel's own
// `max_deliveries` replaces the setting for attempts, and 0 is no limit.
DeadLetterCause dead_letter_cause(const DeadLetterSettings& settings, std::string_view topic, std::uint16_t attempts,
                                  std::int64_t timestamp_ns, WallTime now, std::optional<std::uint64_t> max_deliveries = {});

// The wall time from which a message's age counts: that of its publish, or the end of the publish's delay.
std::int64_t age_origin_ns(const storage::MessageMeta& message);
// How often a Channel delivers a message. Without a limit it is more than any count of attempts.
std::uint64_t deliveries_allowed(const DeadLetterSettings& settings, std::string_view topic,
                                 std::optional<std::uint64_t> max_deliveries);

using nsq::dead_letter_target;

// Largest body that a move takes along, in bytes; the publish limit of the configuration does not count here.
std::uint64_t dead_letter_body_max(std::uint32_t feature_level);

}  // namespace rq::queue
