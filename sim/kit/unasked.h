// The rule that every simulated producer holds its server to. Libraries match frames to their commands in order, and go-nsq
// panics at an error while it has no publish outstanding.
//
//  UA1 No program sends a producer a response or an error that it did not ask for, apart from heartbeats.
#pragma once

#include <string>

#include "sim/kit/nsq_wire.h"

namespace rq::sim {

inline std::string unasked_failure(const Frame& frame) {
  return "UA1: a producer got a frame that it did not ask for: " + frame.payload;
}

}  // namespace rq::sim
