#include "sim/table/simulations.h"

#include <fmt/format.h>

#include "core/base/check.h"
#include "sim/broker/liveness_plan.h"
#include "sim/broker/liveness_runner.h"
#include "sim/broker/runner.h"
#include "sim/broker/swarm.h"
#include "sim/bystanders/plan.h"
#include "sim/bystanders/runner.h"
#include "sim/cluster/plan.h"
#include "sim/cluster/runner.h"
#include "sim/console/plan.h"
#include "sim/console/runner.h"
#include "sim/drills/runner.h"
#include "sim/gaps/plan.h"
#include "sim/gaps/runner.h"
#include "sim/operator/plan.h"
#include "sim/operator/runner.h"
#include "sim/originals/plan.h"
#include "sim/originals/runner.h"
#include "sim/retention/plan.h"
#include "sim/retention/runner.h"
#include "sim/worker/plan.h"
#include "sim/worker/runner.h"

namespace rq::sim {
namespace {

template <class Plan>
std::string defect(std::string_view pairs) {
  std::string error;
  return Plan().apply(pairs, error) ? std::string() : error;
}

template <class Plan>
std::string changes(std::string_view from, std::string_view to) {
  Plan before, after;
  std::string error, out;
  RQ_CHECK(before.apply(from, error) && after.apply(to, error));
  for (const auto& key : Plan::keys())
    if (before.*key.value != after.*key.value) out += fmt::format("{}{}={}", out.empty() ? "" : " ", key.name, after.*key.value);
  return out;
}

constexpr Runner kBroker{.name = "broker",
                         .flag = "",
                         .help = "Simulate one Broker under faults of its disk, network and process",
                         .run = &run_seed,
                         .plan_defect = &defect<Swarm>,
                         .plan_changes = &changes<Swarm>,
                         .counts = "{} messages, {} acknowledged, {} deliveries",
                         .keeps_directories = true};
constexpr Runner kLiveness{.name = "liveness",
                           .flag = "--liveness",
                           .help = "Simulate clients that hinder each other; due messages must reach ready consumers",
                           .run = &liveness::run_seed,
                           .plan_defect = &defect<liveness::Plan>,
                           .plan_changes = &changes<liveness::Plan>};
constexpr Runner kRetention{.name = "retention",
                            .flag = "--retention",
                            .help = "Simulate limits, history, rewinds and redrives together, against an exact count",
                            .run = &retention::run_seed,
                            .plan_defect = &defect<retention::Plan>,
                            .plan_changes = &changes<retention::Plan>};
constexpr Runner kDrills{.name = "drills",
                         .flag = "--drills",
                         .help = "Put a Broker or the proxy into one situation, and check its answers, delays and counters",
                         .run = &drills::run_seed,
                         .plan_defect = &defect<drills::Plan>,
                         .plan_changes = &changes<drills::Plan>,
                         .counts = "{} checks"};
constexpr Runner kBystanders{.name = "bystanders",
                             .flag = "--bystanders",
                             .help = "Run a workload alone and beside troubles; healthy messages must not suffer",
                             .run = &bystanders::run_seed,
                             .plan_defect = &defect<bystanders::Plan>,
                             .plan_changes = &changes<bystanders::Plan>,
                             .counts = "{} messages, {} acknowledged, {} deliveries"};
constexpr Runner kGaps{.name = "gaps",
                       .flag = "--gaps",
                       .help = "Use up a small budget for gaps; small Channels go on, and accepted delays come on time",
                       .run = &gaps::run_seed,
                       .plan_defect = &defect<gaps::Plan>,
                       .plan_changes = &changes<gaps::Plan>};
constexpr Runner kOriginals{
    .name = "originals",
    .flag = "--originals",
    .help = "Cancel, find, purge and redrive by original IDs, beside moves, rewinds, new Channels and crashes",
    .run = &originals::run_seed,
    .plan_defect = &defect<originals::Plan>,
    .plan_changes = &changes<originals::Plan>};
constexpr Runner kCluster{.name = "cluster",
                          .flag = "--cluster",
                          .help = "Simulate several Brokers with discovery, the proxy and their clients",
                          .run = &cluster::run_seed,
                          .plan_defect = &defect<cluster::Plan>,
                          .plan_changes = &changes<cluster::Plan>};
constexpr Runner kConsole{.name = "console",
                          .flag = "--console",
                          .help = "Simulate users who manage Topics and Channels, or retry failed jobs, through the Console",
                          .run = &desk::run_seed,
                          .plan_defect = &defect<desk::Plan>,
                          .plan_changes = &changes<desk::Plan>,
                          .counts = "{} changes of people, {} of them done, {} messages"};
constexpr Runner kJoint{.name = "joint",
                        .flag = "--operator",
                        .help = "Simulate the whole product on Kubernetes, with its users and clients",
                        .run = &ops::run_seed,
                        .plan_defect = &defect<ops::Plan>,
                        .plan_changes = &changes<ops::Plan>};
constexpr Runner kWorker{.name = "worker",
                         .flag = "--worker",
                         .help = "Simulate rustqueuectl consume with a function that is slow, refuses messages or crashes",
                         .run = &worker::run_seed,
                         .plan_defect = &defect<worker::Plan>,
                         .plan_changes = &changes<worker::Plan>,
                         .counts = "{} jobs, {} done, {} runs"};

constexpr Simulation kSimulations[] = {
    // name, runner, plan, share, sample_seeds
    {"broker", kBroker, "", 4, 200},
    {"busy", kBroker, "busy=1", 2, 20},
    {"life", kBroker, "life=1", 2, 5},
    {"liveness", kLiveness, "", 1, 20},
    {"retention", kRetention, "", 1, 100},
    {"drills", kDrills, "", 1, 900},
    {"gaps", kGaps, "", 1, 20},
    {"originals", kOriginals, "", 1, 60},
    {"cluster", kCluster, "", 2, 100},
    {"cluster-kodo", kCluster, "kodo=1", 1, 20},
    {"console", kConsole, "", 2, 60},
    {"failed-jobs", kConsole, "letters=1", 1, 12},
    {"joint", kJoint, "", 4, 30},
    {"joint-kodo", kJoint, "kodo=1", 2, 3},
    {"bystanders", kBystanders, "", 2, 20},
    {"cluster-bystanders", kCluster, "bystanders=1", 1, 10},
    {"worker", kWorker, "", 1, 100},
};

}  // namespace

std::string Simulation::arguments() const {
  if (plan.empty()) return std::string(runner.flag);
  return fmt::format("{}{}--set {}", runner.flag, runner.flag.empty() ? "" : " ", plan);
}

std::span<const Simulation> simulations() { return kSimulations; }

}  // namespace rq::sim
