#include <gtest/gtest.h>

#include "sim/gaps/runner.h"
#include "tests/support/regressions.h"

namespace rq::sim {

TEST(Gaps, EveryRegressionStaysFixed) { expect_regressions_fixed("sim/gaps/regressions", &gaps::run_seed); }

}  // namespace rq::sim
