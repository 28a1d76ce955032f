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
#include "core/io/zones.h"
#include "core/kube/request.h"
#include "core/users/users.h"
#include "core/wire/broker_status.h"
#include "core/wire/registry.h"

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
  std::optional<WallTime> unready_since{};
  bool unschedulable = false;        // The scheduler has found no Node for it.
  bool sidecar_stuck = false;        // `trouble` is that of a container which admission added.
  boost::json::array tolerations{};  // with those that admission added
  bool guards_node = false;          // It has Karpenter's annotation, with any value.
  std::string topics_mark{};         // its annotation rustqueue.io/topics
  std::string host_ip{};
  std::optional<WallTime> failed_at{};              // Its container last ended then, with the status 1.
  std::string users_mark{};                         // its annotation rustqueue.io/users
  std::string secured_mark{};                       // its annotation rustqueue.io/secured-configuration
  std::optional<WallTime> created_at{}, ends_at{};  // `ends_at`: the end of its grace period, once it is terminating
  bool unstarted = false;                           // Its container has never been started.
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
  std::string volume{};                 // the name of its PersistentVolume
  std::string resize_error{};           // as the storage driver reports it
  bool resize_failed = false;           // The driver has given up on the requested size.
  bool terminating = false;             // Somebody deleted it. It goes, with its data, when its Pod ends.
  bool foreign = false;                 // Its labels name another application.
  boost::json::object annotations{};
  std::optional<WallTime> created_at{};
  bool has_volume() const { return capacity > 0 || !volume.empty(); }
};
Claim claim_of(const Json& object);

using wire::Drain;

// What a Broker answered in this pass.
struct Answer {
  std::string trouble;  // why there is none, or none that can be used
  wire::Capabilities binary;
  std::int64_t format = 0, level = 0, least_reader = 0;  // of its data
  std::optional<Drain> drain;
  std::optional<std::int64_t> config_crc32c{}, topics_crc32c{}, users_crc32c{};
  std::string topics_error{};
  bool previous_token_in_use = false;
  bool rejects_token = false;  // That is its `trouble`. It does so until a kubelet has brought it a changed Secret.
  bool admits_nobody = false;
  std::string certificate_lacks{};
  std::optional<wire::Registry> registry{};  // only for a hand-over
  std::optional<wire::Readiness> health{};   // asked only while its Pod is not ready
  bool was_ready = false;                    // Its Pod was, so `health` was not asked.
  bool disk_pressure = false;                // That is the reason in its health response.
  // These two come from earlier passes (broker_history.h).
  std::int64_t draining_ns = 0;  // It has been in its present drain for at least this long.
  bool ailing = false;           // It runs, but is unready for a lasting cause other than a drain.
};

// Whether the definitions of the custom resources have all that this operator knows: a server drops fields that they lack.
struct Definitions {
  enum class State : std::uint8_t { unasked, current, outdated, unreadable } state = State::unasked;
  std::string message{};
};

using ObjectKey = std::pair<std::string_view, std::string>;  // resource and name
using ObjectsByName = std::map<std::string, Json>;

struct SourcedTopics;

struct Observation {
  const Json& queue;  // the RustQueue
  WallTime wall{};
  bool fresh = false;  // Pods, PVCs and StatefulSet were read a moment ago, not remembered from a watch
  std::map<ObjectKey, const Json*> objects{};
  std::vector<Pod> brokers{};                                     // by ordinal
  std::vector<const Json*> probes{};                              // Pods that ask an image what it can do
  std::vector<const Json*> discoveries{}, proxies{}, gateways{};  // their Pods
  std::vector<Claim> claims{};
  std::vector<Claim> unlabelled_claims{};  // They have the name of a Broker's PVC, but somebody else created them.
  // The watches show only objects with the operator's label. These were read by name, so `objects` has them if they exist.
  std::set<ObjectKey> looked_up{};
  const std::map<ObjectKey, Json>* admitted = nullptr;       // what the server made of the operator's last writes (live.h)
  const ObjectsByName *nodes = nullptr, *volumes = nullptr;  // of the whole cluster; null: they cannot be read
  bool whole_cluster = true;                                 // Nodes and storage classes are known
  std::int64_t eligible = 0;                                 // Nodes with the label
  std::set<std::string> lost_nodes{};       // that are gone or not ready, of those that Brokers and probes are on
  std::vector<const Json*> classes{};       // storage classes
  std::map<std::string, Answer> answers{};  // by Pod
  std::vector<std::string> new_tokens{};    // secrets that nobody knows yet, for a Secret that has to be made
  std::string refusal{};                    // why Pods of Brokers are missing, after a while
  std::string proxy_refusal{};              // and of proxies
  const Definitions* definitions = nullptr;
  users::FileParser users_parser = nullptr;
  const io::Zones* zones = nullptr;
  std::vector<const Json*> topic_sources{};  // the ConfigMaps that declare Topics for it, by name
  const SourcedTopics* sourced = nullptr;    // what they come to (topic_sources.h)

  const Json* object(const kube::Resource& resource, std::string_view name) const {
    const auto at = objects.find({resource.plural, std::string(name)});
    return at == objects.end() ? nullptr : at->second;
  }
  const Answer* answer(const Pod& pod) const {
    const auto at = answers.find(pod.name);
    return at == answers.end() ? nullptr : &at->second;
  }
};

// Why this Pod is not ready, in the Broker's own words where it gives a reason.
std::string trouble_of(const Observation& seen, const Pod& pod);
// Adds a PVC of the namespace to the observation, if it has the labels or the name of one of this queue's.
void add_claim(Observation& seen, const Json& object);
bool is_node_ready(const Json& node);

}  // namespace rq::op
