// Turns the flags of the commands for Topics, Channels and messages from text into values. Each function returns what is wrong
// with a value, or an empty text.
#pragma once

#include <string>
#include <vector>

#include "services/rustqueuectl/usage.h"

namespace rq::service {

// Fills in what the environment says about the cluster, unless a flag has named one.
std::string take_environment(CtlWords& words);
std::string take_cluster_options(const CtlWords& words, ctl::Command& command);  // --brokers and --lookup
std::string take_queue_options(const CtlWords& words, bool terminal, ctl::Command& command);

// The command line as a shell takes it, without --up-to.
std::string invocation_of(const std::string& program, const std::vector<std::string>& arguments);

}  // namespace rq::service
