// The delivery policies and pauses that the owners of one Topic or Channel report, counted by value.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/wire/registry.h"

namespace rq::discovery {

// What one owner reports. The catalog keeps one for every Topic of every Broker, so it is packed into a word.
struct OwnerSetting {
  static OwnerSetting of(const wire::RegistryTopic& topic);
  bool operator==(const OwnerSetting&) const = default;

  std::uint64_t ttl_seconds : 40;  // as DeliveryPolicy::of_ttl() takes it
  std::uint64_t paused : 1;
  std::uint64_t policy_pending : 1;  // it waits to inherit the setting, so its own does not count
  std::uint64_t pause_pending : 1;
};

class OwnerSettings {
 public:
  void add(OwnerSetting setting);
  void remove(OwnerSetting setting);

  struct Summary {
    // Present if at least one owner counts, and all that count agree.
    std::optional<DeliveryPolicy> policy;
    std::optional<bool> paused;
    bool differ = false;         // two owners that count have different settings
    bool pause_pending = false;  // on every owner
  };
  Summary summary() const;

 private:
  std::vector<std::pair<OwnerSetting, std::uint32_t>> counts_;  // usually one
};

enum class ChannelPause : std::uint8_t { unpaused, paused, pending };
ChannelPause channel_pause_of(const wire::RegistryTopic& topic, const std::string& channel);

// An owner whose pause is pending does not count.
class ChannelPauses {
 public:
  void add(ChannelPause pause) { ++counts_[static_cast<std::size_t>(pause)]; }
  void remove(ChannelPause pause) { --counts_[static_cast<std::size_t>(pause)]; }

  bool paused() const { return any(ChannelPause::paused) && !any(ChannelPause::unpaused); }
  bool pending() const { return !any(ChannelPause::paused) && !any(ChannelPause::unpaused); }
  bool differ() const { return any(ChannelPause::paused) && any(ChannelPause::unpaused); }

 private:
  bool any(ChannelPause pause) const { return counts_[static_cast<std::size_t>(pause)] > 0; }

  std::array<std::uint32_t, 3> counts_{};
};

}  // namespace rq::discovery
