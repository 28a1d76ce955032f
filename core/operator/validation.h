// What is wrong with a specification beyond what its schema refuses.
#pragma once

#include <cstdint>
#include <string>

#include "core/operator/spec.h"

namespace rq::op {

inline constexpr std::int64_t kMessageBytesMax = 104'857'600;
inline constexpr std::int64_t kMiB = 1 << 20;

// The longest publish that Brokers of this specification take: of one command with many messages.
std::int64_t batch_bytes_of(const Spec& spec);

// Of all publishes that a Broker has in memory at a time.
std::int64_t publish_bytes_of(const Spec& spec);
// What a Broker may use: its index cache, both in-flight budgets, and room for the program.
std::int64_t memory_bytes_of(const Spec& spec);
std::string memory_limit_of(const Spec& spec);  // of its container; empty: none

// The first thing, as a line that names the field, its value and what is allowed; empty: none. `floor` is the level of the data
// format that Brokers write already, which never goes down.
std::string defect_of(const Spec& spec, std::int64_t floor);
std::string defect_of_kodo(const Spec& spec);  // the part of it that the Kodo profile adds

// Raises what the level and the size of messages need: the level to the floor, the memory for deliveries to one message at least.
void adjust(Spec& spec, std::int64_t floor);

}  // namespace rq::op
