#include "sim/cluster/runner.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>

#include "core/base/check.h"
#include "sim/cluster/aftermath.h"
#include "sim/cluster/bystanders.h"
#include "sim/cluster/clients.h"
#include "sim/cluster/early_worker.h"
#include "sim/cluster/guests.h"
#include "sim/cluster/held_trial.h"
#include "sim/cluster/homes.h"
#include "sim/cluster/newcomer.h"
#include "sim/cluster/pull_leftovers.h"
#include "sim/cluster/quitters.h"
#include "sim/cluster/security.h"
#include "sim/cluster/slow_worker.h"
#include "sim/cluster/token_rotation.h"
#include "sim/cluster/watch.h"
#include "sim/kit/conclusion.h"
#include "sim/kit/timetable.h"
#include "sim/plants/planted.h"

namespace rq::sim::cluster {
namespace {

constexpr std::int64_t kConvergeNs = 300 * kSecond;

class ClusterRun {
 public:
  ClusterRun(std::uint64_t seed, const RunOptions& options)
      : world_(seed, WorldOptions{.trace = options.trace}),
        plan_(draw(world_, options)),
        stage_(world_, plan_),
        bugs_(options.plants),
        clients_(stage_),
        timetable_(world_, faults_over_) {
    members_ = std::make_unique<Members>(stage_);
    security_ = std::make_unique<Security>(stage_, *members_);
    tokens_ = std::make_unique<TokenRotation>(stage_, *members_);
    watch_ = std::make_unique<Watch>(stage_, *members_);
    homes_ = std::make_unique<Homes>(stage_, *members_);
  }

  bool needs_control() const { return plan_.bystanders > 0 && plan_.sickness > 0; }

  Bystanders::Rates bystanders(const Bystanders::Rates& control) {
    begin();
    return bystanders_.emplace(stage_, *members_, clients_).run(control);
  }

  RunResult go(const Bystanders::Rates& control) {
    plan_.bystanders > 0 ? void(bystanders(control)) : safety();
    if (!failed()) liveness();
    if (!failed() && plan_.held > 0) judge_diagnosis();
    if (!failed() && plan_.slow_worker > 0) slow_worker();
    if (!failed() && plan_.workers > 0 && plan_.held == 0 && plan_.bystanders == 0) early_worker();
    if (!failed() && plan_.guests > 0 && plan_.kodo == 0 && plan_.budget_kib == 0 && !stage_.credentials.any()) guests();
    if (!failed()) security_->read_statuses();
    if (!failed() && plan_.workers > 0 && plan_.held == 0) dismiss_workers();
    if (!failed() && plan_.newcomer > 0) newcomer();
    if (!failed() && plan_.quitters > 0 && plan_.bystanders == 0) quitters();
    return result();
  }

  RunResult result() {
    failed();
    const auto ms = [](std::int64_t ticks) { return ticks * Availability::kTickNs / kMillisecond; };
    RunResult out{.failure = stage_.failure,
                  .plan = plan_.text(),
                  .sends = stage_.account.sends(),
                  .acknowledgements = stage_.account.acknowledgements(),
                  .deliveries = stage_.account.deliveries(),
                  .kills = world_.counts().kills,
                  .power_losses = world_.counts().power_losses};
    out.figures.counts = {{"messages cancelled", static_cast<std::int64_t>(stage_.account.cancels())},
                          {"ms of publishing", ms(stage_.availability.ticks)},
                          {"ms in which service is demanded", ms(stage_.availability.demanding_ticks)}};
    conclude(world_, out);
    return out;
  }

 private:
  static Plan draw(const World& world, const RunOptions& options) {
    Plan plan = options.plain ? Plan() : Plan::draw(world.random("cluster"));
    std::string error;
    RQ_CHECK(plan.apply(options.overrides, error));
    if (plan.bystanders > 0) return Bystanders::confine(plan);
    if (plan.kodo > 0) {
      plan.brokers = 3;
      plan.http_producers = plan.tls = plan.https = plan.auth = 0;
    }
    if (plan.kodo > 0 || plan.auth == 1) plan.workers = 0;  // Gateways have no such routes, and an auth server has no users.
    if (plan.workers == 0) plan.job_ms = plan.slow_worker = plan.pull_max = plan.long_jobs = 0;
    if (!can_hold(plan, static_cast<Held>(plan.held))) plan.held = 0;
    if (plan.workers == 0 || plan.auth > 0 || plan.held > 0) plan.crowd = 0;
    // Kodo has no homes, and these trials need every Broker to take the first Topic.
    plan.homes = plan.kodo + plan.held + plan.slow_worker + plan.crowd > 0 ? 0 : std::min(plan.homes, plan.topics);
    if (plan.homes == 0) plan.rehome_ms = 0;
    if (plan.rehome_ms == 0) plan.moves_back = 0;
    if (plan.kodo > 0 || plan.kube > 0) plan.newcomer = 0;  // Only a discovery with a list of Brokers invites them to follow.
    // A Gateway never waits for a Broker, a held fault stays to the end, and the newcomer would not go down with the others.
    if (plan.kodo + plan.held + plan.newcomer > 0) plan.quitters = 0;
    if (plan.orderly > 0) {
      plan.cut_ms = plan.discovery_ms = plan.proxy_ms = plan.reset = 0;
      plan.budget_kib = plan.retry_bytes = plan.freeze_ms = plan.hang_ms = plan.sync_error_ms = 0;
      if (plan.moves == 2) plan.api_ms = plan.api_trouble = 0;  // only the API server vouches for an advertised IP address
      plan.slice_lag_ms = std::min<std::int64_t>(plan.slice_lag_ms, 1'000);
      if (plan.drain_ms == 0) plan.drain_ms = 4'000;
    }
    return plan;
  }

  bool failed() {
    if (!stage_.account.finding().empty()) stage_.fail(stage_.account.finding());
    if (!stage_.availability.finding().empty()) stage_.fail(stage_.availability.finding());
    if (std::string excess = excess_of_turns(world_); !excess.empty()) stage_.fail(std::move(excess));
    return !stage_.failure.empty();
  }

  template <class List>
  static auto& one_of(List& list, Random& draws) {
    return list[draws.below(list.size())];
  }

  void begin() {
    NetFaults& net = world_.net();
    net.reset = static_cast<std::uint32_t>(plan_.reset);
    net.latency_ns_max = std::max(net.latency_ns_min, plan_.net_us * kMicrosecond);
    net.on_reset = [this](std::string_view one, std::string_view other) {
      stage_.availability.on_reset(one, other, world_.now());
    };
    members_->boot();
    if (plan_.fenced > 0) fence();
    if (plan_.bystanders == 0) stage_.aftermath_at = world_.now() + plan_.safety_ms * kMillisecond;
    clients_.begin();
    tick();
  }

  void tick() {
    stage_.availability.tick(world_.now(), stage_.publish);
    world_.at(Availability::kTickNs, [this] { tick(); });
  }

  // At times this is longer than a proxy waits for a response.
  static std::int64_t silence_ns(Random& draws) { return static_cast<std::int64_t>(draws.below(25'000)) * kMillisecond; }

  void safety() {
    begin();
    watch_->begin();
    timetable_.every("kill", plan_.kill_ms, [this](Random& draws) { members_->kill(one_of(members_->brokers(), draws), false); });
    timetable_.every("power", plan_.power_loss_ms,
                     [this](Random& draws) { members_->kill(one_of(members_->brokers(), draws), true); });
    timetable_.every("drain", plan_.drain_ms, [this](Random& draws) { members_->drain(one_of(members_->brokers(), draws)); });
    timetable_.every("freeze", plan_.freeze_ms, [this](Random& draws) {
      Members::Broker& broker = one_of(members_->brokers(), draws);
      members_->freeze(broker, silence_ns(draws));
    });
    timetable_.every("hang", plan_.hang_ms, [this](Random& draws) {
      Members::Broker& broker = one_of(members_->brokers(), draws);
      members_->hang(broker, silence_ns(draws));
    });
    timetable_.every("sync", plan_.sync_error_ms,
                     [this](Random& draws) { members_->fail_sync(one_of(members_->brokers(), draws)); });
    timetable_.every("cut", plan_.cut_ms, [this](Random& draws) { members_->cut(draws); });
    timetable_.every("discovery", plan_.discovery_ms,
                     [this](Random& draws) { members_->kill(one_of(members_->discoveries(), draws)); });
    timetable_.every("api", plan_.api_ms, [this](Random&) { members_->kill_api(); });
    timetable_.every("auth", plan_.auth_outage_ms, [this](Random& draws) { security_->fail_auth_server(draws); });
    timetable_.every("token", plan_.token_ms, [this](Random& draws) { tokens_->begin(draws); });
    const bool has_room = plan_.budget_kib + plan_.retry_bytes == 0;
    timetable_.every("large", plan_.workers > 0 && has_room ? 20'000 : 0, [this](Random&) { stage_.large_bytes = 100'000; });
    timetable_.every("proxy", plan_.proxy_ms, [this](Random& draws) { members_->kill(one_of(members_->proxies(), draws)); });
    run_until(stage_.aftermath_at);
    if (failed()) return;
    faults_over_ = true;
    begin_aftermath(stage_, *members_);
    run_until(stage_.aftermath_at + kAftermathNs);
  }

  void run_until(Instant end) {
    while (world_.now() < end && !failed()) world_.run_for(std::min<std::int64_t>(kSecond, end - world_.now()));
  }

  // The fence is durable, so the Brokers keep it through their restarts.
  void fence() {
    if (!wait([this] { return members_->all_serve(); }, kConvergeNs)) return stage_.fail("CR3: a Broker does not start");
    stage_.availability.fenced_topics.insert(fenced_topic());
    for (Members::Broker& broker : members_->brokers()) {
      broker.process->broker().engine().sync_fences({.revision = {}, .topics = {{fenced_topic(), INT64_MAX}}, .channels = {}},
                                                    {});
      broker.process->process().poke();
    }
    world_.run_for(kSecond);
  }

  bool wait(const std::function<bool()>& condition, std::int64_t limit_ns) {
    const Instant end = world_.now() + limit_ns;
    while (!condition()) {
      if (failed() || world_.now() >= end) return false;
      world_.run_for(100 * kMillisecond);
    }
    return true;
  }

  void liveness() {
    stage_.calm = true;
    stage_.publish = false;
    clients_.dismiss_crowd();
    members_->heal();
    if (!wait([this] { return members_->all_serve(); }, kConvergeNs))
      return stage_.fail("CR3: liveness: a Broker does not serve");
    if (!wait([this] { return clients_.idle(); }, kConvergeNs))
      return stage_.fail("CR3: liveness: a producer cannot publish or cancel");
    // A pulling worker does one job at a time, and each takes two requests through the proxy.
    const std::int64_t job_ns = stage_.plan.job_ms * kMillisecond + 8 * stage_.plan.net_us * kMicrosecond;
    const auto jobs = static_cast<std::int64_t>(stage_.account.acknowledgements());
    const std::int64_t backlog_ns = stage_.plan.workers > 0 ? jobs * job_ns / stage_.plan.workers : 0;
    if (!wait([this] { return stage_.account.missing().empty(); }, kConvergeNs + backlog_ns))
      return stage_.fail("A1: liveness: " + stage_.account.missing());
    if (!wait([this] { return members_->budgets_are_free(); }, kConvergeNs))
      return stage_.fail("CR3: liveness: a proxy's budget does not return to zero");
    world_.run_for(5 * kSecond);  // what comes now must not have come twice
  }

  void await_last_faults() {
    for (Members::Broker& broker : members_->brokers()) broker.disk.faults.sync_fail = 0;  // It may not have fired yet.
    world_.run_for(25 * kSecond);  // The last Broker thaws, and the proxy stops avoiding any.
  }

  // The intruders leave first, because `doctor` is right to name them.
  void judge_diagnosis() {
    clients_.dismiss_intruders();
    stage_.lookup_ms = 60'000;  // the default of go-nsq, which keeps these minutes cheap
    await_last_faults();
    hold_fault(stage_, *members_, *security_);
  }

  void slow_worker() {
    stage_.lookup_ms = 60'000;
    await_last_faults();
    if (wait([this] { return members_->all_serve(); }, kConvergeNs)) try_slow_worker(stage_, *members_);
  }

  void early_worker() {
    stage_.lookup_ms = 60'000;
    await_last_faults();
    if (members_->all_serve()) try_early_worker(stage_, *members_);
  }

  void dismiss_workers() {
    clients_.dismiss_workers();
    stage_.lookup_ms = 60'000;
    expect_no_trace_of_workers(stage_, *members_);
  }

  void newcomer() {
    clients_.dismiss_workers();
    stage_.lookup_ms = 60'000;
    await_last_faults();
    if (wait([this] { return members_->all_serve(); }, kConvergeNs)) newcomer_ = add_newcomer(stage_, *members_);
  }

  void quitters() {
    stage_.lookup_ms = 60'000;
    await_last_faults();
    if (members_->all_serve()) send_quitters(stage_, *members_);
  }

  void guests() {
    await_last_faults();
    if (members_->all_serve()) send_guests(stage_, *members_);
  }

  World world_;
  const Plan plan_;
  Stage stage_;
  const Planted bugs_;
  Clients clients_;
  bool faults_over_ = false;
  Timetable timetable_;
  std::unique_ptr<Members> members_;
  std::unique_ptr<Security> security_;
  std::unique_ptr<TokenRotation> tokens_;
  std::unique_ptr<Watch> watch_;
  std::unique_ptr<Homes> homes_;
  std::optional<Bystanders> bystanders_;
  std::unique_ptr<BrokerProcess> newcomer_;
};

}  // namespace

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  auto run = std::make_unique<ClusterRun>(seed, options);
  if (!run->needs_control()) return run->go({});
  const Bystanders::Rates control = run->bystanders({});
  if (RunResult result = run->result(); !result.failure.empty()) return result;
  run.reset();
  return std::make_unique<ClusterRun>(seed, options)->go(control);
}

}  // namespace rq::sim::cluster
