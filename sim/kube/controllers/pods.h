// What the controllers that make Pods have in common.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/kube/controllers/objects.h"

namespace rq::sim {

inline constexpr std::string_view kRevision = "controller-revision-hash";                // a label of a Pod
inline constexpr std::string_view kSelectedNode = "volume.kubernetes.io/selected-node";  // an annotation of a Pod's claim

inline bool is_ready(const kube::Json& pod) { return has_condition(pod, "Ready"); }
inline bool has_ended(const kube::Json& pod) {
  const std::string_view phase = kube::text_at(pod, {"status", "phase"});
  return phase == "Succeeded" || phase == "Failed";
}
inline bool is_active(const kube::Json& pod) { return !has_ended(pod) && !is_going(pod); }

// Ready for so long; `again` comes down to the time at which that is to be looked at again.
bool is_available(const kube::Json& pod, std::int64_t min_ready_seconds, Now now, Instant& again);

// Those that `owner` controls, and those without a controller that its selector takes in: they become its own.
std::vector<Object> pods_of(Objects& objects, const kube::Json& owner);

// From the template of a workload, which controls it. Without a name.
kube::Json pod_from(const kube::Json& owner);

// Tells in an Event about `owner` why a Pod of it was not made; in one for the same again.
void complain(Objects& objects, const kube::Json& owner, std::string_view kind, const std::string& message);

// "25%" or a number, of `whole`.
std::int64_t share_of(const kube::Json& spec, kube::Path path, std::int64_t whole, bool round_up);

// Of several Pods the one that is missed least comes first: not on a node, not ready, youngest.
void order_by_worth(std::vector<Object>& pods);

}  // namespace rq::sim
