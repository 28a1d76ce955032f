// `check-topics`, which needs no cluster. It uses the Broker's own parser, so it refuses what a Broker would.
#pragma once

#include "services/rustqueuectl/command_line.h"

namespace rq::service {

int check_topics(const TopicsCheck& asked);  // prints the verdict, and returns the exit status

}  // namespace rq::service
