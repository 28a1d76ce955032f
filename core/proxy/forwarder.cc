// The client side of the forwarder: admission, the byte budget and responses.
#include "core/proxy/forwarder.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/audit_event.h"
#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/proxy/unique_id_rules.h"

namespace rq::proxy {
namespace {

constexpr std::string_view kBadRequest = "E_BAD_REQUEST invalid proxy request";
constexpr std::string_view kNotForApplications = "E_NOT_FOUND the HTTPS port serves only the routes of producers and workers";
constexpr std::uint64_t kFanOutCallsMax = 4'096;  // in addition to one call for each client connection

struct SizeLimit {
  std::string_view flag;
  std::uint64_t bytes;

  std::string error(std::string_view code, std::string_view subject) const {
    return fmt::format("{} {} exceeds the proxy's {}, which is {} bytes", code, subject, flag, bytes);
  }
};

SizeLimit message_limit(const ForwardLimits& limits) { return {"--max-message-bytes", limits.message_bytes_max}; }

SizeLimit body_limit(const ForwardLimits& limits, std::string_view path) {
  const bool is_lower = limits.message_bytes_max > 0 && limits.message_bytes_max < limits.body_bytes_max;
  return path == "/pub" && is_lower ? message_limit(limits) : SizeLimit{"--max-body-bytes", limits.body_bytes_max};
}

std::string broker_required(std::string_view path, const Inventory& inventory) {
  const wire::Producer& example = inventory.all().front();
  const std::uint64_t missing = inventory.missing();
  return fmt::format("E_BROKER_REQUIRED this request concerns one of {} brokers{}; {}", inventory.all().size() + missing,
                     missing > 0 ? fmt::format(" ({} not listed by discovery)", missing) : "",
                     advice_for(path, join_host_port(example.address, example.http_port)));
}

}  // namespace

Forwarder::Forwarder(io::Host& host, const Inventory& inventory, Balancer& balancer, const ForwardLimits& limits)
    : host_(host),
      inventory_(inventory),
      balancer_(balancer),
      limits_(limits),
      server_(host, {.connections_max = limits.connections_max, .body_ns = limits.body_ns, .odd_heads = true}),
      client_(host, {.connections_max = limits.connections_max + kFanOutCallsMax,
                     .connections_by_origin_max = std::size_t{2} * kAttemptsPerBrokerMax,
                     .calls_max = limits.connections_max + kFanOutCallsMax,
                     .handshakes_by_origin_max = BrokerTls::kHandshakesMax}),
      via_(fmt::format("1.1 rustqueue-proxy-{:x}", host.random.split("proxy.via").below(UINT64_MAX))),
      broker_tls_(host.log, inventory),
      receives_(host, server_, broker_tls_, via_, limits.connections_max) {}

// --- the turn

void Forwarder::expire(Now now) {
  server_.expire(now);
  client_.expire(now);
  receives_.expire(now);
  if (now.mono >= watch_at_) watch_publishes(now.mono);
  serve_calls(now);
}

void Forwarder::settle(Now now) {
  serve_calls(now);
  dispatch_waiting(now);
  receives_.settle(now);
  RQ_VERIFY((receives_.check_invariants(), true));
  client_.settle(now);
  server_.settle(now);
}

Instant Forwarder::next_deadline() const {
  Instant queue = waiting_.empty() ? Instant::never() : waiting_.begin()->first + kQueueNs;
  for (const auto& [home, waiting] : home_queues_)
    if (!waiting.empty()) queue = std::min(queue, waiting.begin()->first + kQueueNs);
  const Instant pause = paused_.empty() ? Instant::never() : paused_.begin()->first;
  const Instant watch = attempts_.empty() ? Instant::never() : watch_at_;
  return std::min({server_.next_deadline(), client_.next_deadline(), receives_.next_deadline(), queue, pause, watch});
}

void Forwarder::stop_keep_alive() {
  keeps_alive_ = false;
  receives_.stop();
}

void Forwarder::close_all() {
  server_.close_all();
  client_.close_all();
  receives_.close_all();
}

http::ExchangeId Forwarder::next_own(Now now) {
  using What = http::Arrived::What;
  if (std::exchange(has_publishers_, balancer_.usable() > 0)) patient_until_ = now.mono + kPatienceNs;
  while (const auto arrived = server_.next()) {
    if (arrived->what == What::head) {
      begin(arrived->id);
      continue;
    }
    if (arrived->what == What::bad_head) {
      if (arrived->status != 400) continue;  // the server says which limit it was
      http::Response response = proxy_error(400, kBadRequest);
      response.close = true;
      server_.answer(arrived->id, std::move(response));
      continue;
    }
    Exchange* exchange = find(arrived->id);
    if (exchange == nullptr) {
      receives_.on_event(*arrived, now);  // Any other has its response already.
    } else if (arrived->what == What::room) {
      if (charge_body(*exchange, server_.needed(arrived->id))) server_.allow(arrived->id, exchange->charge);
    } else if (arrived->what == What::bad_body) {
      on_bad_body(*exchange, arrived->status);
    } else if (arrived->what == What::gone) {
      end(*exchange);
    } else {
      RQ_CHECK(arrived->what == What::request);
      if (exchange->route == HttpRoute::own) return arrived->id;
      forward(*exchange, now);
    }
  }
  return http::ExchangeId::none;
}

// --- a request

Forwarder::Exchange* Forwarder::find(http::ExchangeId id) {
  const std::uint32_t slot = http::slot_of(id);
  return slot < exchanges_.size() && exchanges_[slot].id == id ? &exchanges_[slot] : nullptr;
}

void Forwarder::begin(http::ExchangeId id) {
  const std::uint32_t slot = http::slot_of(id);
  if (slot >= exchanges_.size()) exchanges_.resize(slot + 1);
  Exchange& exchange = exchanges_[slot];
  RQ_CHECK(exchange.id == http::ExchangeId::none);
  exchange.id = id;
  const http::Request& request = server_.request(id);
  exchange.wants_json = request.header("Accept") == "application/json";
  auto target = http::parse_target(request.target);
  if (!target || !target->path.starts_with('/')) return refuse(exchange, 400, kBadRequest, true);
  exchange.target = std::move(*target);
  const std::string& path = exchange.target.path;
  if (refuses_page(request, path, limits_.origins)) return refuse(exchange, 403, kForeignPage, request.has_body());
  exchange.tls = server_.on_tls_port(id);
  if (exchange.tls && !is_for_applications(path)) return refuse(exchange, 404, kNotForApplications, request.has_body());
  if (const std::string_view method = only_method(path); !method.empty() && request.method != method) {
    http::Response response = proxy_error(405, "E_METHOD_NOT_ALLOWED");
    response.headers.add("Allow", method);
    return respond(exchange, std::move(response));
  }
  exchange.route = route_of(request.method, path);
  if (exchange.route == HttpRoute::publish) exchange.topic = topic_of(exchange.target);
  // A library that puts several callers' publishes into one request does its own waiting, because any of them may cancel.
  exchange.patient = exchange.route == HttpRoute::publish && !request.headers.lists("Prefer", "wait=0");
  exchange.safe = is_safe(request.method) || is_pull(exchange.route) || exchange.route == HttpRoute::failed_list;
  exchange.wants_json =
      exchange.wants_json || is_pull(exchange.route) || exchange.route == HttpRoute::find || is_about_failed(exchange.route);
  if (exchange.route == HttpRoute::own) return;
  if (request.headers.lists("Via", via_))
    return refuse(exchange, 508, "E_PROXY_LOOP a broker advertises the address of this proxy");
  if (limits_.refuses_channel_delete && path == "/channel/delete")
    return refuse(exchange, 404, "E_NOT_FOUND Kodo cleanup compatibility is disabled");
  if (!request.has_body()) return;
  if (is_pull(exchange.route)) return server_.take_body_start(id, pull::kBodyBytesKept);
  const SizeLimit limit = body_limit(limits_, path);
  const std::uint64_t length = request.content_length.value_or(0);
  if (length > limit.bytes) return refuse(exchange, 413, limit.error("E_BAD_BODY", "the body"), true);
  if (charge_body(exchange, length)) server_.take_body(id, limit.bytes, 0);
}

// Raises the charge of the body to `bytes`. False: the request was refused.
bool Forwarder::charge_body(Exchange& exchange, std::uint64_t bytes) {
  if (bytes <= exchange.charge) return true;
  if (budget_used() + (bytes - exchange.charge) > limits_.inflight_bytes_max) {
    refuse(exchange, 429, "E_THROTTLED proxy publish byte budget is exhausted (--max-inflight-bytes)", true);
    return false;
  }
  request_bytes_ += bytes - exchange.charge;
  exchange.charge = bytes;
  return true;
}

// Raises the charge of a response to `bytes`. One large response always fits, so that a small budget does not rule out /stats.
bool Forwarder::charge_response(Attempt& attempt, std::uint64_t bytes) {
  if (bytes <= attempt.charge) return true;
  const std::uint64_t others = response_bytes() - attempt.charge;
  const bool fits =
      others + bytes <= limits_.inflight_bytes_max / 2 && request_bytes_ + others + bytes <= limits_.inflight_bytes_max;
  if (!fits && bytes > kSmallAnswerBytes && others > kSmallAnswerBytes) return false;
  gathered_bytes_ += bytes - attempt.charge;
  attempt.charge = bytes;
  return true;
}

void Forwarder::on_bad_body(Exchange& exchange, int status) {
  if (status == 408)
    return refuse(exchange, 408, "E_BODY_TIMEOUT proxy request body read timed out (--http-body-timeout-ms)", true);
  if (status == 413)
    return refuse(exchange, 413, body_limit(limits_, exchange.target.path).error("E_BAD_BODY", "the body"), true);
  refuse(exchange, 400, kBadRequest, true);
}

void Forwarder::forward(Exchange& exchange, Now now) {
  exchange.began = now.mono;
  if (exchange.route == HttpRoute::only_broker || (exchange.route != HttpRoute::publish && !exchange.safe))
    exchange.caller = server_.peer(exchange.id);
  if (server_.request(exchange.id).has_body()) exchange.body = server_.body(exchange.id);
  if ((exchange.route == HttpRoute::cancel || exchange.route == HttpRoute::find) && has_unique_id(exchange.target))
    return forward_by_unique_id(exchange, now);
  if (exchange.route == HttpRoute::cancel) return forward_cancel(exchange, now);
  if (exchange.route == HttpRoute::find) return forward_find(exchange, now);
  if (is_about_failed(exchange.route)) return forward_failed(exchange, now);
  if (is_pull(exchange.route)) return forward_pull(exchange, now);
  const Inventory::Brokers& all = inventory_.all();
  if (exchange.route == HttpRoute::publish && limits_.message_bytes_max > 0) {
    const std::string message = find_long_message(exchange.target, exchange.body.bytes(), limits_.message_bytes_max);
    if (!message.empty()) return refuse(exchange, 413, message_limit(limits_).error("E_BAD_MESSAGE", message));
  }
  // A Broker that is missed keeps what the request would remove or pause. What it lacks after a creation comes with its clients.
  const bool needs_all = exchange.route == HttpRoute::every_broker && !exchange.target.path.ends_with("/create");
  const bool needs_only = exchange.route == HttpRoute::only_broker || exchange.route == HttpRoute::overview;
  if (inventory_.stale() && !all.empty() && (needs_all || needs_only))
    return refuse(exchange, 503, "E_NO_BROKER no discovery confirms that the list of brokers is complete");
  if (needs_only && !all.empty() && inventory_.has_several())
    return refuse(exchange, 409, broker_required(exchange.target.path, inventory_));
  if (exchange.route != HttpRoute::every_broker || all.empty()) return dispatch_or_wait(exchange, now);
  for (const wire::Producer& broker : all) {
    exchange.results.push_back({join_host_port(broker.address, broker.http_port)});
    start_attempt(exchange, broker, true, now);
  }
  if (inventory_.missing() > 0 && needs_all)
    exchange.results.push_back(
        {.broker = fmt::format("{} of {} brokers", inventory_.missing(), all.size() + inventory_.missing()),
         .failure = "not listed by discovery"});
}

void Forwarder::forward_cancel(Exchange& exchange, Now now) {
  auto plan = plan_cancel(exchange.target, inventory_);
  if (!plan) return respond(exchange, std::move(plan.error()));
  const auto is_busy = [this](const CancelPlan::Part& part) {
    return balancer_.leases(Port::http).of(part.broker) >= kAttemptsPerBrokerMax;
  };
  if (std::ranges::any_of(plan->parts, is_busy)) return refuse(exchange, 429, "E_THROTTLED all connections to a broker are busy");
  exchange.cancel = std::make_unique<CancelPlan>(std::move(*plan));
  for (const CancelPlan::Part& part : exchange.cancel->parts) {
    exchange.results.push_back({join_host_port(part.broker.address, part.broker.http_port)});
    start_attempt(exchange, part.broker, true, now);
  }
  conclude_fan_out(exchange, now);
}

// --- its response

void Forwarder::refuse(Exchange& exchange, int status, std::string_view text, bool close) {
  http::Response response = proxy_error(status, text);
  response.close = close;
  respond(exchange, std::move(response));
}

void Forwarder::answer(http::ExchangeId id, http::Response response) { respond(*find(id), std::move(response)); }

void Forwarder::respond(Exchange& exchange, http::Response response) {
  exchange.status = response.status;
  if (is_denied_publish(exchange)) exchange.caller = server_.peer(exchange.id);
  if (exchange.wants_json) put_error_in_json(response);
  if (!keeps_alive_) response.close = true;
  // Only a relayed response to HEAD has this header: it announces the length of a body that is not here.
  if (const std::string* announced = response.headers.find("Content-Length")) {
    const std::optional<std::uint64_t> length = parse_decimal(*announced);
    response.headers.remove("Content-Length");
    server_.begin_answer(exchange.id, response, length);
  } else {
    server_.answer(exchange.id, std::move(response));
  }
  end(exchange);
}

bool Forwarder::is_denied_publish(const Exchange& exchange) {
  return exchange.route == HttpRoute::publish && (exchange.status == 401 || exchange.status == 403);
}

// The Brokers see only the proxy's address. A caller that has left has the status 0, and may still have changed something.
void Forwarder::log_caller(const Exchange& exchange) const {
  std::string fields = "route=" + json_quoted(exchange.target.path.substr(0, 128));
  const auto query = http::Query::parse(exchange.target.query);
  for (const std::string_view key : {"topic", "channel", "id"})
    if (const std::string* value = query ? query->find(key) : nullptr)
      fields += fmt::format(" {}={}", key, json_quoted(value->substr(0, 64)));
  // An application may cancel as often as it publishes, so the log's limit applies to those lines.
  const bool may_have_changed =
      !exchange.safe && exchange.route != HttpRoute::cancel && (exchange.status < 400 || exchange.status == 502);
  fields += fmt::format(" status={} peer={}", exchange.status, exchange.caller);
  if (is_denied_publish(exchange)) return host_.log.log(io::Level::warn, "access_denied", fields);
  host_.log.log(io::Level::info, may_have_changed ? kChangeEvent : "admin_forwarded", fields);
}

void Forwarder::end(Exchange& exchange) {
  if (!exchange.caller.empty()) log_caller(exchange);
  while (!exchange.calls.empty()) {
    const http::CallId call = exchange.calls.back();
    end_attempt(exchange, call);
    client_.cancel(call);
  }
  stop_waiting(exchange);
  paused_.erase({exchange.paused_until, exchange.id});
  request_bytes_ -= exchange.charge;
  gathered_bytes_ -= exchange.results_charge;
  exchange = {};
}

}  // namespace rq::proxy
