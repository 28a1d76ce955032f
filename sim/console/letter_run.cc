#include "sim/console/letter_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <deque>
#include <memory>

#include "core/base/audit_event.h"
#include "sim/console/letter_person.h"
#include "sim/console/letter_worker.h"
#include "sim/kit/conclusion.h"
#include "sim/kit/timetable.h"

namespace rq::sim::desk {
namespace {

class LetterRun {
 public:
  LetterRun(World& world, const Plan& plan)
      : world_(world),
        plan_(plan),
        disk_(world.make_disk("people")),
        site_(world, plan),
        book_(site_),
        timetable_(world, site_.calm),
        inspector_(world, disk_, "inspector") {
    for (const Site::Broker& broker : site_.brokers()) workers_.emplace_back(site_, broker, book_, disk_);
    for (std::int64_t i = 0; i < plan.people; ++i)
      people_.emplace_back(site_, book_, logged_, disk_, fmt::format("person-{}", i));
  }

  RunResult go() {
    safety();
    if (site_.failure.empty()) liveness();
    RunResult result{.failure = site_.failure,
                     .plan = plan_.text(),
                     .sends = logged_.size(),
                     .deliveries = book_.jobs(),
                     .kills = world_.counts().kills,
                     .power_losses = world_.counts().power_losses};
    for (const LetterPerson& person : people_) result.acknowledgements += person.changes();
    conclude(world_, result);
    return result;
  }

 private:
  // Longer than a process stands still, a Broker stays down or a lease lasts.
  static constexpr std::int64_t kSettleNs = 45 * kSecond, kWaitNs = 180 * kSecond;

  void on_log(std::string_view process, std::string_view event, std::string_view fields) {
    constexpr std::string_view kKey = " change=";
    if (process == "console" && event == kChangeEvent) logged_.emplace(fields.substr(fields.find(kKey) + kKey.size(), 16));
  }

  void safety() {
    world_.set_log([this](std::string_view process, io::Level, std::string_view event, std::string_view fields) {
      on_log(process, event, fields);
      // A change takes milliseconds, so a crash at a random time would hardly ever hit one.
      if (event == "dead_letters_transferred" || fields.find("phase=started") != std::string_view::npos) ambush();
    });
    site_.boot();
    for (LetterWorker& worker : workers_) worker.rest();
    for (LetterPerson& person : people_) person.rest();
    timetable_.every("console", plan_.console_ms, [this](Random&) { site_.kill_console(); });
    timetable_.every("broker", plan_.broker_ms, [this](Random& draws) { site_.hurt_broker(draws, false); });
    timetable_.every("power", plan_.power_ms, [this](Random& draws) { site_.hurt_broker(draws, true); });
    timetable_.every("slow", plan_.slow_ms, [this](Random& draws) { site_.slow_broker(draws); });
    timetable_.every("api", plan_.api_ms, [this](Random&) { site_.kill_api(); });
    world_.run_until([this] { return !site_.failure.empty(); }, plan_.safety_ms * kMillisecond);
  }

  void ambush() {
    if (site_.calm || !ambush_.chance(static_cast<std::uint32_t>(plan_.ambush))) return;
    world_.at(static_cast<std::int64_t>(ambush_.below(static_cast<std::uint64_t>(plan_.disk_us) * 8 + 1)) * kMicrosecond, [this] {
      if (site_.calm) return;
      ambush_.chance(300) ? site_.kill_console() : site_.hurt_broker(ambush_, ambush_.chance(512));
    });
  }

  bool wait(const std::function<bool()>& condition, std::string_view what) {
    if (!world_.run_until([&] { return !site_.failure.empty() || condition(); }, kWaitNs))
      site_.fail(fmt::format("FJ5: {}", what));
    return site_.failure.empty();
  }

  // The Brokers' own count, which does not go through the Console.
  std::int64_t count_letters() {
    std::int64_t count = 0;
    for (const Site::Broker& broker : site_.brokers()) {
      std::optional<HttpReply> got;
      inspector_.ask(broker.name + ":4151", http_request("GET", fmt::format("/v1/dead-letters?{}&limit=1", kJobChannel), "", {}),
                     10 * kSecond, [&got](const HttpReply& reply) { got = reply; });
      world_.run_until([&] { return got.has_value(); }, kWaitNs);
      if (got.value().status == 200) count += kube::number_at(boost::json::parse(got->body), {"depth"}).value();
    }
    return count;
  }

  void liveness() {
    site_.calm = true;
    site_.heal();
    if (!wait([this] { return std::ranges::all_of(people_, &LetterPerson::idle); }, "somebody still waits for the Console"))
      return;
    world_.run_for(kSettleNs);
    LetterPerson& person = people_.front();
    person.list(UINT64_MAX, [this](const LetterPerson::Listed& listed) { listed_ = static_cast<std::int64_t>(listed.size()); });
    if (!wait([this] { return listed_.has_value(); }, "paging does not end")) return;
    if (const std::int64_t count = count_letters(); listed_ != count)
      return site_.fail(fmt::format("FJ3: paging shows {} of {} dead letters", *listed_, count));
    // The first attempt may only find that the Console has forgotten the session.
    for (int attempt = 0; attempt < 2; ++attempt) {
      person.retry_all();
      if (!wait([&] { return person.idle(); }, "a retry of all gets no response")) return;
    }
    for (int second = 0; second < 120 && !book_.lost().empty(); ++second) world_.run_for(kSecond);
    if (const std::string lost = book_.lost(); !lost.empty()) return site_.fail("FJ1: " + lost);
    if (count_letters() > 0) site_.fail("FJ5: a retry of all has left dead letters");
  }

  World& world_;
  const Plan& plan_;
  SimDisk& disk_;
  Site site_;
  LetterBook book_;
  Timetable timetable_;
  Random ambush_ = world_.random("ambush");
  Caller inspector_;
  std::set<std::string> logged_;
  std::optional<std::int64_t> listed_;  // at the end
  std::deque<LetterWorker> workers_;
  std::deque<LetterPerson> people_;
};

}  // namespace

RunResult run_letters(World& world, const Plan& plan) { return std::make_unique<LetterRun>(world, plan)->go(); }

}  // namespace rq::sim::desk
