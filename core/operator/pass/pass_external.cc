// The objects of spec.externalAccess and spec.proxyService in a pass. What closes a way in comes before what opens one.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/operator/objects/external_access.h"
#include "core/operator/objects/live.h"
#include "core/operator/objects/narrowing.h"
#include "core/operator/objects/validation.h"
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
  std::vector<std::string> unwritten;
  for (Object& service : services) {
    const Json* live = seen_.object(kServices, service_name(service));
    const bool must_succeed = live != nullptr && forgets_credentials(*live, service);
    const std::size_t before = plan_.steps.size();
    apply(kServices, std::move(service));
    if (plan_.steps.size() == before) continue;
    // A quota on load balancers or node ports must not stop the work on the Brokers.
    plan_.steps.back().best_effort = !must_succeed;
    if (live != nullptr) unwritten.emplace_back(kube::name_of(*live));
  }
  apply_if(enabled, kube::kConfigMaps, access.config_map());
  if (enabled) add(access.refresh_steps());
  if (auto ready = access.condition(unwritten)) report_.conditions.push_back(std::move(*ready));
}

// Whoever deletes a leaked key and shuts the door has made the pass fail, and needs the door shut all the same.
void Pass::close_external() {
  const Spec& spec = blueprint_.spec;
  for (const kube::Resource& resource : {kServices, kPolicies, kube::kConfigMaps})
    for (const auto& [key, live] : seen_.objects) {
      if (key.first != resource.plural || !is_own(*live, blueprint_.queue)) continue;
      const bool for_consumers = kube::text_at(*live, {"metadata", "labels", kComponentLabel}) == kExternal;
      const bool for_producers = key.second == external_name(blueprint_.queue);
      if ((for_consumers && !spec.external.enabled) || (for_producers && !spec.proxy_service.external())) {
        apply_if(false, resource, live->as_object());
      } else if (for_consumers || for_producers || key.second == internal_policy_name(blueprint_.queue)) {
        const auto narrowed = resource == kServices ? narrowed_service : narrowed_policy;
        if (auto object = narrowed(blueprint_, *live, for_consumers ? spec.external.ranges : spec.proxy_service.ranges))
          apply(resource, std::move(*object));
      }
    }
  if (auto ready = ExternalAccess(seen_, blueprint_, current_).condition(); ready && !ready->holds)
    report_.conditions.push_back(std::move(*ready));
}

// Without ranges, only credentials guard the proxy's external Service, and they do once every Broker has restarted with them.
// Until then, that Service and its rule stay as they are: absent, narrow, or as open as 0.16.0 has left them to their producers.
bool Pass::keeps_proxy_exposure(const Blueprint& from) const {
  if (!from.spec.proxy_service.external() || from.topology.profile || has_proxy_ranges(from.spec)) return false;
  const auto is_open = [&](const Pod& pod) { return pod.secured_mark.empty() || may_be_open(seen_, from, pod); };
  const kube::Path mark{"spec", "template", "metadata", "annotations", kSecuredAnnotation};
  return !from.spec.requires_credentials || (set_ != nullptr && kube::text_at(*set_, mark).empty()) ||
         std::ranges::any_of(seen_.brokers, is_open);
}

// Its first rule is for the cluster's own Pods, and the second for the producers outside.
Object Pass::front_policy(const Blueprint& from) const {
  Object policy = internal_policy(from);
  if (!keeps_proxy_exposure(from)) return policy;
  Array& rules = policy.at("spec").at("ingress").as_array();
  rules.pop_back();
  if (const Json* live = seen_.object(kPolicies, internal_policy_name(from.queue)))
    if (const Array& before = kube::list_at(*live, {"spec", "ingress"}); before.size() == 2) rules.push_back(before[1]);
  return policy;
}

std::optional<Stall> Pass::refused_proxy_service() const {
  const std::string defect = defect_of_proxy_service(blueprint_.spec), name = external_name(blueprint_.queue);
  if (defect.empty() || report_.phase == Phase::reconcile_error) return std::nullopt;
  const bool exists = seen_.object(kServices, name) != nullptr;
  return Stall{"ProxyServiceRefused",
               fmt::format("{}. Until then, Service {} {}", defect, name, exists ? "stays as it is" : "is not created")};
}

}  // namespace rq::op
