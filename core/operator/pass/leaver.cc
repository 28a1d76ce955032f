#include "core/operator/pass/leaver.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/api/scale_down.h"
#include "core/base/crc32c.h"
#include "core/operator/objects/live.h"

namespace rq::op {
namespace {

// Whether publishes have another place to go. Who allows the restart of a lone Broker accepts that they have none meanwhile.
bool has_stand_in(const Observation& seen, const Spec& spec, const Placement& placement, std::int64_t brokers,
                  std::string_view leaving) {
  const bool lone = brokers == 2;
  if (lone && !requested_maintenance(spec).empty()) return false;
  const auto serves = [&](const Pod& pod) { return pod.name != leaving && pod.ready && !is_out_of_service(seen, pod); };
  if (std::ranges::any_of(seen.brokers, serves)) return true;
  const bool rolls = kube::text_at(seen.queue, {"status", "currentOperation", "kind"}).starts_with("Roll");
  const auto stays_away = [&](const Pod& pod) {
    const Answer* answer = seen.answer(pod);
    // A container that has ever restarted a few times looks stuck as soon as a drain makes it unready.
    const bool stuck = (rolls ? pod.stuck : is_stuck(seen, pod)) && !is_out_of_service(seen, pod);
    return pod.name != leaving && (stuck || placement.is_lost(pod) || (answer != nullptr && answer->ailing));
  };
  // In a rollout, a container that is never created shows only by its failure.
  if (api::operation_phase_of(seen.queue) == OperationPhase::failed) return false;
  return lone && spec.rollout.restarts_lone && seen.refusal.empty() && std::ranges::none_of(seen.brokers, stays_away);
}

bool is_removable(const Observation& seen, std::int64_t brokers, std::string_view leaving) {
  return is_exact_set(seen.brokers, brokers) && std::ranges::all_of(seen.brokers, [&](const Pod& pod) {
           if (pod.name != leaving) return pod.ready && !is_out_of_service(seen, pod);
           return is_emptying(seen, pod) && seen.answer(pod)->drain->empty.value_or(seen.answer(pod)->drain->drained);
         });
}

}  // namespace

std::string_view requested_maintenance(const Spec& spec) {
  return spec.maintenance && spec.maintenance->enabled ? std::string_view(spec.maintenance->broker) : std::string_view();
}

// Its drain shows that the removal has begun even if the status was never written, and the status shows it across a restart of
// the Broker. One that lost its Node first cannot be drained, and takes no publishes either.
Leaver leaver_of(const Observation& seen, const Spec& spec, const Placement& placement, const ScaleDownFacts& facts) {
  if (facts.current <= facts.desired) return {};
  const std::string name = broker_name(kube::name_of(seen.queue), static_cast<std::uint32_t>(facts.current - 1));
  const auto at = std::ranges::find(seen.brokers, name, &Pod::name);
  const Pod* pod = at == seen.brokers.end() ? nullptr : &*at;
  const bool stranded = pod != nullptr && placement.is_stranded(*pod), maintained = name == requested_maintenance(spec);
  const bool begins = facts.chosen && (facts.drains || stranded);
  const bool drained = pod != nullptr && is_emptying(seen, *pod) && !maintained;
  if (!begins && !drained && api::leaving_broker_of(seen.queue) != name) return {};
  // A drain would hide why it delivers nothing.
  const bool serves = facts.held || maintained || (pod != nullptr && cannot_deliver(seen, *pod)) ||
                      !has_stand_in(seen, spec, placement, facts.current, name);
  return {.state = serves     ? Leaver::State::serving
                   : stranded ? Leaver::State::stranded
                              : Leaver::State::drained,
          .name = name,
          .pod = pod,
          .removable = is_removable(seen, facts.current, name),
          .way_back = spec.max_brokers < facts.current
                          ? fmt::format("To keep it, raise {} to {}", kCountSetting, facts.current)
                          : fmt::format("To keep it, give {} Nodes the label {} again", facts.current, spec.node_selector)};
}

std::optional<Step> renewed_drain(const Observation& seen, const Leaver& leaver) {
  const Pod* pod = leaver.pod;
  if (leaver.kept_drained().empty() || pod == nullptr || pod->terminating || is_out_of_service(seen, *pod)) return std::nullopt;
  if (const Answer* answer = seen.answer(*pod); answer == nullptr || !answer->drain) return std::nullopt;
  return Step{.what = Step::What::command, .command = {.pod = pod->name, .drain = true}, .disrupts = true};
}

std::string why_spared(const Placement& placement, const RolloutRules& rules, const Pod& pod) {
  if (!rules.is_behind(pod) || pod.terminating) return {};
  if (pod.node.empty()) return "it has no Node";
  if (placement.claim_hazard(pod)) return "its PVC is being deleted";
  if (!placement.restart_obstacle(pod).empty())
    return fmt::format("it would get no Node back. Set {} to at most {}, then label and uncordon Node {}", kCountSetting,
                       rules.staying(), pod.node);
  return rules.paused ? "the rollout is paused" : "";
}

bool may_be_open(const Observation& seen, const Blueprint& blueprint, const Pod& pod) {
  const Answer* answer = seen.answer(pod);
  if (!blueprint.spec.is_secured() || answer == nullptr || !answer->trouble.empty()) return false;
  const std::int64_t read = answer->config_crc32c.value_or(-1);
  return read != crc32c(bytes_of(blueprint.config)) && std::to_string(read) != pod.secured_mark;
}

std::vector<Step> end_drained_starts(const Observation& seen, std::string_view leaving) {
  const std::string_view queue = kube::name_of(seen.queue);
  const Json* config = seen.object(kube::kConfigMaps, config_name(queue));
  const std::string_view told = config == nullptr ? "" : kube::text_at(*config, {"data", kLeavingKey});
  if (told.empty() || told == leaving || !is_own(*config, queue)) return {};
  Object data;
  data[to_json(kLeavingKey)] = nullptr;
  return {{.request = {.verb = kube::Verb::merge,
                       .resource = kube::kConfigMaps,
                       .name_space = std::string(kube::text_at(seen.queue, {"metadata", "namespace"})),
                       .name = config_name(queue),
                       .body = Object{{"data", std::move(data)}},
                       .manager = std::string(kManager)},
           .best_effort = true}};
}

std::optional<Condition> scaling_down(const Observation& seen, const Leaver& leaver, bool alone) {
  if (leaver.state != Leaver::State::none)
    return Condition{api::kScalingDown, true, std::string(alone ? api::kOnlyScaleDown : api::kBesideOtherWork),
                     api::leaving_message(leaver.name, leaver.way_back)};
  if (!shows_condition(seen.queue, api::kScalingDown)) return std::nullopt;
  return Condition{api::kScalingDown, false, "NoBrokerLeaving", ""};
}

}  // namespace rq::op
