#include "core/broker/drain_json.h"

#include <algorithm>
#include <map>

#include "core/base/json_writer.h"
#include "core/broker/queue_totals.h"

namespace rq::broker {
namespace {

// Messages that hold up a drain.
struct Holding {
  const queue::TopicStats* topic;
  const queue::ChannelStats* channel;  // null: no Channel has them outstanding
  const ClientRow* client;             // null: they are not those of one client
  std::uint64_t messages;
};

std::vector<Holding> largest_of(std::vector<Holding> all) {
  constexpr std::size_t kNamedMax = 5;
  const auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(all.size(), kNamedMax));
  std::partial_sort(all.begin(), end, all.end(), [](const Holding& a, const Holding& b) { return a.messages > b.messages; });
  all.erase(end, all.end());
  return all;
}

// What keeps a draining Broker from being empty.
void put_holding(JsonWriter& json, const std::vector<queue::TopicStats>& topics) {
  std::vector<Holding> all;
  for (const queue::TopicStats& topic : topics) {
    const std::size_t before = all.size();
    for (const queue::ChannelStats& channel : topic.channels)
      if (channel.depth > 0) all.push_back({&topic, &channel, nullptr, channel.depth});
    if (all.size() == before && topic.message_count > 0) all.push_back({&topic, nullptr, nullptr, topic.message_count});
  }
  json.key("holding").begin_array();
  for (const auto& [topic, channel, client, messages] : largest_of(std::move(all))) {
    json.begin_object().key("topic").value(topic->name);
    if (channel != nullptr) json.key("channel").value(channel->name);
    json.key("messages").value(messages);
    if (channel == nullptr) {
      json.key("channels").value(std::uint64_t{topic->channels.size()});
    } else {
      json.key("deferred").value(channel->deferred_count).key("consumers").value(std::uint64_t{channel->consumers.size()});
      json.key("paused").value(channel->paused || topic->paused);
    }
    json.end_object();
  }
  json.end_array();
}

// What keeps a frozen Broker from being quiesced.
void put_holders(JsonWriter& json, const std::vector<queue::TopicStats>& topics, const std::vector<ClientRow>& clients) {
  std::map<queue::ConsumerId, const ClientRow*> busy;
  for (const ClientRow& client : clients)
    if (client.in_flight_count > 0) busy[client.consumer] = &client;
  std::vector<Holding> all;
  for (const queue::TopicStats& topic : topics)
    for (const queue::ChannelStats& channel : topic.channels)
      for (const queue::ConsumerId consumer : channel.consumers)
        if (const auto at = busy.find(consumer); at != busy.end())
          all.push_back({&topic, &channel, at->second, at->second->in_flight_count});
  json.key("in_flight_at").begin_array();
  for (const auto& [topic, channel, client, messages] : largest_of(std::move(all))) {
    constexpr std::size_t kClientIdBytesMax = 128;  // a client chooses it, and readers bound the whole answer
    json.begin_object().key("topic").value(topic->name).key("channel").value(channel->name).key("messages").value(messages);
    json.key("client_id").value(client->client_id.size() <= kClientIdBytesMax ? std::string_view(client->client_id) : "");
    json.key("remote_address").value(client->remote_address).end_object();
  }
  json.end_array();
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
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("draining").value(!node.gates.accepting()).key("delivery_frozen").value(!node.gates.delivering());
  json.key("quiesced").value(!node.gates.accepting() && !node.gates.delivering() && settled && no_bytes);
  json.key("empty").value(empty).key("drained").value(empty);
  json.key("stored_messages").value(sums.messages).key("depth").value(sums.depth).key("in_flight").value(sums.in_flight);
  json.key("publish_inflight_bytes").value(publish_bytes).key("delivery_inflight_bytes").value(delivery_bytes);
  if (!node.gates.accepting()) put_holding(json, topics);
  if (!node.gates.delivering()) put_holders(json, topics, clients);
  json.end_object();
  return out;
}

}  // namespace rq::broker
