// The bystander simulation: one ordinary workload runs alone, and again beside troubles that should not concern it.
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim::bystanders {

// The failure is the first objection of an oracle, and the report has the others.
RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::bystanders
