// rustqueue-sim: runs seeds of one of the simulations in sim/table (docs/contributing/simulation.md).
// Exit status: 0 no finding, 1 a finding, 2 wrong use.
#include <fmt/format.h>

#include <algorithm>
#include <cstdio>
#include <vector>

#include "core/base/text.h"
#include "services/rustqueue-sim/command_line.h"
#include "services/rustqueue-sim/export.h"
#include "sim/plants/catalogue.h"

namespace {

namespace sim = rq::sim;

std::vector<sim::Plant> plants_of(const sim::Runner& runner) {
  std::vector<sim::Plant> own;
  for (const sim::Plant& each : sim::catalogue())
    if (runner.name == each.simulation) own.push_back(each);
  return own;
}

// The scripts skip the first line, and split the others at spaces.
void print_simulations() {
  fmt::print("{:<14} {:>5} {:>6}  {}\n", "name", "share", "sample", "arguments");
  for (const sim::Simulation& each : sim::simulations()) {
    const std::string row = fmt::format("{:<14} {:>5} {:>6}  {}", each.name, each.share, each.sample_seeds, each.arguments());
    fmt::print("{}\n", rq::trimmed(row, " "));
  }
}

void print_plants(const sim::Runner& runner) {
  for (const auto& each : plants_of(runner))
    fmt::print("{:<28} {}; caught within {} seeds\n", each.name, each.what, each.seeds_max);
}

int simulate(const rq::service::SimCommand& command) {
  const sim::Runner& runner = *command.runner;
  sim::Series series = command.series;
  if (const std::string& name = series.recipe.plant; !name.empty()) {
    const auto all = plants_of(runner);
    const auto found = std::find_if(all.begin(), all.end(), [&](const auto& each) { return name == each.name; });
    if (found == all.end()) {
      fmt::print(stderr, "Error: no planted bug \"{}\", see {}{}--list-plants\n", name, runner.flag,
                 runner.flag.empty() ? "" : " ");
      return 2;
    }
    series.recipe.plant_plan = found->plan;
  }
  if (!command.export_to.empty()) {
    series.export_directories = [&](std::uint64_t seed, const sim::RunResult& run) {
      const bool written = sim::export_directories(command.export_to, seed, run);
      if (!written) fmt::print(stderr, "Error: cannot write to {}\n", command.export_to);
      return written;
    };
  }
  return sim::run_series(runner, series) ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  const auto parsed = rq::service::parse_sim_command(argc, argv);
  if (const int* status = std::get_if<int>(&parsed)) return *status;
  const auto& command = std::get<rq::service::SimCommand>(parsed);
  if (command.list) print_simulations();
  if (command.list_plants) print_plants(*command.runner);
  return command.list || command.list_plants ? 0 : simulate(command);
}
