// The delivery policies and pauses that the owners of one Topic report, counted by value.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/wire/registry.h"

namespace rq::discovery {

// What one owner reports. The catalog keeps one for every Topic of every Broker, so it is packed into a word.
struct OwnerSetting {
  static OwnerSetting of(const wire::RegistryTopic& topic);
  bool operator==(const OwnerSetting&) const = default;

  std::uint64_t ttl_seconds : 40;  // 0 for RELIABLE
  std::uint64_t policy_known : 1;  // an older Broker does not report it, nor a change of its pause
  std::uint64_t paused : 1;
  std::uint64_t policy_pending : 1;  // it waits to inherit the setting, so its own does not count
  std::uint64_t pause_pending : 1;
};

class OwnerSettings {
 public:
  void add(OwnerSetting setting);
  void remove(OwnerSetting setting);

  struct Summary {
    // Present if at least one owner counts, all that count agree, and every owner can report it.
    std::optional<std::uint64_t> ttl_seconds;
    std::optional<bool> paused;
    bool differ = false;  // two owners that count have different settings
  };
  Summary summary() const;

 private:
  std::vector<std::pair<OwnerSetting, std::uint32_t>> counts_;  // usually one
};

}  // namespace rq::discovery
