// The settings that a new Topic or Channel may still copy from its other owners: the delivery policy and the pauses.
//
//  I1 Each is decided once, by two equal complete answers that are 10 s apart, and never after a local setting.
//  I2 A provisional Channel decides nothing, because that would give it files. The time for which it has seen a pause counts once
//     it is ordinary.
//  I3 A restart decides nothing: the manifest says that the policy is pending, and the owners file which pauses are held.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/queue/api/engine.h"

namespace rq::queue {

inline constexpr std::int64_t kInheritanceStableNs = 10 * kSecond;

// What complete answers say about a setting.
template <class Value>
class Agreement {
 public:
  // Takes the next answer. True once they have said the same for long enough.
  bool stable(const Value& value, Instant dated, Instant now) {
    if (since_ && value == seen_) return dated - *since_ >= kInheritanceStableNs;
    seen_ = value;
    since_ = now;
    return false;
  }

 private:
  Value seen_{};
  std::optional<Instant> since_;
};

struct Inheritance {
  bool policy_pending = false, pause_pending = false;  // of the Topic
  Agreement<std::optional<DeliveryPolicy>> policy;
  Agreement<bool> pause;
  // The ordinary Channels whose pause is pending, and the provisional ones that are paused elsewhere.
  std::map<std::string, Agreement<bool>, std::less<>> channels;

  void add_channel(const std::string& name, bool was_provisional) {
    if (!was_provisional) channels.erase(name);
    channels.try_emplace(name);
  }
  // For an empty `channel`, these concern the Topic's own pause.
  bool awaits_pause(std::string_view channel) const { return channel.empty() ? pause_pending : channels.contains(channel); }
  bool decide_pause(const std::string& channel) {  // true if it was pending
    return channel.empty() ? std::exchange(pause_pending, false) : channels.erase(channel) > 0;
  }
};

}  // namespace rq::queue
