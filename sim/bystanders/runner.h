// The bystander simulation: one ordinary workload runs alone, and again beside troubles that should not concern it.
//
//  BY1 (timing) Healthy messages keep nine tenths of their rate, and take at most a second longer than alone.
//  BY2 Healthy messages are accepted. No message is lost, a finished one comes again only through a restart, and a dead letter
//      has had its deliveries.
//  BY3 `doctor` names each lasting trouble, and blames nothing else.
//  BY4 The letters of several Topics take turns beyond the floor, borrow one segment, and give it back.
//  BY5 Once the trouble is over, `doctor` falls silent, the space returns, and a drain ends.
//  BY6 The Broker runs, answers each request, keeps its clients, and leaves nothing behind.
#pragma once

#include <cstdint>

#include "sim/kit/run.h"

namespace rq::sim::bystanders {

// The failure is the first objection of an oracle, and the report has the others.
RunResult run_seed(std::uint64_t seed, const RunOptions& options = {});

}  // namespace rq::sim::bystanders
