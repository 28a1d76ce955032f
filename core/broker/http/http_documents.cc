// What the Broker says about itself: statistics, metrics, lookups, registry, health.
#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/broker/http/drain_json.h"
#include "core/broker/http/http_api.h"
#include "core/broker/http/http_lookup.h"
#include "core/broker/http/http_publish.h"
#include "core/broker/http/native_json.h"
#include "core/broker/http/native_topics.h"
#include "core/broker/http/observe_json.h"
#include "core/broker/node/latency_text.h"
#include "core/broker/stats/metrics.h"
#include "core/config/values.h"
#include "core/nsq/identify.h"
#include "core/wire/registry.h"

namespace rq::broker {
namespace {

// true/1/false/0; anything else counts as absent.
bool flag(const http::Query& query, std::string_view key, bool otherwise) {
  const std::string* value = query.find(key);
  if (value == nullptr) return otherwise;
  if (*value == "true" || *value == "1") return true;
  if (*value == "false" || *value == "0") return false;
  return otherwise;
}

std::string text_or_empty(const http::Query& query, std::string_view key) {
  const std::string* value = query.find(key);
  return value == nullptr ? std::string() : *value;
}

// The servers that this Broker registers with; nothing when there are none.
void put_lookups(JsonWriter& json, const LookupRegistration& lookups) {
  if (lookups.addresses().empty()) return;
  json.key("nsqlookupd").begin_array();
  for (const std::string& address : lookups.addresses())
    json.begin_object().key("address").value(address).key("registered").value(lookups.registered(address)).end_object();
  json.end_array();
}

wire::Statistics statistics_head(const NodeView& node, WallTime now) {
  return {.node_id = node.config.node.id,
          .collected_at_ms = now.ms(),
          .tail = hex16(node.engine.tail()),
          .start_id = hex16(node.engine.start_id()),
          .disk_total_bytes = node.disk.total,
          .disk_available_bytes = node.disk.available,
          .dead_letter_suffix = node.config.queue.dead_letter_suffix,
          .dropped_trace_contexts = node.counters.dropped_trace_contexts};
}

// A Unix socket has no port, for which nsqd says -1.
std::int64_t port_or_none(std::uint64_t port) { return port == 0 ? -1 : static_cast<std::int64_t>(port); }

http::Response too_many_unread() { return http::error_response(429, "E_THROTTLED", "too many unread answers"); }

}  // namespace

NodeView HttpApi::node() const {
  NodeView node{env_.config, env_.engine, env_.gates, env_.counters};
  node.disk = env_.guard.usage();
  node.topics_crc32c = env_.topics_file.crc32c();
  node.topics_doubt = env_.topics_file.doubt();
  node.topics_error = env_.topics_file.error();
  node.discovery_unreachable = env_.owners.unanswered() || env_.vitals.unpolled();
  node.vitals = env_.vitals.vitals();
  node.access = access_state();
  node.tcp_connections = env_.sessions.size();
  node.websocket_connections = env_.feeds.connections();
  node.publish_bytes_in_flight = env_.node_budget.used_by_publishes();
  return node;
}

std::optional<ClientRow> HttpApi::client_of(queue::ConsumerId consumer) const {
  if (consumer == queue::ConsumerId::none) return std::nullopt;
  const Session* session = env_.sessions.of_consumer(consumer);
  return session != nullptr ? session->row() : env_.pulls.client(consumer);
}

// --- the engine is asked first

void HttpApi::act_stats(Exchange& exchange) {
  const Route route = exchange.routed->route;
  const auto query = http::Query::parse(exchange.routed->target.query);
  if (!query) return respond(exchange, http::error_response(400, "INVALID_REQUEST"));
  if (refuse_after_fault(exchange)) return;
  if (server_.output_bytes() > kOutputBytesMax) return respond(exchange, too_many_unread());
  if (auto answer = lookup_refusal(route, *query, env_.engine)) return respond(exchange, std::move(*answer));
  const bool filtered = route != Route::metrics && route != Route::topics && route != Route::nodes;
  const std::string topic = filtered ? text_or_empty(*query, "topic") : "";
  if (is_lookup(route)) return env_.engine.summary(topic, wait(exchange));
  const std::string channel = filtered ? text_or_empty(*query, "channel") : "";
  env_.engine.stats(topic, channel, wait(exchange), now_);
}

// Waits for what is already on its way to the registry, so that the revision covers every answer given before.
void HttpApi::act_registry(Exchange& exchange) {
  const Route route = exchange.routed->route;
  const bool head = route == Route::registry_head || route == Route::observe_head;
  if (route == Route::registry_head) {
    const http::Request& poll = server_.request(exchange.id);
    env_.vitals.on_poll(poll.header(wire::kDiscoveryHeader));
    const std::string_view token = presented_token(poll.header("Authorization"), poll.header("X-RustQueue-Token"));
    if (const auto address = poller_address(poll, server_.peer(exchange.id)))
      env_.owners.on_poll(*address, env_.tokens.is_registry_token(token), now_);
  }
  if (head && env_.engine.fault() != nullptr) return respond(exchange, native_head(route, env_.engine.registry_revision()));
  if (refuse_after_fault(exchange)) return;
  // Diagnoses need the deferred counts and the waiting times, which a summary lacks. The revision of this document may therefore
  // trail its Topics for a moment, which costs its reader one more poll.
  if (route == Route::observe) return env_.engine.stats({}, {}, wait(exchange), now_);
  env_.engine.registry(!head, wait(exchange));
}

void HttpApi::on_done(queue::StatsDone& done) {
  Exchange* exchange = find_alive(take_waiter(done.waiter, done.outcome).exchange);
  if (exchange == nullptr) return;
  if (!done.outcome.ok()) return refuse(*exchange, done.outcome);
  const Route route = exchange->routed->route;
  if (is_lookup(route) || route == Route::registry) drop_provisional(done.topics);
  const std::uint64_t bytes = memory_of(done.topics);
  if (route == Route::registry)
    return respond(*exchange, registry_json(node(), done.revision, std::move(done.topics)), http::kJson, bytes);
  if (route == Route::registry_head || route == Route::observe_head) return respond(*exchange, native_head(route, done.revision));
  if (token_class(route) != TokenClass::none) return answer_native(*exchange, std::move(done.topics), bytes);
  if (server_.output_bytes() > kOutputBytesMax) return respond(*exchange, too_many_unread());  // many may have asked at once
  if (route == Route::native_stats)
    return respond(*exchange, native_stats_json(statistics_head(node(), now_.wall), std::move(done.topics)), http::kJson, bytes);
  if (route == Route::metrics) return respond(*exchange, metrics(std::move(done.topics)), "text/plain; version=0.0.4", bytes);
  if (is_lookup(route)) {
    const auto& network = env_.config.network;
    const LookupView self{env_.config.node.broadcast_address, network.advertised_tcp_port, network.advertised_http_port,
                          env_.gates.accepting()};
    return respond(*exchange, lookup_answer(route, self, std::move(done.topics)), http::kJson, bytes);
  }
  StatsView stats = stats_view(*exchange, std::move(done.topics));
  const std::uint64_t with_clients = bytes + memory_of(stats.clients);
  if (stats.query.json) return respond(*exchange, stats_json(std::move(stats)), http::kJson, with_clients);
  respond(*exchange, stats_text(std::move(stats)), http::kTextPlain, with_clients);
}

void HttpApi::answer_native(Exchange& exchange, std::vector<queue::TopicStats> topics, std::uint64_t bytes) {
  if (exchange.routed->route == Route::observe)
    return respond(exchange, observe_json(node(), now_.wall, std::move(topics)), http::kJson, bytes);
  std::vector<ClientRow> clients;
  if (!env_.gates.delivering()) {
    env_.sessions.for_each([&](const Session& session) { clients.push_back(session.row()); });
    env_.pulls.clients(clients, now_);
  }
  return respond(exchange, http::json_response(drain_json(node(), topics, clients)));
}

http::Response HttpApi::native_head(Route route, std::uint64_t revision) const {
  if (route == Route::observe_head)
    return http::json_response(observe_head_json(node(), now_.wall, env_.engine.backlog_totals(now_)));
  return http::json_response(registry_head_json(node(), revision, !env_.gates.accepting() && env_.engine.is_empty(now_)));
}

// --- what the documents are made from

StatsView HttpApi::stats_view(const Exchange& exchange, std::vector<queue::TopicStats> topics) const {
  const auto query = http::Query::parse(exchange.routed->target.query);
  RQ_CHECK(query.has_value());
  StatsView stats;
  stats.query.json = text_or_empty(*query, "format") == "json";
  stats.query.topic = text_or_empty(*query, "topic");
  stats.query.channel = text_or_empty(*query, "channel");
  stats.query.include_clients = flag(*query, "include_clients", true);
  stats.query.include_mem = flag(*query, "include_mem", true);
  stats.version = nsq::server_version();
  stats.start_time_unix = env_.start_time_unix;
  stats.now = now_;
  stats.quantiles = parse_quantiles(env_.config.metrics.latency_quantiles);
  stats.topics = std::move(topics);
  // A Topic that is not there has no producers either.
  if (!stats.query.topic.empty() && stats.topics.empty()) stats.query.include_clients = false;
  // As nsqd: Topics without the named Channel are left out.
  if (!stats.query.channel.empty()) std::erase_if(stats.topics, [](const queue::TopicStats& t) { return t.channels.empty(); });
  if (!stats.query.include_clients) return stats;
  env_.sessions.for_each([&](const Session& session) { stats.clients.push_back(session.row()); });
  env_.feeds.clients(stats.clients);
  env_.pulls.clients(stats.clients, now_);
  return stats;
}

std::unique_ptr<http::Rendering> HttpApi::metrics(std::vector<queue::TopicStats> topics) const {
  const NodeView figures = node();
  MetricsInput input;
  input.tcp_connections = figures.tcp_connections;
  input.http_connections = server_.connections();
  input.websocket_connections = figures.websocket_connections;
  input.http_leases = env_.pulls.jobs();
  input.http_waiting_requests = env_.pulls.waiting();
  input.publish_bytes_in_flight = figures.publish_bytes_in_flight;
  input.disk_pressure = env_.gates.disk_pressure;
  input.consume_ready = head_consume_ready(figures);
  input.disk = figures.disk;
  input.start_time_unix = env_.start_time_unix;
  input.detailed = env_.config.metrics.detailed_queue_metrics;
  input.max_detailed_series = env_.config.metrics.max_detailed_series;
  input.extension_ended = env_.engine.extension_ended();
  input.topics_file_doubtful = !figures.topics_doubt.empty();
  input.topics_file_invalid = !figures.topics_error.empty();
  input.schedules = env_.scheduler.figures(now_);
  input.vitals = figures.vitals;
  input.access = figures.access;
  input.counters = env_.counters;
  input.counters.tls_handshake_failures += server_.failed_handshakes();
  input.engine = env_.engine.metrics();
  input.topics = std::move(topics);
  return metrics_text(std::move(input));
}

// --- short ones, of what is known at once

http::Response HttpApi::health() const {
  const queue::Engine& engine = env_.engine;
  const bool opening = env_.broker.starting();
  std::string_view reason;
  if (opening) {
    reason = "recovering";
  } else if (env_.vitals.unhealthy()) {
    reason = "storage_stalled";  // It comes first, because no drain and no pressure ends while the disk hangs.
  } else if (!env_.gates.accepting()) {
    reason = "draining";
  } else if (env_.gates.disk_pressure) {
    reason = "disk_pressure";
  } else if (engine.fault() != nullptr) {
    reason = "storage_fault";
  } else if (!engine.fences_ready()) {
    reason = "management_fences_stale";
  } else if (env_.broker.behind_nsqd()) {
    reason = "nsqd_import_incomplete";
  }
  std::string body;
  JsonWriter json(body);
  json.begin_object();
  const bool stalled = env_.vitals.stalled();
  if (reason.empty()) {
    json.key("status")
        .value("ready")
        .key("node_id")
        .value(env_.config.node.id)
        .key("storage")
        .value(stalled ? "stalled" : "healthy");
    json.key("mode").value("share-nothing").key("data_format").value(storage::kDataFormat);
  } else {
    json.key("status").value("not_ready").key("reason").value(reason).key("node_id").value(env_.config.node.id);
    if (stalled) json.key("storage").value("stalled");
    if (opening) {
      json.key("recovered_topics").value(engine.recovered_topics());
      json.key("recoverable_topics").value(engine.recoverable_topics());
    } else if (!engine.fences_ready()) {
      json.key("management_fences_ready").value(false);  // Another reason may hide that nothing is delivered.
    }
  }
  json.end_object();
  http::Response response = http::json_response(std::move(body));
  if (!reason.empty()) response.status = 503;
  return response;
}

http::Response HttpApi::info() const {
  const Config& config = env_.config;
  std::string body;
  JsonWriter json(body);
  json.begin_object();
  json.key("version").value(nsq::server_version());
  json.key("broadcast_address").value(config.node.broadcast_address).key("hostname").value(config.node.shown_hostname());
  json.key("http_port").value(port_or_none(config.network.advertised_http_port));
  json.key("tcp_port").value(port_or_none(config.network.advertised_tcp_port));
  json.key("start_time").value(env_.start_time_unix);
  json.key("max_heartbeat_interval").value(config.limits.max_heartbeat_interval_ms * 1'000'000);
  json.key("max_output_buffer_size").value(config.limits.max_output_buffer_size);
  json.key("max_output_buffer_timeout").value(config.limits.max_output_buffer_timeout_ms * 1'000'000);
  json.key("max_deflate_level").value(config.network.max_deflate_level);
  json.key("node_id").value(config.node.id).key("data_format").value(storage::kDataFormat).key("mode").value("share-nothing");
  put_lookups(json, env_.lookups);
  json.key("committing_bytes").value(env_.vitals.committing_bytes());
  if (env_.vitals.stalled()) json.key("stalled_ms").value(env_.vitals.waited_ns() / kMillisecond);
  if (env_.engine.following()) json.key("learns_channels").value(true);
  json.end_object();
  return http::json_response(std::move(body));
}

}  // namespace rq::broker
