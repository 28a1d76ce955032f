// The Kodo cutover as a pure function: from the spec, the observed objects and the stored status to the state that the Gateways
// and discovery should have, and to whether a Broker may be disrupted. docs/operations/kodo.md describes the sequence.
//
//  I1 Gateways start only with two Ready Brokers, and discovery enters Kodo mode only with three Ready, current Gateways.
//  I2 The discovery Service selects one mode. It moves only to a mode whose Pods are all Ready.
//  I3 Under the profile a Broker is disrupted only after the Gateways were advertised without a break for the grace period, and
//     the nonce differs from the one that was captured when that advertisement began.
//  I4 Without a confirmation, disabling the profile changes nothing. With one, the Gateways are removed last.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/base/time.h"

namespace rq::op {

inline constexpr std::int64_t kGatewayCount = 3;

// What discovery's /nodes lists: the Brokers (direct) or the Gateways (kodo).
enum class DiscoveryMode : std::uint8_t { none, direct, kodo };

struct CutoverInputs {
  // The spec.
  bool enabled = false, decommission_confirmed = false;
  std::string nonce{};
  std::int64_t grace_seconds = 630, discovery_replicas = 2;

  std::int64_t brokers = 0, brokers_ready = 0;  // replicas of the StatefulSet; Ready Pods
  bool brokers_current = false;                 // exactly the desired Pods exist, all Ready on the target revision

  std::optional<std::int64_t> gateways{};  // replicas of their StatefulSet, if it exists
  std::int64_t gateways_updated = 0;       // Ready Pods on the StatefulSet's update revision
  std::int64_t gateways_current = 0;       // Ready Pods on the revision that the spec asks for

  DiscoveryMode deployment = DiscoveryMode::none;  // the mode of its Pod template; none: there is no Deployment
  bool template_labelled = true;                   // the template has the mode label
  bool deployment_available = false;               // its rollout is complete
  DiscoveryMode route = DiscoveryMode::none;       // the mode that the Service selects
  std::int64_t ready_direct = 0, ready_kodo = 0, ready_unlabelled = 0;

  // The stored status.
  bool was_active = false;
  std::optional<WallTime> advertised_since{};
  std::optional<std::string> baseline{};

  WallTime now{};
};

// The desired state of the objects that the cutover controls.
struct Topology {
  DiscoveryMode mode = DiscoveryMode::direct;   // of the discovery Deployment
  DiscoveryMode route = DiscoveryMode::direct;  // of its Service; none: Pods of any mode
  bool profile = false;                         // the Gateways' objects and the profile's NetworkPolicies exist
  std::int64_t gateways = 0;
  bool frozen = false;  // these objects are created where they are missing, and neither changed nor deleted
  bool operator==(const Topology&) const = default;
};

struct Cutover {
  Topology topology{};
  bool gateways_active = false, gateways_ready = false;
  bool advertised = false, grace_elapsed = false, restart_confirmed = false;
  std::optional<std::string> baseline{};  // to store
  bool direct_advertised = false;
  bool retained = false;  // the profile is disabled, and the Gateways stay until discovery has left Kodo mode
  bool disruptions_allowed = true;
  bool operator==(const Cutover&) const = default;
};

// The profile was disabled while Kodo may still use it, and nobody has confirmed that Kodo is stopped.
bool is_decommission_blocked(const CutoverInputs& in);

// The next step. It must not be called while the decommission is blocked.
Cutover next_cutover(const CutoverInputs& in);

// For a pass that stops early: the state as it is, from which a deleted object can be created again.
Topology current_topology(const CutoverInputs& in);

}  // namespace rq::op
