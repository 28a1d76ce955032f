#include "core/discovery/owner_settings.h"

#include <algorithm>

#include "core/base/check.h"

namespace rq::discovery {

OwnerSetting OwnerSetting::of(const wire::RegistryTopic& topic) {
  constexpr std::uint64_t kTtlMask = (std::uint64_t{1} << 40) - 1;
  static_assert(DeliveryPolicy::kTtlSecondsMax <= kTtlMask);
  return {topic.policy.value_or(DeliveryPolicy{}).ttl_seconds & kTtlMask, topic.paused, topic.policy_pending,
          topic.pause_pending};
}

void OwnerSettings::add(OwnerSetting setting) {
  for (auto& [known, count] : counts_) {
    if (known != setting) continue;
    ++count;
    return;
  }
  counts_.emplace_back(setting, 1);
}

void OwnerSettings::remove(OwnerSetting setting) {
  const auto found =
      std::find_if(counts_.begin(), counts_.end(), [setting](const auto& entry) { return entry.first == setting; });
  RQ_CHECK(found != counts_.end());
  if (--found->second == 0) counts_.erase(found);
}

OwnerSettings::Summary OwnerSettings::summary() const {
  Summary summary;
  bool policies_differ = false, pauses_differ = false;
  for (const auto& [setting, count] : counts_) {
    const DeliveryPolicy policy = DeliveryPolicy::of_ttl(setting.ttl_seconds);
    const bool paused = setting.paused != 0;
    if (setting.policy_pending == 0) {
      policies_differ = policies_differ || summary.policy.value_or(policy) != policy;
      summary.policy = policy;
    }
    if (setting.pause_pending == 0) {
      pauses_differ = pauses_differ || summary.paused.value_or(paused) != paused;
      summary.paused = paused;
    }
  }
  summary.pause_pending = !summary.paused;
  if (policies_differ) summary.policy.reset();
  if (pauses_differ) summary.paused.reset();
  summary.differ = policies_differ || pauses_differ;
  return summary;
}

ChannelPause channel_pause_of(const wire::RegistryTopic& topic, const std::string& channel) {
  if (std::ranges::binary_search(topic.pause_pending_channels, channel)) return ChannelPause::pending;
  return std::ranges::binary_search(topic.paused_channels, channel) ? ChannelPause::paused : ChannelPause::unpaused;
}

}  // namespace rq::discovery
