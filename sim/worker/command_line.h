// The flags of `rustqueuectl consume` as settings of sim/kit/drawn.h.
#pragma once

#include <string>
#include <vector>

#include "core/ctl/common/command.h"

namespace rq::sim::worker {

std::vector<std::string> flags();
void note_flags(const ctl::Command& command);  // those that a user would have to give for it

}  // namespace rq::sim::worker
