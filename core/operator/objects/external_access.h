// spec.externalAccess: a Service for each Broker and one for discovery's second listener, and the file that tells discovery where
// consumers outside the cluster find each Broker.
//
//  I1 A Broker's Service stays while the Broker is unready, drains or is replaced, and goes only after its last Pod.
//  I2 Without source ranges, only a Broker that is known to require credentials has a Service and is opened by the policy.
//     That is known once its process has read a configuration that requires them. The Service remembers it until the spec stops
//     requiring them, and forgets it before the configuration changes.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/operator/objects/blueprint.h"
#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"

namespace rq::op {

inline constexpr std::int64_t kExternalLookupPort = 4162;
inline constexpr std::string_view kPodOfSetLabel = "statefulset.kubernetes.io/pod-name";

void add_external_listener(const Blueprint& from, Object& discovery, Array& volumes);
Object external_broker_policy(const Blueprint& from, Array pod_names);  // both in policy_objects.cc
Object external_lookup_policy(const Blueprint& from);

// Writing `wanted` makes a Service forget that its Broker requires credentials (I2).
bool forgets_credentials(const Json& live, const Object& wanted);

class ExternalAccess {
 public:
  // `replicas`: of the StatefulSet, before this pass.
  ExternalAccess(const Observation& seen, const Blueprint& from, std::int64_t replicas);

  std::vector<Object> services() const;  // that there should be
  Array exposed_pods() const;
  Object config_map() const;
  std::vector<Step> refresh_steps() const;  // that make the kubelets give discovery a changed file at once
  // `unwritten`: Services that exist, and differ from what they should be.
  std::optional<Condition> condition(const std::vector<std::string>& unwritten = {}) const;

 private:
  struct Broker {
    std::string ordinal, pod, service;
    bool exposed = false, guarded = false;  // guarded: it requires credentials (I2)
    std::string address{};                  // "host:port"; empty: it has none
    std::string obstacle{};                 // why nobody outside can read it, with or without an address
  };
  Broker judge(std::uint32_t ordinal) const;
  void find_address(Broker& broker, const Json& service, const Pod* pod) const;
  std::string node_address(const Pod& pod) const;
  Object service(std::string_view name, Port port, Object selector, Object annotations) const;
  std::string file_text() const;
  std::string lookup_address() const;  // for people; empty: it has none

  const Observation& seen_;
  const Blueprint& from_;
  std::vector<Broker> brokers_;
};

}  // namespace rq::op
