// Figures that the Engine gives without a statistics job.
#include <algorithm>

#include "core/queue/engine_impl.h"

namespace rq::queue {
namespace {

// A snapshot looks at the few delayed messages that the tally leaves uncounted. Here they count as waiting.
void add_backlog_of(Topic& topic, wire::BacklogTotals& totals, Now now) {
  const storage::MessageLog& log = *topic.log();
  const auto add = [&](std::uint64_t depth, std::uint64_t in_flight, std::uint64_t requeued, Position floor) {
    const std::uint64_t rest = depth - std::min(depth, in_flight);
    const std::uint64_t deferred = rest == 0 ? 0 : std::min(rest, requeued + topic.deferred.count_after(floor, now).messages);
    totals.in_flight += in_flight;
    totals.deferred += deferred;
    totals.waiting += rest - deferred;
  };
  totals.stored += log.stored_after(topic.manifest->expired_through);
  for (const auto& [name, lane] : topic.lanes()) {
    if (!lane->exists()) continue;
    Channel& channel = lane->channel();
    if (!channel.wake_requeued(now)) lane->mark();
    add(channel.depth(log), channel.in_flight_count(), channel.requeued_future_count(now), channel.ack_floor());
  }
  for (const auto& [name, entry] : topic.provisional.entries()) {
    const Backlog backlog = Backlog::of_provisional(topic, entry.start, name);
    add(backlog.count_through(log.deliverable()), 0, 0, backlog.floor());
  }
  const bool routes = !topic.provisional.entries().empty() || (topic.paused() && !topic.lanes().empty());
  if (topic.manifest->unrouted_from && !routes) totals.waiting += topic.unrouted_depth();
}

}  // namespace

std::optional<wire::BacklogTotals> Engine::backlog_totals(Now now) {
  if (!impl_->shared.serving()) return std::nullopt;
  if (impl_->topics.size() + impl_->shared.lanes.size() > Snapshots::kLooksPerTurn) return std::nullopt;
  wire::BacklogTotals totals;
  for (const auto& [name, topic] : impl_->topics)
    if (topic->live()) add_backlog_of(*topic, totals, now);
  return totals;
}

Engine::Stamped Engine::stamped_after(WallTime time) const {
  Stamped out{.latest = time};
  for (const auto& [name, topic] : impl_->topics) {
    if (!topic->live() || topic->disk() == nullptr) continue;
    const WallTime latest{topic->disk()->last_timestamp_ns()};
    if (latest > time) ++out.topics;
    if (latest > out.latest) out = {out.topics, name, latest};
  }
  return out;
}

ConsumerProgress Engine::progress_of(ConsumerId id) const {
  const Consumer* consumer = impl_->shared.consumers.find(id);
  if (consumer == nullptr) return {};
  return {consumer->finished_at, consumer->unanswered_seconds(impl_->host.clock.now())};
}

}  // namespace rq::queue
