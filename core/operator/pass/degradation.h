// What is wrong with the Brokers whatever the phase is. It sets the condition Degraded and a metric, and holds up no step.
//
//  I1 All of it follows from the objects and the answers of one pass, because the operator may have died with the same Node.
//  I2 A start that the operator has asked for excuses only its own Broker, and not for long.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/operator/objects/report.h"
#include "core/operator/pass/placement.h"

namespace rq::op {

// The Broker that the current rollout has replaced, until it is ready; empty: there is none.
std::string replaced_broker(const Observation& seen);
// A rollout or a scale-up is starting this Broker, and nothing has gone wrong yet (I2).
bool starts_as_planned(const Observation& seen, const Placement& placement, std::uint32_t ordinal);

// For each of the first `brokers` that has ever run, whether it is down.
std::map<std::string, bool> down_brokers(const Observation& seen, const Placement& placement, std::int64_t brokers);
// The Brokers that report disk pressure or a stalled disk, outside a drain and a planned start.
std::optional<Stall> disk_trouble(const Observation& seen, const Placement& placement, std::int64_t brokers);
// Its disk is all that keeps this Broker from being ready, if anything does.
bool is_up_but_for_its_disk(const Observation& seen, const Pod& pod);
// `maintained`: that Broker may be away.
std::optional<Stall> degradation_of(const Observation& seen, const Placement& placement, std::int64_t brokers,
                                    std::string_view maintained);

}  // namespace rq::op
