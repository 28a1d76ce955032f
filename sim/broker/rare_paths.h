// Some seeds take one rare path of storage every time, or have the workload and the faults that lead to it.
#pragma once

#include <string_view>
#include <vector>

#include "sim/broker/swarm.h"

namespace rq::sim {

std::int64_t rare_path_count();         // Swarm::forced counts them from 1.
bool is_rehearsed(const Swarm& swarm);  // Its path gets a rehearsed power loss between any two syncs.
void lean_to_rare_path(Swarm& swarm);
std::vector<std::string_view> forced_sites(const Swarm& swarm);  // of io::buggify()

}  // namespace rq::sim
