// What the routes do once the request is whole, and what becomes of the engine's answers.
#include <fmt/format.h>

#include <utility>

#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/base/probe.h"
#include "core/broker/clients/live_handshake.h"
#include "core/broker/http/http_admin.h"
#include "core/broker/http/http_api.h"
#include "core/broker/http/http_arguments.h"
#include "core/broker/http/http_publish.h"
#include "core/broker/http/json_body.h"
#include "core/broker/http/native_json.h"
#include "core/broker/node/refusals.h"
#include "core/config/values.h"
#include "core/wire/narrowing.h"
#include "core/wire/tables.h"
#include "core/wire/unique_ids.h"
#include "core/ws/handshake.h"

namespace rq::broker {

void HttpApi::act(Exchange& exchange) {
  switch (exchange.routed->route) {
    case Route::ping: {
      http::Response response = http::text_response("OK");
      response.nsq_header = false;
      return respond(exchange, std::move(response));
    }
    case Route::info:
      return respond(exchange, info());
    case Route::health:
      return respond(exchange, health());
    case Route::pub:
    case Route::mpub:
      return act_publish(exchange);
    case Route::stats:
    case Route::native_stats:
    case Route::metrics:
    case Route::lookup:
    case Route::topics:
    case Route::channels:
    case Route::nodes:
      return act_stats(exchange);
    case Route::config_get:
    case Route::config_put:
      return act_config(exchange);
    case Route::registry:
    case Route::registry_head:
    case Route::observe:
    case Route::observe_head:
      return act_registry(exchange);
    case Route::capabilities:
      return respond(exchange, http::json_response(capabilities_json(node(), env_.tokens.previous_in_use(now_.mono))));
    case Route::drain_get:
    case Route::drain_post:
      return act_drain(exchange);
    case Route::manage_topic:
    case Route::manage_channel:
      return act_managed(exchange);
    case Route::fences_sync:
      return act_fences(exchange);
    case Route::live_feed:
      return act_live_feed(exchange);
    case Route::users:
      return act_users(exchange);
    case Route::find:
      return act_find(exchange);
    case Route::peek:
    case Route::dead_letters:
    case Route::blocked_keys:
      return act_peek(exchange);
    case Route::failed_list:
      return act_failed_list(exchange);
    case Route::key_retry:
      return act_key_retry(exchange);
    case Route::letters_redrive:
    case Route::letters_redrive_ids:
    case Route::letters_purge:
    case Route::letters_purge_ids:
    case Route::letters_move:
    case Route::failed_retry:
    case Route::failed_discard:
      return act_transfer(exchange);
    case Route::topic_cancel:
      return act_cancel(exchange);
    case Route::channel_rewind:
      return act_rewind(exchange);
    case Route::topic_policy:
      return act_policy(exchange);
    case Route::receive:
    case Route::watch:
    case Route::finish:
    case Route::requeue:
    case Route::reject:
    case Route::extend:
      return act_pull(exchange);
    case Route::storage_scrub:  // no time limit: a large volume takes its time
      return env_.engine.scrub(wait(exchange));
    default:
      return act_admin(exchange);
  }
}

// --- waiting for the engine

// The charge goes with the call: it is given back when the engine is done, whether or not the client is still there.
queue::WaiterId HttpApi::wait(Exchange& exchange, Waiter waiter) {
  waiter.exchange = exchange.id;
  waiter.audit = std::move(exchange.audit);
  waiter.charge = std::exchange(exchange.charge, 0);
  waiters_.emplace(++waiter_, std::move(waiter));
  RQ_CHECK(waiter_ <= kWaiterNumberMax);
  return make_waiter(WaiterKind::http, waiter_);
}

HttpApi::Waiter HttpApi::take_waiter(queue::WaiterId id, const queue::Outcome& outcome) {
  const auto found = waiters_.find(waiter_number(id));
  RQ_CHECK(waiter_kind(id) == WaiterKind::http && found != waiters_.end());
  Waiter waiter = std::move(found->second);
  waiters_.erase(found);
  if (waiter.charge > 0) env_.node_budget.give(waiter.charge);
  if (waiter.audit == nullptr) return waiter;
  if (Exchange* exchange = find_alive(waiter.exchange)) {
    exchange->audit = std::move(waiter.audit);
  } else {
    env_.audit.record(*waiter.audit, outcome.ok() ? 200 : outcome_response(outcome).status, now_.mono);
  }
  return waiter;
}

bool HttpApi::refuse_after_fault(Exchange& exchange) {
  if (env_.engine.fault() == nullptr) return false;
  ++env_.counters.storage_errors;
  respond(exchange, http::error_response(503, "E_STORAGE"));
  return true;
}

void HttpApi::note_removal(const Waiter& waiter, const queue::Outcome& outcome) {
  if (waiter.removes != nullptr && outcome.ok()) env_.lookups.removed(waiter.removes->topic, waiter.removes->channel);
}

// --- publishing

void HttpApi::act_publish(Exchange& exchange) {
  // After a hang, the caller may have given up and sent the publish elsewhere. Other clients close their half and still listen.
  if (never_half_closes(server_.request(exchange.id)) && server_.client_left(exchange.id)) {
    RQ_SOMETIMES(true, "http: a close is queued behind its publish");
    server_.cut(exchange.id);
    return end(exchange);
  }
  const Config& config = env_.config;
  const PublishLimits limits{config.queue.max_message_bytes, config.limits.max_body_bytes, config.queue.max_defer_ms,
                             &env_.engine};
  const Slice body = server_.body(exchange.id);
  const Routed& routed = *exchange.routed;
  PublishParse parsed =
      routed.route == Route::pub ? parse_pub(routed.target.query, body, limits) : parse_mpub(routed.target.query, body, limits);
  if (parsed.refusal) return respond(exchange, std::move(*parsed.refusal));
  PublishRequest& request = parsed.request;
  if (const std::string* request_id = server_.request(exchange.id).headers.find(wire::kRequestIdHeader)) {
    if (std::optional<http::Response> refusal = refuse_request_id(*request_id)) return respond(exchange, std::move(*refusal));
    if (env_.engine.home_of(request.topic) == config.node.id)
      request.names.request = hash_of_request(*request_id, routed.target.query, body.bytes());
  }
  if (request.bodies.empty()) return respond(exchange, published_response(routed.target.query, {}, 0));
  if (!env_.gates.accepting()) return respond(exchange, http::error_response(503, "E_DRAINING"));
  if (refuse_after_fault(exchange)) return;
  // A trace context never costs a job, so it gives way to the feature level and to the size limit of a batch.
  const bool overflows = request.bodies.size() > 1 && request.stored_bytes() > config.limits.max_body_bytes;
  if (overflows || env_.engine.identity().active_writer_level < storage::kKeyLevel) request.drop_traceparents();
  const std::vector<Attributes> attributes = request.attributes();
  const std::uint64_t envelopes = attributes.empty() ? 0 : storage::envelopes_bytes(request.bodies, attributes);
  if (envelopes > 0 && !admit_envelopes(exchange, request)) return;
  const std::uint64_t surplus = charge_beyond_record(exchange.charge, body.size() + envelopes, request.bodies.size());
  if (env_.gates.lacks_space(env_.counters, env_.node_budget.used() - surplus)) {
    exchange.cause = access::Cause::covered;
    return respond(exchange, disk_pressure_refusal(env_.gates));
  }
  Waiter waiter;
  waiter.messages = request.bodies.size();
  waiter.lists_ids = request.lists_ids;
  waiter.dropped_trace_contexts = request.dropped_traceparents();
  for (const Slice& message : request.bodies) waiter.bytes += message.size();
  const queue::WaiterId id = wait(exchange, std::move(waiter));
  const queue::Outcome outcome = env_.engine.publish(request.topic, std::move(request.bodies), request.defer_ms, id, now_,
                                                     queue::Engine::Source::client, attributes, std::move(request.names));
  if (outcome.ok()) return;
  take_waiter(id, outcome);  // refused at once: no event follows
  exchange.cause = cause_of(outcome.code);
  refuse(exchange, outcome);
}

// One key can be repeated in 65,536 envelopes, so these count towards the size of a batch. Those of one message always fit.
bool HttpApi::admit_envelopes(Exchange& exchange, const PublishRequest& request) {
  if (const std::uint32_t level = env_.engine.identity().active_writer_level; level < storage::kKeyLevel) {
    respond(exchange, level_too_low(level, env_.config.in_pod));
    return false;
  }
  if (request.bodies.size() == 1) return true;
  const std::uint64_t bytes = request.stored_bytes(), bytes_max = env_.config.limits.max_body_bytes;
  if (bytes <= bytes_max) return charge_body(exchange, bytes);
  respond(exchange, batch_too_big("the batch with its keys (" + std::to_string(bytes) + " bytes)", bytes_max));
  return false;
}

void HttpApi::on_done(const queue::PublishDone& done) {
  const Waiter waiter = take_waiter(done.waiter, done.outcome);
  if (done.outcome.ok()) {
    env_.counters.publish_messages += waiter.messages - done.unstored_messages;
    env_.counters.publish_bytes += waiter.bytes - done.unstored_bytes;
    env_.counters.dropped_trace_contexts += waiter.dropped_trace_contexts;
  }
  Exchange* exchange = find_alive(waiter.exchange);
  if (exchange == nullptr) return;
  exchange->cause = cause_of(done.outcome.code);
  if (!done.outcome.ok()) return refuse(*exchange, done.outcome);
  respond(*exchange, waiter.lists_ids ? listed_ids_response(done, waiter.messages)
                                      : published_response(exchange->routed->target.query, done, waiter.messages));
}

// --- administration

void HttpApi::act_admin(Exchange& exchange) {
  if (refuse_after_fault(exchange)) return;
  AdminParse parsed = parse_admin(exchange.routed->route, exchange.routed->target.query, env_.engine);
  if (parsed.refusal) return respond(exchange, std::move(*parsed.refusal));
  if (parsed.tail) return env_.engine.empty(parsed.topic, parsed.channel, *parsed.tail, wait(exchange), now_, parsed.tail_start);
  if (parsed.if_tail) {
    const bool same_start = parsed.tail_start.value_or(env_.engine.start_id()) == env_.engine.start_id();
    const bool newer = env_.engine.tail() != *parsed.if_tail || !same_start;
    if (!env_.gates.draining || env_.node_budget.used_by_publishes() > 0 || newer)
      return respond(exchange,
                     http::error_response(409, "E_CHANNEL_NOT_IDLE", "the Broker is not draining, or has newer messages"));
    env_.broker.hand_over();
  }
  Waiter waiter;
  if (parsed.action == queue::Admin::delete_topic || parsed.action == queue::Admin::delete_channel)
    waiter.removes = std::make_unique<RemovedName>(RemovedName{parsed.topic, parsed.channel});
  if (parsed.if_tail && parsed.action == queue::Admin::delete_channel)
    return env_.engine.hand_over(parsed.topic, parsed.channel, wait(exchange, std::move(waiter)), now_);
  env_.engine.admin(parsed.action, parsed.topic, parsed.channel, wait(exchange, std::move(waiter)), now_);
}

void HttpApi::on_done(const queue::AdminDone& done) {
  const Waiter waiter = take_waiter(done.waiter, done.outcome);
  note_removal(waiter, done.outcome);
  Exchange* exchange = find_alive(waiter.exchange);
  if (exchange == nullptr) return;
  if (exchange->routed->route == Route::topic_policy) return answer_policy(*exchange, done);
  if (exchange->routed->route == Route::channel_rewind && done.outcome.ok())
    return respond(*exchange, http::json_response(wire::json_of(done.rewound)));
  if (exchange->routed->route == Route::fences_sync)
    return respond(*exchange, done.outcome.ok() ? http::json_response(R"({"status":"ok"})") : native_outcome(done.outcome),
                   key_of(done.outcome.limit, env_.gates));
  done.outcome.ok() ? respond(*exchange, http::empty_response()) : refuse(*exchange, done.outcome);
}

void HttpApi::on_done(const queue::ScrubDone& done) {
  Exchange* exchange = find_alive(take_waiter(done.waiter, done.outcome).exchange);
  if (exchange == nullptr) return;
  if (!done.outcome.ok()) return refuse(*exchange, done.outcome);
  std::string body;
  JsonWriter json(body);
  json.begin_object().key("status").value("ok").key("records_checked").value(done.records).end_object();
  respond(*exchange, http::json_response(std::move(body)));
}

void HttpApi::act_config(Exchange& exchange) {
  const std::string& option = exchange.routed->argument;
  if (option == "log_level") return act_log_level(exchange);
  if (exchange.routed->route == Route::config_get) return respond(exchange, config_option(env_.config, env_.lookups, option));
  if (env_.config.throwaway && option == "nsqlookupd_tcp_addresses")
    return respond(exchange, http::error_response(400, "INVALID_OPTION", "a Broker with --dev registers with no nsqlookupd"));
  const Slice body = server_.body(exchange.id);
  respond(exchange, set_config_option(env_.lookups, option, body.bytes()));
}

void HttpApi::act_log_level(Exchange& exchange) {
  if (exchange.routed->route == Route::config_put) {
    const Slice body = server_.body(exchange.id);
    const auto wanted = parse_log_level(text_of(body.bytes()));
    if (!wanted) return respond(exchange, http::error_response(body.empty() ? 413 : 400, "INVALID_VALUE"));
    env_.host.log.set_least(io::Level::info);  // The change that silences the audit log is recorded too.
    exchange.audit->add("value", std::to_string(log_level_number(*wanted)));
    env_.audit.record(*std::exchange(exchange.audit, nullptr), 200, now_.mono);
    env_.host.log.set_least(wanted->least);
  }
  respond(exchange, http::json_response(std::to_string(log_level_number({env_.host.log.least()}))));
}

// --- drain and management

void HttpApi::act_drain(Exchange& exchange) {
  if (exchange.routed->route == Route::drain_post) {
    const Slice body = server_.body(exchange.id);
    JsonBody<DrainRequest> parsed = parse_drain(server_.request(exchange.id).header("Content-Type"), body.bytes());
    if (parsed.refusal) return respond(exchange, std::move(*parsed.refusal));
    const std::pair before(env_.gates.draining, env_.gates.frozen);
    env_.broker.set_drain(parsed.value.enabled, parsed.value.freeze_deliveries);
    exchange.audit->add("state", env_.gates.frozen ? "frozen" : env_.gates.draining ? "draining" : "serving");
    exchange.audit->polls = before == std::pair(env_.gates.draining, env_.gates.frozen);
  }
  if (refuse_after_fault(exchange)) return;
  env_.engine.summary({}, wait(exchange));
}

void HttpApi::act_managed(Exchange& exchange) {
  const Slice body = server_.body(exchange.id);
  JsonBody<queue::ManagedRequest> parsed =
      parse_managed(exchange.routed->route == Route::manage_channel, exchange.routed->argument,
                    server_.request(exchange.id).header("Content-Type"), body.bytes());
  if (parsed.refusal) return respond(exchange, std::move(*parsed.refusal));
  const queue::ManagedRequest& request = parsed.value;
  exchange.audit->add("topic", request.topic);
  if (request.on_channel) exchange.audit->add("channel", request.channel);
  if (const auto query = http::Query::parse(exchange.routed->target.query); query && is_destructive(request)) {
    if (const auto argument = narrowing_argument(*query, {}))
      return respond(exchange, http::error_response(400, "E_BAD_ARGUMENT", wire::narrowing_refusal(*argument)));
  }
  exchange.operation = request.on_channel ? request.topic + "/" + request.channel : request.topic;
  Waiter waiter;
  if (request.action == queue::ManagedAction::remove)
    waiter.removes =
        std::make_unique<RemovedName>(RemovedName{request.topic, request.on_channel ? request.channel : std::string()});
  const queue::WaiterId id = wait(exchange, std::move(waiter));
  env_.engine.manage(std::move(parsed.value), id);
}

void HttpApi::on_done(const queue::ManagedDone& done) {
  const Waiter waiter = take_waiter(done.waiter, done.outcome);
  note_removal(waiter, done.outcome);
  Exchange* exchange = find_alive(waiter.exchange);
  if (exchange == nullptr) return;
  if (!done.outcome.ok()) return respond(*exchange, native_outcome(done.outcome), key_of(done.outcome.limit, env_.gates));
  env_.host.log.log(io::Level::info, "management_applied",
                    fmt::format("target={} action={} changed={} revision={}", exchange->operation, exchange->routed->argument,
                                done.changed, done.revision));
  respond(*exchange, http::json_response(managed_json(done)));
}

void HttpApi::act_fences(Exchange& exchange) {
  const Slice body = server_.body(exchange.id);
  JsonBody<queue::FenceSnapshot> parsed = parse_fences(server_.request(exchange.id).header("Content-Type"), body.bytes());
  if (parsed.refusal) return respond(exchange, std::move(*parsed.refusal));
  exchange.audit->add("fences_crc32c", std::to_string(crc32c(body.bytes())));
  exchange.audit->polls = true;
  env_.engine.sync_fences(parsed.value, wait(exchange));
}

// --- GET /v1/ws/topics/<topic>: the handshake, until the live feed takes the stream over

void HttpApi::act_live_feed(Exchange& exchange) {
  const http::Request& request = server_.request(exchange.id);
  const std::string& topic = exchange.routed->argument;
  if (env_.config.security.admits_by_certificate() && !is_certified(exchange)) {
    ++env_.counters.websocket_auth_failures;
    http::Response response = http::error_response(
        403, "E_AUTH_FAILED", "this Broker requires client certificates; use network.https_address, or set security.users_file");
    response.nsq_header = false;
    return respond(exchange, std::move(response));
  }
  if (auto refusal = refuse_live_feed(request, topic, node(), env_.counters)) return respond(exchange, std::move(*refusal));
  if (!env_.feeds.room_for(topic)) {
    ++env_.counters.websocket_capacity_rejections;
    http::Response response = http::error_response(429, "E_WS_CAPACITY", "no room for another live feed");
    response.nsq_header = false;
    return respond(exchange, std::move(response), "websocket.max_connections,websocket.max_connections_per_topic");
  }
  std::optional<std::string> secret;
  if (env_.feeds.auth_enabled() && request.headers.find("Authorization") != nullptr) {
    secret = http::bearer_token(request.header("Authorization"));
    if (!secret || secret->empty()) {
      ++env_.counters.websocket_auth_failures;
      ++env_.counters.auth_failures;
      http::Response response = http::error_response(401, "E_AUTH_FAILED", "Authorization must be Bearer <secret>");
      response.nsq_header = false;
      return respond(exchange, std::move(response));
    }
  }
  hand_over_feed(exchange, std::move(secret));
}

void HttpApi::hand_over_feed(Exchange& exchange, std::optional<std::string> secret) {
  LiveStart start;
  start.topic = exchange.routed->argument;
  start.epoch = env_.engine.reliable_epoch_of(start.topic);
  start.accept = ws::accept_key(server_.request(exchange.id).headers.joined("Sec-WebSocket-Key"));
  start.secret = std::move(secret);
  start.date = server_.date();
  start.on_tls_port = server_.on_tls_port(exchange.id);
  http::HandedOver taken = server_.hand_over(exchange.id);
  start.stream = taken.stream;
  start.input = std::move(taken.input);
  end(exchange);
  env_.feeds.add(std::move(start), now_);
}

}  // namespace rq::broker
