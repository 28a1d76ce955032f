// What happens to a site: at the pauses of its plan, or as a long walk.
//
// A walk is a row of storms, each with its own kinds of events, its own pace and its own API server. Under events without end a
// cluster would only ever wait for a preflight, so after some storms everything heals and the next one meets a rollout.
#pragma once

#include <cstdint>

#include "sim/operator/traffic.h"

namespace rq::sim::ops {

void schedule_events(Site& site, Traffic& traffic);
// Runs the world until plan.walk events have changed something, or until a finding.
void walk(Site& site, Traffic& traffic);

}  // namespace rq::sim::ops
