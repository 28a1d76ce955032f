// What is wrong with a specification beyond what its schema refuses.
#pragma once

#include <cstdint>
#include <string>

#include "core/operator/schema/spec.h"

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

// Why the Service NAME-external would admit anybody; empty: it would not. A queue from 0.16.0 can have such a Service, so
// this is no part of defect_of(): the operator refuses to create or change one, but goes on with a queue that already runs.
std::string defect_of_proxy_service(const Spec& spec);
// Without NetworkPolicies, only a load balancer enforces them.
bool has_proxy_ranges(const Spec& spec);

// Raises what the level and the size of messages need: the level to the floor, the memory for deliveries to one message at least.
void adjust(Spec& spec, std::int64_t floor);

// Why Services or Pods cannot be named after this RustQueue; empty: they can.
std::string defect_of_name(std::string_view queue);

// Why a new volume of this size could never take a message; empty: it can. Some provisioners give more than is requested, so
// this is asked only before the first PVC exists.
std::string defect_of_reserve(const Spec& spec);

}  // namespace rq::op
