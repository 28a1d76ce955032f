// The objects of spec.externalAccess in a pass. What closes a way in comes before what opens one.
#include <algorithm>
#include <utility>

#include "core/operator/objects/external_access.h"
#include "core/operator/pass/pass.h"

namespace rq::op {

void Pass::apply_external() {
  const ExternalAccess access(seen_, blueprint_, current_);
  const bool enabled = blueprint_.spec.external.enabled;
  std::vector<Object> services = access.services();
  const auto service_name = [](const Object& service) { return kube::text_at(service.at("metadata"), {"name"}); };
  for (const auto& [key, live] : seen_.objects) {
    if (key.first != kServices.plural || kube::text_at(*live, {"metadata", "labels", kComponentLabel}) != kExternal) continue;
    if (std::ranges::find(services, key.second, service_name) == services.end())
      apply_if(false, kServices, head_of(blueprint_, "v1", "Service", key.second, kExternal));
  }
  const Array pods = access.exposed_pods();
  apply_if(blueprint_.spec.has_policies && !pods.empty(), kPolicies, external_broker_policy(blueprint_, pods));
  apply_if(blueprint_.spec.has_policies && enabled, kPolicies, external_lookup_policy(blueprint_));
  for (Object& service : services) {
    const bool is_new = seen_.object(kServices, service_name(service)) == nullptr;
    apply(kServices, std::move(service));
    // A quota on load balancers or node ports must not stop the work on the Brokers.
    if (is_new) plan_.steps.back().best_effort = true;
  }
  apply_if(enabled, kube::kConfigMaps, access.config_map());
  if (enabled) add(access.refresh_steps());
  if (auto ready = access.condition()) report_.conditions.push_back(std::move(*ready));
}

}  // namespace rq::op
