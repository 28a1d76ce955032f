#include "core/console/clients.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <tuple>
#include <utility>

#include "core/base/json_writer.h"
#include "core/diagnosis/http_flow.h"
#include "core/diagnosis/nsq_flow.h"
#include "core/wire/http_workers.h"
#include "core/wire/tables.h"

namespace rq::console {
namespace {

using Fault = diagnosis::Flow::Fault;

struct Client : wire::StatsClient {
  std::string_view broker;
};

struct Owner {
  std::string_view broker;
  std::string error;
  std::uint64_t waiting = 0, in_flight = 0, deferred = 0, clients = 0;
  std::uint64_t connections = 0;  // the clients that are not rows of HTTP workers
  wire::ChannelCounts counts;
  bool paused = false, topic_paused = false, any_room = false;
  std::string_view why = "unknown";
  std::optional<wire::Outcomes> outcomes;

  diagnosis::Share share() const { return {broker, &counts, paused}; }
};

// Adds what only the clients' rows say.
wire::ChannelCounts counts_of(const wire::StatsChannel& channel) {
  wire::ChannelCounts out = channel;
  out.client_count = channel.clients.size();
  for (const wire::StatsClient& client : channel.clients)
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

// Empty if the workers that hold jobs give no cause for a word.
std::string_view state_of_workers(const diagnosis::Flow& flow) {
  const diagnosis::Leases leases(flow);
  if (leases.silent_jobs > 0) return "worker_silent";
  if (leases.pace != wire::Pace::usual) return leases.pace == wire::Pace::hung ? "worker_hung" : "worker_slow";
  return leases.are_first() ? "first_jobs" : "";
}

std::string_view reason_with_http(const Owner& owner, const diagnosis::HttpFlow& flow, std::string_view workers) {
  // Workers whose slots are all stuck ask no Broker, so their address is not the cause.
  if (flow.is_left_out(owner.share()) && !flow.holds_long()) return "no_clients";
  if (owner.counts.blocked_by_ack_window) return "ack_window";
  if (flow.holds_nothing()) return "workers_idle";
  if (!workers.empty()) return workers;
  return owner.any_room ? "flowing" : "clients_busy";
}

// Why messages wait on this Broker.
std::string_view reason_of(const Owner& owner, const diagnosis::Flow& flow, std::string_view workers) {
  if (!owner.error.empty()) return "unknown";
  if (flow.verdict().fault == Fault::timing_out && owner.in_flight > 0 && owner.counts.timeouts_since_finish > 0)
    return "timing_out";
  if (flow.verdict().fault == Fault::expiring && owner.in_flight + owner.waiting > 0) return "leases_expire";
  if (flow.verdict().fault == Fault::crashing && owner.in_flight + owner.waiting > 0) return "workers_crash";
  if (owner.waiting + owner.in_flight + owner.deferred == 0) return "empty";
  if (owner.waiting == 0 && owner.counts.oldest_lease_seconds && !workers.empty()) return workers;
  if (owner.waiting == 0 && (owner.in_flight > 0 || flow.flows())) return "flowing";
  if (owner.waiting == 0) return owner.counts.requeues_since_finish > 0 ? "retrying" : "only_deferred";
  if (owner.paused) return owner.topic_paused ? "topic_paused" : "channel_paused";
  if (owner.counts.limited_by == wire::kLimitedByKeys && owner.counts.blocked_keys > 0) return "key_blocked";
  const bool lacks_slots = owner.counts.limited_by == wire::kLimitedByRunning || owner.counts.limited_by == wire::kLimitedByKeys;
  if (lacks_slots && workers.starts_with("worker_")) return workers;
  if (const std::string& limit = owner.counts.limited_by; !limit.empty())
    return limit == wire::kLimitedByRate      ? "limited_by_rate"
           : limit == wire::kLimitedByKeyRate ? "limited_by_rate_per_key"
           : limit == wire::kLimitedByMove    ? "limited_by_move"
           : limit == wire::kLimitedByKeys    ? "limited_by_max_running_per_key"
                                              : "limited_by_max_running";
  return flow.http() ? reason_with_http(owner, *flow.http(), workers) : reason_with_nsq(owner, *flow.nsq());
}

std::optional<Owner> read_owner(const StatsAnswer& answer, std::string_view topic_name, std::string_view channel_name,
                                std::vector<Client>& clients, wire::HttpWorkers& workers) {
  Owner owner;
  owner.broker = answer.broker;
  owner.error = answer.error;
  if (!owner.error.empty()) return owner;
  auto stats = wire::read_nsq_stats(answer.body.bytes());
  if (!stats) {
    owner.error = "its answer to /stats is no such document: " + stats.error();
    return owner;
  }
  for (wire::StatsTopic& topic : stats->topics) {
    for (wire::StatsChannel& channel : topic.channels) {
      if (topic.name != topic_name || channel.name != channel_name) continue;
      owner.waiting = channel.waiting_depth + (topic.paused ? topic.depth : 0);
      owner.in_flight = channel.in_flight_count;
      owner.deferred = channel.deferred_count;
      owner.clients = channel.clients.size();
      owner.outcomes = channel.outcomes;
      owner.paused = channel.paused || topic.paused;
      owner.topic_paused = topic.paused;
      owner.counts = counts_of(channel);
      workers.add(answer.broker, channel);
      for (wire::StatsClient& client : channel.clients) {
        owner.any_room = owner.any_room || client.ready_count > client.in_flight_count;
        if (client.is_http()) continue;
        ++owner.connections;
        clients.push_back({std::move(client), answer.broker});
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
    case Fault::crashing:
      return "workers_crash";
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

void keep_busiest(std::vector<Client>& clients) {
  std::stable_sort(clients.begin(), clients.end(), [](const Client& a, const Client& b) {
    return std::tie(a.unanswered_seconds, a.in_flight_count) > std::tie(b.unanswered_seconds, b.in_flight_count);
  });
  if (clients.size() > kRowsMax) clients.erase(clients.begin() + kRowsMax, clients.end());
}

std::uint64_t ms_of(std::int64_t unix_seconds) { return static_cast<std::uint64_t>(unix_seconds) * 1'000; }

void put_client(JsonWriter& json, const Client& client) {
  json.begin_object().key("broker").value(client.broker).key("client_id").value(client.client_id);
  json.key("hostname").value(client.hostname).key("remote_address").value(client.remote_address);
  json.key("user_agent").value(client.user_agent).key("in_flight").value(client.in_flight_count);
  json.key("ready_count").value(client.ready_count).key("message_count").value(client.message_count);
  json.key("finish_count").value(client.finish_count).key("requeue_count").value(client.requeue_count);
  json.key("unanswered_seconds").value(client.unanswered_seconds);
  json.key("last_finish_at_ms").or_null(client.last_finish_ts ? std::optional(ms_of(*client.last_finish_ts)) : std::nullopt);
  json.key("connected_at_ms").value(ms_of(client.connect_ts)).end_object();
}

void put_http_workers(JsonWriter& json, const wire::HttpWorkers& workers) {
  const wire::HttpWorkers::Totals& totals = workers.totals();
  json.key("http").begin_object().key("count").value(std::uint64_t{workers.size()}).key("exact").value(workers.is_exact());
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
        .value(worker.jobs)
        .key("state")
        .value(name_of(worker.state));
    json.key("heard_at_ms").or_null(worker.heard_at_ms);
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
  if (owner.outcomes) wire::put_value(json.key("outcomes"), *owner.outcomes);
  json.end_object();
}

}  // namespace

ClientsText clients_json(std::string_view topic, std::string_view channel, std::int64_t now_ms, std::uint64_t grace_seconds,
                         const std::vector<StatsAnswer>& answers) {
  std::vector<Owner> owners;
  std::vector<Client> clients;
  wire::HttpWorkers workers(grace_seconds);
  Owner all;
  for (const StatsAnswer& answer : answers) {
    auto owner = read_owner(answer, topic, channel, clients, workers);
    keep_busiest(clients);
    if (owner) owners.push_back(std::move(*owner));
  }
  std::vector<diagnosis::Share> shares;
  for (const Owner& owner : owners) shares.push_back(owner.share());
  const auto flow = diagnosis::Flow::of(shares, grace_seconds);
  const std::string_view of_workers = state_of_workers(*flow);
  for (Owner& owner : owners) {
    owner.why = reason_of(owner, *flow, of_workers);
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
  // A reader may know that the silent Brokers never had the Channel.
  std::vector<Owner> responding;
  std::ranges::copy_if(owners, std::back_inserter(responding), &std::string::empty, &Owner::error);
  json.key("why_on_responding").value(reason_of_all(responding, *flow));
  json.key("job_ms").or_null(workers.job_times().usual_ms()).key("longest_job_ms").or_null(workers.job_times().longest_ms());
  put_http_workers(json.key("connections").value(all.connections), workers);
  json.key("owners").begin_array();
  for (const Owner& owner : owners) put_owner(json, owner, workers);
  json.end_array().key("clients").begin_array();
  for (const Client& client : clients) put_client(json, client);
  json.end_array().end_object();
  return out;
}

}  // namespace rq::console
