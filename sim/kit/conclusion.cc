#include "sim/kit/conclusion.h"

#include <fmt/format.h>

#include <algorithm>

#include "io/sim/recorder.h"

namespace rq::sim {
namespace {

// The busiest healthy seeds use about a third of this allowance, as `--figures` shows.
constexpr std::int64_t kTurnsOfAStart = 10'000, kTurnsOfASecond = 200, kTurnsOfAClientTurn = 20;

struct Busiest {
  const Activity* program = nullptr;
  std::int64_t percent = 0;  // of its allowance
};

// A server only reacts, so its turns cannot explain those of a program that keeps calling it.
Busiest busiest_program(World& world) {
  const std::int64_t seconds = world.now().ns / kSecond;
  std::int64_t shared = seconds * kTurnsOfASecond;
  for (const Activity& each : world.recorder().activities()) {
    shared += seconds * each.polling_turns;  // Its servers take as many.
    if (!each.is_program && !each.listens) shared += static_cast<std::int64_t>(each.turns) * kTurnsOfAClientTurn;
  }
  Busiest busiest;
  for (const Activity& each : world.recorder().activities()) {
    if (!each.is_program || each.starts == 0) continue;
    const std::int64_t allowance = shared + static_cast<std::int64_t>(each.starts) * kTurnsOfAStart;
    const std::int64_t percent = 100 * static_cast<std::int64_t>(each.turns) / allowance;
    if (percent > busiest.percent) busiest = {&each, percent};
  }
  return busiest;
}

}  // namespace

std::string excess_of_turns(World& world) {
  const auto [program, percent] = busiest_program(world);
  if (percent <= 100) return {};
  return fmt::format("TB1: {} has taken {} turns, which is {} % of its allowance", program->process, program->turns, percent);
}

void conclude(World& world, RunResult& result) {
  result.trace_hash = (result.events == 0 ? 0 : mix64(result.trace_hash)) ^ world.trace_hash();
  result.events += world.events();
  result.virtual_ns += world.now().ns;
  std::int64_t& peak = result.figures.peaks["use of the allowed turns (%)"];
  peak = std::max(peak, busiest_program(world).percent);
  if (result.failure.empty()) result.failure = excess_of_turns(world);
  if (!result.failure.empty()) result.report += world.recorder().report();
}

}  // namespace rq::sim
