// What the kubelets of all nodes share: the world that they start processes in, and where things come from.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "sim/kit/program_process.h"
#include "sim/kube/nodes/images.h"
#include "sim/kube/nodes/programs.h"
#include "sim/kube/nodes/volumes.h"

namespace rq::sim {

struct Machines {
  explicit Machines(World& of) : world(of), volumes(of) {}
  World& world;
  Volumes volumes;
  Images images;
  Programs programs;
  kube::Config api;
  // Each Pod has one of its own, and so an address; they stay, since the world keeps its processes.
  std::deque<std::unique_ptr<ProgramProcess>> processes;
  std::map<std::string, std::string, std::less<>> names;  // of processes, by address
  std::uint64_t made = 0;                                 // numbers for names and probes

  std::int64_t secret_lag_ns = 60 * kSecond;  // at most, until a running Pod has the new text of a Secret or ConfigMap
  std::int64_t pull_ns = 5 * kSecond;         // at most, for an image that a node has not
  std::int64_t dns_lag_ns = 0;                // at most, until the names of a headless Service follow its EndpointSlices
  std::int64_t endpoint_lag_ns = 0;           // at most, until a ClusterIP Service routes to the Pods that they list

  // Called before each start of a container. `process` still says how its previous run ended.
  std::function<void(std::string_view pod, ProgramProcess& process)> on_start;
};

}  // namespace rq::sim
