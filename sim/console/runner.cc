#include "sim/console/runner.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <memory>
#include <vector>

#include "core/base/check.h"
#include "sim/console/auditor.h"
#include "sim/console/client.h"
#include "sim/console/letter_run.h"
#include "sim/console/person.h"
#include "sim/kit/conclusion.h"
#include "sim/kit/timetable.h"
#include "sim/plants/planted.h"

namespace rq::sim::desk {
namespace {

constexpr std::int64_t kEndNs = 120 * kSecond, kAgreeNs = 60 * kSecond;  // the latter beside the time of a fence

class DeskRun {
 public:
  DeskRun(World& world, const Plan& plan)
      : world_(world), plan_(plan), ambush_(world_.random("ambush")), disk_(world_.make_disk("people")) {
    site_ = std::make_unique<Site>(world_, plan_);
    names_ = std::make_unique<Names>(*site_, disk_);
    stock_ = std::make_unique<Stock>(*site_);
    effects_ = std::make_unique<Effects>(*site_);
    journal_ = std::make_unique<Journal>(*site_, *names_, *stock_, *effects_);
    auditor_ = std::make_unique<Auditor>(*site_, *stock_, *effects_, disk_);
    timetable_ = std::make_unique<Timetable>(world_, site_->calm);
    for (std::int64_t i = 0; i < plan_.people; ++i)
      people_.push_back(std::make_unique<Person>(*site_, plan_, *journal_, disk_, fmt::format("person-{}", i)));
    for (std::int64_t i = 0; i < plan_.clients; ++i)
      clients_.push_back(
          std::make_unique<Client>(*site_, plan_, *names_, *stock_, *effects_, disk_, fmt::format("client-{}", i)));
    if (plan_.rush > 0) rusher_ = std::make_unique<Client>(*site_, plan_, *names_, *stock_, *effects_, disk_, "rusher");
  }

  RunResult go() {
    safety();
    if (site_->failure.empty()) liveness();
    RunResult result{.failure = site_->failure,
                     .plan = plan_.text(),
                     .sends = journal_->begun(),
                     .acknowledgements = journal_->ended(),
                     .deliveries = stock_->published(),
                     .kills = world_.counts().kills,
                     .power_losses = world_.counts().power_losses};
    conclude(world_, result);
    return result;
  }

 private:
  void on_change(const Change& change) {
    if (!change.place.kind->resource.plural.starts_with("rustqueuetopic") &&
        !change.place.kind->resource.plural.starts_with("rustqueuechannel"))
      return;
    journal_->on_change(change);
    if (rusher_ != nullptr) rush(change);
    if (site_->calm || !ambush_.chance(static_cast<std::uint32_t>(plan_.ambush))) return;
    const auto late = static_cast<std::int64_t>(ambush_.below(ambush_.chance(512) ? 2'000 : 500'000));
    world_.at(late * kMicrosecond, [this] { site_->kill_console(); });
  }

  void rush(const Change& change) {
    const auto was = resource_of(change.before), is = resource_of(change.after);
    if (is && is->operation && !(was && was->operation)) world_.at(0, [this, begun = *is] { rusher_->rush(begun); });
  }

  void trouble_api() {
    ApiFaults& faults = site_->api().faults;
    const auto rate = static_cast<std::uint32_t>(plan_.api_trouble);
    faults.lose_request = faults.lose_answer = faults.cut_answer = faults.late = faults.throttle = faults.fail = rate / 4;
    faults.forget = faults.end_watch = rate;
    faults.lag_ns_max = plan_.api_lag_ms * kMillisecond;
  }

  void safety() {
    site_->api().store().on_change = [this](const Change& change) { on_change(change); };
    world_.set_log([this](std::string_view, io::Level, std::string_view event, std::string_view fields) {
      journal_->on_log(event, fields);
    });
    site_->boot();
    trouble_api();
    auditor_->begin();
    for (const auto& person : people_) person->begin();
    for (const auto& client : clients_) client->begin();
    timetable_->every("console", plan_.console_ms, [this](Random&) { site_->kill_console(); });
    timetable_->every("broker", plan_.broker_ms, [this](Random& draws) { site_->hurt_broker(draws, false); });
    timetable_->every("power", plan_.power_ms, [this](Random& draws) { site_->hurt_broker(draws, true); });
    timetable_->every("slow", plan_.slow_ms, [this](Random& draws) { site_->slow_broker(draws); });
    timetable_->every("api", plan_.api_ms, [this](Random&) { site_->kill_api(); });
    timetable_->every("discovery", plan_.discovery_ms, [this](Random&) { site_->trouble_discovery(); });
    const Instant end = world_.now() + plan_.safety_ms * kMillisecond;
    while (world_.now() < end && site_->failure.empty()) world_.run_for(std::min<std::int64_t>(kSecond, end - world_.now()));
  }

  // What is missing until then; empty: nothing is.
  std::string wait(const std::function<std::string()>& missing, std::int64_t limit_ns) {
    const Instant end = world_.now() + limit_ns;
    while (true) {
      std::string what = missing();
      if (what.empty() || !site_->failure.empty() || world_.now() >= end) return what;
      world_.run_for(kSecond);
    }
  }

  void liveness() {
    site_->calm = true;
    site_->heal();
    if (const std::string open = wait([this] { return journal_->pending(); }, kEndNs); !open.empty())
      return site_->fail("MR2: an operation does not end: " + open);
    site_->quiet = true;
    const Instant since = world_.now() + kClientsNs;
    const std::string other = wait([&] { return auditor_->difference(since); }, kAgreeNs + plan_.tombstone_s * kSecond);
    if (!other.empty()) site_->fail("MR2: objects and Brokers differ: " + other);
  }
  static constexpr std::int64_t kClientsNs = 2 * kSecond;  // for what is on its way

  World& world_;
  const Plan& plan_;
  Random ambush_;
  SimDisk& disk_;
  std::unique_ptr<Site> site_;
  std::unique_ptr<Names> names_;
  std::unique_ptr<Stock> stock_;
  std::unique_ptr<Effects> effects_;
  std::unique_ptr<Journal> journal_;
  std::unique_ptr<Auditor> auditor_;
  std::unique_ptr<Timetable> timetable_;
  std::vector<std::unique_ptr<Person>> people_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::unique_ptr<Client> rusher_;
};

}  // namespace

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  World world(seed, WorldOptions{.trace = options.trace});
  Plan plan = options.plain ? Plan() : Plan::draw(world.random("console"));
  std::string error;
  RQ_CHECK(plan.apply(options.overrides, error));
  const Planted bugs(options.plants);
  return plan.letters > 0 ? run_letters(world, plan) : std::make_unique<DeskRun>(world, plan)->go();
}

}  // namespace rq::sim::desk
