#include "sim/operator/runner.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "sim/cluster/clients.h"
#include "sim/kit/chaos.h"
#include "sim/kit/timetable.h"
#include "sim/operator/blunders.h"
#include "sim/operator/volume_moves.h"
#include "sim/operator/walk.h"
#include "sim/operator/witness.h"

namespace rq::sim::ops {
namespace {

constexpr std::int64_t kSettleNs = 3'600 * kSecond, kDrainNs = 600 * kSecond, kQuietNs = 60 * kSecond;
// The last accidents end by themselves, and may show only when the cluster has looked well: a full volume, a watch that waits.
constexpr std::int64_t kAftermathNs = 120 * kSecond;
constexpr std::int64_t kWalkEventMs = 500;  // about what an event of a walk takes: publishes are spread over all of it

class OperatorRun {
 public:
  OperatorRun(std::uint64_t seed, const cluster::Options& options)
      : world_(seed, WorldOptions{.trace = options.trace}),
        plan_(draw(world_, options)),
        traffic_(traffic_of(plan_)),
        stage_(world_, traffic_),
        chaos_(options.plants, world_.random("chaos"), 0),
        clients_(stage_),
        timetable_(world_, stage_.calm) {
    world_.set_chaos(&chaos_);
    site_ = std::make_unique<Site>(world_, plan_, stage_);
    witness_ = std::make_unique<Witness>(*site_);
  }

  cluster::Result go() {
    safety();
    if (!failed()) liveness();
    failed();
    return {stage_.failure,
            plan_.text(),
            world_.trace_hash(),
            world_.events(),
            world_.now().ns,
            stage_.account.sends(),
            stage_.account.acknowledgements(),
            stage_.account.deliveries(),
            world_.counts().kills,
            world_.counts().power_losses};
  }

 private:
  static Plan draw(const World& world, const cluster::Options& options) {
    Plan plan = Plan::draw(world.random("operator"));
    std::string error;
    RQ_CHECK(plan.apply(options.overrides, error));
    return plan;
  }
  static cluster::Plan traffic_of(const Plan& plan) {
    cluster::Plan out;
    out.nsq_producers = plan.producers;
    out.http_producers = 0;
    out.topics = plan.topics;
    out.publishes = plan.publishes;
    out.gap_ms = (plan.walk > 0 ? plan.walk * kWalkEventMs : plan.safety_ms) / plan.publishes;
    return out;
  }

  bool failed() {
    if (!stage_.account.finding().empty()) stage_.fail(stage_.account.finding());
    return !stage_.failure.empty();
  }

  void safety() {
    stage_.hold_ns = plan_.hold_ms * kMillisecond;
    prepare_blunders(*site_);
    site_->boot();
    witness_->begin();
    clients_.begin();
    if (plan_.walk > 0) return walk(*site_, plan_);
    schedule_events(*site_, plan_, timetable_);
    const Instant end = world_.now() + plan_.safety_ms * kMillisecond;
    while (world_.now() < end && !failed()) world_.run_for(std::min<std::int64_t>(kSecond, end - world_.now()));
  }

  bool wait(const std::function<bool()>& condition, std::int64_t limit_ns) {
    const Instant end = world_.now() + limit_ns;
    while (!condition()) {
      if (failed() || world_.now() >= end) return false;
      part_volumes(site_->k8s());
      world_.run_for(kSecond);
    }
    return true;
  }

  void liveness() {
    stage_.calm = true;
    site_->heal(kSettleNs / kSecond + plan_.skew_s);  // by either clock
    const Instant healed = world_.now();
    if (!wait([this] { return site_->settled(); }, kSettleNs)) return site_->fail("liveness: the cluster is not as it should be");
    stage_.publish = false;
    if (!wait([this] { return clients_.idle(); }, kDrainNs)) return site_->fail("liveness: a producer cannot publish");
    if (!wait([this] { return stage_.account.missing().empty(); }, kDrainNs))
      return site_->fail("liveness: " + stage_.account.missing());
    if (!wait([this] { return witness_->illusion().empty(); }, kDrainNs)) return site_->fail("liveness: " + witness_->illusion());
    rest(std::max(healed + kAftermathNs, world_.now() + 10 * kSecond));
  }

  // A minute without a write begins no later than `limit`.
  void rest(Instant limit) {
    std::uint64_t writes = witness_->writes();
    for (Instant end = world_.now() + kQuietNs; world_.now() < end || (world_.now() < limit && !site_->settled());) {
      world_.run_for(kSecond);
      if (std::exchange(writes, witness_->writes()) == witness_->writes()) continue;
      if (world_.now() > limit) return site_->fail("liveness: a needless write, " + witness_->last_write());
      end = world_.now() + kQuietNs;
    }
    if (!site_->settled()) site_->fail("liveness: the cluster does not stay as it should be");
  }

  World world_;
  const Plan plan_;
  const cluster::Plan traffic_;
  cluster::Stage stage_;
  SimChaos chaos_;
  cluster::Clients clients_;
  Timetable timetable_;
  std::unique_ptr<Site> site_;
  std::unique_ptr<Witness> witness_;
};

}  // namespace

cluster::Result run_seed(std::uint64_t seed, const cluster::Options& options) {
  auto run = std::make_unique<OperatorRun>(seed, options);
  return run->go();
}

}  // namespace rq::sim::ops
