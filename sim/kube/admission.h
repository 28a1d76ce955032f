// Mutating admission as clusters commonly have it: what it does to Pods, and to the Pod templates of workloads.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/kube/json.h"

namespace rq::sim {

struct Admission {
  static constexpr std::string_view kSidecar = "agent";  // sorts first, as a kubelet orders container statuses

  std::string mirror{};          // goes in front of every image, such as "mirror.example/"
  bool always_pull = false;      // the AlwaysPullImages plugin
  bool raises_requests = false;  // every container requests half a CPU, as on platforms with a minimum
  enum class Sidecar : std::uint8_t { none, first, last } sidecar = Sidecar::none;  // of Pods; it never ends
  bool workloads_too = false;  // images, pull policies and requests also change in templates, as policy engines do it

  // `is_new`: a Pod is changed only when it is created.
  void mutate(std::string_view kind, kube::Json& object, bool is_new) const;
};

// The container that runs a program of the simulation: the first one that is no sidecar. The Pod must have one.
const kube::Json& main_container(const kube::Json& pod);
bool has_sidecar(const kube::Json& pod);

}  // namespace rq::sim
