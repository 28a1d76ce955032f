#include "core/operator/pass/reconcile.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/operator/objects/config_text.h"
#include "core/operator/objects/fingerprint.h"
#include "core/operator/objects/live.h"
#include "core/operator/objects/networks.h"
#include "core/operator/objects/protections.h"
#include "core/operator/objects/validation.h"
#include "core/operator/pass/degradation.h"
#include "core/operator/pass/installation.h"
#include "core/operator/pass/pass.h"
#include "core/operator/pass/secrets.h"

namespace rq::op {
namespace {

constexpr std::int64_t kAfterErrorNs = 10 * kSecond;

}  // namespace

Step apply_step(const kube::Resource& resource, Object wanted) {
  const Json object(wanted);
  return {.request = {.verb = kube::Verb::apply,
                      .resource = resource,
                      .name_space = std::string(kube::text_at(object, {"metadata", "namespace"})),
                      .name = std::string(kube::name_of(object)),
                      .body = std::move(wanted),
                      .manager = std::string(kManager)}};
}

Plan reconcile(const Observation& seen) { return Pass(seen).run(); }
Plan after_failure(const Observation& seen, const std::string& why) { return Pass(seen).fail(why); }

Pass::Pass(const Observation& seen)
    : seen_(seen), was_(kube::find(seen.queue, {"status"})), set_(seen.object(kStatefulSets, kube::name_of(seen.queue))) {
  blueprint_.queue = kube::name_of(seen.queue);
  blueprint_.name_space = kube::text_at(seen.queue, {"metadata", "namespace"});
  blueprint_.uid = kube::uid_of(seen.queue);
  blueprint_.spec = read_spec(seen.queue);
  clear_host_bits(blueprint_.spec);
  blueprint_.image = blueprint_.spec.target_image();
  dropped_ = dropped_protections(seen, blueprint_.spec);
  blueprint_.topics = topics_.emplace(seen, blueprint_.spec).text();
  blueprint_.topic_sources = topics_->record();
  blueprint_.needs_time_zones = topics_->has_time_zones();
  describe_installation(seen.queue, set_, blueprint_);
  floor_ = level_.emplace(seen, set_, blueprint_).floor();
  broker_config_ = read_broker_config(blueprint_.spec, level_->expected());
  blueprint_.variables = broker_config_.variables;
  blueprint_.shutdown_seconds = broker_config_.shutdown_seconds;
  current_ = set_ == nullptr ? 0 : kube::number_at(*set_, {"spec", "replicas"}).value_or(1);
  const std::int64_t least = blueprint_.spec.min_brokers, most = std::max(least, blueprint_.spec.max_brokers);
  eligible_ = seen.whole_cluster ? seen.eligible : least;
  desired_ = std::clamp(eligible_, least, most);
  if (const auto home = last_running_home()) desired_ = std::max(desired_, static_cast<std::int64_t>(home->first));
  placement_.emplace(seen, blueprint_.spec, current_, desired_);
  growth_ = placement_->growth();
  judge_leaver();
}

Plan Pass::run() {
  if (kube::find(seen_.queue, {"metadata", "deletionTimestamp"}) != nullptr) return {};
  if (kube::text_at(seen_.queue, {"metadata", "annotations", kPauseAnnotation}) == "true") return pause();
  if (const std::string defect = defect_of_queue(); !defect.empty()) return fail(defect, "InvalidSpec");
  if (set_ != nullptr && !is_own(*set_, blueprint_.queue)) {
    foreign_.push_back("statefulsets/" + blueprint_.queue);
    return conclude();
  }
  // Before any write: a Broker that restarts by itself reads the ConfigMap, and a pass that stops early still writes policies.
  if (const std::string why = missing_confirmation(seen_.queue, dropped_); !why.empty()) return fail(why, "TurnOffNotConfirmed");
  if (!users_.defect().empty()) return fail(users_.defect(), "InvalidUsers");
  const auto secrets = look_at_secrets(seen_, blueprint_.spec);
  if (!secrets) return fail(secrets.error());
  if (secrets->step) return {.steps = {*secrets->step}, .status = {}, .events = {}, .again_ns = 0};
  blueprint_.proxy_has_ca = secrets->proxy_has_ca;
  blueprint_.uses_publish_token = secrets->uses_publish_token;
  complete_blueprint(secrets->revision);
  if (!keep_topology()) return stop_at_decommission();

  const Verdict image = judge_image(blueprint_, seen_);
  if (image.gate != Verdict::Gate::ready) return stop_at_preflight(image);
  if (current_ > 0) {
    const BrokersVerdict brokers = judge_brokers(blueprint_, seen_, leaver_.stranded());
    if (brokers.gate != Verdict::Gate::ready && !may_repair(brokers)) {
      grow_despite_loss(brokers);
      // A silent Broker holds back the Brokers' configuration, but not the Gateways and discovery.
      if (blueprint_.spec.kodo.enabled && brokers.gate == Verdict::Gate::pending) advance_cutover();
      return stop_at_brokers(brokers);
    }
    // Who does not answer does not say which level its data has: what it was told counts, as it is now.
    if (brokers.gate != Verdict::Gate::ready && !seen_.fresh) return look_first();
    if (const std::string defect = defect_of(blueprint_.spec, level_->expected()); !defect.empty()) return fail(defect);
  }
  add(remove_old_probes(blueprint_, seen_));
  report_.conditions.push_back({"Upgradeable", true, "PreflightPassed", "the image and the Brokers support the spec"});

  volumes_ = judge_volumes(blueprint_, seen_, desired_);
  // A Broker that has yet to leave still uses its claim.
  for (const Claim& claim : seen_.claims)
    if (claim.ordinal && *claim.ordinal < current_) std::erase(volumes_.orphans, claim.name);
  report_.orphans = volumes_.orphans;
  if (volumes_.gate == Verdict::Gate::error) return fail(volumes_.message);
  if (volumes_.gate != Verdict::Gate::ready) return stop_at_volumes();
  report_.conditions.push_back({"StorageReady", true, "CapacityReady", "every volume has the requested size"});
  advance_cutover();
  choose_operation();
  judge_leaver();
  return finish();
}

std::string Pass::defect_of_queue() const {
  const Spec& spec = blueprint_.spec;
  if (std::string defect = defect_of_name(blueprint_.queue); !defect.empty()) return defect;
  if (std::string defect = defect_of(spec, level_->expected()); !defect.empty()) return defect;
  if (std::string defect = defect_of_extra_variables(spec, level_->expected()); !defect.empty()) return defect;
  if (!broker_config_.defect.empty()) return broker_config_.defect;
  if (!topics_->defect().empty()) return topics_->defect();
  if (!seen_.whole_cluster && spec.min_brokers != spec.max_brokers)
    return fmt::format(
        "spec.minBrokers is {} and spec.maxBrokers {}: they must be equal, since this operator cannot count Nodes: "
        "it runs with --cluster-read=false. The chart's queue.replicas sets both",
        spec.min_brokers, spec.max_brokers);
  const bool is_new = seen_.claims.empty() && seen_.unlabelled_claims.empty();
  // The Service of a running queue stays as it is (pass_external.cc), so the Brokers behind it must not lose a protection.
  if (std::string defect = defect_of_proxy_service(spec); !defect.empty() && (is_new || !dropped_.empty())) return defect;
  return is_new ? defect_of_reserve(spec) : std::string();
}

// Everything that needs a valid spec and its Secret.
void Pass::complete_blueprint(const std::string& secrets) {
  Spec& spec = blueprint_.spec;
  adjust(spec, floor_);
  blueprint_.secret = secret_name(seen_.queue);
  blueprint_.older_secrets = older_secrets(seen_, blueprint_.secret);
  blueprint_.config = config_text(spec, blueprint_.secret, blueprint_.uses_publish_token);
  level_->describe(blueprint_);
  blueprint_.brokers = growth_.brokers;
  blueprint_.claim_size = spec.storage_size;
  blueprint_.claim_class = spec.storage_class;
  std::string restarted;
  if (set_ != nullptr) {
    // Templates of claims cannot change.
    const auto& templates = kube::list_at(*set_, {"spec", "volumeClaimTemplates"});
    if (!templates.empty()) {
      blueprint_.claim_size = kube::text_at(templates.front(), {"spec", "resources", "requests", "storage"});
      blueprint_.claim_class = kube::text_at(templates.front(), {"spec", "storageClassName"});
    }
    restarted = kube::text_at(*set_, {"spec", "template", "metadata", "annotations", kRestartedAnnotation});
  }
  set_revision(blueprint_, secrets, restarted);
}

// Who does not answer cannot start, and only the new template can help it: the way to it is open.
bool Pass::may_repair(const BrokersVerdict& brokers) const {
  if (brokers.gate != Verdict::Gate::pending) return false;
  // Nor does anybody start whose Pod is refused as the old template has it.
  if (seen_.brokers.empty())
    return !seen_.refusal.empty() &&
           kube::text_at(*set_, {"spec", "template", "metadata", "annotations", kRevisionAnnotation}) != blueprint_.revision;
  const auto is_curable = [&](const Pod* pod) { return is_broken(seen_, *pod) && pod->revision != blueprint_.revision; };
  // A Pod that only lacks a Node says nothing against the new revision, and may get one only after the repair.
  return std::ranges::any_of(brokers.unreachable, is_curable) &&
         std::ranges::all_of(brokers.unreachable, [&](const Pod* pod) { return is_curable(pod) || pod->unschedulable; });
}

// ---- the ways to stop early

Plan Pass::look_first() { return {.steps = {}, .status = {}, .events = {}, .again_ns = 0, .look_first = true}; }

Plan Pass::fail(const std::string& why, std::string_view stall) {
  plan_ = {};
  report_ = {};
  foreign_.clear();
  needs_fresh_ = false;
  choice_ = {};
  awaits_replacement_ = false;
  judge_leaver();
  if (!stall.empty()) report_.stall = Stall{std::string(stall), why};
  put_back_all_but({}, leaver_.kept_drained());
  add(end_drained_starts(seen_, leaver_.kept_drained()));
  close_external();
  repair_budget();
  // A mistake in spec.topics holds up no other source, but it doesn't get them past what would stop a valid one either.
  if (!topics_->defect().empty() && dropped_.empty() && users_.defect().empty() && look_at_secrets(seen_, blueprint_.spec))
    add_topics();
  for (Step& step : plan_.steps) step.best_effort = true;  // The status is to name the first failure.
  report_.phase = Phase::reconcile_error;
  report_.message = why;
  if (was_ == nullptr || kube::number_at(*was_, {"observedGeneration"}).value_or(-1) < 0) {
    report_.desired = blueprint_.spec.min_brokers;
    report_.ready = 0;
  }
  plan_.again_ns = kAfterErrorNs;
  return conclude();
}

// Its own drains end first. Whoever is out of service later was taken out by somebody else, and stays so.
Plan Pass::pause() {
  constexpr std::string_view kPaused = "ReconciliationPaused", kRests = "Requested";
  const bool rests = std::ranges::any_of(kube::list_at(seen_.queue, {"status", "conditions"}), [&](const Json& condition) {
    return kube::text_at(condition, {"type"}) == kPaused && kube::text_at(condition, {"reason"}) == kRests;
  });
  if (!rests) put_back_all_but({}, {});
  add(end_drained_starts(seen_, {}));
  const bool ends = !rests && (!plan_.steps.empty() || is_own_drain_unknown());
  report_.conditions.push_back({kPaused, true, ends ? "EndingDrains" : std::string(kRests),
                                fmt::format("nothing is changed while the annotation {} is true", kPauseAnnotation)});
  return conclude();
}

// The Broker that it took out of service last runs and does not answer.
bool Pass::is_own_drain_unknown() const {
  const std::string_view name = kube::text_at(seen_.queue, {"status", "currentOperation", "currentBroker"});
  const auto pod = std::ranges::find(seen_.brokers, name, &Pod::name);
  const bool adds = kube::text_at(seen_.queue, {"status", "currentOperation", "kind"}) == "ScaleUp";
  if (adds || name == maintained_broker()) return false;
  if (pod == seen_.brokers.end() || is_stuck(seen_, *pod) || seen_.lost_nodes.contains(pod->node)) return false;
  const Answer* answer = seen_.answer(*pod);
  return answer == nullptr || !answer->drain;
}

Plan Pass::stop(Phase phase, std::string message) {
  report_.phase = phase;
  report_.message = std::move(message);
  report_.desired = desired_;
  report_.ready = std::min(std::ranges::count_if(seen_.brokers, &Pod::ready), current_);
  const bool lost = seen_.object(kube::kConfigMaps, config_name(blueprint_.queue)) == nullptr;
  if (current_ > 0 && lost && !seen_.fresh) return look_first();
  if (current_ > 0) apply_external();
  if (current_ > 0 && !repair_front()) return fail(fmt::format("StatefulSet {} has no container named broker", blueprint_.queue));
  repair_budget();
  add(end_drained_starts(seen_, leaver_.kept_drained()));
  add_choice();
  return conclude();
}

// Two operations expect a Broker to be away, and go on without it.
Plan Pass::stop_at_brokers(const BrokersVerdict& brokers) {
  const std::string maintained = maintained_broker();
  const auto all_away = [&](const auto& is) {
    return brokers.gate == Verdict::Gate::pending && !brokers.unreachable.empty() && std::ranges::all_of(brokers.unreachable, is);
  };
  if (all_away([&](const Pod* pod) { return pod->name == maintained; })) {
    maintain();
  } else if (may_scale_down() && all_away([](const Pod* pod) { return pod->unschedulable; })) {
    scale_down();
    judge_leaver();
  }
  if (!report_.phase) {
    const std::string replaced = replaced_broker(seen_);
    awaits_replacement_ = brokers.gate == Verdict::Gate::pending && !replaced.empty() &&
                          std::ranges::all_of(brokers.unreachable, [&](const Pod* pod) { return pod->name == replaced; });
    return stop_at_preflight(brokers);
  }
  report_.conditions.push_back(availability());
  return stop(*report_.phase, report_.message);
}

Plan Pass::stop_at_preflight(const Verdict& verdict) {
  if (verdict.gate == Verdict::Gate::error) return fail(verdict.message);
  add(verdict.steps);
  const bool blocked = verdict.gate == Verdict::Gate::blocked;
  Phase phase = blocked ? Phase::preflight_blocked : Phase::preflight;
  report_.conditions.push_back({"Upgradeable", false, std::string(api::phase_name(phase)), verdict.message});
  report_.conditions.push_back(availability());
  std::string message = verdict.message;
  if (const std::string claim = claim_without_class(seen_); !claim.empty()) message += "; " + claim;
  const bool may_roll = current_ > 0 && maintained_broker().empty();
  if (may_roll && !blocked && !is_rollout_due()) {
    close_ended_operation();
  } else if (may_roll) {
    Operation operation = preflight_operation();
    operation.phase = blocked ? OperationPhase::blocked : OperationPhase::preflight;
    operation.broker = replaced_broker(seen_);
    if (awaits_replacement_) {
      phase = Phase::rolling;
      await_replacement(operation, message);
    }
    operation.message = message;
    // An image that never serves fails in its time as well; a Broker whose Node is gone waits for the Node.
    const bool stuck = std::ranges::any_of(seen_.brokers, [&](const Pod& pod) {
      return is_stuck(seen_, pod) && !seen_.lost_nodes.contains(pod.node) && pod.name != leaver_.stranded();
    });
    const bool failed = has_failed(operation.id);
    const bool fails = !blocked && stuck && (failed || has_timed_out(operation.id));
    // Only another rollout ends a failure. Its time would not bring it back: a block resets it, and clocks differ.
    if (fails || failed) {
      operation.phase = OperationPhase::failed;
      operation.message = failed && (is_outdated() || !fails) ? last_message(operation.id) : failure_text(message);
    }
    if (fails) {
      phase = Phase::rollout_failed;
      message = operation.message;
    }
    report_.operation = std::move(operation);
  }
  return stop(phase, std::move(message));
}

void Pass::await_replacement(Operation& operation, std::string& message) const {
  operation.phase = OperationPhase::waiting_for_ready;
  for (std::uint32_t ordinal = 0; ordinal < current_; ++ordinal)
    if (broker_name(blueprint_.queue, ordinal) == operation.broker && starts_as_planned(seen_, *placement_, ordinal))
      message = fmt::format("waiting for {} to start again", operation.broker);
}

// The record of a maintenance that is over must not count for the next one, which could then skip its wait and its drain.
void Pass::close_ended_operation() {
  const std::string_view kind = kube::text_at(seen_.queue, {"status", "currentOperation", "kind"});
  if (kind != "Maintenance" && (kind != "ScaleDown" || current_ > desired_)) return;
  report_.operation = rollout_operation();
  report_.operation->phase = OperationPhase::completed;
  report_.operation->message = "all Brokers are on the desired revision";
}

Plan Pass::stop_at_volumes() {
  const bool blocked = volumes_.gate == Verdict::Gate::blocked;
  const Phase phase = blocked ? Phase::storage_blocked : Phase::storage_resizing;
  add(volumes_.steps);
  report_.conditions.push_back({"StorageReady", false, std::string(api::phase_name(phase)), volumes_.message});
  return stop(phase, volumes_.message);
}

// ---- operations

void Pass::choose_operation() {
  const Spec& spec = blueprint_.spec;
  if (eligible_ < desired_) return want_nodes();
  if (spec.maintenance && spec.maintenance->enabled) return held_ ? hold() : maintain();
  // A scale-down would wait for ever for a Broker that only its new revision can cure.
  if (may_scale_down() && !needs_repair(seen_, rollout_rules()) && !rollout_goes_first()) return scale_down();
  if (current_ < growth_.brokers) return scale_up();
  if (held_) return hold();
  roll_out();
}

void Pass::want_nodes() {
  const auto label = label_pair(blueprint_.spec.node_selector).value();
  report_.phase = Phase::insufficient_nodes;
  report_.message = fmt::format("{} Nodes have the label {}={}, but {} Brokers are required: kubectl label node NODE {}={}",
                                eligible_, label.first, label.second, desired_, label.first, label.second);
  const auto home = last_running_home();
  if (home && std::cmp_equal(home->first, desired_) && desired_ > blueprint_.spec.min_brokers)
    report_.message +=
        fmt::format(". The scale-down waits, because {} is the home of {}. To let it go, change `home` in its entry",
                    broker_name(blueprint_.queue, static_cast<std::uint32_t>(desired_ - 1)), home->second);
}

RolloutRules Pass::rollout_rules() const {
  const Spec::Rollout& rollout = blueprint_.spec.rollout;
  std::string leaving(leaver_.kept_drained());
  // One that cannot start may need its new revision to deliver its backlog.
  if (const Pod* pod = leaver_.pod; pod != nullptr && is_broken(seen_, *pod) && !placement_->is_stranded(*pod)) leaving.clear();
  RolloutRules rules{.revision = blueprint_.revision,
                     .inputs = blueprint_.inputs,
                     .brokers = current_,
                     .resized = volumes_.to_restart,
                     .misconfigured = misconfigured_brokers(seen_, blueprint_),
                     .discovery_lacks_token = discovery_lacks_token(seen_, blueprint_),
                     .discovery_lacks_secret = discovery_lacks_secret(seen_, blueprint_),
                     .paused = rollout.paused,
                     .needs_approval = rollout.needs_approval,
                     .approved = rollout.approved == blueprint_.revision,
                     .restarts_lone = rollout.restarts_lone,
                     .quiesce_ns = rollout.quiesce_seconds * kSecond,
                     .leaving = std::move(leaving),
                     .homes = topics_->homes()};
  if (!rules.leaving.empty() && leaver_.pod != nullptr) rules.spared = why_spared(*placement_, rules, *leaver_.pod);
  return rules;
}

// A full or stalled disk is no rollout: no timeout, retry or rollback would end it. The phase is that of a silent Broker.
bool Pass::wait_for_disks() {
  if (set_ == nullptr || current_ > desired_ || is_revision_outstanding()) return false;
  Operation operation = rollout_operation();
  if (has_failed(operation.id) || !replaced_broker(seen_).empty()) return false;
  const std::optional<Stall> trouble = disk_trouble(seen_, *placement_, current_);
  // A Broker that has recovered says so before its kubelet does.
  const bool recovers = api::phase_of(seen_.queue) == Phase::preflight &&
                        api::operation_phase_of(seen_.queue) == OperationPhase::completed && is_about_to_complete() &&
                        !std::ranges::all_of(seen_.brokers, &Pod::ready);
  if (!trouble && !recovers) return false;
  waits_for_disks_ = trouble.has_value();
  report_.phase = Phase::preflight;
  report_.message = trouble ? trouble->message : availability().message;
  // The record of a scale-up excuses the start of its Brokers, so it stays until they are up.
  const auto is_up = [this](const Pod& pod) { return is_up_but_for_its_disk(seen_, pod); };
  const bool all_up = is_exact_set(seen_.brokers, current_) && std::ranges::all_of(seen_.brokers, is_up);
  if (!all_up && kube::text_at(seen_.queue, {"status", "currentOperation", "kind"}) == "ScaleUp") return true;
  operation.phase = OperationPhase::completed;
  operation.message = "all Brokers are on the desired revision";
  report_.operation = std::move(operation);
  return true;
}

void Pass::roll_out() {
  if (wait_for_disks()) return;
  Operation operation = rollout_operation();
  Choice choice = choose_replacement(seen_, *placement_, rollout_rules());
  // A failure stops further disruptions. Once every Broker is ready on the revision, there is nothing left to stop or to retry.
  const bool done = choice.outcome == Outcome::completed;
  const bool failed = has_failed(operation.id);
  if (!done && (failed || (has_timed_out(operation.id) && !is_about_to_complete()))) {
    operation.phase = OperationPhase::failed;
    // Only the stored message tells which advice was given. After a rewording of kRetryAdvice it is merely written anew, once.
    const std::string last = last_message(operation.id);
    const bool advises_retry = failed && last.ends_with(kRetryAdvice);
    operation.message = is_outdated() && advises_retry ? last : failure_text(is_outdated() && !failed ? last : choice.message);
    report_.phase = Phase::rollout_failed;
    report_.message = operation.message;
    report_.operation = std::move(operation);
    return;
  }
  take(std::move(choice));
  if (choice_.act) replace(*choice_.target);
  operation.phase = phase_of(choice_.outcome);
  operation.message = choice_.message;
  operation.broker = choice_.target != nullptr ? choice_.target->name : done ? std::string() : replaced_broker(seen_);
  // A Broker that is only on its way out or back reopens no rollout, or the silence in between would count as a part of it.
  const bool ails = std::ranges::any_of(seen_.brokers, [&](const Pod& pod) {
    const Answer* answer = seen_.answer(pod);
    if (answer != nullptr && answer->was_ready) return false;  // The next pass asks it for its reason.
    return !pod.ready && !pod.terminating && pod.name != leaver_.name && !says_it_is_ready(seen_, pod);
  });
  // Neither does a new Broker whose Pod has yet to appear.
  const bool rests = kube::text_at(seen_.queue, {"status", "currentOperation", "kind"}) == "ScaleUp" ||
                     (api::operation_phase_of(seen_.queue) == OperationPhase::completed &&
                      kube::text_at(seen_.queue, {"status", "currentOperation", "id"}) == operation.id);
  if (done || ails || !rests || is_outdated()) report_.operation = std::move(operation);
  switch (choice_.outcome) {
    case Outcome::completed:
      report_.phase = current_ < desired_ ? Phase::scaling : current_ > desired_ ? Phase::draining : Phase::ready;
      if (current_ < desired_) report_.message = fmt::format("{} of {} Brokers exist: {}", current_, desired_, growth_.hold);
      break;
    case Outcome::blocked:
      report_.phase = Phase::rollout_blocked;
      break;
    case Outcome::paused:
      report_.phase = Phase::rollout_paused;
      break;
    case Outcome::awaits_approval:
      report_.phase = Phase::rollout_awaiting_approval;
      break;
    case Outcome::waiting:
    case Outcome::draining:
    case Outcome::replacing:
      report_.phase = Phase::rolling;
      break;
  }
}

void Pass::take(Choice choice) {
  report_.message = choice.message;
  choice_ = std::move(choice);
}

void Pass::replace(const Pod& pod) {
  disruption_ = Step{.request = {.verb = kube::Verb::remove,
                                 .resource = kPods,
                                 .name_space = blueprint_.name_space,
                                 .name = pod.name,
                                 .body = kube::deletion({.uid = pod.uid})},
                     .disrupts = true};
  std::string causes = fmt::format("{}", fmt::join(changed_inputs(pod.inputs, blueprint_.inputs), ", "));
  if (causes.empty() && rollout_rules().misconfigured.contains(pod.name)) causes = "its process has read another configuration";
  if (volumes_.to_restart.contains(pod.name)) causes += causes.empty() ? "its volume grew" : ", its volume grew";
  plan_.events.push_back({"BrokerReplaced", fmt::format("{}{}{}", choice_.message, causes.empty() ? "" : "; changed: ", causes)});
  if (!choice_.interrupts.empty() && !pod.terminating)
    plan_.events.push_back(
        {"InFlightInterrupted",
         fmt::format("{} is replaced after waiting {} s for in-flight messages: {}. Those of NSQ consumers will "
                     "be redelivered. HTTP jobs keep their leases",
                     pod.name, rollout_rules().quiesce_ns_of(pod) / kSecond, choice_.interrupts),
         true});
}

}  // namespace rq::op
