// Only one Console may manage a queue. In a rolling update the new Pod becomes ready first, so that an image which does not
// start replaces nothing. The new Console then only observes until the Pod that it replaces has ended.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "core/kube/json.h"

namespace rq::console {

// The name of another Pod among the Console's `pods` that may still manage the queue; empty: there is none.
std::string predecessor_of(std::string_view own, const std::vector<kube::Json>& pods, WallTime now);

}  // namespace rq::console
