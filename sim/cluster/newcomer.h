// A Broker without node.discovery_urls joins the healed cluster while the workers of a Channel are away. It takes jobs, another
// Channel finishes them, and its short bootstrap window passes many times. Meanwhile it loses power, and discoveries die or are
// cut off from it.
//
//  N1 The workers return, and get every job that the new Broker has acknowledged.
#pragma once

#include <memory>

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

std::unique_ptr<BrokerProcess> add_newcomer(Stage& stage, Members& members);

}  // namespace rq::sim::cluster
