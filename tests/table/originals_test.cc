// The seeds that follow jobs by their original IDs.
#include "sim/originals/runner.h"
#include "tests/support/regressions.h"

namespace rq::sim {
namespace {

TEST(Originals, EveryRegressionStaysFixed) { expect_regressions_fixed("sim/originals/regressions", &originals::run_seed); }

}  // namespace
}  // namespace rq::sim
