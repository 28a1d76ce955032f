// A Broker without node.discovery_urls joins the healed cluster while the workers of a Channel are away. It takes jobs, another
// Channel finishes them, and its short bootstrap window passes many times. Meanwhile it loses power, and discoveries die or are
// cut off from it. It may have credentials but no registry token, and the Channel's only owner may stay down for hours.
//
//  N1 The workers return, and get every job that the new Broker has acknowledged.
//  N2 It says that it keeps jobs for an absent owner's Channel, and frees them once it knows that the Channel is gone.
//  N3 If it can trust discovery, it delivers nothing from a Channel that the other owner has paused.
#pragma once

#include <memory>

#include "sim/cluster/members.h"

namespace rq::sim::cluster {

std::unique_ptr<BrokerProcess> add_newcomer(Stage& stage, Members& members);

}  // namespace rq::sim::cluster
