// What surrounds the Brokers, as their source has it: a list of addresses, or a RustQueue object with its Pods, claims and
// Events. Members that the API server has and nobody asked for, uids above all, are not in here.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/kube/json.h"

namespace rq::console {

struct Place {
  std::string name;      // of the Pod, or as it was listed
  std::string address;   // "host:port" of its HTTP port; empty: it has none yet
  std::string identity;  // another one: another process with perhaps another disk
  kube::Json about;      // what the snapshot says of its Pod
};

struct Site {
  std::string name, name_space;
  std::string uid;     // of the RustQueue object
  bool listed = true;  // without Kubernetes: phase and readiness come from the Brokers
  std::uint64_t desired_brokers = 0;
  kube::Json cluster;  // phase, message, desired_brokers, ready_brokers and what stands beside them
  kube::Json conditions = kube::Json(boost::json::array());
  kube::Json current_operation;
  kube::Json operation_history = kube::Json(boost::json::array());
  kube::Json events = kube::Json(boost::json::array());
  std::vector<Place> places;  // in the order of their names, none twice
};

Site listed_site(std::string_view name, std::span<const std::string> addresses);

// The flags with which rustqueuectl reaches the same Brokers.
std::string ctl_flags(const Site& site);

struct KubeObjects {
  kube::Json queue;  // the RustQueue object
  std::vector<kube::Json> pods, claims, events;
};
Site site_of(const KubeObjects& objects, std::uint16_t broker_port);

}  // namespace rq::console
