// Rotates the registry token as a changed Secret does: each Broker and each discovery gets the new file at a time of its own.
// A rotation is no disturbance, so every other oracle holds while it runs.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

class TokenRotation {
 public:
  static constexpr std::int64_t kSkewMs = 30'000;

  TokenRotation(Stage& stage, Members& members) : stage_(stage), members_(members) {}

  void begin(Random& draws);  // does nothing while the previous rotation may be under way, or a program is down

 private:
  struct File {
    SimDisk* disk;
    std::string path;
    Instant due;
  };
  bool anyone_restarted_since(Instant since) const;
  void deliver();

  Stage& stage_;
  Members& members_;
  std::vector<File> pending_;
  std::uint64_t generation_ = 0;
  Instant began_{}, ended_{};
};

}  // namespace rq::sim::cluster
