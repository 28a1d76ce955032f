// What a pass of the operator over a large settled cluster costs: operator_pass [BROKERS] [PASSES]. The requests come on top: one
// to the API server, and two to each Broker, 32 at a time.
#include <fmt/format.h>
#include <sys/resource.h>

#include <chrono>
#include <cstdlib>

#include "tests/operator/scene.h"

int main(int argc, char** argv) {
  using Clock = std::chrono::steady_clock;
  const int brokers = argc > 1 ? std::atoi(argv[1]) : 500, passes = argc > 2 ? std::atoi(argv[2]) : 100;
  rq::op::Scene scene;
  scene.nodes = brokers;
  scene.settle(10);
  const auto begin = Clock::now();
  std::size_t steps = 0;
  for (int i = 0; i < passes; ++i) steps += scene.pass().steps.size();
  const double ms = std::chrono::duration<double, std::milli>(Clock::now() - begin).count() / passes;
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  fmt::print("{} Brokers, {}: {:.1f} ms a pass, {} changes in {} passes, {} MiB at most\n", brokers, scene.phase(), ms, steps,
             passes, used.ru_maxrss >> 10);
}
