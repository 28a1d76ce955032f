// What the clients do, and when. The troubles begin, reach their peak, last for longer than `doctor`'s grace, and end. The
// ordinary workload is dense for a while from the peak and from the end, and sparse otherwise, which keeps a seed cheap.
#pragma once

#include <vector>

#include "sim/bystanders/traffic.h"

namespace rq::sim::bystanders {

struct Period {
  Number from, until, every;
};
std::vector<Period> eager_spells_of(const Plan& plan);  // One more producer then sends as fast as it is answered.
std::vector<Period> periods_of(const Plan& plan);

void publish_ordinary(Traffic& traffic, const Plan& plan);
void schedule_ordinary(Traffic& traffic, const Plan& plan);
void schedule_troubles(Traffic& traffic, const Plan& plan);

}  // namespace rq::sim::bystanders
