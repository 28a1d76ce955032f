#include "sim/table/series.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <ctime>

#include "core/base/check.h"
#include "io/sim/recorder.h"
#include "sim/kit/rules.h"
#include "sim/table/coverage.h"
#include "sim/table/minimise.h"

namespace rq::sim {
namespace {

// The run in progress, for the check handler.
std::uint64_t g_seed = 0;
std::string g_replay;

void on_check(const char* file, int line, const char* expression) {
  std::fflush(stdout);
  const Recorder* recorder = Recorder::newest();
  fmt::print(stderr, "seed {}: {}:{}: check failed: {}\n{}replay: {}\n", g_seed, file, line, expression,
             recorder != nullptr ? recorder->report() : "", g_replay);
}

RunOptions options_of(const Recipe& recipe) {
  RunOptions options;
  if (!recipe.plant.empty()) {
    options.plants.insert(recipe.plant);
    options.overrides = recipe.plant_plan + " ";
  }
  options.plain = recipe.plan.has_value();
  if (recipe.plan) options.overrides += *recipe.plan + " ";
  options.overrides += recipe.set;  // No space may pad it, because the joint simulation compares the whole text.
  return options;
}

void add(RunResult& sum, const RunResult& run) {
  for (const auto count : {&RunResult::events, &RunResult::sends, &RunResult::acknowledgements, &RunResult::deliveries,
                           &RunResult::kills, &RunResult::power_losses})
    sum.*count += run.*count;
  for (const auto& [name, value] : run.figures.counts) sum.figures.counts[name] += value;
  for (const auto& [name, value] : run.figures.peaks) sum.figures.peaks[name] = std::max(sum.figures.peaks[name], value);
}

std::string figures_text(const Figures& figures) {
  std::string out;
  for (const auto& [name, value] : figures.counts) out += fmt::format("{}{} {}", out.empty() ? "" : ", ", name, value);
  for (const auto& [name, value] : figures.peaks) out += fmt::format("{}longest {} {}", out.empty() ? "" : ", ", name, value);
  return out;
}

class SeriesRun {
 public:
  SeriesRun(const Runner& runner, const Series& series) : runner_(runner), series_(series) {}

  bool go() {
    bool good = true;
    for (std::uint64_t seed = series_.first; good || series_.keep_going; ++seed) {
      good = passes(seed) && good;
      std::fflush(stdout);
      if (is_last(seed)) break;
    }
    if (const std::string all = figures_text(sum_.figures); !all.empty()) fmt::print("{}\n", all);
    fmt::print("{} seeds ({} of them twice) in {:.1f} s, {:.1f} simulated hours, {} events: {}\n", seeds_, repeated_,
               cpu_seconds(), virtual_hours_, sum_.events, counts_text(sum_));
    if (series_.probes) coverage_.print();
    return good;
  }

 private:
  double cpu_seconds() const { return static_cast<double>(std::clock() - began_) / CLOCKS_PER_SEC; }
  bool alone() const { return !series_.last && series_.seconds == 0; }
  bool is_last(std::uint64_t seed) const {
    return alone() || seed == series_.last || (series_.seconds > 0 && cpu_seconds() >= static_cast<double>(series_.seconds));
  }

  bool passes(std::uint64_t seed) {
    coverage_.begin_seed();
    const RunResult result = run(seed, series_.recipe, true);
    coverage_.end_seed();
    ++seeds_;
    virtual_hours_ += static_cast<double>(result.virtual_ns) / 3.6e12;
    add(sum_, result);
    const bool only_reported = series_.report_timing && breaks_timing_rule(result.failure);
    describe(seed, result, only_reported ? "TIMING" : "FAILED");
    if (only_reported) return is_safe(seed);
    if (series_.export_directories && !series_.export_directories(seed, result)) return false;
    if (result.failure.empty()) return (!alone() && seed % Series::kRepeatEvery != 0) || repeats(seed, result);
    std::fflush(stdout);
    if (series_.minimise) fmt::print("minimised: {}\n", command(seed, minimised(seed, result)));
    return false;
  }

  // The broken timing rule has ended the seed early, so it runs again for the safety checks that it has missed.
  bool is_safe(std::uint64_t seed) {
    const WaivedTimingRules waiver;
    const RunResult result = run(seed, series_.recipe);
    if (result.failure.empty()) return seed % Series::kRepeatEvery != 0 || repeats(seed, result);
    print_failure(seed, result, "FAILED");
    return false;
  }

  RunResult run(std::uint64_t seed, const Recipe& recipe, bool first_time = false) const {
    g_seed = seed;
    g_replay = command(seed, recipe);
    RunOptions options = options_of(recipe);
    options.trace = first_time && series_.trace;
    options.keep_directories = first_time && series_.export_directories;
    return runner_.run(seed, options);
  }

  bool repeats(std::uint64_t seed, const RunResult& first) {
    ++repeated_;
    const RunResult again = run(seed, series_.recipe);
    if (again.trace_hash == first.trace_hash) return true;
    fmt::print("seed {}: FAILED: not deterministic: hash {:016x} after {} events, then {:016x} after {}\nreplay: {}\n", seed,
               first.trace_hash, first.events, again.trace_hash, again.events, command(seed, series_.recipe));
    return false;
  }

  Recipe minimised(std::uint64_t seed, const RunResult& failed) const {
    const auto with = [&given = series_.recipe, this](const std::string& plan) {
      return Recipe{given.plant, given.plant_plan, runner_.plan_changes(given.plant_plan, plan), ""};
    };
    return with(minimise(failed.plan, failed.failure, [&](const std::string& plan) { return run(seed, with(plan)).failure; }));
  }

  void describe(std::uint64_t seed, const RunResult& result, std::string_view label) const {
    if (series_.hashes) fmt::print("seed {} hash {:016x} events {}\n", seed, result.trace_hash, result.events);
    if (alone())
      fmt::print("seed {}: hash {:016x}, {} events, {:.1f} virtual seconds\n", seed, result.trace_hash, result.events,
                 static_cast<double>(result.virtual_ns) / 1e9);
    if (series_.figures) fmt::print("seed {}: {}, {}\n", seed, counts_text(result), figures_text(result.figures));
    if (!result.failure.empty()) return print_failure(seed, result, label);
    if (alone() || series_.first == series_.last) fmt::print("plan: {}\n{}", result.plan, result.report);
  }

  void print_failure(std::uint64_t seed, const RunResult& result, std::string_view label) const {
    fmt::print("seed {}: {}: {}\n", seed, label, result.failure);
    if (const Rule* rule = rule_of(result.failure)) fmt::print("rule: {} ({})\n", rule->sentence, rule->place);
    fmt::print("plan: {}\n{}replay: {}\n", result.plan, result.report, command(seed, series_.recipe));
  }

  std::string counts_text(const RunResult& result) const {
    return fmt::format(fmt::runtime(runner_.counts), result.sends, result.acknowledgements, result.deliveries) +
           fmt::format(", {} kills, {} power losses", result.kills, result.power_losses);
  }

  std::string command(std::uint64_t seed, const Recipe& recipe) const {
    std::string out = fmt::format("rustqueue-sim {}{}--seed {}", runner_.flag, runner_.flag.empty() ? "" : " ", seed);
    if (!recipe.plant.empty()) out += " --plant " + recipe.plant;
    if (recipe.plan) out += " --plan \"" + *recipe.plan + "\"";
    if (!recipe.set.empty()) out += " --set \"" + recipe.set + "\"";
    if (series_.report_timing) out += " --report-timing";
    return out;
  }

  const Runner& runner_;
  const Series& series_;
  const std::clock_t began_ = std::clock();
  std::uint64_t seeds_ = 0, repeated_ = 0;
  double virtual_hours_ = 0;
  RunResult sum_;
  Coverage coverage_;
};

}  // namespace

bool run_series(const Runner& runner, const Series& series) {
  RQ_CHECK(series.seconds >= 0 && series.first <= series.last.value_or(series.first));
  set_check_handler(&on_check);
  return SeriesRun(runner, series).go();
}

}  // namespace rq::sim
