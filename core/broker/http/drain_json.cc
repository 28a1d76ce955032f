#include "core/broker/http/drain_json.h"

#include <algorithm>
#include <map>

#include "core/broker/stats/queue_totals.h"
#include "core/wire/tables.h"

namespace rq::broker {
namespace {

using wire::Holding;

std::vector<Holding> largest_of(std::vector<Holding> all) {
  constexpr std::size_t kNamedMax = 5;
  const auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(all.size(), kNamedMax));
  std::partial_sort(all.begin(), end, all.end(), [](const Holding& a, const Holding& b) { return a.messages > b.messages; });
  all.erase(end, all.end());
  return all;
}

// What keeps a draining Broker from being empty. The Channel whose message is due last keeps it longest, however small it is.
std::vector<Holding> holding_of(const std::vector<queue::TopicStats>& topics, std::optional<std::int64_t> last_due_ms) {
  std::vector<Holding> all;
  std::optional<Holding> last;
  for (const queue::TopicStats& topic : topics) {
    const std::size_t before = all.size();
    for (const queue::ChannelStats& one : topic.channels) {
      const auto deferred = one.deferred_counted ? std::optional(one.deferred_count) : std::nullopt;
      if (one.depth == 0) continue;
      all.push_back({topic.name, one.name, one.depth, {}, deferred, one.client_count, one.paused || topic.paused});
      if (last_due_ms && one.last_due_ms == last_due_ms) last = all.back();
    }
    const std::uint64_t needed = topic.message_count - topic.replay_only_count;
    if (all.size() == before && needed > 0)
      all.push_back({topic.name, {}, topic.channels.empty() ? topic.unrouted_depth : needed, topic.channels.size()});
  }
  all = largest_of(std::move(all));
  const auto is_last = [&](const Holding& one) { return one.topic == last->topic && one.channel == last->channel; };
  if (last && std::ranges::none_of(all, is_last)) all.back() = std::move(*last);
  return all;
}

// What keeps a frozen Broker from being quiesced.
std::vector<Holding> holders_of(const std::vector<queue::TopicStats>& topics, const std::vector<ClientRow>& clients) {
  constexpr std::size_t kClientIdBytesMax = 128;  // a client chooses it, and readers bound the whole answer
  std::map<queue::ConsumerId, const ClientRow*> busy;
  for (const ClientRow& client : clients)
    if (client.in_flight_count > 0) busy[client.consumer] = &client;
  std::vector<Holding> all;
  for (const queue::TopicStats& topic : topics)
    for (const queue::ChannelStats& channel : topic.channels)
      for (const queue::ConsumerId consumer : channel.consumers)
        if (const auto at = busy.find(consumer); at != busy.end())
          all.push_back({.topic = topic.name,
                         .channel = channel.name,
                         .messages = at->second->in_flight_count,
                         .client_id = at->second->client_id.size() <= kClientIdBytesMax ? at->second->client_id : "",
                         .remote_address = at->second->remote_address});
  return largest_of(std::move(all));
}

}  // namespace

// Quiesced also waits for every FIN and REQ to be durable: until then a message has its slot.
std::string drain_json(const NodeView& node, const std::vector<queue::TopicStats>& topics,
                       const std::vector<ClientRow>& clients) {
  const QueueTotals sums = totals_of(topics);
  const std::uint64_t publish_bytes = node.publish_bytes_in_flight, delivery_bytes = node.engine.metrics().delivery_bytes;
  const bool no_bytes = publish_bytes == 0 && delivery_bytes == 0;
  const bool settled = sums.in_flight == 0 && node.engine.metrics().in_flight_messages == 0;
  const bool empty = !sums.any() && no_bytes;
  wire::DrainState state{
      .draining = !node.gates.accepting(),
      .drained = empty,
      .quiesced = !node.gates.accepting() && !node.gates.delivering() && settled && no_bytes && node.engine.ready_for_a_copy(),
      .frozen = !node.gates.delivering(),
      .empty = empty,
      .stored_messages = sums.messages,
      .depth = sums.depth,
      .in_flight = sums.in_flight,
      .publish_inflight_bytes = publish_bytes,
      .delivery_inflight_bytes = delivery_bytes,
      .stalled_seconds = node.vitals.stalled_seconds,
      .replay_only_messages = sums.replay_only};
  for (const queue::TopicStats& topic : topics)
    for (const queue::ChannelStats& channel : topic.channels)
      state.last_due_at_ms = std::max(state.last_due_at_ms, channel.last_due_ms);
  if (state.draining) state.holding = holding_of(topics, state.last_due_at_ms);
  if (*state.frozen) state.in_flight_at = holders_of(topics, clients);
  return wire::json_of(state);
}

}  // namespace rq::broker
