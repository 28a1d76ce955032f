// The limits that depend on the largest message, on the largest batch and on the feature level.
//
//  I1 A limit that nobody has set follows them upwards. Every valid configuration therefore keeps its values.
//  I2 The feature level never follows, because a directory cannot return to a lower one.
#pragma once

#include <cstdint>
#include <string>

#include "core/config/config.h"

namespace rq::broker {

inline constexpr std::uint64_t kRecordBytesMax = 167'772'160, kRecordBytesMaxLevel1 = 75'497'472;  // by feature level

std::uint64_t largest_record_bytes(const Config& config);
std::uint64_t least_delivery_bytes(const Config& config);  // for limits.connection_delivery_inflight_bytes
std::uint64_t least_segment_bytes(const Config& config);   // for storage.max_segment_bytes
std::uint64_t least_frame_bytes(const Config& config);     // for websocket.frame_inflight_bytes

void raise_unset_sizes(Config& config);

// validate() reports one rule at a time. If several keys are too low, this names them all with their least values, as the end
// of its sentence. Otherwise it is empty.
std::string size_advice(const Config& config);

}  // namespace rq::broker
