// What users get wrong: Secrets and images that will not do, a volume that is to shrink, a Pod of their own under the name of a
// probe, a label that the operator finds its objects by. Some of them they take back.
#pragma once

#include "sim/operator/site.h"

namespace rq::sim::ops {

void prepare_blunders(Site& site);        // those Secrets and images
bool blunder(Site& site, Random& draws);  // false: nothing changed

}  // namespace rq::sim::ops
