// The real `rustqueuectl consume --post` with a low --rate, and an endpoint that accepts every job.
#pragma once

#include <string>

#include "core/ctl/ctl.h"
#include "sim/cluster/members.h"

namespace rq::sim::cluster {

class PacedWorker {
 public:
  PacedWorker(Stage& stage, Members& members, const std::string& topic, const std::string& channel, Random& draws);
  ~PacedWorker();
  PacedWorker(const PacedWorker&) = delete;

 private:
  ctl::Command command_;
  WebServer endpoint_;
  ProgramProcess process_;
};

}  // namespace rq::sim::cluster
