#include "core/console/clients.h"

#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/diagnosis/http_flow.h"
#include "core/diagnosis/nsq_flow.h"
#include "core/wire/http_workers.h"

namespace rq::console {
namespace {

using Fault = diagnosis::Flow::Fault;

constexpr auto kOptional = JsonObject::Need::optional;

struct Client {
  std::string client_id, hostname, remote_address, user_agent, protocol;
  std::uint64_t in_flight = 0, ready = 0, messages = 0, finished = 0, requeued = 0, connected_s = 0;
  std::uint64_t finished_s = 0, unanswered_seconds = 0;
  std::string_view broker;
};

void add_members(JsonObject& object, Client& out) {
  object.add("client_id", out.client_id, kOptional);
  object.add("hostname", out.hostname, kOptional);
  object.add("remote_address", out.remote_address, kOptional);
  object.add("user_agent", out.user_agent, kOptional);
  object.add("version", out.protocol, kOptional);
  object.add("in_flight_count", out.in_flight, kOptional);
  object.add("ready_count", out.ready, kOptional);
  object.add("message_count", out.messages, kOptional);
  object.add("finish_count", out.finished, kOptional);
  object.add("requeue_count", out.requeued, kOptional);
  object.add("connect_ts", out.connected_s, kOptional);
  object.add("last_finish_ts", out.finished_s, kOptional);
  object.add("unanswered_seconds", out.unanswered_seconds, kOptional);
}

// Of a Channel, since its Broker started.
struct Outcomes {
  std::uint64_t finished = 0, requeued = 0, timed_out = 0, dead_letters = 0;
};

void add_members(JsonObject& object, Outcomes& out) {
  object.add("finished", out.finished, kOptional);
  object.add("requeued", out.requeued, kOptional);
  object.add("timed_out", out.timed_out, kOptional);
  object.add("dead_letters", out.dead_letters, kOptional);
}

struct Holding {
  std::string name;
  std::uint64_t depth = 0;  // without the messages that are in flight or deferred
  wire::ChannelCounts counts;
  Outcomes outcomes;
  std::vector<Client> clients;
};

void add_members(JsonObject& object, Holding& out) {
  object.add("channel_name", out.name);
  object.add("depth", out.depth, kOptional);
  object.add("in_flight_count", out.counts.in_flight_count, kOptional);
  object.add("deferred_count", out.counts.deferred_count, kOptional);
  object.add("timeouts_since_finish", out.counts.timeouts_since_finish, kOptional);
  object.add("requeues_since_finish", out.counts.requeues_since_finish, kOptional);
  object.add("requeuing_seconds", out.counts.requeuing_seconds, kOptional);
  object.add("unready_seconds", out.counts.unready_seconds, kOptional);
  object.add("http_clients", out.counts.http_clients, kOptional);
  object.add("last_receive_seconds", out.counts.last_receive_seconds, kOptional);
  object.add("rate_per_hour", out.counts.rate_per_hour, kOptional);
  object.add("ready_seconds", out.counts.ready_seconds, kOptional);
  object.add("last_finish_seconds", out.counts.last_finish_seconds, kOptional);
  object.add("lost_consumers", out.counts.lost_consumers, kOptional);
  object.add("first_lost_seconds", out.counts.first_lost_seconds, kOptional);
  object.add("last_lost_seconds", out.counts.last_lost_seconds, kOptional);
  object.add("oldest_lease_seconds", out.counts.oldest_lease_seconds, kOptional);
  object.add("last_lease_seconds", out.counts.last_lease_seconds, kOptional);
  object.add("expiry_rounds", out.counts.expiry_rounds, kOptional);
  object.add("first_expiry_seconds", out.counts.first_expiry_seconds, kOptional);
  object.add("last_expiry_seconds", out.counts.last_expiry_seconds, kOptional);
  object.add("paused", out.counts.paused, kOptional);
  object.add("blocked_by_ack_window", out.counts.blocked_by_ack_window, kOptional);
  object.add("outcomes", out.outcomes, kOptional);
  object.add("clients", out.clients, kOptional);
}

struct Stored {
  std::string name;
  std::uint64_t depth = 0;  // what no Channel holds, as while the Topic is paused
  bool paused = false;
  std::vector<Holding> channels;
};

void add_members(JsonObject& object, Stored& out) {
  object.add("topic_name", out.name);
  object.add("depth", out.depth, kOptional);
  object.add("paused", out.paused, kOptional);
  object.add("channels", out.channels);
}

struct Owner {
  std::string_view broker;
  std::string error;
  std::uint64_t waiting = 0, in_flight = 0, deferred = 0, clients = 0;
  std::uint64_t connections = 0;  // the clients that are not rows of HTTP workers
  wire::ChannelCounts counts;
  bool paused = false, topic_paused = false, any_room = false;
  std::string_view why = "unknown";
  std::optional<Outcomes> outcomes;

  diagnosis::Share share() const { return {broker, &counts, paused}; }
};

// Adds what only the clients' rows say.
wire::ChannelCounts counts_of(const Holding& channel) {
  wire::ChannelCounts out = channel.counts;
  out.client_count = channel.clients.size();
  for (const Client& client : channel.clients)
    out.unanswered_seconds = std::max(out.unanswered_seconds, client.unanswered_seconds);
  return out;
}

// These two say why messages wait on a Broker that is not paused.
std::string_view reason_with_nsq(const Owner& owner, const diagnosis::NsqFlow& flow) {
  if (flow.is_left_out(owner.share())) return "no_clients";
  if (flow.rate_limited() && !owner.counts.blocked_by_ack_window) return "rate_limited";
  if (flow.lacks_rdy(owner.share()) || (owner.counts.unready_seconds && owner.in_flight == 0 && !flow.works()))
    return "ready_zero";
  if (owner.counts.blocked_by_ack_window) return "ack_window";
  return owner.any_room ? "flowing" : "clients_busy";
}

std::string_view reason_with_http(const Owner& owner, const diagnosis::HttpFlow& flow) {
  // Workers whose slots are all stuck ask no Broker, so their address is not the cause.
  if (flow.is_left_out(owner.share()) && !flow.holds_long()) return "no_clients";
  if (owner.counts.blocked_by_ack_window) return "ack_window";
  if (flow.holds_nothing()) return "workers_idle";
  if (flow.holds_long()) return "leases_held";
  return owner.any_room ? "flowing" : "clients_busy";
}

// Why messages wait on this Broker.
std::string_view reason_of(const Owner& owner, const diagnosis::Flow& flow) {
  if (!owner.error.empty()) return "unknown";
  if (flow.verdict().fault == Fault::timing_out && owner.in_flight > 0 && owner.counts.timeouts_since_finish > 0)
    return "timing_out";
  if (flow.verdict().fault == Fault::expiring && owner.in_flight + owner.waiting > 0) return "leases_expire";
  if (owner.waiting + owner.in_flight + owner.deferred == 0) return "empty";
  if (owner.waiting == 0) return owner.in_flight > 0 || flow.flows() ? "flowing" : "only_deferred";
  if (owner.paused) return owner.topic_paused ? "topic_paused" : "channel_paused";
  return flow.http() ? reason_with_http(owner, *flow.http()) : reason_with_nsq(owner, *flow.nsq());
}

std::optional<Owner> read_owner(const StatsAnswer& answer, std::string_view topic_name, std::string_view channel_name,
                                std::vector<Client>& clients) {
  Owner owner;
  owner.broker = answer.broker;
  owner.error = answer.error;
  if (!owner.error.empty()) return owner;
  std::vector<Stored> topics;
  JsonObject document;
  document.add("topics", topics);
  if (const JsonDefect defect = read_json(answer.body.bytes(), document)) {
    owner.error = "its answer to /stats is no such document: " + *defect;
    return owner;
  }
  for (Stored& topic : topics) {
    for (Holding& channel : topic.channels) {
      if (topic.name != topic_name || channel.name != channel_name) continue;
      owner.waiting = channel.depth + (topic.paused ? topic.depth : 0);
      owner.in_flight = channel.counts.in_flight_count;
      owner.deferred = channel.counts.deferred_count;
      owner.clients = channel.clients.size();
      owner.outcomes = channel.outcomes;
      owner.paused = channel.counts.paused || topic.paused;
      owner.topic_paused = topic.paused;
      owner.counts = counts_of(channel);
      for (Client& client : channel.clients) {
        client.broker = answer.broker;
        if (client.protocol != wire::kHttpProtocol) ++owner.connections;
        owner.any_room = owner.any_room || client.ready > client.in_flight;
        clients.push_back(std::move(client));
      }
      return owner;
    }
  }
  return std::nullopt;
}

std::uint64_t paused_of(const std::vector<Owner>& owners) {
  return static_cast<std::uint64_t>(std::ranges::count_if(owners, &Owner::paused));
}

// A silent Broker may hold any backlog. Otherwise consumers that fail decide, then an owner that is left out, and then the
// owner with the most unfinished messages.
std::string_view reason_of_all(const std::vector<Owner>& owners, const diagnosis::Flow& flow) {
  if (owners.empty() || !std::ranges::all_of(owners, &std::string::empty, &Owner::error)) return "unknown";
  const auto some = [&](std::string_view why) { return std::ranges::count(owners, why, &Owner::why) > 0; };
  switch (flow.verdict().fault) {
    case Fault::dying:
      return "dying";
    case Fault::expiring:
      if (some("leases_expire")) return "leases_expire";
      break;
    case Fault::timing_out:
      return "timing_out";
    case Fault::unanswered:
      return "unanswered";
    case Fault::requeuing:
      return "requeuing";
    case Fault::none:
      break;
  }
  if (const std::uint64_t paused = paused_of(owners); paused > 0 && paused < owners.size()) return "partly_paused";
  if (some("no_clients") && std::ranges::max(owners, {}, &Owner::clients).clients > 0) return "owner_unread";
  const auto left_out = [&](const Owner& owner) { return owner.why == "ready_zero" && flow.nsq()->lacks_rdy(owner.share()); };
  if (std::ranges::any_of(owners, left_out)) return "owner_unready";
  const auto backlog_of = [](const Owner& owner) { return std::tuple(owner.waiting, owner.in_flight, owner.deferred); };
  return std::ranges::max_element(owners, {}, backlog_of)->why;
}

// Moves the rows of HTTP workers out of `clients`, which leaves the connections.
void take_http_rows(std::vector<Client>& clients, wire::HttpWorkers& workers) {
  const auto is_http = [](const Client& client) { return client.protocol == wire::kHttpProtocol; };
  for (const Client& row : clients) {
    if (!is_http(row)) continue;
    workers.add({row.broker, row.remote_address, row.user_agent, row.in_flight, row.finished, row.requeued, row.connected_s,
                 row.finished_s});
  }
  std::erase_if(clients, is_http);
}

void keep_busiest(std::vector<Client>& clients) {
  std::stable_sort(clients.begin(), clients.end(), [](const Client& a, const Client& b) {
    return std::tie(a.unanswered_seconds, a.in_flight) > std::tie(b.unanswered_seconds, b.in_flight);
  });
  if (clients.size() > kRowsMax) clients.erase(clients.begin() + kRowsMax, clients.end());
}

void put_client(JsonWriter& json, const Client& client) {
  json.begin_object().key("broker").value(client.broker).key("client_id").value(client.client_id);
  json.key("hostname").value(client.hostname).key("remote_address").value(client.remote_address);
  json.key("user_agent").value(client.user_agent).key("in_flight").value(client.in_flight);
  json.key("ready_count").value(client.ready).key("message_count").value(client.messages);
  json.key("finish_count").value(client.finished).key("requeue_count").value(client.requeued);
  json.key("unanswered_seconds").value(client.unanswered_seconds);
  json.key("last_finish_at_ms").or_null(client.finished_s == 0 ? std::nullopt : std::optional(client.finished_s * 1'000));
  json.key("connected_at_ms").value(client.connected_s * 1'000).end_object();
}

void put_http_workers(JsonWriter& json, const wire::HttpWorkers& workers) {
  const wire::HttpWorkers::Totals& totals = workers.totals();
  json.key("http").begin_object().key("count").value(std::uint64_t{workers.size()});
  json.key("finish_count").value(totals.finished).key("requeue_count").value(totals.requeued);
  json.key("last_finish_at_ms").or_null(totals.finished_s == 0 ? std::nullopt : std::optional(totals.finished_s * 1'000));
  json.key("workers").begin_array();
  std::vector<wire::HttpWorker> list = workers.list();
  list.resize(std::min(list.size(), kRowsMax));
  for (const wire::HttpWorker& worker : list) {
    json.begin_object()
        .key("address")
        .value(worker.host)
        .key("user_agent")
        .value(worker.user_agent)
        .key("in_flight")
        .value(worker.jobs);
    json.key("held_since_ms")
        .or_null(worker.held_since_s ? std::optional(*worker.held_since_s * 1'000) : std::nullopt)
        .end_object();
  }
  json.end_array().end_object();
}

void put_owner(JsonWriter& json, const Owner& owner, const wire::HttpWorkers& workers) {
  json.begin_object().key("broker").value(owner.broker).key("waiting").value(owner.waiting);
  json.key("in_flight").value(owner.in_flight).key("deferred").value(owner.deferred).key("paused").value(owner.paused);
  json.key("client_count").value(owner.clients).key("why").value(owner.why).key("error").text_or_null(owner.error);
  json.key("connections")
      .value(owner.connections)
      .key("http_workers")
      .value(std::uint64_t{workers.count_on(std::string(owner.broker))});
  if (const std::optional<Outcomes>& ended = owner.outcomes) {
    json.key("outcomes").begin_object().key("finished").value(ended->finished).key("requeued").value(ended->requeued);
    json.key("timed_out").value(ended->timed_out).key("dead_letters").value(ended->dead_letters).end_object();
  }
  json.end_object();
}

}  // namespace

ClientsText clients_json(std::string_view topic, std::string_view channel, std::int64_t now_ms, std::uint64_t grace_seconds,
                         const std::vector<StatsAnswer>& answers) {
  std::vector<Owner> owners;
  std::vector<Client> clients;
  wire::HttpWorkers workers;
  Owner all;
  for (const StatsAnswer& answer : answers) {
    auto owner = read_owner(answer, topic, channel, clients);
    take_http_rows(clients, workers);
    keep_busiest(clients);
    if (owner) owners.push_back(std::move(*owner));
  }
  std::vector<diagnosis::Share> shares;
  for (const Owner& owner : owners) shares.push_back(owner.share());
  const auto flow = diagnosis::Flow::of(shares, grace_seconds);
  for (Owner& owner : owners) {
    owner.why = reason_of(owner, *flow);
    all.waiting += owner.waiting;
    all.in_flight += owner.in_flight;
    all.deferred += owner.deferred;
    all.clients += owner.clients;
    all.connections += owner.connections;
  }
  ClientsText out;
  out.found = !owners.empty();
  JsonWriter json(out.json);
  json.begin_object().key("topic").value(topic).key("channel").value(channel).key("collected_at_ms").value(now_ms);
  const bool complete = std::all_of(owners.begin(), owners.end(), [](const Owner& owner) { return owner.error.empty(); });
  json.key("complete").value(complete).key("errors").begin_array();
  for (const Owner& owner : owners)
    if (!owner.error.empty()) json.value(std::string(owner.broker) + ": " + owner.error);
  json.end_array()
      .key("why")
      .value(reason_of_all(owners, *flow))
      .key("paused_owners")
      .value(paused_of(owners))
      .key("waiting")
      .value(all.waiting);
  json.key("in_flight").value(all.in_flight).key("deferred").value(all.deferred).key("client_count").value(all.clients);
  put_http_workers(json.key("connections").value(all.connections), workers);
  json.key("owners").begin_array();
  for (const Owner& owner : owners) put_owner(json, owner, workers);
  json.end_array().key("clients").begin_array();
  for (const Client& client : clients) put_client(json, client);
  json.end_array().end_object();
  return out;
}

}  // namespace rq::console
