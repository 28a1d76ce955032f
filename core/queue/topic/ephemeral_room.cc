#include "core/queue/topic/ephemeral_room.h"

#include <algorithm>

#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {

constexpr std::uint64_t kDeferredRoom = 10'000;

std::uint64_t free_rdy(const Shared& shared, ChannelLane& lane) {
  if (!lane.topic().delivers(lane)) return 0;
  std::uint64_t sum = 0;
  for (const ConsumerId id : lane.consumers) sum += shared.consumers.find(id)->free_rdy();
  return sum;
}

}  // namespace

std::uint64_t ephemeral_room(const Shared& shared, ChannelLane& lane, const Publish& request, Position first, Now now) {
  const Topic& topic = lane.topic();
  Channel& channel = lane.channel();
  const std::uint64_t count = request.bodies.size(), depth = channel.depth_to(*topic.log(), first - 1);
  const std::uint64_t deferred_max = std::max(shared.options.ephemeral_queue_messages, kDeferredRoom);
  std::uint64_t most = request.delay_ms > 0 ? deferred_max : shared.options.ephemeral_queue_messages;
  if (depth + count <= most) return count;
  // nsqd gives a Channel with an ordinary name a queue on disk. Here only the node's budget bounds it.
  if (!lane.ephemeral() && shared.options.ephemeral_channels_consume) return count;
  channel.wake_requeued(now);
  most += channel.in_flight_count() + channel.requeued_future_count(now);
  if (request.delay_ms == 0)
    most += free_rdy(shared, lane) + std::min(deferred_max, topic.deferred.count_after(channel.ack_floor(), now).messages);
  if (channel.ack_floor() < lane.inherited.through) most += lane.inherited.messages;
  return std::min(count, most - std::min(most, depth));
}

}  // namespace rq::queue
