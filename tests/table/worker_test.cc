#include <gtest/gtest.h>

#include "sim/worker/runner.h"
#include "tests/support/regressions.h"

namespace rq::sim {

TEST(Worker, EveryRegressionStaysFixed) { expect_regressions_fixed("sim/worker/regressions", &worker::run_seed); }

}  // namespace rq::sim
