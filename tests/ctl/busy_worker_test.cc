// `doctor` beside a `consume` that works through an old backlog.
#include "tests/ctl/worker.h"

namespace rq::ctl::test {
namespace {

TEST_F(Consuming, DoctorFindsNoFaultInABusyWorker) {
  for (std::size_t i = 0; i < 2; ++i) publish(*brokers[i], "jobs", 1'000);
  publish(*brokers[2], "jobs", 1);  // This owner soon has nothing for the places that it is offered.
  must("channel create jobs c");
  world.run_for(70 * kSecond);
  for (const std::string parallel : {"1", "4"}) {
    for (const std::int64_t seconds : {1, 8, 50}) {
      run_ns = seconds * kSecond;
      meanwhile = [&](sim::ProgramProcess& worker, const Result&) {
        for (int i = 0; i < 30; ++i)
          EXPECT_EQ(lines_of(must("doctor")), 1u) << parallel << " places, " << seconds << " s: " << run("doctor").out;
        interrupt(worker);
      };
      must("consume jobs c --parallel " + parallel + " -- work");
    }
  }
}

}  // namespace
}  // namespace rq::ctl::test
