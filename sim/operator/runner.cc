#include "sim/operator/runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "sim/kit/conclusion.h"
#include "sim/operator/blunders.h"
#include "sim/operator/runbook.h"
#include "sim/operator/walk.h"
#include "sim/operator/witness.h"
#include "sim/plants/planted.h"

namespace rq::sim::ops {
namespace {

constexpr std::int64_t kSettleNs = 1'800 * kSecond;
constexpr std::int64_t kStallNs = 180 * kSecond;  // without progress; longer than any delay, timeout or lookup interval
constexpr std::int64_t kQuietNs = 12 * kSecond;   // more than two reconcile passes
// The last accidents end by themselves, and may show only when the cluster has looked well, such as a watch that waits.
constexpr std::int64_t kAftermathNs = 120 * kSecond;

Plan plan_of(const World& world, const RunOptions& options) {
  Plan plan = options.plain ? Plan() : Plan::draw(world.random("operator"));
  // Overrides tell a story of their own. Planned changes would switch off its faults, and it asks for the level that it wants.
  const bool only_the_level = options.overrides == "journal=0" || options.overrides == "journal=1";
  if (!options.plain && !options.overrides.empty() && !only_the_level) plan.planned = plan.journal = 0;
  if (!options.overrides.empty() && options.overrides != "journal=1") {
    plan.declared = plan.linger = plan.reinstall = plan.secure = plan.external = plan.tail_s = plan.stall_ms = plan.held = 0;
    plan.reap_ms = plan.fixed = plan.renew_ms = plan.users = plan.tune_ms = plan.full = plan.fresh = plan.home = 0;
    if (plan.lost == 4) plan.lost = 0;
  }
  std::string error;
  RQ_CHECK(plan.apply(options.overrides, error));
  if (plan.kodo != 0) plan.fit_kodo();
  if (plan.walk > 0) plan.planned = 0;
  if (plan.planned == 0 || plan.declared != 0) plan.home = 0;
  if (plan.planned > 0) {
    plan.nodes = std::max<std::int64_t>(plan.nodes, 3);
    plan.min_brokers = 2;
    plan.follow = 1;  // as the chart has it
    plan.safety_ms = std::max<std::int64_t>(plan.safety_ms, 180'000);
    plan.spec_ms = plan.scale_ms = plan.blunder_ms = plan.node_ms = plan.pod_ms = plan.child_ms = plan.disk_ms = 0;
    plan.crash_ms = plan.sync_ms = plan.blackout_ms = plan.lost = plan.slip_ms = plan.surge_ms = plan.collide_ms = 0;
    plan.raise_ms = plan.stall_ms = plan.reap_ms = plan.renew_ms = plan.fixed = plan.tune_ms = 0;
    plan.declared = std::min<std::int64_t>(plan.declared, 1);
    plan.quiet_topic = std::min<std::int64_t>(plan.quiet_topic, 1);
  }
  if (plan.walk > 0) plan.lost = plan.bare = 0;  // either would block scale-downs for the rest of the walk
  if (plan.walk > 0) plan.slip_ms = plan.surge_ms = plan.reap_ms = 0;
  if (plan.lost != 0) plan.network = plan.slip_ms = plan.blunder_ms = plan.rotate_ms = plan.tune_ms = 0;
  // These need a whole, open cluster, and `secure` ends beside a scale-down that still waits.
  if (plan.lost != 0 || (plan.linger > 0 && plan.secure > 0)) plan.held = plan.users = plan.full = 0;
  if (plan.held != 0) plan.users = 0;
  if (plan.held != 0) plan.full = 0;
  if (plan.follow == 0) plan.external = 0;
  if (plan.lost == 2) plan.console = std::min<std::int64_t>(plan.console, 1);
  return plan;
}

class OperatorRun {
 public:
  OperatorRun(std::uint64_t seed, const RunOptions& options)
      : world_(seed, WorldOptions{.trace = options.trace}),
        plan_(plan_of(world_, options)),
        bugs_(options.plants),
        site_(world_, plan_),
        traffic_(site_),
        parts_(make_parts(site_, traffic_)),
        witness_(site_, traffic_, parts_),
        runbook_(site_) {}

  RunResult go() {
    for (const auto phase : {&OperatorRun::safety, &OperatorRun::settle, &OperatorRun::drain, &OperatorRun::rest})
      if (!site_.failed()) (this->*phase)();
    site_.failed();
    const ClusterLedger& ledger = site_.ledger();
    RunResult result{.failure = site_.failure(),
                     .plan = plan_.text(),
                     .sends = ledger.messages(),
                     .acknowledgements = ledger.acknowledged(),
                     .deliveries = ledger.deliveries(),
                     .kills = world_.counts().kills,
                     .power_losses = world_.counts().power_losses,
                     .figures = site_.figures};
    conclude(world_, result);
    return result;
  }

 private:
  void safety() {
    prepare_blunders(site_);
    site_.boot();
    witness_.begin();
    site_.count("publish errors", 0);
    traffic_.begin();
    for (const auto& part : parts_) part->begin();
    if (plan_.walk > 0) return walk(site_, traffic_);
    schedule_events(site_, traffic_);
    site_.wait([] { return false; }, plan_.safety_ms * kMillisecond);
    site_.wait([this] { return std::ranges::none_of(parts_, [](const auto& part) { return part->busy(); }); }, 86'400 * kSecond);
  }

  void settle() {
    site_.calm = true;
    healed_ = world_.now();
    runbook_.begin();
    traffic_.heal();
    for (const auto& part : parts_) part->heal();
    await_spec();
    if (plan_.tail_s > 0) {
      site_.wait([] { return false; }, plan_.tail_s * kSecond);
      await_spec();
    }
    traffic_.stop_producers();
    for (const auto& part : parts_)
      if (!site_.failed()) part->probe();
  }

  void await_spec() {
    const auto settled = [this] {
      runbook_.follow();
      return runbook_.unsettled().empty();
    };
    if (!site_.wait(settled, kSettleNs)) site_.fail("JX1: liveness: the cluster does not settle: " + runbook_.unsettled());
  }

  // Consumers get as much time as they need while they make progress.
  void drain() {
    if (!site_.wait([this] { return traffic_.idle(); }, kStallNs)) return site_.fail("JX1: liveness: a publish gets no answer");
    const auto pods = site_.broker_pods();
    const std::set<std::string> running(pods.begin(), pods.end());
    for (std::uint64_t owed = site_.ledger().owed(running); owed > 0; owed = site_.ledger().owed(running))
      if (!site_.wait([&] { return site_.ledger().owed(running) < owed; }, kStallNs)) break;
    site_.ledger().audit(running, site_.k8s().now());
    if (plan_.lost == 0 && site_.replicas() < plan_.nodes) site_.count("seeds that end smaller");
    // It is a finding only where Brokers follow the other owners (JW0 in owner_rules.cc).
    if (!site_.ledger().missed().empty()) site_.count("seeds in which an absent Channel missed messages");
  }

  void rest() {
    if (!site_.wait([this] { return witness_.illusion().empty(); }, kStallNs))
      return site_.fail("JX2: liveness: " + witness_.illusion());
    await_spec();
    world_.run_for(kSecond);  // for the last FINs
    traffic_.leave();
    await_quiet(std::max(healed_ + kAftermathNs, world_.now() + 10 * kSecond));
    for (const auto& part : parts_)
      if (!site_.failed()) part->audit();
  }

  // A period without a write begins no later than `limit`. A Broker that keeps crashing keeps the status changing.
  void await_quiet(Instant limit) {
    std::uint64_t writes = witness_.writes();
    for (Instant end = world_.now() + kQuietNs; world_.now() < end || (world_.now() < limit && !runbook_.unsettled().empty());) {
      world_.run_for(kSecond);
      runbook_.follow();
      if (std::exchange(writes, witness_.writes()) == witness_.writes() || !site_.lost_broker.empty()) continue;
      if (world_.now() > limit) return site_.fail("JX2: liveness: a needless write, " + witness_.last_write());
      end = world_.now() + kQuietNs;
    }
    if (const std::string how = runbook_.unsettled(); !how.empty())
      site_.fail("JX1: liveness: the cluster does not stay settled: " + how);
  }

  World world_;
  const Plan plan_;
  const Planted bugs_;
  Site site_;
  Traffic traffic_;
  const Parts parts_;
  Witness witness_;
  Runbook runbook_;
  Instant healed_{};
};

}  // namespace

RunResult run_seed(std::uint64_t seed, const RunOptions& options) { return std::make_unique<OperatorRun>(seed, options)->go(); }

}  // namespace rq::sim::ops
