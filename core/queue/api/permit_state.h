// What a simulation needs to judge a move at one instant, on all Brokers at once.
#pragma once

#include <string_view>

#include "core/queue/api/engine.h"

namespace rq::queue {

struct PermitState {
  bool hears_discovery = false;  // or is still waiting for its first answer at that time
  bool may_deliver = false;
};
PermitState permit_state(Engine& engine, std::string_view topic, std::string_view channel, Instant at);

}  // namespace rq::queue
