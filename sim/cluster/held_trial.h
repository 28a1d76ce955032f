// The trial of the diagnosis (diagnosis_trial.h) in the cluster simulation. It begins once the seed's other faults have healed.
#pragma once

#include "sim/cluster/held_fault.h"
#include "sim/cluster/members.h"
#include "sim/cluster/security.h"

namespace rq::sim::cluster {

bool can_hold(const Plan& plan, Held fault);  // The cluster has what the fault needs.

void hold_fault(Stage& stage, Members& members, Security& security);

}  // namespace rq::sim::cluster
