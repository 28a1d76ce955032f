// What users and accidents do to the control plane of a site. Each function returns false if it changed nothing.
#pragma once

#include "sim/operator/site.h"

namespace rq::sim::ops {

// --- users
bool ask_for_size(Site& site);  // of the volumes: the largest so far
bool change_spec(Site& site, Random& draws);
bool touch_pod(Site& site, Random& draws);
bool touch_child(Site& site, Random& draws);
bool scale(Site& site, Random& draws);

// --- accidents
void lose_node(Site& site, const std::string& node, Kubelet::Loss how, std::int64_t for_ns);
bool hurt_node(Site& site, Random& draws);
bool fill_disk(Site& site, Random& draws);
bool hurt_operator(Site& site, Random& draws);
bool kill_api(Site& site, Random& draws);
// Every call that begins before `until` ends within a second of it.
void hold_calls(Site& site, SimDisk& volume, Instant until);

}  // namespace rq::sim::ops
