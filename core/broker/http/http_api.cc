// The way of a request through the API: its head, its body, its answer. What the routes do stands in http_actions.cc.
#include "core/broker/http/http_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/broker/http/http_admin.h"
#include "core/broker/http/http_publish.h"
#include "core/broker/http/json_body.h"
#include "core/broker/node/refusals.h"
#include "core/http/cors.h"
#include "core/nsq/rejections.h"
#include "core/pull/response.h"
#include "core/storage/format/types.h"
#include "core/wire/unique_ids.h"

namespace rq::broker {
namespace {

http::Response still_opening() {
  http::Response response = error_with_subcode(503, "E_STORAGE", "the data directory is being opened", nsq::Subcode::opening);
  response.headers.add("Retry-After", "1");
  return response;
}

http::Response no_connection_left() {
  http::Response response = http::error_response(503, "E_CONNECTION_LIMIT", "limits.max_http_connections is reached");
  response.headers.add("Retry-After", "1");
  return response;
}

HttpRefusal over_budget() {
  return {http::error_response(429, "E_THROTTLED", fmt::format("publish budget ({})", kPublishBudgetKey)), kPublishBudgetKey};
}

// The text is that of nsqd, blanks included.
HttpRefusal tls_required(std::uint16_t https_port) {
  http::Response response = http::error_response(403, "TLS_REQUIRED");
  response.body = fmt::format(R"({{"message": "TLS_REQUIRED", "https_port": {}}})", https_port);
  return {std::move(response), "security.tls.required_for_http"};
}

// A proxy may check a new connection with /info before it sends a receipt.
bool serves_while_stopping(Route route) {
  const std::optional<pull::Verb> verb = pull_verb(route);
  return verb ? !pull::waits(*verb) : route == Route::info;
}

HttpRefusal too_long(Route route, std::uint64_t bytes_max) {
  if (is_json(route)) return json_body_too_long();
  if (route == Route::config_put) return http::error_response(413, "INVALID_VALUE");
  return route == Route::mpub ? batch_too_big("the batch", bytes_max) : message_too_big("the message", bytes_max);
}

}  // namespace

HttpApi::HttpApi(const HttpApiEnv& env)
    : env_(env),
      server_(env.host, {.connections_max = env.config.limits.max_http_connections,
                         .body_ns = static_cast<std::int64_t>(env.config.limits.http_body_timeout_ms) * kMillisecond,
                         .reserved_max = kReservedConnections,
                         .odd_heads = true,
                         .tls_on_plain_port = env.config.security.tls.present}) {}

// --- the turn

void HttpApi::expire(Now now) {
  now_ = now;
  server_.expire(now);
  serve();
}

void HttpApi::settle(Now now) {
  now_ = now;
  serve();
  server_.settle(now);
}

Instant HttpApi::next_deadline() const {
  if (server_.held() > 0 && !env_.broker.starting()) return now_.mono;
  return server_.next_deadline();
}

std::uint64_t HttpApi::budget_used() const {
  std::uint64_t used = 0;
  for (const Exchange& exchange : exchanges_) used += exchange.charge;
  for (const auto& [number, waiter] : waiters_) used += waiter.charge;  // order does not matter
  return used;
}

void HttpApi::serve() {
  using What = http::Arrived::What;
  if (server_.held() > 0 && !env_.broker.starting()) server_.resume();
  answer_pulls(now_);
  while (const auto arrived = server_.next()) {
    if (arrived->what == What::head) {
      on_head(arrived->id);
      continue;
    }
    if (arrived->what == What::bad_head) {
      on_bad_head(arrived->id, arrived->status);
      continue;
    }
    Exchange* exchange = find(arrived->id);
    if (exchange == nullptr) continue;  // its connection ended before it had a head
    switch (arrived->what) {
      case What::room: {
        const std::uint64_t needed = server_.needed(exchange->id);
        if (charge_body(*exchange, needed)) server_.allow(exchange->id, needed);
        break;
      }
      case What::request:
        check_user_again(*exchange);
        if (exchange->routed) {
          act(*exchange);
        } else {
          respond(*exchange, std::move(*exchange->refusal));
        }
        break;
      case What::bad_body:
        on_bad_body(*exchange, arrived->status);
        break;
      case What::late:
        if (env_.engine.has_new_directory() && !std::exchange(exchange->held_again, true)) {
          server_.hold(exchange->id, kFirstOpeningWaitNs - kOpeningWaitNs);
          break;
        }
        RQ_SOMETIMES(true, "http.opening_took_too_long");
        respond_closing(*exchange, still_opening());
        break;
      case What::sent:
        send_part(*exchange);
        break;
      case What::gone:
        on_gone(*exchange);
        break;
      default:
        RQ_CHECK(false);  // no body is streamed here
    }
    answer_pulls(now_);
  }
}

// --- the head

void HttpApi::on_head(http::ExchangeId id) {
  const std::uint32_t slot = http::slot_of(id);
  if (slot >= exchanges_.size()) exchanges_.resize(slot + 1);
  Exchange& exchange = exchanges_[slot];
  if (exchange.id == id) return begin(exchange);  // it was held
  RQ_CHECK(exchange.id == http::ExchangeId::none);
  ++env_.counters.http_requests_total;
  exchange.id = id;
  // The proxy keeps connections, and must not take a publish that crosses their end for a crash.
  if (is_from_proxy(server_.request(id))) server_.promise_farewell(id);
  if (env_.config.security.tls.required_for_http && !server_.on_tls_port(id)) {
    exchange.refusal = tls_required(server_.tls_listener().port());
    if (server_.reserved(id)) respond_closing(exchange, std::move(*exchange.refusal));
    return;
  }
  RouteResult result = find_route(server_.request(id));
  exchange.routed = std::move(result.routed);
  if (server_.reserved(id) && (!exchange.routed || !is_probe(exchange.routed->route) || server_.request(id).has_body()))
    return respond_closing(exchange, no_connection_left());
  if (!exchange.routed) {
    exchange.refusal = std::move(result.answer);
    return;
  }
  if (only_receipts_ && !serves_while_stopping(exchange.routed->route)) return respond_closing(exchange, closing());
  if (env_.broker.starting() && !serves_while_opening(exchange.routed->route)) {
    RQ_SOMETIMES(true, "http.request_while_opening");
    return server_.hold(id, kOpeningWaitNs);
  }
  begin(exchange);
}

// A request that is refused, or whose route wants no body, is answered once the server has dropped what comes of one.
void HttpApi::begin(Exchange& exchange) {
  if (AuditLog::covers(exchange.routed->route)) exchange.audit = AuditLog::entry_of(*exchange.routed, server_.peer(exchange.id));
  const Route route = exchange.routed->route;
  if (is_publish(route)) exchange.operation_kind = access::Request::Operation::publish;
  if (route == Route::receive || route == Route::watch) exchange.operation_kind = access::Request::Operation::subscribe;
  exchange.is_watch = route == Route::watch;
  exchange.refusal = refusal(exchange);
  if (exchange.refusal) {
    exchange.routed.reset();
  } else if (takes_body(route)) {
    begin_body(exchange);
  }
}

// Before a body is read: an unknown client learns nothing about it.
std::optional<http::Response> HttpApi::refusal(Exchange& exchange) {
  if (auto refused = refuse_web_page(exchange)) return refused;
  const Route route = exchange.routed->route;
  const auto switched_off = [&](std::string_view key) {
    log_refusal(env_.host, key);
    return http::error_response(404, "NOT_FOUND");
  };
  if (is_management(route) && !env_.config.security.console_management_enabled)
    return switched_off("security.console_management_enabled");
  if (exchange.routed->for_console && !env_.config.security.console_dead_letters)
    return switched_off("security.console_dead_letters");
  if (exchange.routed->for_console && !env_.config.security.can_trust_console()) {
    log_refusal(env_.host, "security.console_token_file");
    return http::error_response(403, "E_FORBIDDEN",
                                "administration is protected, so the Console needs security.console_token_file");
  }
  if (route == Route::live_feed && !env_.config.websocket.enabled) return switched_off("websocket.enabled");
  if ((pull_verb(route) || is_for_failed_jobs(route)) && !env_.config.queue.http_consumers) {
    log_refusal(env_.host, "queue.http_consumers");
    return pull::switched_off();
  }
  if (auto refused = check_credential(exchange)) return refused;
  return refuse_parameters(*exchange.routed);
}

// --- the body

std::uint64_t HttpApi::body_limit(Route route) const {
  if (is_json(route)) return kJsonBodyBytesMax;
  const std::uint64_t publish = route == Route::mpub ? env_.config.limits.max_body_bytes : env_.config.queue.max_message_bytes;
  return route == Route::config_put ? std::min(publish, kConfigValueBytesMax) : publish;
}

void HttpApi::begin_body(Exchange& exchange) {
  const Route route = exchange.routed->route;
  if (pull_verb(route)) return server_.take_body_start(exchange.id, pull::kBodyBytesKept);
  const std::uint64_t limit = body_limit(route), length = server_.request(exchange.id).content_length.value_or(0);
  if (length > limit) return respond_closing(exchange, too_long(route, limit));
  if (route == Route::mpub) {  // its Topic is looked at before its body is read
    exchange.refusal = mpub_topic_refusal(exchange.routed->target.query);
    if (exchange.refusal) return exchange.routed.reset();
  }
  if (!is_publish(route)) return server_.take_body(exchange.id, limit);
  if (charge_body(exchange, length)) server_.take_body(exchange.id, limit, 0);
}

// The node's budget for a publish of so many bytes: takes what is not held yet. False: it was refused.
bool HttpApi::charge_body(Exchange& exchange, std::uint64_t bytes) {
  const bool batch = exchange.routed->route == Route::mpub;
  // A batch of n bytes holds at most n / 2 lines, or (n - 4) / 5 messages in binary form.
  const std::uint64_t charge =
      publish_charge(bytes, batch ? std::min<std::uint64_t>(storage::kBatchMessagesMax, bytes / 2 + 1) : 1);
  if (charge <= exchange.charge) return true;
  const bool intrudes =
      intrudes_on_reserve(charge, env_.node_budget.used() - exchange.charge, env_.config.limits.node_publish_inflight_bytes);
  if (!env_.gates.disk_pressure && !intrudes && env_.node_budget.take(charge - exchange.charge)) {
    exchange.charge = charge;
    return true;
  }
  RQ_SOMETIMES(true, "http.publish_throttled");
  ++env_.counters.publish_throttled_requests;
  env_.counters.publish_throttled_bytes += charge;
  if (env_.gates.disk_pressure) exchange.cause = access::Cause::covered;
  HttpRefusal throttled = env_.gates.disk_pressure ? disk_pressure_refusal(env_.gates) : over_budget();
  throttled.response.close = server_.request(exchange.id).has_body();  // at once, and not when the body has gone
  respond(exchange, std::move(throttled));
  return false;
}

// --- what is no request

void HttpApi::on_bad_head(http::ExchangeId id, int status) {
  http::Response response = status == 408 ? http::error_response(408, "E_HEAD_TIMEOUT") : http::refusal_response(status);
  response.close = true;
  server_.answer(id, std::move(response));
}

// A body that nobody wanted changes nothing about the answer, unless it takes too long.
void HttpApi::on_bad_body(Exchange& exchange, int status) {
  if (status == 408)
    return respond_closing(exchange, {http::error_response(408, "E_BODY_TIMEOUT"), "limits.http_body_timeout_ms"});
  if (status == 413) return respond_closing(exchange, too_long(exchange.routed->route, body_limit(exchange.routed->route)));
  if (!exchange.routed) return respond_closing(exchange, std::move(*exchange.refusal));
  const bool wanted = takes_body(exchange.routed->route);
  respond_closing(exchange, wanted ? http::error_response(500, "INTERNAL_ERROR") : http::error_response(400, "INVALID_REQUEST"));
}

// --- the answer

HttpApi::Exchange* HttpApi::find(http::ExchangeId id) {
  const std::uint32_t slot = http::slot_of(id);
  return slot < exchanges_.size() && exchanges_[slot].id == id ? &exchanges_[slot] : nullptr;
}

// Its connection may have ended since the engine was asked, and `gone` not have been told yet.
HttpApi::Exchange* HttpApi::find_alive(http::ExchangeId id) { return server_.alive(id) ? find(id) : nullptr; }

void HttpApi::respond_closing(Exchange& exchange, HttpRefusal refusal) {
  refusal.response.close = true;
  respond(exchange, std::move(refusal));
}

// /lookup can be read by pages of other origins, also while the live feed itself is disabled.
void HttpApi::allow_origin(const Exchange& exchange, http::Response& response) const {
  const http::Request& request = server_.request(exchange.id);
  const std::string_view target = request.target;
  if (target.substr(0, target.find('?')) == "/lookup")
    http::allow_origin(response, request, env_.config.websocket.allowed_origins);
}

void HttpApi::refuse(Exchange& exchange, const queue::Outcome& outcome) {
  respond(exchange, outcome_response(outcome), key_of(outcome.limit, env_.gates));
}

void HttpApi::respond(Exchange& exchange, HttpRefusal refusal) { respond(exchange, std::move(refusal.response), refusal.key); }

void HttpApi::respond(Exchange& exchange, http::Response response, std::string_view key) {
  if (exchange.audit) env_.audit.record(*exchange.audit, response.status, now_.mono);
  log_refusal(env_.host, key);
  note_response(exchange, response, key);
  if (exchange.home != 0) response.headers.add(wire::kHomeHeader, std::to_string(exchange.home));
  allow_origin(exchange, response);
  server_.answer(exchange.id, std::move(response));
  end(exchange);
}

void HttpApi::respond(Exchange& exchange, std::unique_ptr<http::Rendering> text, std::string_view content_type,
                      std::uint64_t source_bytes) {
  http::Response response;
  response.content_type = content_type;
  if (exchange.audit) env_.audit.record(*exchange.audit, response.status, now_.mono);
  const auto urgency = exchange.routed->route == Route::registry ? http::Urgency::first : http::Urgency::in_order;
  allow_origin(exchange, response);
  server_.answer(exchange.id, std::move(response), std::move(text), source_bytes, urgency);
  end(exchange);
}

void HttpApi::end(Exchange& exchange) {
  if (exchange.charge > 0) env_.node_budget.give(exchange.charge);
  exchange = {};
}

}  // namespace rq::broker
