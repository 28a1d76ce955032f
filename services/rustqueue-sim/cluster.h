// The modes of rustqueue-sim that a flag selects, such as --cluster.
#pragma once

#include <cstdint>
#include <ctime>
#include <string>
#include <vector>

#include "sim/broker/plants.h"
#include "sim/cluster/runner.h"

namespace rq::service {

// --seconds counts CPU time, so a busy machine runs as many seeds as an idle one.
inline double cpu_seconds() { return static_cast<double>(std::clock()) / CLOCKS_PER_SEC; }

enum class Scene : std::uint8_t { cluster, with_operator, with_console, liveness, retention, drills };
const std::vector<sim::Plant>& plants_of(Scene scene);

struct ClusterSeeds {
  std::uint64_t first = 1, last = 1;
  std::int64_t seconds = 0;  // instead of `last`; 0: no limit
  std::string plant;         // empty: none
  bool hashes = false;
  Scene scene = Scene::cluster;
  sim::cluster::Options options;
  bool figures = false, keep_going = false;
};

// The exit status: 0 no finding, 1 a finding, 2 wrong use. Each seed that finds something says how to replay it.
int run_cluster(ClusterSeeds seeds);

}  // namespace rq::service
