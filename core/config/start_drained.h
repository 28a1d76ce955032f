// A drain lives in memory. A Broker that a scale-down is emptying must still take no publish after a restart, because one more
// delayed message would start its wait again.
#pragma once

#include <string>
#include <string_view>

#include "core/config/config.h"

namespace rq::broker {

// It has the name of that Broker's Pod. Older Brokers pass over variables with this prefix in silence.
inline constexpr std::string_view kLeavingVariable = "RUSTQUEUE_OPERATOR_LEAVING_BROKER";

inline bool starts_drained(const Environment& environment) {
  const auto leaving = environment.find(std::string(kLeavingVariable)), own = environment.find("POD_NAME");
  return leaving != environment.end() && own != environment.end() && leaving->second == own->second;
}

}  // namespace rq::broker
