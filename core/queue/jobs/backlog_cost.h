// What the unfinished messages of a Topic cost: how long they have waited, and the disk that they keep from collection. Each
// figure takes a bounded number of searches per Channel and reads nothing.
#pragma once

#include "core/queue/api/stats.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

// Adds the waiting times and the retained bytes to statistics that have their deferred counts.
void measure_backlog(Topic& topic, TopicStats& stats, Now now);

}  // namespace rq::queue
