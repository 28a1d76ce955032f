// Commands and environment of rustqueue-operator.
#pragma once

#include <string>
#include <variant>

#include "core/operator/operator.h"

namespace rq::service {

struct OperatorLine {
  bool definitions = false, all = false;  // print those of the custom resources instead of running
  bool apply = false;                     // or give them to the cluster
  std::string into;                       // or write them there, one file each
  std::string address = "127.0.0.1:8080", loopback_reason;
  std::string name_space, identity;
  std::string kubeconfig, context;
  bool cluster_read = true;
  std::string log_format = "json";
};

// The commands, or the exit status of a process that has said all it was asked to.
std::variant<OperatorLine, int> parse_operator_line(int argc, char** argv);
// The caller adds the token seed, and an identity if the command line names none.
op::Options operator_options(const OperatorLine& line, kube::Config api);

}  // namespace rq::service
