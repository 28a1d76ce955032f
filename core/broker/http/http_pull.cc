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
#include "core/http/query.h"
#include "core/pull/batch.h"
#include "core/pull/response.h"

namespace rq::broker {
namespace {

constexpr std::size_t kMessagePartBytes = 64 * 1024;  // A larger response keeps its budget until it is sent.
constexpr std::string_view kReceiveAheadHeader = "X-RustQueue-Receive-Ahead";
static_assert(pull::kBatchBytesMax == queue::Engine::kLeaseBytesMax);

pull::Receipt receipt_for(const queue::Delivery& delivery, std::uint64_t start_id) {
  return {delivery.id, start_id, static_cast<std::uint64_t>(delivery.consumer)};
}

// The headers that a batch and a single message share.
void add_lease_headers(http::Response& head, const Pulls::Reply& reply) {
  head.headers.add(pull::kLeaseHeader, std::to_string(std::ranges::min(reply.messages, {}, &Pulls::Message::lease_ms).lease_ms));
  head.headers.add(pull::kWaitingHeader, std::to_string(reply.waiting));
  if (reply.is_batch) head.headers.add(pull::kBrokerHeader, hex16(reply.messages.front().delivery.id).substr(0, 4));
  if (reply.permits_ahead) head.headers.add(kReceiveAheadHeader, "true");
}

http::Response message_head(const Pulls::Reply& reply, std::uint64_t start_id) {
  const queue::Delivery& delivery = reply.messages.front().delivery;
  http::Response head;
  head.content_type = "application/octet-stream";
  head.headers.add("X-Content-Type-Options", "nosniff");
  head.headers.add(pull::kIdHeader, hex16(delivery.id));
  head.headers.add(pull::kAttemptsHeader, std::to_string(delivery.attempts));
  head.headers.add(pull::kTimestampHeader, std::to_string(delivery.timestamp_ns));
  head.headers.add(pull::kReceiptHeader, receipt_for(delivery, start_id).text());
  const Attributes attributes = delivery.attributes();
  if (!attributes.key.empty()) head.headers.add(pull::kKeyHeader, http::percent_encode(attributes.key));
  if (!attributes.traceparent.empty()) head.headers.add(pull::kTraceparentHeader, attributes.traceparent);
  if (delivery.is_last_attempt) head.headers.add(pull::kLastAttemptHeader, "true");
  if (delivery.expired_twice) head.headers.add(pull::kRunAloneHeader, "true");
  add_lease_headers(head, reply);
  return head;
}

http::Response batch_response(const Pulls::Reply& reply, std::uint64_t start_id, bool lists_receipts) {
  std::vector<pull::BatchMessage> messages;
  std::vector<pull::Receipt> receipts;
  messages.reserve(reply.messages.size());
  for (const auto& [delivery, lease_ms] : reply.messages) {
    messages.push_back({receipt_for(delivery, start_id), delivery.attempts, delivery.timestamp_ns / kMillisecond, lease_ms,
                        text_of(delivery.body.bytes()), delivery.attributes(), delivery.is_last_attempt, delivery.expired_twice});
    if (lists_receipts) receipts.push_back(messages.back().receipt);
  }
  http::Response response = http::json_response(pull::batch_json(messages));
  response.headers.add("X-Content-Type-Options", "nosniff");
  add_lease_headers(response, reply);
  if (lists_receipts) response.headers.add(pull::kReceiptsHeader, pull::receipts_text(receipts));
  return response;
}

http::Response results_response(const Pulls::Reply& reply) {
  http::Response response =
      reply.is_batch ? pull::receipts_response(reply.results) : pull::receipt_response(reply.results.front());
  if (reply.shortened_ms) response.headers.add(pull::kShortenedHeader, std::to_string(*reply.shortened_ms));
  return response;
}

http::Response short_response(const Pulls::Reply& reply, Route route) {
  using Kind = Pulls::Reply::Kind;
  if (reply.kind == Kind::results) return results_response(reply);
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
  if (!pull::waits(request->verb)) return env_.pulls.use_receipts(exchange.id, *request, trimmed(text, " \t\r\n"), now_);
  const http::Request& head = server_.request(exchange.id);
  if (request->verb == pull::Verb::receive && !request->max) request->max = pull::parse_max(head.header(pull::kMaxHeader));
  const bool expects_topic = request->verb == pull::Verb::watch && head.headers.find(pull::kExpectsTopicHeader) != nullptr;
  if (expects_topic && !env_.engine.has_topic(request->topic)) request->wait_ms = 0;
  const std::string_view passed_on = head.header(pull::kWorkerHeader);
  const bool names_worker = passed_on.size() <= pull::kWorkerTextBytesMax && is_host_port(passed_on);
  server_.watch_client(exchange.id);
  env_.pulls.wait(exchange.id, *request,
                  {names_worker ? std::string(passed_on) : server_.peer(exchange.id),
                   std::string(head.header("User-Agent").substr(0, pull::kWorkerTextBytesMax))},
                  head.header(pull::kWorkersHeader), now_);
}

std::optional<HttpRefusal> HttpApi::refuse_pull(const Exchange& exchange, const pull::Request& request) {
  const std::int64_t lease_ms_max = env_.engine.lease_ms_max(request.topic);
  if (request.lease_ms > lease_ms_max) {
    const std::string detail =
        fmt::format("lease must be at most {} milliseconds (the Topic's max_lease_seconds, or else queue.max_message_timeout_ms)",
                    lease_ms_max);
    return HttpRefusal(http::error_response(400, "E_BAD_ARGUMENT", detail), "queue.max_message_timeout_ms,max_lease_seconds");
  }
  if (!pull::waits(request.verb) || request.wait_ms == 0) return std::nullopt;
  // Waiting requests must lock out neither publishers nor NSQ clients. Watches can fill their share, so receives get a tenth
  // more.
  const std::uint64_t all = env_.config.limits.max_connections;
  const std::uint64_t share = all / 2 + (request.verb == pull::Verb::receive ? all / 20 : 0);
  if (server_.set_apart(exchange.id, std::min(share, all - std::min<std::uint64_t>(all, env_.sessions.size()))))
    return std::nullopt;
  return HttpRefusal(http::error_response(429, "E_THROTTLED", "too many requests wait for messages (limits.max_connections)"),
                     "limits.max_connections");
}

void HttpApi::answer_pulls(Now now) {
  now_ = now;
  for (auto replies = env_.pulls.take_replies(); !replies.empty(); replies = env_.pulls.take_replies()) {
    for (Pulls::Reply& reply : replies) {
      Exchange* exchange = find_alive(reply.ticket);
      if (reply.kind == Pulls::Reply::Kind::messages) {
        send_messages(exchange, reply);
      } else if (exchange != nullptr && reply.kind == Pulls::Reply::Kind::cut) {
        server_.cut(exchange->id);
        end(*exchange);
      } else if (exchange != nullptr && reply.kind == Pulls::Reply::Kind::refused) {
        refuse(*exchange, reply.outcome);
      } else if (exchange != nullptr) {
        respond(*exchange, short_response(reply, exchange->routed->route));
      }
    }
  }
}

// `exchange` is null if the worker has gone. A wait can take much longer than a revocation may.
void HttpApi::send_messages(Exchange* exchange, const Pulls::Reply& reply) {
  const queue::Delivery& first = reply.messages.front().delivery;
  if (exchange == nullptr) return env_.pulls.put_back(first.consumer, now_);
  if (server_.client_left(exchange->id)) {
    RQ_SOMETIMES(true, "pull: a close is queued behind its receive");
    env_.pulls.put_back(first.consumer, now_);
    server_.cut(exchange->id);
    return end(*exchange);
  }
  if (std::optional<http::Response> refusal = check_credential(*exchange)) {
    env_.pulls.put_back(first.consumer, now_);
    return respond(*exchange, std::move(*refusal));
  }
  reply.is_batch&& first.body.size() <= pull::kBatchBytesMax ? send_batch(*exchange, reply) : send_alone(*exchange, reply);
}

void HttpApi::send_batch(Exchange& exchange, const Pulls::Reply& reply) {
  const queue::ConsumerId lease = reply.messages.front().delivery.consumer;
  const bool for_proxy = server_.request(exchange.id).headers.find(pull::kMaxHeader) != nullptr;
  http::Response response = batch_response(reply, env_.engine.start_id(), for_proxy);
  if (response.body.size() <= kMessagePartBytes) {
    env_.pulls.sent(lease);
    return respond(exchange, std::move(response));
  }
  const std::string body = std::exchange(response.body, {});
  note_response(exchange, response);
  server_.begin_answer(exchange.id, response, body.size());
  server_.send(exchange.id, bytes_of(body));
  env_.pulls.queued(lease);
  exchange.sending = std::make_unique<Sending>(Sending{lease});
}

void HttpApi::send_alone(Exchange& exchange, const Pulls::Reply& reply) {
  RQ_CHECK(reply.messages.size() == 1);
  const queue::Delivery& delivery = reply.messages.front().delivery;
  http::Response head = message_head(reply, env_.engine.start_id());
  if (delivery.body.size() <= kMessagePartBytes) {
    head.body = text_of(delivery.body.bytes());
    env_.pulls.sent(delivery.consumer);
    return respond(exchange, std::move(head));
  }
  RQ_SOMETIMES(true, "pull: a message is sent in parts");
  note_response(exchange, head);
  server_.begin_answer(exchange.id, head, delivery.body.size());
  exchange.sending = std::make_unique<Sending>(Sending{delivery.consumer, delivery.body});
  send_part(exchange);
}

void HttpApi::send_part(Exchange& exchange) {
  Sending& sending = *exchange.sending;
  if (sending.body.empty()) return end_sending(exchange);
  const ConstBuf rest = sending.body.bytes().subspan(sending.offset);
  server_.send(exchange.id, rest.first(std::min(rest.size(), kMessagePartBytes)));
  sending.offset += kMessagePartBytes;
  env_.pulls.keep_sending(sending.lease, now_);
  if (rest.size() <= kMessagePartBytes) end_sending(exchange);
}

void HttpApi::end_sending(Exchange& exchange) {
  server_.end_answer(exchange.id);
  env_.pulls.sent(exchange.sending->lease);
  end(exchange);
}

void HttpApi::on_gone(Exchange& exchange) {
  if (exchange.sending) env_.pulls.abandon(exchange.sending->lease, now_);
  env_.pulls.withdraw(exchange.id, now_);
  end(exchange);
}

}  // namespace rq::broker
