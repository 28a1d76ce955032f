// What a pass is made of: the objects that it writes, and the status.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/operator/objects/config_text.h"
#include "core/operator/objects/live.h"
#include "core/operator/objects/pod_settings.h"
#include "core/operator/objects/validation.h"
#include "core/operator/pass/degradation.h"
#include "core/operator/pass/front_rollout.h"
#include "core/operator/pass/installation.h"
#include "core/operator/pass/node_guard.h"
#include "core/operator/pass/pass.h"
#include "core/operator/pass/reconcile.h"
#include "core/operator/pass/retained.h"
#include "core/operator/pass/secrets.h"

namespace rq::op {

namespace {

std::string_view rival_in(const Placement& placement) {
  const Pod* rival = placement.rival();
  return rival == nullptr ? std::string_view() : rival->name;
}

// A controller may add its class when a Service is created. Kubernetes refuses an apply that would remove it.
void keep_balancer_class(const Json& live, Object& wanted) {
  const Json* given = kube::find(live, {"spec", "loadBalancerClass"});
  Json& spec = wanted.at("spec");
  if (given != nullptr && kube::text_at(spec, {"type"}) == "LoadBalancer") spec.as_object().emplace("loadBalancerClass", *given);
}

std::optional<Condition> definitions_condition(const Observation& seen) {
  if (seen.definitions == nullptr || seen.definitions->state == Definitions::State::unasked) return std::nullopt;
  const Definitions::State state = seen.definitions->state;
  return Condition{.type = "CRDsCurrent",
                   .holds = state == Definitions::State::current,
                   .reason = state == Definitions::State::current    ? "Current"
                             : state == Definitions::State::outdated ? "Outdated"
                                                                     : "NotReadable",
                   .message = seen.definitions->message,
                   .unknown = state == Definitions::State::unreadable};
}

}  // namespace

void Pass::add(std::vector<Step> steps) { std::ranges::move(steps, std::back_inserter(plan_.steps)); }

void Pass::apply(const kube::Resource& resource, Object wanted) {
  const std::string name(from_json(wanted.at("metadata").at("name").get_string()));
  const Json* live = seen_.object(resource, name);
  if (live != nullptr && resource == kServices) keep_balancer_class(*live, wanted);
  sign(wanted);
  const ObjectKey key{resource.plural, name};
  if (live == nullptr && !seen_.looked_up.contains(key)) plan_.unseen.emplace_back(resource, key.second);
  if (live != nullptr && !is_own(*live, blueprint_.queue)) foreign_.push_back(fmt::format("{}/{}", key.first, name));
  if (live != nullptr && seen_.admitted != nullptr)
    if (const auto last = seen_.admitted->find(key); last != seen_.admitted->end() && is_as_admitted(*live, wanted, last->second))
      return;
  if (needs_apply(live, wanted)) plan_.steps.push_back(apply_step(resource, std::move(wanted)));
}

// Or removes it, if the operator made it once.
void Pass::apply_if(bool wanted, const kube::Resource& resource, Object object) {
  if (wanted) return apply(resource, std::move(object));
  const std::string name(from_json(object.at("metadata").at("name").get_string()));
  const Json* live = seen_.object(resource, name);
  // No watch shows a budget that has lost its label, and beside the last Broker it would refuse every eviction.
  if (live == nullptr && resource == kBudgets && current_ == 1 && !seen_.looked_up.contains({resource.plural, name}))
    plan_.unseen.emplace_back(resource, name);
  if (live == nullptr || !is_own(*live, blueprint_.queue)) return;
  plan_.steps.push_back({.request = {.verb = kube::Verb::remove,
                                     .resource = resource,
                                     .name_space = blueprint_.name_space,
                                     .name = name,
                                     .body = kube::deletion({.uid = kube::uid_of(*live)})}});
}

void Pass::put_back_all_but(std::string_view name, std::string_view emptied) {
  const std::string maintained = maintained_broker();
  std::vector<Step> steps;
  for (const Pod& pod : seen_.brokers) {
    if (is_out_of_service(seen_, pod) && pod.name != name && pod.name != emptied && pod.name != maintained)
      steps.push_back({.what = Step::What::command, .command = {.pod = pod.name}, .best_effort = true});
    // A rollout has frozen the leaving Broker, and does not go on.
    if (pod.name == emptied && pod.name != name && is_out_of_service(seen_, pod) && !is_emptying(seen_, pod))
      steps.push_back({.what = Step::What::command, .command = {.pod = pod.name, .drain = true}, .best_effort = true});
  }
  plan_.steps.insert(plan_.steps.begin(), std::make_move_iterator(steps.begin()), std::make_move_iterator(steps.end()));
}

// Before a Broker can read it: it is known then whatever becomes of the configuration and of this operator.
void Pass::note_level() {
  const std::string level = fmt::format("{}", blueprint_.spec.feature_level);
  if (set_ == nullptr || kube::text_at(*set_, {"metadata", "annotations", kLevelAnnotation}) == level) return;
  if (auto event = level_->change()) plan_.events.push_back(std::move(*event));
  plan_.steps.push_back({.request = {.verb = kube::Verb::merge,
                                     .resource = kStatefulSets,
                                     .name_space = blueprint_.name_space,
                                     .name = blueprint_.queue,
                                     .body = Object{{"metadata", Object{{"annotations", blueprint_.level_annotations}}}},
                                     .manager = std::string(kManager)}});
}

void Pass::apply_brokers() {
  const Json* config = seen_.object(kube::kConfigMaps, config_name(blueprint_.queue));
  // The configuration waits with the template, since it may name files that only the new one mounts.
  const bool waits = config != nullptr && template_awaits_discovery(seen_, blueprint_);
  if (config != nullptr && !waits) {
    const std::string keys = changed_keys(kube::text_at(*config, {"data", "rustqueue.toml"}), blueprint_.config);
    if (!keys.empty()) plan_.events.push_back({"ConfigurationChanged", "changed for all Brokers: " + keys});
  }
  if (!waits && !dropped_.empty())
    plan_.events.push_back({"ProtectionTurnedOff", "as confirmed, this turns off " + dropped_, true});
  prepare_claims();
  if (!waits) {
    note_level();
    apply(kube::kConfigMaps, config_map(blueprint_, leaver_.kept_drained()));
  } else {
    add(end_drained_starts(seen_, leaver_.kept_drained()));
  }
  apply_if(blueprint_.spec.has_policies, kPolicies, broker_policy(blueprint_));
  if (!waits) apply(kStatefulSets, broker_set(blueprint_));
  if (waits && growth_.brokers > current_) add({scale_to(growth_.brokers)});
  apply_if(has_broker_budget(blueprint_), kBudgets, broker_budget(blueprint_, leaver_.kept_drained(), rival_in(*placement_)));
}

// For a pass that stops early. A leaving Broker that serves again may be the only one, so the budget has to cover it.
void Pass::repair_budget() {
  const Json* live = seen_.object(kBudgets, brokers_name(blueprint_.queue));
  const std::string_view emptied = leaver_.kept_drained();
  if (live == nullptr || !is_own(*live, blueprint_.queue)) return;
  if (excluded_from(*live) == emptied &&
      kube::text_at(*live, {"metadata", "annotations", kHeldAnnotation}) == rival_in(*placement_))
    return;
  Blueprint present = blueprint_;
  present.brokers = current_;
  apply(kBudgets, broker_budget(present, emptied, rival_in(*placement_)));
}

void Pass::apply_front(const Blueprint& from) {
  apply(kAccounts, runtime_account(from));
  apply(kRoles, runtime_role(from));
  apply(kRoleBindings, runtime_binding(from));
  if (from.topology.profile) apply_topology(from, from.spec.has_policies, kPolicies, proxy_policy(from));
  apply_topology(from, from.spec.has_policies, kPolicies, front_policy(from));
  apply_if(from.spec.has_policies && from.admits_all_namespaces, kPolicies, all_namespaces_policy(from));
  apply(kServices, brokers_service(from));
  apply_topology(from, true, kServices, discovery_service(from));
  apply_topology(from, true, kServices, lookupd_service(from));
  apply(kServices, proxy_service(from));
  apply_topology(from, true, kDeployments, discovery_deployment(from));
  apply_topology(from, true, kDaemonSets, proxy_set(from));
  apply(kBudgets, discovery_budget(from));
  apply_gateways(from);
  if (keeps_proxy_exposure(from)) return;
  // A quota may refuse this one. That ends the pass with the cause, and must not keep the proxy or discovery away.
  apply_if(from.spec.proxy_service.external() && !from.topology.profile, kServices, external_service(from));
}

// With the image and revision that the Brokers have: nothing new gets out by it.
bool Pass::repair_front() {
  Blueprint live = blueprint_;
  live.image.clear();
  for (const Json& container : kube::list_at(*set_, {"spec", "template", "spec", "containers"}))
    if (kube::text_at(container, {"name"}) == "broker") live.image = kube::text_at(container, {"image"});
  if (const auto asked = kube::text_at(*set_, {"metadata", "annotations", kImageAnnotation}); !asked.empty()) live.image = asked;
  live.revision = kube::text_at(*set_, {"spec", "template", "metadata", "annotations", kRevisionAnnotation});
  live.brokers = current_;
  if (live.image.empty()) return false;
  apply_front(cutover_ ? blueprint_ : live);  // the cutover advances only with an image that has passed its preflight
  // Without it no Broker starts, and none that does not answer would let it be written. A new level has to wait.
  if (seen_.object(kube::kConfigMaps, config_name(blueprint_.queue)) == nullptr && !users_.awaits_template()) {
    live.spec = read_spec(seen_.queue);
    live.spec.feature_level = floor_;
    keep_profile(live.spec);
    adjust(live.spec, floor_);
    live.config = config_text(live.spec, live.secret, live.uses_publish_token);
    apply(kube::kConfigMaps, config_map(live, leaver_.kept_drained()));
  }
  return true;
}

Step Pass::scale_to(std::int64_t brokers) const {
  return {.request = {.verb = kube::Verb::merge,
                      .resource = kStatefulSets,
                      .name_space = blueprint_.name_space,
                      .name = blueprint_.queue,
                      .body = Object{{"metadata", Object{{"resourceVersion", to_json(kube::version_of(*set_))}}},
                                     {"spec", Object{{"replicas", brokers}}}}},
          .disrupts = brokers < current_};
}

void Pass::add_topics() {
  const auto writes_config = [&](const Step& step) {
    return step.request.resource == kube::kConfigMaps && step.request.name == config_name(blueprint_.queue);
  };
  add(topics_->steps(std::ranges::any_of(plan_.steps, writes_config)));
  const auto write = std::ranges::find_if(plan_.steps, writes_config);
  if (seen_.sourced == nullptr || write == plan_.steps.end()) return;
  // A write that is stale, or that arrives late, would replace the last valid text of a source with an older one.
  needs_fresh_ = true;
  const Json* config = seen_.object(kube::kConfigMaps, write->request.name);
  if (config == nullptr) return;
  Json& metadata = write->request.body.as_object()["metadata"];
  if (!metadata.is_object()) metadata.emplace_object();
  metadata.get_object()["resourceVersion"] = to_json(kube::version_of(*config));
}

// Returns every Broker to service that has no reason to be out, and ends the plan with the step that was chosen.
void Pass::add_choice() {
  add(guard_nodes(seen_));
  add(users_.steps());
  add(annotate_claims(seen_, blueprint_.spec));
  add_topics();
  // A Broker in maintenance that has restarted is drained again, whatever else this pass is about.
  const bool may_drain = cutover_ || !blueprint_.topology.profile;  // The Kodo gates are known only where a pass reaches them.
  if (const std::string maintained = maintained_broker(); !maintained.empty() && choice_.target == nullptr && may_drain)
    choice_ = choose_maintenance(seen_, current_, maintained, true, leaver_.kept_drained());
  put_back_all_but(choice_.target == nullptr ? std::string_view() : std::string_view(choice_.target->name),
                   leaver_.kept_drained());
  if (auto drain = renewed_drain(seen_, leaver_); drain && may_drain && leaver_.pod != choice_.target) {
    needs_fresh_ = true;
    plan_.again_ns = std::min(plan_.again_ns, kSecond);
    plan_.steps.push_back(std::move(*drain));
  }
  if (choice_.wait_ns > 0) plan_.again_ns = std::min(plan_.again_ns, choice_.wait_ns);
  if (choice_.drain) {
    disruption_ = Step{.what = Step::What::command,
                       .command = {.pod = choice_.target->name, .drain = true, .freeze = report_.phase == Phase::rolling},
                       .disrupts = true};
    plan_.again_ns = kSecond;  // What follows a command is seen at once.
  }
  if (!disruption_) return;
  needs_fresh_ = true;
  const Claim* left = disruption_->request.resource == kStatefulSets ? placement_->claim(current_ - 1) : nullptr;
  plan_.steps.push_back(std::move(*disruption_));
  if (left != nullptr) add({mark_emptied(seen_, *left, true)});
}

// A cluster is not Ready while discovery or the proxy cannot get the Pods that the spec asks for.
void Pass::wait_for_front() {
  if (report_.phase != Phase::ready && report_.phase != Phase::rolling) return;
  const std::string trouble = front_trouble(seen_);
  if (trouble.empty()) return;
  waits_for_front_ = report_.phase == Phase::ready;
  report_.message = waits_for_front_ ? trouble : fmt::format("{}; {}", report_.message, trouble);
  report_.phase = Phase::rolling;
}

Plan Pass::finish() {
  if (!error_.empty()) return fail(error_, "InvalidSpec");
  apply_external();
  apply_brokers();
  // What Brokers start with is written from a fresh look only: another operator may have told them more than this one knows.
  needs_fresh_ |= std::ranges::any_of(plan_.steps, [](const Step& step) {
    return step.request.resource == kube::kConfigMaps || step.request.resource == kStatefulSets;
  });
  apply_front(blueprint_);
  add_choice();
  wait_for_cutover();
  wait_for_front();
  if (const std::string doubt = doubt_about(seen_, volumes_.orphans); !doubt.empty() && !choice_.lone)
    report_.message += "; " + doubt;
  report_.desired = desired_;
  report_.ready = std::ranges::count_if(seen_.brokers, &Pod::ready);
  report_.level = floor_;
  const bool maintained = blueprint_.spec.maintenance && blueprint_.spec.maintenance->enabled;
  report_.conditions.push_back(
      {"Maintenance", maintained, maintained ? "Requested" : "NotRequested", maintained ? report_.message : ""});
  report_.conditions.push_back(orphans_condition(seen_, volumes_.orphans));
  if (auto open = namespaces_condition(seen_.queue, blueprint_)) report_.conditions.push_back(std::move(*open));
  report_.conditions.push_back(availability());
  return conclude();
}

Plan Pass::conclude() {
  if (needs_fresh_ && !seen_.fresh) return look_first();
  if (!plan_.unseen.empty()) return {.steps = {}, .status = {}, .events = {}, .unseen = std::move(plan_.unseen)};
  if (!foreign_.empty())
    return fail(
        fmt::format("these objects have names that this RustQueue needs, but belong to something else: {}. Remove them, or "
                    "give the RustQueue another name",
                    fmt::join(foreign_, ", ")),
        "NameConflict");
  const std::int64_t generation = kube::number_at(seen_.queue, {"metadata", "generation"}).value_or(0);
  users_.add_conditions(current_, report_.conditions);
  if (auto current = definitions_condition(seen_)) report_.conditions.push_back(std::move(*current));
  if (auto applied = topics_->condition(current_)) report_.conditions.push_back(std::move(*applied));
  if (auto applied = broker_config_.condition(seen_, current_)) report_.conditions.push_back(std::move(*applied));
  if (auto applied = level_->condition()) report_.conditions.push_back(std::move(*applied));
  if (auto marked = installation_condition(seen_.queue, set_)) report_.conditions.push_back(std::move(*marked));
  if (auto guarded = nodes_protected(seen_)) report_.conditions.push_back(std::move(*guarded));
  if (auto leaving = scaling_down(seen_, leaver_, only_scale_down_remains()); leaving && report_.phase)
    report_.conditions.push_back(std::move(*leaving));
  if (report_.phase == Phase::draining && !is_outdated()) note_spared();
  if (report_.phase) report_.conditions.push_back(secrets_observed(seen_));
  report_.degradation = degradation_of(seen_, *placement_, current_, maintained_broker());
  plan_.down = down_brokers(seen_, *placement_, current_);
  note_refusals();
  note_stalls();
  warn_of_memory();
  const Json none;
  const Json& was = was_ == nullptr ? none : *was_;
  Object status = status_of(was, report_, blueprint_.spec, generation, seen_.wall);
  plan_.status = status_patch(was, status);
  guard_baseline();
  tell_phase(was);
  return std::move(plan_);
}

}  // namespace rq::op
