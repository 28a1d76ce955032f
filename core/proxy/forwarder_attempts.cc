// The Broker side of the forwarder: choosing a Broker, one attempt there, and what follows from its outcome.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/probe.h"
#include "core/base/text.h"
#include "core/nsq/rejections.h"
#include "core/proxy/failed_rules.h"
#include "core/proxy/forwarder.h"
#include "core/pull/response.h"
#include "core/wire/error_body.h"

namespace rq::proxy {
namespace {

constexpr std::string_view kResponseTooLong = "the response exceeds 16 MiB";
constexpr std::string_view kResponseOverBudget = "proxy response byte budget is exhausted";

bool is_draining(const http::Response& response) {
  return response.status == 503 && wire::read_error_body(response.body).code == "E_DRAINING";
}

Setback setback_of(const Rejection& rejection, int status) {
  if (rejection.home != 0) return Setback::not_home;
  if (rejection.subcode == nsq::Subcode::topic_full) return Setback::topic_full;
  // Either limit spares the Broker's other publishes.
  if (rejection.subcode == nsq::Subcode::too_many_delays || rejection.subcode == nsq::Subcode::too_many_unique_ids)
    return Setback::too_many_delays;
  return status == 503 ? Setback::unavailable : Setback::refused;
}

}  // namespace

// --- choosing a Broker

std::optional<Balancer::Choice> Forwarder::choose(const Exchange& exchange, Instant now) {
  if (const std::uint64_t home = home_of(exchange)) return choose_for_home(exchange, home, now);
  const bool publishes = exchange.route == HttpRoute::publish;
  std::vector<wire::Producer> avoided = exchange.tls ? broker_tls_.paused(now) : std::vector<wire::Producer>();
  if (publishes && exchange.tried.empty() && avoided.empty()) {
    if (auto tried = balancer_.take_trial(exchange.body.size(), nullptr, now))
      return Balancer::Choice{std::move(*tried), 0, true};
  }
  const Balancer::Need need = exchange.setbacks.lasting() ? Balancer::Need::responsive : Balancer::Need::any;
  const auto choose_without = [&](std::span<const wire::Producer> excluded) {
    return balancer_.choose(Port::http, {need, excluded, exchange.topic, exchange.setbacks.met_full_topic(), publishes}, now);
  };
  if (avoided.empty()) return choose_without(exchange.tried);
  avoided.insert(avoided.end(), exchange.tried.begin(), exchange.tried.end());
  std::optional<Balancer::Choice> choice = choose_without(avoided);
  return choice ? choice : choose_without(exchange.tried);
}

// Starts the next attempt at the least loaded Broker, or responds if there is none left. Requests pile up at a frozen Broker, so
// it gets no further ones. False: every candidate is at its limit, and the request is in `waiting_`.
bool Forwarder::dispatch(Exchange& exchange, Now now) {
  if (!server_.alive(exchange.id)) {
    end(exchange);
    return true;
  }
  if (!may_try(exchange, true, now.mono)) return true;  // A choice can use up the balancer's trial, so this comes first.
  const std::optional<Balancer::Choice> choice = choose(exchange, now.mono);
  const bool too_late = exchange.tried.size() > 1 && now.mono - exchange.began >= kRequestNs;
  if ((!choice || too_late) && !may_try(exchange, false, now.mono)) return true;
  if (choice->load >= kAttemptsPerBrokerMax) {
    const std::uint64_t home = home_of(exchange);
    if (home != 0 && home != exchange.waits_for_home) wait_for_home(exchange, home);
    if (home != 0) return true;
    if (exchange.waits_for_home != 0) stop_waiting(exchange);
    waiting_.emplace(exchange.began, exchange.id);
    return false;
  }
  if (exchange.refusal) {
    RQ_SOMETIMES(true, "proxy.second_broker");
    ++retries_;
  }
  stop_waiting(exchange);
  start_attempt(exchange, choice->broker, choice->last, now);
  return true;
}

// True: the request goes to the next Broker. Otherwise it has got its response, or pauses until the next round.
bool Forwarder::may_try(Exchange& exchange, bool has_broker, Instant now) {
  const Instant give_up_at = std::min(exchange.began + kPatienceNs, has_publishers_ ? Instant::never() : patient_until_);
  const std::uint64_t home = has_broker ? 0 : home_of(exchange);  // Most publishes pass here once, and need no lookup.
  const bool publishes = exchange.route == HttpRoute::publish;
  const bool has_waited = publishes && now - exchange.began >= kCallerCheckNs && server_.alive(exchange.id);
  const Retry retry = decide_retry({.port = Port::http,
                                    .setbacks = exchange.setbacks,
                                    .caller_left = has_waited && server_.client_left(exchange.id),
                                    .has_broker = has_broker,
                                    .needs_home = home != 0,
                                    .has_time = exchange.patient && now < give_up_at});
  switch (retry) {
    case Retry::next_broker:
      return true;
    case Retry::next_round:
      stop_waiting(exchange);
      exchange.tried.clear();
      exchange.paused_until = now + kPauseNs;
      paused_.emplace(exchange.paused_until, exchange.id);
      break;
    case Retry::time_out:
      if (home != 0) exchange.refusal = home_is_away(home);
      [[fallthrough]];
    case Retry::refuse:
      respond(exchange, exchange.refusal.value_or(proxy_error(503, "E_NO_BROKER no publish-ready broker")));
      break;
    case Retry::drop:
      RQ_SOMETIMES(true, "proxy: the caller of a waiting HTTP publish has left");
      refuse(exchange, 503, "E_NO_BROKER the publish had to wait for a Broker, and its client has closed the connection", true);
      break;
    case Retry::ambiguous:
      RQ_SOMETIMES(true, "proxy.ambiguous");
      ++ambiguous_;
      refuse(exchange, 502, "E_AMBIGUOUS the Broker may have stored this request, so a retry can repeat it");
      break;
  }
  return false;
}

void Forwarder::dispatch_or_wait(Exchange& exchange, Now now) {
  if (const std::uint64_t home = home_of(exchange); home_queues_.contains(home)) return wait_for_home(exchange, home);
  waiting_.empty() ? void(dispatch(exchange, now)) : void(waiting_.emplace(exchange.began, exchange.id));
}

void Forwarder::stop_waiting(Exchange& exchange) {
  waiting_.erase({exchange.began, exchange.id});
  if (const std::uint64_t home = std::exchange(exchange.waits_for_home, 0))
    home_queues_.at(home).erase({exchange.began, exchange.id});
}

void Forwarder::dispatch_waiting(Now now) {
  for (; !paused_.empty() && paused_.begin()->first <= now.mono; paused_.erase(paused_.begin())) {
    const Exchange& exchange = *find(paused_.begin()->second);
    waiting_.emplace(exchange.began, exchange.id);
  }
  for (auto at = waiting_.begin(); at != waiting_.end();) {
    dispatch_home_queues(at->first, now);  // Their older publishes go first.
    Exchange& exchange = *find((at++)->second);
    if (dispatch(exchange, now)) continue;
    if (now.mono >= exchange.began + kQueueNs) {
      refuse(exchange, 429, "E_THROTTLED all connections to the brokers are busy");
    } else if (exchange.tried.empty()) {
      break;  // no Broker has room, so none has for the requests behind this one
    }
  }
  dispatch_home_queues(Instant::never(), now);
}

// --- one attempt

void Forwarder::start_attempt(Exchange& exchange, const wire::Producer& broker, bool last, Now now) {
  const http::Request& request = server_.request(exchange.id);
  http::Call call;
  call.origin.address = join_host_port(broker.address, broker.http_port);
  call.method = request.method;
  call.target = exchange.cancel ? exchange.cancel->parts[exchange.tried.size()].target : origin_form(request.target);
  call.headers = end_to_end(request.headers);
  vouch_for_page(call.headers, request, exchange.target.path, limits_.origins);
  call.headers.add("Via", via_);
  call.headers.remove(pull::kWorkerHeader);
  call.body = exchange.body;
  call.repeatable = exchange.safe;
  call.limits.connect_ns = last ? kLastConnectNs : kConnectNs;
  call.limits.all_ns = exchange.route == HttpRoute::publish ? slowness::kLongestCommitNs : kRequestNs;
  const bool is_one_of_many = exchange.asked_all && broker.node_id != balancer_.homes().of(exchange.topic);
  if (has_one_broker(exchange.route) || is_one_of_many || exchange.route == HttpRoute::failed_list)
    call.limits.all_ns = kReceiptNs;
  if (exchange.tls) broker_tls_.secure(call, broker);
  const http::CallId id = client_.start(std::move(call), now);
  attempts_.emplace(id, Attempt{exchange.id, exchange.tried.size(), {}, 0});
  exchange.attempted_at = now.mono;
  exchange.calls.push_back(id);
  exchange.tried.push_back(broker);
  balancer_.leases(Port::http).take(broker);
}

Forwarder::Attempt Forwarder::end_attempt(Exchange& exchange, http::CallId call) {
  Attempt attempt = std::move(attempts_.extract(call).mapped());
  std::erase(exchange.calls, call);
  gathered_bytes_ -= attempt.charge;
  balancer_.leases(Port::http).give(exchange.tried[attempt.number]);
  return attempt;
}

void Forwarder::watch_publishes(Instant now) {
  watch_at_ = now + kSecond;
  for (const auto& [call, attempt] : attempts_) {
    const Exchange& exchange = *find(attempt.exchange);
    if (exchange.route != HttpRoute::publish || now - exchange.attempted_at < Balancer::kSuspectNs) continue;
    const Balancer::Patience patience =
        balancer_.on_waiting(Port::http, exchange.tried[attempt.number], {{}, exchange.body.size(), exchange.attempted_at});
    const Instant overdue_at = exchange.attempted_at + kRequestNs;
    if (now < overdue_at) watch_at_ = std::min(watch_at_, overdue_at);
    if (now < patience.at_least) continue;
    if (patience.hopeless) client_.time_out_if_silent(call, now + -Balancer::kGiveUpNs);
    if (now >= overdue_at) client_.time_out_if_silent(call, now);
  }
}

void Forwarder::serve_calls(Now now) {
  using What = http::CallEvent::What;
  while (auto event = client_.next()) {
    const auto at = attempts_.find(event->id);
    if (at == attempts_.end()) continue;
    if (event->what == What::head || event->what == What::part) {
      const std::string_view refusal = take_part(*event, at->second);
      if (refusal.empty()) continue;
      client_.cancel(event->id);
      event->failure = {http::CallFailure::Stage::body, refusal, UINT64_MAX};
    }
    Exchange& exchange = *find(at->second.exchange);
    Attempt attempt = end_attempt(exchange, event->id);
    const std::size_t number = attempt.number;
    durations_.add_us(static_cast<std::uint64_t>((now.mono - exchange.attempted_at) / kMicrosecond));
    if (event->what == What::end) {
      on_response(exchange, number, response_of(exchange, event->id, std::move(attempt)), now);
    } else if (event->failure.stage == http::CallFailure::Stage::securing && !event->failure.may_have_arrived()) {
      on_failed_handshake(exchange, number, event->failure, now);
    } else {
      on_failure(exchange, number, event->failure, now);
    }
  }
}

// Gathers the response within its limits. Returns why it cannot be taken, or nothing.
std::string_view Forwarder::take_part(const http::CallEvent& event, Attempt& attempt) {
  const bool is_head = event.what == http::CallEvent::What::head;
  const Slice part = is_head ? Slice() : client_.take_part(event.id);
  const std::uint64_t bytes = is_head ? client_.head(event.id).body_bytes.value_or(0) : attempt.body.size() + part.size();
  if (bytes > kAnswerBytesMax) return kResponseTooLong;
  if (!charge_response(attempt, bytes)) return kResponseOverBudget;
  if (is_head) attempt.body.reserve(bytes);
  attempt.body += text_of(part.bytes());
  return {};
}

http::Response Forwarder::response_of(const Exchange& exchange, http::CallId call, Attempt&& attempt) const {
  const http::ResponseHead& head = client_.head(call);
  const wire::Producer& broker = exchange.tried[attempt.number];
  http::Response response;
  response.status = head.status;
  response.headers = end_to_end(head.headers);
  response.headers.set(kBrokerHeader, join_host_port(broker.address, broker.http_port));
  const std::string* length = head.headers.find("Content-Length");
  if (length != nullptr && server_.alive(exchange.id) && server_.request(exchange.id).method == "HEAD")
    response.headers.add("Content-Length", *length);
  response.nsq_header = false;
  response.dated = response.headers.find("Date") == nullptr;
  response.body = std::move(attempt.body);
  return response;
}

// --- its outcome

void Forwarder::on_response(Exchange& exchange, std::size_t number, http::Response response, Now now) {
  const wire::Producer& broker = exchange.tried[number];
  if (exchange.tls) broker_tls_.on_response(join_host_port(broker.address, broker.http_port));
  if (!exchange.results.empty()) {
    if (exchange.route == HttpRoute::every_broker)
      response.body.resize(std::min<std::size_t>(response.body.size(), kSmallAnswerBytes));
    response.body.shrink_to_fit();
    exchange.results_charge += response.body.size();
    gathered_bytes_ += response.body.size();
    exchange.results[number].response = std::move(response);
    return conclude_fan_out(exchange, now);
  }
  if (exchange.route == HttpRoute::receipt) return on_receipt_response(exchange, std::move(response));
  if (exchange.route == HttpRoute::find) return on_find_response(exchange, std::move(response));
  // A stopping Broker keeps its port open for receipts, and turns everything else away unread.
  if (exchange.route == HttpRoute::any_broker && exchange.safe && is_draining(response)) {
    exchange.refusal = std::move(response);
    return dispatch_or_wait(exchange, now);
  }
  if (exchange.route != HttpRoute::publish) return respond(exchange, std::move(response));
  const std::optional<Rejection> rejection = rejection_of(response);
  if (!rejection || response.body.size() > kSmallAnswerBytes) {
    if (response.status >= 500) balancer_.on_failure(Port::http, broker, "it has failed a publish", now.mono);
    if (response.status == 200)
      balancer_.on_stored(Port::http, broker, {exchange.topic, exchange.body.size(), exchange.attempted_at}, now.mono);
    return respond(exchange, std::move(response));
  }
  on_rejection(exchange, broker, *rejection, std::move(response), now);
}

void Forwarder::on_rejection(Exchange& exchange, const wire::Producer& broker, const Rejection& rejection,
                             http::Response response, Now now) {
  const Setback setback = setback_of(rejection, response.status);
  if (setback == Setback::not_home) {
    RQ_SOMETIMES(true, "proxy.home: a Broker redirects an HTTP publish");
    balancer_.homes().note(exchange.topic, rejection.home, now.mono);
  } else if (setback == Setback::topic_full) {
    balancer_.on_topic_full(broker, exchange.topic, now.mono);
  } else if (setback != Setback::too_many_delays) {
    balancer_.on_failure(Port::http, broker, rejection.cause, now.mono);
  }
  // A Broker that was only asked for the home cannot speak for it.
  const std::uint64_t node_id = setback == Setback::not_home ? rejection.home : broker.node_id;
  const std::uint64_t home = home_of(exchange);
  if ((home == 0 || home == node_id) && exchange.setbacks.add(setback, node_id)) exchange.refusal = std::move(response);
  dispatch_or_wait(exchange, now);
}

void Forwarder::on_failure(Exchange& exchange, std::size_t number, const http::CallFailure& failure, Now now) {
  const wire::Producer& broker = exchange.tried[number];
  // request_bytes includes the head, so up to the body's size it proves that the Broker has an incomplete request.
  const bool arrived = failure.request_bytes > exchange.body.size();
  const bool own_limit = failure.reason == kResponseOverBudget || failure.reason == kResponseTooLong;
  // The failures of a request that has no choice of Broker must not steer the publishes.
  if (!own_limit && !has_one_broker(exchange.route) && !is_about_failed(exchange.route))
    balancer_.on_failure(Port::http, broker, failure.reason, now.mono);
  // A burst of connects can outlast kConnectNs on a healthy Broker, and an administrative request can take long.
  if (failure.reason == http::kTimedOut) {
    const bool conclusive = exchange.route == HttpRoute::publish && failure.may_have_arrived();
    conclusive ? balancer_.on_timeout(broker, "no response to a publish", now.mono) : balancer_.suspect(broker);
  }
  if (!exchange.results.empty()) {
    exchange.results[number].failure = failure.reason;
    exchange.results[number].in_doubt = arrived;
    return conclude_fan_out(exchange, now);
  }
  exchange.setbacks.add(arrived && !exchange.safe ? Setback::unanswered : Setback::unreachable);
  if (!may_try(exchange, true, now.mono)) return;
  if (failure.reason == kResponseOverBudget) return refuse(exchange, 429, fmt::format("E_THROTTLED {}", failure.reason));
  const std::string cause = fmt::format("{}: {}", join_host_port(broker.address, broker.http_port), failure.reason);
  if (has_one_broker(exchange.route)) return respond(exchange, pull::unavailable("no response from " + cause));
  if (arrived) {
    exchange.refusal = proxy_error(503, "E_BROKER_FAILED no usable response from " + cause);
    if (++exchange.unanswered == 2) return respond(exchange, std::move(*exchange.refusal));
  } else if (!exchange.refusal) {
    exchange.refusal = proxy_error(503, "E_NO_BROKER no broker is reachable; " + cause);
  }
  dispatch_or_wait(exchange, now);
}

// The balancer isn't told, because plain requests may still get through. A check finds out whether a silent Broker hangs.
void Forwarder::on_failed_handshake(Exchange& exchange, std::size_t number, const http::CallFailure& failure, Now now) {
  RQ_SOMETIMES(true, "proxy.https: a handshake with a Broker fails");
  const wire::Producer& broker = exchange.tried[number];
  const std::string cause = broker_tls_.on_failure(join_host_port(broker.address, broker.http_port), failure, now.mono);
  if (failure.reason == http::kTimedOut) balancer_.suspect(broker);
  if (!exchange.results.empty()) {
    exchange.results[number].failure = failure.reason;
    return conclude_fan_out(exchange, now);
  }
  if (has_one_broker(exchange.route)) return respond(exchange, pull::unavailable(cause));
  if (broker_tls_.fails_everywhere(now.mono)) exchange.setbacks.add(Setback::refused);
  if (!exchange.refusal) exchange.refusal = proxy_error(503, "E_NO_BROKER no broker is reachable over TLS; " + cause);
  dispatch_or_wait(exchange, now);
}

void Forwarder::conclude_fan_out(Exchange& exchange, Now now) {
  if (exchange.by_unique_id) return advance_by_unique_id(exchange, now);
  if (!exchange.calls.empty()) return;
  if (exchange.route == HttpRoute::failed_list)
    return respond(exchange, merge_failed_pages(exchange.target, exchange.tried, exchange.results));
  if (exchange.route == HttpRoute::failed_change)
    return respond(exchange, relay_failed_change(exchange.tried.front(), exchange.results.front()));
  respond(exchange,
          exchange.cancel ? merge_cancel(std::move(*exchange.cancel), exchange.results) : merge_results(exchange.results));
}

}  // namespace rq::proxy
