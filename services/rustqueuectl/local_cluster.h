// The cluster on this machine's default ports, which is what somebody without a kubeconfig most likely means.
#pragma once

#include <string>
#include <vector>

namespace rq::service {

// The flag and its value that name it: discovery if that listens, and otherwise a Broker. Empty if neither does.
std::vector<std::string> local_cluster_flags();

}  // namespace rq::service
