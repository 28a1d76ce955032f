#include "services/rustqueue-sim/cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdio>

#include "core/base/check.h"
#include "sim/broker/liveness_plan.h"
#include "sim/broker/liveness_runner.h"
#include "sim/cluster/plan.h"
#include "sim/cluster/plants.h"
#include "sim/console/plan.h"
#include "sim/console/plants.h"
#include "sim/console/runner.h"
#include "sim/drills/runner.h"
#include "sim/operator/plan.h"
#include "sim/operator/plants.h"
#include "sim/operator/runner.h"
#include "sim/retention/plan.h"
#include "sim/retention/runner.h"

namespace rq::service {
namespace {

std::uint64_t g_cluster_seed = 0;  // the one that runs, for the check handler
std::string g_cluster_options;     // what it depends on beside it
const char* g_kind = "cluster";

std::string replay(std::uint64_t seed) { return fmt::format("rustqueue-sim --{} --seed {}{}", g_kind, seed, g_cluster_options); }

// What one mode of the program is made of.
struct Mode {
  const char* name;  // of its option
  const std::vector<sim::Plant>& (*plants)();
  std::string (*defect)(std::string_view plan);
  sim::cluster::Result (*run)(std::uint64_t seed, const sim::cluster::Options& options);
  const char* counts;  // what its three figures are
};

template <class Plan>
std::string defect_of(std::string_view pairs) {
  std::string error;
  return Plan().apply(pairs, error) ? std::string() : error;
}

sim::cluster::Result run_liveness(std::uint64_t seed, const sim::cluster::Options& options) {
  const sim::liveness::Result run = sim::liveness::run_seed(
      seed, {.plants = options.plants, .plain = options.plain, .overrides = options.overrides, .trace = options.trace});
  sim::cluster::Result out;
  out.failure = run.failure;
  out.plan = run.plan;
  out.trace_hash = run.trace_hash;
  out.events = run.events;
  out.virtual_ns = run.virtual_ns;
  out.sends = run.sent;
  out.acknowledgements = run.acknowledged;
  out.deliveries = run.deliveries;
  return out;
}

constexpr const char* kMessages = "{} publishes, {} acknowledged, {} deliveries";
const Mode kModes[] = {
    {"cluster", &sim::cluster::plants, &defect_of<sim::cluster::Plan>, &sim::cluster::run_seed, kMessages},
    {"operator", &sim::ops::plants, &defect_of<sim::ops::Plan>, &sim::ops::run_seed, kMessages},
    {"console", &sim::desk::plants, &defect_of<sim::desk::Plan>, &sim::desk::run_seed,
     "{} changes of people, {} of them done, {} messages"},
    {"liveness", &sim::liveness::plants, &defect_of<sim::liveness::Plan>, &run_liveness, kMessages},
    {"retention", &sim::retention::plants, &defect_of<sim::retention::Plan>, &sim::retention::run_seed, kMessages},
    {"drills", &sim::drills::plants, &defect_of<sim::drills::Plan>, &sim::drills::run_seed, "{} checks"},
};
const Mode& mode_of(Scene scene) { return kModes[static_cast<std::size_t>(scene)]; }

std::string text_of_figures(const sim::cluster::Figures& figures) {
  std::string out;
  for (const auto& [name, value] : figures.counts) out += fmt::format("{}{} {}", out.empty() ? "" : ", ", name, value);
  for (const auto& [name, value] : figures.peaks) out += fmt::format("{}longest {} {}", out.empty() ? "" : ", ", name, value);
  return out;
}

void on_cluster_check(const char* file, int line, const char* expression) {
  fmt::print(stderr, "seed {}: {}:{}: check failed: {}\nreplay: {}\n", g_cluster_seed, file, line, expression,
             replay(g_cluster_seed));
}

}  // namespace

const std::vector<sim::Plant>& plants_of(Scene scene) { return mode_of(scene).plants(); }

int run_cluster(ClusterSeeds seeds) {
  const Mode& mode = mode_of(seeds.scene);
  g_kind = mode.name;
  if (const std::string error = mode.defect(seeds.options.overrides); !error.empty()) {
    fmt::print(stderr, "Error: {}\n", error);
    return 2;
  }
  if (!seeds.options.overrides.empty())
    g_cluster_options = (seeds.options.plain ? " --plan \"" : " --set \"") + seeds.options.overrides + "\"";
  if (!seeds.plant.empty()) {
    const auto& all = mode.plants();
    const auto found = std::find_if(all.begin(), all.end(), [&](const sim::Plant& each) { return seeds.plant == each.name; });
    if (found == all.end()) {
      fmt::print(stderr, "Error: no planted bug \"{}\", see --{} --list-plants\n", seeds.plant, g_kind);
      return 2;
    }
    seeds.options.plants.insert(seeds.plant);
    seeds.options.overrides = std::string(found->plan) + " " + seeds.options.overrides;
    g_cluster_options += " --plant " + seeds.plant;
  }
  set_check_handler(&on_cluster_check);
  std::uint64_t count = 0, sends = 0, acknowledged = 0, deliveries = 0, kills = 0, failures = 0;
  std::int64_t virtual_ns = 0;
  sim::cluster::Figures figures;
  for (std::uint64_t seed = seeds.first;
       seeds.seconds > 0 ? cpu_seconds() < static_cast<double>(seeds.seconds) : seed <= seeds.last; ++seed) {
    g_cluster_seed = seed;
    const sim::cluster::Result run = mode.run(seed, seeds.options);
    if (seeds.hashes) fmt::print("seed {} hash {:016x} events {}\n", seed, run.trace_hash, run.events);
    if (run.failure.empty() && seeds.seconds == 0 && seeds.first == seeds.last) fmt::print("plan: {}\n", run.plan);
    if (!run.failure.empty()) {
      fmt::print("seed {}: FAILED: {}\nplan: {}\nreplay: {}\n", seed, run.failure, run.plan, replay(seed));
      std::fflush(stdout);
      if (!seeds.keep_going) return 1;
      ++failures;
    }
    if (const std::string own = text_of_figures(run.figures); seeds.figures && !own.empty())
      fmt::print("seed {}: {}\n", seed, own);
    for (const auto& [name, value] : run.figures.counts) figures.counts[name] += value;
    for (const auto& [name, value] : run.figures.peaks) figures.peaks[name] = std::max(figures.peaks[name], value);
    ++count;
    sends += run.sends;
    acknowledged += run.acknowledgements;
    deliveries += run.deliveries;
    kills += run.kills;
    virtual_ns += run.virtual_ns;
  }
  if (const std::string all = text_of_figures(figures); !all.empty()) fmt::print("{}\n", all);
  fmt::print("{} seeds in {:.1f} s, {:.1f} simulated hours: {}, {} kills\n", count, cpu_seconds(),
             static_cast<double>(virtual_ns) / 3.6e12, fmt::format(fmt::runtime(mode.counts), sends, acknowledged, deliveries),
             kills);
  return failures == 0 ? 0 : 1;
}

}  // namespace rq::service
