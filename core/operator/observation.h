// What one pass over a cluster knows: the objects that the API server has, and what the Brokers say of themselves.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/io/ports.h"
#include "core/kube/request.h"
#include "core/wire/broker_status.h"

namespace rq::op {

using kube::Json;

struct Pod {
  std::string name, uid, owner_uid, ip, node, image, revision, inputs;
  std::string secret{};  // with the tokens that it was started with
  std::optional<std::uint32_t> ordinal;
  bool ready = false, terminating = false;
  std::string trouble;  // why it is not ready, as Kubernetes says it: "CrashLoopBackOff", "Unschedulable: ..."
  bool stuck = false;   // and that will not pass by itself
  std::optional<WallTime> creating_since{};  // its container: an image is pulled, or what it mounts is not there
};
Pod pod_of(const Json& object);
std::string secret_of_pod(const Json& object);

// Of Events, why the server last refused a Pod; empty: it did not.
std::string refusal_of(const std::vector<Json>& events);

struct Claim {
  std::string name, storage_class;
  std::optional<std::uint32_t> ordinal;
  std::uint64_t requested = 0, capacity = 0;
  std::optional<WallTime> waits_since;  // for its Pod to start again, so that the file system grows
};
Claim claim_of(const Json& object);

using wire::Drain;

// What a Broker answered in this pass.
struct Answer {
  std::string trouble;  // why there is none, or none that can be used
  wire::Capabilities binary;
  std::int64_t format = 0, level = 0, least_reader = 0;  // of its data
  std::optional<Drain> drain;
};

// Whether the definitions of the custom resources have all that this operator knows: a server drops fields that they lack.
struct Definitions {
  enum class State : std::uint8_t { unasked, current, outdated, unreadable } state = State::unasked;
  std::string message{};
};

struct Observation {
  const Json& queue;  // the RustQueue
  WallTime wall{};
  bool fresh = false;  // Pods and StatefulSet were read a moment ago, not remembered from a watch
  std::map<std::pair<std::string_view, std::string>, const Json*> objects{};  // by resource and name
  std::vector<Pod> brokers{};                                                 // by ordinal
  std::vector<const Json*> probes{};                                          // Pods that ask an image what it can do
  std::vector<const Json*> discoveries{}, gateways{};                         // their Pods
  std::vector<Claim> claims{};
  bool whole_cluster = true;                // Nodes and storage classes are known
  std::int64_t eligible = 0;                // Nodes with the label
  std::set<std::string> lost_nodes{};       // that are gone or not ready, of those that Brokers are on
  std::vector<const Json*> classes{};       // storage classes
  std::map<std::string, Answer> answers{};  // by Pod
  std::vector<std::string> new_tokens{};    // secrets that nobody knows yet, for a Secret that has to be made
  std::string refusal{};                    // why Pods of Brokers are missing, after a while
  std::string proxy_refusal{};              // and of proxies
  const Definitions* definitions = nullptr;
  const io::Host* host = nullptr;  // for planted bugs

  const Json* object(const kube::Resource& resource, std::string_view name) const {
    const auto at = objects.find({resource.plural, std::string(name)});
    return at == objects.end() ? nullptr : at->second;
  }
  const Answer* answer(const Pod& pod) const {
    const auto at = answers.find(pod.name);
    return at == answers.end() ? nullptr : &at->second;
  }
  bool planted(const char* bug) const { return host != nullptr && io::planted(*host, bug); }
};

}  // namespace rq::op
