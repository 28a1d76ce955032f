#include "core/queue/channel/dead_letter_rules.h"

#include <algorithm>

#include "core/nsq/names.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/record.h"

namespace rq::queue {

DeadLetterCause dead_letter_cause(const DeadLetterSettings& settings, std::string_view topic, std::uint16_t attempts,
                                  std::int64_t timestamp_ns, WallTime now, std::optional<std::uint64_t> max_deliveries) {
  const bool many = max_deliveries ? *max_deliveries > 0 && attempts > *max_deliveries
                                   : settings.max_delivery_attempts > 0 && attempts >= settings.max_delivery_attempts;
  bool old = false;
  if (settings.message_retention_seconds > 0) {
    const std::int64_t age_ns = now.ns - timestamp_ns;
    old = age_ns >= 0 && static_cast<std::uint64_t>(age_ns / kSecond) >= settings.message_retention_seconds;
  }
  if ((!many && !old) || topic.ends_with(settings.suffix)) return DeadLetterCause::none;
  return many ? DeadLetterCause::attempts : DeadLetterCause::age;
}

std::int64_t age_origin_ns(const storage::MessageMeta& message) {
  return std::max(message.timestamp_ns,
                  std::clamp<std::int64_t>(message.available_at_ms, 0, INT64_MAX / kMillisecond) * kMillisecond);
}

std::uint64_t deliveries_allowed(const DeadLetterSettings& settings, std::string_view topic,
                                 std::optional<std::uint64_t> max_deliveries) {
  if (max_deliveries.value_or(settings.max_delivery_attempts) == 0 || topic.ends_with(settings.suffix)) return UINT64_MAX;
  return max_deliveries.value_or(settings.max_delivery_attempts - 1);
}

std::uint64_t dead_letter_body_max(std::uint32_t feature_level) {
  if (feature_level >= storage::kKeyLevel) return (100ull << 20) + storage::kEnvelopeBytesMax;
  return feature_level >= 2 ? 100ull << 20 : storage::kPayloadBytesMaxLevel1 - 24;
}

}  // namespace rq::queue
