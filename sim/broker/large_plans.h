// Plans with thousands of messages of mixed sizes. Both keep the features and the kinds of fault that the seed has drawn.
#pragma once

#include "sim/broker/swarm.h"
#include "sim/kit/plan_draws.h"

namespace rq::sim {

// Seconds of dense traffic on small files, so that groups fill, the journal wraps and segments rotate while faults strike.
void make_busy(Swarm& swarm, const PlanDraws& draws);
// Hours of bursts and pauses, with the sizes, limits and periods of the product's default configuration.
void make_life(Swarm& swarm, const PlanDraws& draws);

}  // namespace rq::sim
