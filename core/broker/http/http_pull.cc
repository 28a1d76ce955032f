// The routes of workers that pull. Pulls decides what happens, and this file turns its replies into responses.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/base/host_port.h"
#include "core/base/probe.h"
#include "core/base/text.h"
#include "core/broker/http/http_api.h"
#include "core/broker/http/http_publish.h"
#include "core/pull/response.h"

namespace rq::broker {
namespace {

constexpr std::size_t kMessagePartBytes = 64 * 1024;  // A larger message is sent in parts, and keeps its budget until the last.
constexpr std::size_t kWorkerTextBytesMax = 128;

http::Response message_head(const Pulls::Reply& reply, std::uint64_t start_id) {
  const queue::Delivery& delivery = reply.delivery;
  const pull::Receipt receipt{delivery.id, start_id, static_cast<std::uint64_t>(delivery.consumer)};
  http::Response head;
  head.content_type = "application/octet-stream";
  head.headers.add("X-Content-Type-Options", "nosniff");
  head.headers.add(pull::kIdHeader, hex16(delivery.id));
  head.headers.add(pull::kAttemptsHeader, std::to_string(delivery.attempts));
  head.headers.add(pull::kTimestampHeader, std::to_string(delivery.timestamp_ns));
  head.headers.add(pull::kReceiptHeader, receipt.text());
  head.headers.add(pull::kLeaseHeader, std::to_string(reply.lease_ms));
  head.headers.add(pull::kWaitingHeader, std::to_string(reply.waiting));
  return head;
}

http::Response short_response(const Pulls::Reply& reply, Route route) {
  using Kind = Pulls::Reply::Kind;
  if (reply.kind == Kind::done) return http::text_response("OK");
  if (reply.kind == Kind::extended) return http::text_response(std::to_string(reply.lease_ms));
  if (reply.kind == Kind::stale) return pull::lease_over();
  if (reply.kind == Kind::refused) return outcome_response(reply.outcome);
  if (reply.kind == Kind::retry) return pull::unavailable(reply.outcome.detail);
  return route == Route::watch ? pull::watch_response(reply.waiting, reply.lacks_topic) : pull::no_message(reply.lacks_topic);
}

}  // namespace

void HttpApi::act_pull(Exchange& exchange) {
  const Slice body = server_.body(exchange.id);
  const std::string_view text = text_of(body.bytes());
  auto request = pull::parse(*pull_verb(exchange.routed->route), exchange.routed->target.query, text);
  if (!request) return respond(exchange, std::move(request.error()));
  if (auto refusal = refuse_pull(exchange, *request)) return respond(exchange, std::move(*refusal));
  if (refuse_after_fault(exchange)) return;
  if (!pull::waits(request->verb)) return env_.pulls.use_receipt(exchange.id, *request, trimmed(text, " \t\r\n"), now_);
  const http::Request& head = server_.request(exchange.id);
  const std::string_view passed_on = head.header(pull::kWorkerHeader);
  const bool names_worker = passed_on.size() <= kWorkerTextBytesMax && is_host_port(passed_on);
  server_.watch_client(exchange.id);
  env_.pulls.wait(exchange.id, *request,
                  {names_worker ? std::string(passed_on) : server_.peer(exchange.id),
                   std::string(head.header("User-Agent").substr(0, kWorkerTextBytesMax))},
                  now_);
}

std::optional<http::Response> HttpApi::refuse_pull(const Exchange& exchange, const pull::Request& request) {
  if (const std::string_view name = request.parameter_since_0_16(); !name.empty())
    return http::error_response(400, "E_BAD_ARGUMENT", fmt::format("this Broker does not take {}", name));
  const std::int64_t lease_ms_max = env_.config.queue.max_message_timeout_ms;
  if (request.lease_ms > lease_ms_max) {
    return http::error_response(
        400, "E_BAD_ARGUMENT", fmt::format("lease must be at most {} milliseconds (queue.max_message_timeout_ms)", lease_ms_max));
  }
  const http::Request& head = server_.request(exchange.id);
  if (is_from_proxy(head) && head.headers.find(pull::kWorkerHeader) == nullptr)
    return pull::unavailable("this request came through a proxy older than 0.15.0, which would leave other Brokers unread");
  if (!pull::waits(request.verb) || request.wait_ms == 0) return std::nullopt;
  // Waiting requests must lock out neither publishers nor NSQ clients.
  const std::uint64_t all = env_.config.limits.max_connections;
  if (server_.set_apart(exchange.id, std::min(all / 2, all - std::min<std::uint64_t>(all, env_.sessions.size()))))
    return std::nullopt;
  return http::error_response(429, "E_THROTTLED", "too many requests wait for messages (limits.max_connections)");
}

void HttpApi::answer_pulls(Now now) {
  now_ = now;
  for (auto replies = env_.pulls.take_replies(); !replies.empty(); replies = env_.pulls.take_replies()) {
    for (Pulls::Reply& reply : replies) {
      Exchange* exchange = find_alive(reply.ticket);
      if (reply.kind == Pulls::Reply::Kind::message) {
        send_message(exchange, std::move(reply));
      } else if (exchange != nullptr && reply.kind == Pulls::Reply::Kind::cut) {
        server_.cut(exchange->id);
        end(*exchange);
      } else if (exchange != nullptr) {
        respond(*exchange, short_response(reply, exchange->routed->route));
      }
    }
  }
}

// `exchange` is null if the worker has gone. A wait can take much longer than a revocation may.
void HttpApi::send_message(Exchange* exchange, Pulls::Reply reply) {
  std::optional<http::Response> refusal = exchange != nullptr ? check_credential(*exchange) : std::nullopt;
  if (exchange == nullptr || refusal) {
    env_.pulls.put_back(reply.delivery, now_);
    if (refusal) respond(*exchange, std::move(*refusal));
    return;
  }
  http::Response head = message_head(reply, env_.engine.start_id());
  if (reply.delivery.body.size() <= kMessagePartBytes) {
    head.body = text_of(reply.delivery.body.bytes());
    env_.pulls.sent(reply.delivery);
    return respond(*exchange, std::move(head));
  }
  RQ_SOMETIMES(true, "pull: a message is sent in parts");
  note_response(*exchange, head);
  server_.begin_answer(exchange->id, head, reply.delivery.body.size());
  exchange->sending = std::make_unique<Sending>(Sending{std::move(reply.delivery)});
  send_part(*exchange);
}

void HttpApi::send_part(Exchange& exchange) {
  Sending& sending = *exchange.sending;
  const ConstBuf rest = sending.delivery.body.bytes().subspan(sending.offset);
  server_.send(exchange.id, rest.first(std::min(rest.size(), kMessagePartBytes)));
  sending.offset += kMessagePartBytes;
  env_.pulls.keep_sending(sending.delivery, now_);
  if (rest.size() > kMessagePartBytes) return;
  server_.end_answer(exchange.id);
  env_.pulls.sent(sending.delivery);
  end(exchange);
}

void HttpApi::on_gone(Exchange& exchange) {
  if (exchange.sending) env_.pulls.abandon(exchange.sending->delivery, now_);
  env_.pulls.withdraw(exchange.id, now_);
  end(exchange);
}

}  // namespace rq::broker
