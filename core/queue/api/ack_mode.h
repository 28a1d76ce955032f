// When a publish is acknowledged: the values of queue.publish_ack_mode.
#pragma once

#include <cstdint>

namespace rq::queue {

enum class AckMode : std::uint8_t { durable, write_ack, nsq_relaxed };

}  // namespace rq::queue
