// One NSQ connection, live feed or HTTP consumer as /stats shows it.
#pragma once

#include "core/queue/api/engine.h"
#include "core/wire/nsq_stats.h"

namespace rq::broker {

struct ClientRow : wire::StatsClient {
  queue::ConsumerId consumer = queue::ConsumerId::none;  // none: not subscribed
};

}  // namespace rq::broker
