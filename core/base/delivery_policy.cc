#include "core/base/delivery_policy.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/json_writer.h"

namespace rq {

std::optional<DeliveryPolicy> DeliveryPolicy::parse(std::string_view mode, std::optional<std::uint64_t> ttl) {
  if (mode == kTtlDiscard) return DeliveryPolicy{true, ttl.value_or(0)};
  if (mode == kReliable) return DeliveryPolicy{false, ttl ? std::max<std::uint64_t>(*ttl, 1) : 0};  // a TTL of 0 is needless too
  return std::nullopt;
}

DeliveryPolicy::Defect DeliveryPolicy::defect() const {
  if (!ttl_discard) return ttl_seconds == 0 ? Defect::none : Defect::needless_ttl;
  if (ttl_seconds == 0) return Defect::missing_ttl;
  return ttl_seconds <= kTtlSecondsMax ? Defect::none : Defect::ttl_too_large;
}

void DeliveryPolicy::put(JsonWriter& json, NoTtl no_ttl) const {
  json.key(kModeKey).value(mode());
  if (ttl_seconds > 0) json.key(kTtlKey).value(ttl_seconds);
  if (ttl_seconds == 0 && no_ttl == NoTtl::null) json.key(kTtlKey).null();
}

std::string DeliveryPolicy::query() const {
  return fmt::format("{}={}", kModeKey, mode()) + (ttl_discard ? fmt::format("&{}={}", kTtlKey, ttl_seconds) : "");
}

std::string DeliveryPolicy::log_fields() const { return fmt::format("{}={} {}={}", kModeKey, mode(), kTtlKey, ttl_seconds); }

std::string policy_message(std::string_view pattern) {
  return fmt::format(fmt::runtime(pattern), fmt::arg("reliable", DeliveryPolicy::kReliable),
                     fmt::arg("discard", DeliveryPolicy::kTtlDiscard), fmt::arg("max", DeliveryPolicy::kTtlSecondsMax));
}

}  // namespace rq
