#include <gtest/gtest.h>

#include "sim/bystanders/runner.h"
#include "tests/support/regressions.h"

namespace rq::sim {

TEST(Bystanders, EveryRegressionStaysFixed) { expect_regressions_fixed("sim/bystanders/regressions", &bystanders::run_seed); }

}  // namespace rq::sim
