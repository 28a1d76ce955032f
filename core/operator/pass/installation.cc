#include "core/operator/pass/installation.h"

#include <algorithm>

#include "core/config/config_keys.h"
#include "core/operator/objects/live.h"

namespace rq::op {
namespace {

constexpr std::string_view kNewInstallation = "NewInstallation";

}  // namespace

bool is_marked(const Json& queue, const Json* set) {
  if (set != nullptr && is_own(*set, kube::name_of(queue))) return template_variable(*set, kNewInstallationVariable) == "true";
  if (kube::number_at(queue, {"status", "observedGeneration"}).value_or(-1) < 0) return true;
  return std::ranges::any_of(kube::list_at(queue, {"status", "conditions"}), [](const Json& condition) {
    return kube::text_at(condition, {"type"}) == kNewInstallation && kube::text_at(condition, {"status"}) == "True";
  });
}

std::string_view template_variable(const Json& set, std::string_view name) {
  for (const Json& container : kube::list_at(set, {"spec", "template", "spec", "containers"}))
    for (const Json& item : kube::list_at(container, {"env"}))
      if (kube::text_at(item, {"name"}) == name) return kube::text_at(item, {"value"});
  return {};
}

void describe_installation(const Json& queue, const Json* set, Blueprint& blueprint) {
  constexpr std::string_view kPulling = "queue.http_consumers";
  Spec& spec = blueprint.spec;
  // A busy HTTP worker doesn't create its Channel on a new Broker, so pulling needs Brokers that follow the other owners.
  bool pulls = spec.follows_owners;
  if (is_marked(queue, set)) {
    blueprint.defaults.push_back(variable(kNewInstallationVariable, "true"));
  } else {
    pulls = false;
    // This stays out of spec.only_peers, where it would be recorded as a protection that a rollback must confirm to lose.
    blueprint.admits_all_namespaces = spec.only_peers.empty();
    blueprint.has_had_brokers = true;
  }
  if (!pulls && !spec.broker_config.contains(to_json(kPulling)))
    blueprint.defaults.push_back(variable(broker::find_config_key(kPulling)->full_variable(), "false"));
  if (pulls && kube::text_at(queue, {"metadata", "annotations", kSameNodeAnnotation}) == "IfPulling")
    spec.prefers_same_node = true;
}

std::optional<Condition> installation_condition(const Json& queue, const Json* set) {
  if (is_marked(queue, set)) return Condition{kNewInstallation, true, "Marked", "it has the defaults of a new installation"};
  if (!shows_condition(queue, kNewInstallation)) return std::nullopt;
  return Condition{kNewInstallation, false, "NotMarked", "its StatefulSet lacks the mark, so it keeps its earlier defaults"};
}

std::optional<Condition> namespaces_condition(const Json& queue, const Blueprint& blueprint) {
  constexpr std::string_view kType = "OpenToAllNamespaces";
  if (blueprint.spec.has_policies && blueprint.admits_all_namespaces)
    return Condition{kType, true, "NotStated",
                     "every Pod of every namespace may connect, as before 0.17.0. List the clients in "
                     "spec.networkPolicy.allowedFrom: [{podSelector: {}}] admits this namespace, and [{namespaceSelector: {}}] "
                     "all of them"};
  if (!shows_condition(queue, kType)) return std::nullopt;
  return Condition{kType, false, "Stated", "spec.networkPolicy says who may connect"};
}

}  // namespace rq::op
