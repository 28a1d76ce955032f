// What an operator may write as a status, given the RustQueue that its pass read:
//
//  JS1 A rollout that has failed stays so until another rollout takes its place, whatever else is done in between.
//  JS2 One that is paused, blocked or waits for approval does not fail, and its time counts anew when it goes on.
//  JS3 The history has at most 20 operations, and none twice in a row.
//  JS4 A condition keeps its lastTransitionTime while it keeps its status and reason.
//  JS5 observedGeneration is the generation that the pass read. It stays as it is while reconciliation is paused.
#pragma once

#include <string>

#include "core/base/time.h"
#include "core/kube/json.h"

namespace rq::sim::ops {

// Empty: none. `began`: the pass, by the operator's clock.
std::string defect_of_status(const kube::Json& queue, const kube::Json& status, WallTime began);

}  // namespace rq::sim::ops
