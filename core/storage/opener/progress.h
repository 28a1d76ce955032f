// How the machines of the opener and of salvage say what comes after one of their steps.
#pragma once

#include <cstdint>

namespace rq::storage {

enum class Progress : std::uint8_t {
  wait,    // A call is in flight, and the machine goes on when it completes.
  next,    // The step is complete.
  refuse,  // The machine goes no further, and has recorded why.
};

}  // namespace rq::storage
