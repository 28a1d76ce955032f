// The condition ScalingDown of a RustQueue. It names the Broker that is being emptied for its removal, also while
// status.currentOperation is a rollout of the others.
#pragma once

#include <string>
#include <string_view>

#include "core/kube/json.h"

namespace rq::api {

inline constexpr std::string_view kScalingDown = "ScalingDown";
// Its reasons while it is true. With the first, the other Brokers are ready and up to date.
inline constexpr std::string_view kOnlyScaleDown = "OnlyOperation", kBesideOtherWork = "BesideOtherWork";

// The condition about the PVCs that removed Brokers have left, and its reason while one is not known to be empty.
inline constexpr std::string_view kOrphans = "OrphanedPVCs", kMayHoldMessages = "MayHoldMessages";

// ScalingDown's message while it is true. Released readers take its first word for the Broker's name.
inline std::string leaving_message(std::string_view broker, std::string_view way_back) {
  return std::string(broker).append(" is removed once it is empty. ").append(way_back);
}

// The Broker that leaving_message() has named. It is empty if none is leaving.
inline std::string_view leaving_broker(const boost::json::array& conditions) {
  for (const kube::Json& condition : conditions) {
    if (kube::text_at(condition, {"type"}) != kScalingDown || kube::text_at(condition, {"status"}) != "True") continue;
    const std::string_view message = kube::text_at(condition, {"message"});
    return message.substr(0, message.find(' '));
  }
  return {};
}

inline std::string_view leaving_broker_of(const kube::Json& queue) {
  return leaving_broker(kube::list_at(queue, {"status", "conditions"}));
}

}  // namespace rq::api
