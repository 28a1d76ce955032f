#include "sim/bystanders/runner.h"

#include <fmt/format.h>

#include <algorithm>

#include "io/sim/machine_disk.h"
#include "io/sim/recorder.h"
#include "sim/bystanders/agenda.h"
#include "sim/bystanders/causes.h"
#include "sim/bystanders/letter_space.h"
#include "sim/bystanders/service.h"
#include "sim/kit/conclusion.h"
#include "sim/kit/rules.h"
#include "sim/plants/planted.h"

namespace rq::sim::bystanders {
namespace {

constexpr Number kRoundMs = 20'000;       // between two looks of the person on call
constexpr Number kCollectedMs = 110'000;  // the bootstrap window, and a few collections

// One run, with the oracle of recovery: once the trouble is over, `doctor` falls silent, the space returns and a drain ends.
class Day {
 public:
  Day(std::uint64_t seed, const Plan& plan, bool trace) : plan_(plan), world_(seed, {.trace = trace}) {
    scene_.config = plan.config();
    scene_.disk.put(*scene_.config.queue.topics_file, plan.topics_file());
    if (plan.short_volume()) scene_.disk.capacity = Plan::kVolumeBytes;
    scene_.disk.faults.latency_ns_min = 700 * kMicrosecond;  // A request to gp3 takes about a millisecond.
    scene_.disk.faults.latency_ns_max = 1'300 * kMicrosecond;
    disk().requests_per_second = plan.iops;
    disk().bytes_per_second = plan.disk_mib << 20;
  }

  ~Day() { world_.set_log({}); }

  void run(bool troubled) {
    try {
      if (troubled && plan_.crowded > 0 && !plan_.short_volume()) disk().occupy(disk().capacity / 100 * 77);
      scene_.start();
      schedule_ordinary(traffic_, plan_);
      if (troubled) schedule_troubles(traffic_, plan_);
      if (troubled) world_.recorder().fault("the troubles of the plan begin");
      const FreeSpace free = watch_space_until(plan_.end_ms() - 9'000);
      const std::vector<Finding> findings = on_call_.doctor();
      traffic_.run_until(plan_.end_ms() + 1);
      object(troubled ? judge_causes(plan_, record, findings) : judge_silence(findings));
      object(judge_borrowed_space(plan_, free));
      object(judge_turns(plan_, findings));
      cure(findings);
      await_space();
      record.recovered = scene_.now();
      publish_ordinary(traffic_, plan_);
      traffic_.run_for(1'000);
      drain();
      object(judge_losses(plan_, record));
      object(judge_repeats(plan_, record));
      object(judge_letters(plan_, record));
      scene_.audit();
      complete = true;
    } catch (const drills::BrokenPromise& broken) {
      objections.insert(objections.begin(), fmt::format("BY6: {}", broken.what()));
      world_.recorder().mark_failure();
    }
  }

  void add_to(RunResult& result) {
    conclude(world_, result);
    result.sends += record.messages;
    result.acknowledgements += record.acknowledged;
    result.deliveries += record.deliveries;
  }

  Record record;
  std::vector<std::string> objections;
  bool complete = false;

 private:
  void object(std::string objection) {
    if (objection.empty()) return;
    world_.recorder().mark_failure();
    objections.push_back(std::move(objection));
  }

  MachineDisk& disk() { return static_cast<MachineDisk&>(scene_.disk); }

  FreeSpace watch_space_until(Number time) {
    FreeSpace free;
    traffic_.run_until(time, [&] {
      free.last = static_cast<Number>(disk().capacity) - static_cast<Number>(disk().used());
      free.least = std::min(free.least, free.last);
      return false;
    });
    return free;
  }

  // A redrive on a full volume takes several rounds, because its copies stay for the bootstrap window.
  void cure(std::vector<Finding> findings) {
    const Number deadline = scene_.now() + (plan_.may_fill_volume() || plan_.failing > 0 ? 900'000 : 300'000);
    do {
      for (const Finding& finding : findings) on_call_.follow(finding);
      bring_consumers_back();
      traffic_.run_for(kRoundMs);
      findings = on_call_.doctor();
      std::erase_if(findings, [&](const Finding& finding) { return outlasts_trouble(plan_, finding); });
    } while (!findings.empty() && scene_.now() < deadline);
    for (const Finding& finding : findings)
      object(fmt::format("BY5: no cure: doctor still reports {} of {}: {} ({})", finding.code, finding.subject, finding.detail,
                         on_call_.last_error()));
  }

  // This ends the trouble of each abandoned Channel that the person has not deleted.
  void bring_consumers_back() {
    for (const auto& [name, reader] : record.readers)
      if (reader.awaits_consumer()) traffic_.set_handler(reader.topic, reader.channel, Traffic::Handler::works);
  }

  void await_space() {
    traffic_.run_until(periods_of(plan_).back().until);
    traffic_.run_for(kCollectedMs);
    const auto topics = wire::read_topic_stats(bytes_of(scene_.must("broker", "GET", "/v1/stats"))).value();
    Number held = scene_.bytes_in(".rqlog");
    for (const wire::TopicCounts& topic : topics)
      if (plan_.long_history() && topic.name.starts_with("events")) held -= static_cast<Number>(topic.segment_bytes);
    if (held > 0)
      object(fmt::format("BY5: held space: {} bytes of segments that nobody needs are left at {} ms", held, scene_.now()));
  }

  void drain() {
    scene_.post("/v1/drain", R"({"enabled":true})");
    traffic_.run_for(kCollectedMs);
    const std::string state = scene_.must("broker", "GET", "/v1/drain");
    if (state.find(R"("drained":true)") == Text::npos) object("BY5: endless drain: " + state);
  }

  const Plan& plan_;
  World world_;
  drills::BrokerScene scene_{world_};
  Traffic traffic_{scene_, plan_, record};
  OnCall on_call_{scene_, plan_, traffic_, record};
};

}  // namespace

RunResult run_seed(std::uint64_t seed, const RunOptions& options) {
  RunResult result;
  Plan plan = options.plain ? Plan() : Plan::draw(Random(seed));
  if (!plan.apply(options.overrides, result.failure)) return result;
  result.plan = plan.text();
  const Planted bugs(options.plants);
  const auto object = [&](const std::string& objection, Text where = "") {
    if (objection.empty() || is_waived(objection)) return;
    if (result.failure.empty()) {
      result.failure = fmt::format("{}{}", objection, where);
    } else {
      result.report += fmt::format("also {}{}\n", objection, where);
    }
  };

  Day alone(seed, plan, options.trace);
  alone.run(false);
  alone.objections.push_back(judge_answers(Plan(), alone.record));  // The default plan has no limit that could excuse a refusal.
  for (const std::string& objection : alone.objections) object(objection, " (without any trouble)");
  alone.add_to(result);
  if (!result.failure.empty()) return result;

  Day beside(seed, plan, options.trace);
  beside.run(true);
  result.kills = plan.restart == 2 ? 1 : 0;
  result.power_losses = plan.restart == 3 ? 1 : 0;
  if (beside.complete) {
    object(judge_answers(plan, beside.record));
    object(judge_rates(plan, alone.record, beside.record));
    object(judge_arrivals(plan, alone.record, beside.record));
    object(judge_delays(plan, alone.record, beside.record, result.figures));
    object(judge_eager_rate(plan, alone.record, beside.record, result.figures));
  }
  for (const std::string& objection : beside.objections) object(objection);
  beside.add_to(result);
  return result;
}

}  // namespace rq::sim::bystanders
