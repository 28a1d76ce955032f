// The configuration of `rustqueued --dev`, a Broker for an application's tests whose messages end with its process.
//
//  I1 It differs from another Broker only in the defaults of throwaway.cc.
//  I2 It touches no other data, and no consumer finds it through a lookup service: a setting that asks for either is refused.
#pragma once

#include <optional>
#include <string>

#include "core/config/config.h"

namespace rq::broker {

// Changes the keys that nobody has set, or says which setting is in the way. The caller provides storage.data_path.
std::optional<std::string> make_throwaway(Config& config);

}  // namespace rq::broker
