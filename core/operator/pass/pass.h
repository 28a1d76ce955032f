// The pass of reconcile(), step by step. It lives for one call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/operator/objects/observation.h"
#include "core/operator/objects/plan.h"
#include "core/operator/objects/report.h"
#include "core/operator/pass/broker_config.h"
#include "core/operator/pass/cutover_report.h"
#include "core/operator/pass/leaver.h"
#include "core/operator/pass/preflight.h"
#include "core/operator/pass/rollout.h"
#include "core/operator/pass/storage_level.h"
#include "core/operator/pass/topics_file.h"
#include "core/operator/pass/users_secret.h"

namespace rq::op {

class Pass {
 public:
  explicit Pass(const Observation& seen);
  Plan run();
  Plan fail(const std::string& why, std::string_view stall = {});  // `stall`: why only a person can end this

 private:
  void complete_blueprint(const std::string& secrets);
  bool may_repair(const BrokersVerdict& brokers) const;
  std::string defect_of_queue() const;

  static Plan look_first();
  Plan pause();
  bool is_own_drain_unknown() const;
  Plan stop(Phase phase, std::string message);  // and keeps discovery and proxy as they should be
  Plan stop_at_preflight(const Verdict& verdict);
  void await_replacement(Operation& operation, std::string& message) const;
  void close_ended_operation();
  Plan stop_at_brokers(const BrokersVerdict& brokers);
  Plan stop_at_volumes();

  void choose_operation();
  void want_nodes();
  RolloutRules rollout_rules() const;
  void roll_out();
  bool wait_for_disks();  // false: the rollout has the say
  void take(Choice choice);
  void replace(const Pod& pod);

  // ---- pass_scaling.cc
  void scale_up();
  std::optional<declared::Homes::value_type> last_running_home() const;
  void grow_despite_loss(const BrokersVerdict& brokers);
  void prepare_claims();
  void judge_leaver();
  bool rollout_goes_first() const;
  bool only_scale_down_remains() const;
  bool may_scale_down() const;
  void scale_down();
  void note_missing_node(const Pod& awaited);
  std::string maintained_broker() const;
  void maintain();
  void warn_of_history();

  // ---- pass_stalls.cc
  void note_stalls();
  void note_hazard();
  void note_spared();
  std::optional<Stall> lasting_wait() const;
  std::optional<Stall> lasting_backlog(const Pod& pod) const;

  // ---- pass_steps.cc
  Plan finish();    // all objects, and what was chosen
  Plan conclude();  // the status
  void add_topics();
  void add_choice();
  void put_back_all_but(std::string_view name, std::string_view emptied);  // and the Broker in maintenance
  void note_level();
  void apply_brokers();
  void repair_budget();
  void apply_front(const Blueprint& from);
  bool repair_front();
  void wait_for_front();
  void apply(const kube::Resource& resource, Object wanted);
  void apply_if(bool wanted, const kube::Resource& resource, Object object);
  void add(std::vector<Step> steps);
  Step scale_to(std::int64_t brokers) const;

  // ---- pass_external.cc
  void apply_external();  // before the Brokers' configuration
  void close_external();  // in a pass that fails
  bool keeps_proxy_exposure(const Blueprint& from) const;
  Object front_policy(const Blueprint& from) const;
  std::optional<Stall> refused_proxy_service() const;

  // ---- pass_kodo.cc
  bool keep_topology();  // false: the decommission is blocked
  Plan stop_at_decommission();
  void advance_cutover();
  void hold();
  void wait_for_cutover();
  void guard_baseline();
  void apply_topology(const Blueprint& from, bool wanted, const kube::Resource& resource, Object object);
  void remove_if_owned(const kube::Resource& resource, const std::string& name);
  void apply_gateways(const Blueprint& from);
  void keep_profile(Spec& spec) const;

  // ---- pass_findings.cc
  void note_refusals();
  void tell_phase(const Json& was);
  void warn_of_memory();
  Condition availability() const;
  Operation rollout_operation() const;
  Operation preflight_operation() const;
  bool is_outdated() const;  // some Broker is
  bool is_revision_outstanding() const;
  bool is_rollout_due() const;
  bool is_about_to_complete() const;
  bool has_timed_out(const std::string& operation) const;
  bool has_failed(const std::string& operation) const;
  std::string last_message(const std::string& operation) const;
  static constexpr std::string_view kRetryAdvice =
      "Change spec.rollout.retryNonce to try again, or set spec.rollout.rollbackToImage";
  std::string failure_text(const std::string& last) const;

  const Observation& seen_;
  const Json* const was_;  // the status
  const Json* const set_;  // the Brokers' StatefulSet
  const UsersSecret users_{seen_};
  Blueprint blueprint_;
  std::int64_t floor_ = 1, current_ = 0, desired_ = 0;
  std::int64_t eligible_ = 0;  // Nodes; where they cannot be counted, as many as have to be there
  std::optional<Placement> placement_;
  std::optional<TopicsFile> topics_;
  std::optional<StorageLevel> level_;
  BrokerConfig broker_config_;
  std::string dropped_;  // the protections that the spec turns off
  Growth growth_;
  std::vector<std::string> foreign_;  // objects that it would write, and that belong to somebody else
  bool needs_fresh_ = false;          // The plan must not be made from the cache.
  VolumesVerdict volumes_;
  std::optional<CutoverWait> cutover_;  // set when this pass has advanced the Kodo cutover
  bool held_ = false;                   // the cutover lets no Broker be disrupted
  bool waits_for_front_ = false;        // The Brokers are ready, but discovery or the proxy is stuck.
  bool waits_for_disks_ = false;        // A full or stalled disk is why the phase is Preflight.
  bool awaits_replacement_ = false;     // The only Broker that does not answer is the one that the rollout has replaced.
  Leaver leaver_;
  Choice choice_;
  std::optional<Step> disruption_;  // at the end of all steps
  std::string error_;
  Report report_;
  Plan plan_;
};

}  // namespace rq::op
