#include "services/rustqueue-sim/command_line.h"

#include <CLI/CLI.hpp>
#include <iostream>

#include "core/base/text.h"
#include "services/program/command_line.h"

namespace rq::service {
namespace {

bool read_range(std::string_view range, sim::Series& series) {
  const std::size_t dots = range.find("..");
  if (dots == std::string_view::npos) return false;
  const auto first = parse_decimal(range.substr(0, dots)), last = parse_decimal(range.substr(dots + 2));
  if (!first || !last || *last < *first) return false;
  series.first = *first;
  series.last = last;
  return true;
}

// Why one of the flags does not apply; empty if all do.
std::string conflict_in(const CLI::App& app, const SimCommand& command) {
  const sim::Runner& runner = *command.runner;
  for (const CLI::Option* option : app.parse_order()) {
    const std::string flag = option->get_name();
    const auto beside = [&](std::string_view other) { return flag + " does not apply with " + std::string(other); };
    if (command.list && flag != "--list") return beside("--list");
    // --set is among the arguments that select some simulations.
    if (command.list_plants && flag != "--list-plants" && flag != runner.flag && flag != "--set") return beside("--list-plants");
    if (app.count("--seeds") > 0 && (flag == "--seed" || flag == "--seconds")) return beside("--seeds");
    if (flag == "--export" && !runner.keeps_directories) return beside(runner.flag);
    for (const sim::Simulation& other : sim::simulations())
      if (flag == other.runner.flag && flag != runner.flag) return beside(runner.flag);
  }
  return "";
}

int refuse(const std::string& reason) {
  std::cerr << "Error: " << reason << "\n";
  return 2;
}

}  // namespace

std::variant<SimCommand, int> parse_sim_command(int argc, char** argv) {
  SimCommand command;
  command.runner = &sim::simulations().front().runner;
  sim::Series& series = command.series;
  std::string range, plan;
  CLI::App app{
      "Deterministic simulator: runs the Broker under injected faults and checks for lost, duplicated or early messages"};
  app.name("rustqueue-sim");
  app.add_option("--seed", series.first, "Seed to run, or the first seed with --seconds");
  app.add_option("--seconds", series.seconds, "Run consecutive seeds for this many seconds of CPU time");
  app.add_option("--seeds", range, "Inclusive range of seeds, A..B");
  app.add_option("--plant", series.recipe.plant, "Enable a planted bug and the plan that exposes it");
  app.add_option("--set", series.recipe.set, "Override parts of the plan: \"key=value ...\"");
  app.add_option("--plan", plan, "Use this plan on top of the defaults instead of a random one: \"key=value ...\"");
  for (const sim::Simulation& each : sim::simulations()) {
    const sim::Runner* runner = &each.runner;
    if (runner->flag.empty() || each.name != runner->name) continue;
    const auto select = [&command, runner] { command.runner = runner; };
    app.add_flag_callback(std::string(runner->flag), select, std::string(runner->help));
  }
  app.add_flag("--list", command.list, "List the simulations, with the arguments that select each");
  app.add_flag("--list-plants", command.list_plants, "List the planted bugs");
  app.add_flag("--trace", series.trace, "Print every event");
  app.add_flag("--hashes", series.hashes, "Print each seed's trace hash");
  app.add_flag("--figures", series.figures, "Print what each seed measured, such as publish errors and the delivery gap");
  app.add_flag("--keep-going", series.keep_going, "Run the remaining seeds after one has failed");
  app.add_flag("--report-timing", series.report_timing, "Print a broken timing rule, but fail only for a safety rule");
  app.add_flag("--probes", command.series.probes,
               "Print the share of the seeds that reach each probe, and that draw each setting");
  app.add_flag("--minimise", series.minimise, "After a failure, search for a smaller plan that reproduces it");
  app.add_option("--export", command.export_to, "Export each Broker seed's final data directory under this directory");
  if (const auto status = parse(app, argc, argv)) return *status;

  if (const std::string conflict = conflict_in(app, command); !conflict.empty()) return refuse(conflict);
  if (app.count("--seeds") > 0 && !read_range(range, series)) return refuse("--seeds must be A..B, not \"" + range + "\"");
  if (series.seconds < 0) return refuse("--seconds must not be negative");
  if (const std::string defect = command.runner->plan_defect(plan + " " + series.recipe.set); !defect.empty())
    return refuse(defect);
  if (app.count("--plan") > 0) series.recipe.plan = plan;
  return command;
}

}  // namespace rq::service
