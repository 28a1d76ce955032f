// What `channel rewind` and `channel create --from` tell the user before and after the change. Pure.
//
//  I1 Every Broker gets the same absolute time, and so does the command that resumes.
//  I2 `channel create --from` never rewinds a Channel that exists, and a resumed command leaves out the Brokers that are done.
//     Either would deliver messages again that nobody asked for.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "core/ctl/common/holding.h"

namespace rq::ctl {

// The Unix time in milliseconds, or 0 for the oldest message.
std::int64_t resolve(const Since& since, WallTime now);
std::string since_text(std::int64_t since_ms);  // as --to takes it

// Whether the command moves the Channel back on this Broker, or creates it there in the past.
bool rewinds_on(const Command& command, const Holding& holding);

// Of the Brokers whose `rewound` is set: the count to confirm, and the warnings, each on its own line.
std::string rewind_impact(const Command& command, std::int64_t since_ms, std::span<const Holding> holdings);

std::string rewind_resume(const Command& command, std::int64_t since_ms, std::string_view broker);

// Empty unless some Broker would refuse the rewind for its size limit.
std::string rewind_objection(const Command& command, std::span<const Holding> holdings);

}  // namespace rq::ctl
