// What happens again and again in a seed, each thing with a mean pause and by a stream of its own name, until the safety phase is
// over.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <utility>

#include "io/sim/recorder.h"
#include "io/sim/world.h"

namespace rq::sim {

class Timetable {
 public:
  // `over`: from then on nothing happens any more.
  Timetable(World& world, const bool& over) : world_(world), over_(over) {}
  Timetable(const Timetable&) = delete;

  void every(const char* name, std::int64_t mean_ms, std::function<void(Random&)> action) {  // 0: never
    if (mean_ms == 0) return;
    again(rows_.emplace_back(Row{name, world_.random(name), mean_ms, std::move(action)}));
  }

 private:
  struct Row {
    std::string name;
    Random draws;
    std::int64_t mean_ms;
    std::function<void(Random&)> action;
  };
  void again(Row& row) {
    const auto pause = static_cast<std::int64_t>(row.draws.below(static_cast<std::uint64_t>(row.mean_ms) * 2 + 1)) * kMillisecond;
    world_.at(pause, [this, &row] {
      if (over_) return;
      world_.recorder().fault("the plan acts: " + row.name);
      row.action(row.draws);
      again(row);
    });
  }

  World& world_;
  const bool& over_;
  std::deque<Row> rows_;
};

}  // namespace rq::sim
