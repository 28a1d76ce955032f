// What one pass over a cluster comes to: changes in their order, a status, and when to look again.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/kube/request.h"
#include "core/operator/objects/blueprint.h"

namespace rq::op {

// Takes a Broker out of service or back into it, or is a step of a hand-over.
struct Command {
  std::string pod;
  bool drain = false, freeze = false;  // freeze: it also delivers nothing more
  std::string target{};                // instead of a drain: an admin route to POST to, with its query
  bool operator==(const Command&) const = default;
};

struct Step {
  enum class What : std::uint8_t { write, command } what = What::write;
  kube::Request request{};
  Command command{};
  // Its failure is logged, and the pass goes on. Otherwise it ends the pass.
  bool best_effort = false;
  // A Broker may become unavailable by it: only after a fresh look, and never behind a step that failed.
  bool disrupts = false;
};

// A Kubernetes Event about the RustQueue, or about a ConfigMap that declares Topics for it.
struct Event {
  std::string reason, message;
  bool warning = false;
  std::string config_map{}, config_map_uid{};
};

struct Plan {
  std::vector<Step> steps;
  Object status;  // a merge patch of it; empty: it stays as it is
  std::vector<Event> events;
  std::int64_t again_ns = 5 * kSecond;
  // Something disruptive is due: nothing of this is done, and the next pass first reads Pods, PVCs and StatefulSet anew.
  bool look_first = false;
  // Objects that it would write and that the watches do not show. Nothing of this is done; they are read, and it plans again.
  std::vector<std::pair<kube::Resource, std::string>> unseen{};
  // For each Broker that has ever run, whether it is down. Nothing: the pass has ended before it has judged that.
  std::optional<std::map<std::string, bool>> down{};
};

Step apply_step(const kube::Resource& resource, Object wanted);

}  // namespace rq::op
