// A terminal in the cluster, in which the real rustqueuectl runs against all Brokers and proxies.
#pragma once

#include <string>

#include "core/ctl/ctl.h"
#include "sim/cluster/members.h"

namespace rq::sim::cluster {

class Shell {
 public:
  Shell(Stage& stage, Members& members, std::string_view name);
  Shell(const Shell&) = delete;

  kube::Json run(ctl::Action action, const std::string& topic = {}, const std::string& channel = {});  // with `-o json`

 private:
  Stage& stage_;
  Members& members_;
  ctl::Command command_;
  std::string output_;
  ProgramProcess process_;
};

}  // namespace rq::sim::cluster
