// Receives at the Brokers, and what follows from the responses to all calls.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/base/text.h"
#include "core/proxy/pull/receives.h"
#include "core/pull/response.h"
#include "core/wire/proxy_status.h"

namespace rq::proxy {
namespace {

constexpr std::uint64_t kGatheredBytesMax = 64 * 1024;  // A longer response is relayed in parts.
constexpr std::int64_t kBodySilenceNs = 10 * kSecond;
constexpr std::uint64_t kExtensionsPerLease = 10;

std::string_view value_of(const http::Headers& headers, std::string_view name) {
  const std::string* value = headers.find(name);
  return value != nullptr ? std::string_view(*value) : std::string_view();
}

}  // namespace

// --- requests

http::Headers Receives::headers_of(http::ExchangeId id) const {
  http::Headers headers;
  for (const std::string_view name : {"Authorization", "X-RustQueue-Token", "User-Agent", "Via"})
    if (const std::string* value = server_.request(id).headers.find(name)) headers.add(name, *value);
  headers.add("Via", via_);
  headers.add(pull::kWorkerHeader, server_.peer(id));
  return headers;
}

http::Call Receives::call_for(http::ExchangeId id, const std::string& broker, const pull::Request& request) const {
  return {.origin = {broker}, .method = "POST", .target = request.target(), .headers = headers_of(id), .repeatable = true};
}

http::CallId Receives::start(http::Call call, const Queue& queue, Now now) {
  if (queue.tls) broker_tls_.secure(call);
  return client_.start(std::move(call), now);
}

void Receives::forward(http::ExchangeId id, const Line::Broker& broker, Now now) {
  Receive& receive = receives_.at(id);
  leave_queue(id, receive);
  http::Call call = call_for(id, broker.address, receive.request);
  // Unlike the parameter, the header makes the Broker list the receipts in its head.
  if (receive.max) call.headers.add(pull::kMaxHeader, std::to_string(*receive.max));
  call.limits = {.connect_ns = broker.head_ns, .silence_ns = kBodySilenceNs};
  receive.call = start(std::move(call), *receive.queue, now);
  head_deadlines_.emplace(now.mono + broker.head_ns, receive.call);
  calls_.emplace(receive.call, Call{Call::Kind::receive, receive.queue, broker.address, id, now.mono, broker.head_ns, true});
}

void Receives::extend_lease(http::CallId id, Call& call, Now now) {
  const http::Headers& headers = client_.head(id).headers;
  const std::uint64_t lease_ms = parse_decimal(value_of(headers, pull::kLeaseHeader)).value_or(0);
  const auto elapsed_ms = static_cast<std::uint64_t>((now.mono - call.extended_at) / kMillisecond);
  if (elapsed_ms < std::max<std::uint64_t>(lease_ms, pull::kLeaseMsMin) / kExtensionsPerLease) return;
  call.extended_at = now.mono;
  const pull::Request& receive = receives_.at(call.receive).request;
  const auto receipts = pull::parse_receipts(receipts_in(client_.head(id)));
  if (!receipts) return;
  http::Call extension = call_for(call.receive, call.broker,
                                  {.verb = pull::Verb::extend,
                                   .topic = receive.topic,
                                   .channel = receive.channel,
                                   .receipts = *receipts,
                                   .lists_receipts = receipts->size() > 1});
  extension.limits = {.connect_ns = kSecond, .all_ns = kSecond};
  extensions_.insert(start(std::move(extension), *call.queue, now));
}

Receives::Call Receives::end_call(http::CallId id) {
  Call call = std::move(calls_.extract(id).mapped());
  if (call.kind == Call::Kind::receive) {
    receives_.at(call.receive).call = http::CallId::none;
    if (!call.has_head) head_deadlines_.erase({call.began + call.head_ns, id});
  } else if (call.kind == Call::Kind::poll) {
    end_poll(call.queue->line.broker(call.broker));
  } else {
    end_watch(call.queue->line.broker(call.broker));
  }
  if (call.at_broker) Line::end_turn(call.queue->line.broker(call.broker), receives_.at(call.receive).wants());
  dirty_.emplace(call.queue->number, call.queue);
  return call;
}

// Ends a receive's call before its response is whole.
Receives::Call Receives::abandon(http::CallId id, Now now) {
  Call call = end_call(id);
  if (call.streams) {
    client_.cancel(id);  // A worker that dies of a large message has used an attempt.
    return call;
  }
  if (call.has_head) give_backs_.give_back(source_of(call), client_.head(id), now);
  give_backs_.adopt(id, source_of(call), now);
  return call;
}

GiveBacks::Source Receives::source_of(const Call& call) {
  return {call.broker, call.queue->topic, call.queue->channel, call.queue->headers, call.queue->tls};
}

// --- responses

void Receives::serve_calls(Now now) {
  using What = http::CallEvent::What;
  while (const auto event = client_.next()) {
    if (extensions_.contains(event->id)) {
      on_extension_event(*event);
      continue;
    }
    if (!is_awaited(event->id, now)) {
      give_backs_.on_event(*event, now);
      continue;
    }
    Call& call = calls_.at(event->id);
    if (event->what == What::head) {
      on_head(event->id, call, now);
    } else if (event->what == What::part) {
      on_part(event->id, call, now);
    } else if (event->what == What::end) {
      on_end(event->id, now);
    } else {
      on_failure(event->id, event->failure, now);
    }
  }
}

bool Receives::is_awaited(http::CallId id, Now now) {
  const auto found = calls_.find(id);
  if (found == calls_.end()) return false;
  if (found->second.kind != Call::Kind::receive || server_.alive(found->second.receive)) return true;
  forget(found->second.receive, now);
  return false;
}

void Receives::on_extension_event(const http::CallEvent& event) {
  using What = http::CallEvent::What;
  if (event.what == What::part) client_.take_part(event.id);
  if (event.what != What::head && event.what != What::part) extensions_.erase(event.id);
}

// A large response leaves its place at the Broker here, because a slow worker must not hold up the others.
void Receives::on_head(http::CallId id, Call& call, Now now) {
  const http::ResponseHead& head = client_.head(id);
  if (call.queue->tls) broker_tls_.on_response(call.broker);
  if (call.kind != Call::Kind::receive) return;
  call.has_head = true;
  head_deadlines_.erase({call.began + call.head_ns, id});
  if (head.status != 200 && head.status != 204) return;
  Line::Broker& broker = call.queue->line.broker(call.broker);
  const std::uint64_t waiting = parse_decimal(value_of(head.headers, pull::kWaitingHeader)).value_or(0);
  Line::on_head(broker, now.mono - call.began);
  const bool lacks_topic = head.headers.find(pull::kNoTopicHeader) != nullptr;
  Line::on_count(broker, waiting, lacks_topic, now.mono);
  if (lacks_topic) Line::on_declined(broker, now.mono);
  if (head.body_bytes.value_or(0) <= kGatheredBytesMax || receipts_in(head).empty()) return;
  RQ_SOMETIMES(true, "proxy.pull: a message is relayed in parts");
  Line::end_turn(broker, receives_.at(call.receive).wants());
  call.at_broker = false;
  dirty_.emplace(call.queue->number, call.queue);
  call.streams = true;
  call.extended_at = now.mono;
  server_.begin_answer(call.receive, relayed(id, call), head.body_bytes);
}

void Receives::on_part(http::CallId id, Call& call, Now now) {
  call.part_waits = call.writing;
  if (call.part_waits) return;
  const Slice part = client_.take_part(id);
  if (call.streams) {
    call.writing = true;
    extend_lease(id, call, now);
    return server_.send(call.receive, part.bytes());
  }
  call.body += text_of(part.bytes());
  if (call.body.size() <= kGatheredBytesMax) return;
  on_failure(id, {http::CallFailure::Stage::body, http::kAnswerTooLong}, now);
  client_.cancel(id);
}

void Receives::on_end(http::CallId id, Now now) {
  Call call = end_call(id);
  if (call.streams) {
    count_messages(client_.head(id));
    server_.end_answer(call.receive);
    return forget(call.receive, now);
  }
  http::Response response = relayed(id, call);
  response.body = std::move(call.body);
  if (call.kind != Call::Kind::receive) return on_watch_response(call, std::move(response), now);
  const bool is_message = !receipts_in(client_.head(id)).empty();
  if (is_message) count_messages(client_.head(id));
  // A 400 is about this receive's lease, and says nothing about the others in its line.
  if (is_message || response.status == 400) return respond(call.receive, std::move(response), now);
  RQ_SOMETIMES(response.status == 204, "proxy.pull: a receive finds no message at its Broker");
  if (response.status != 204) Line::on_error(call.queue->line.broker(call.broker), std::move(response), now.mono);
  put_back(call.receive, now);
}

void Receives::on_failure(http::CallId id, const http::CallFailure& failure, Now now) {
  const Call call = end_call(id);
  if (call.streams) {
    server_.cut(call.receive);
    return forget(call.receive, now);
  }
  if (call.has_head) give_backs_.give_back(source_of(call), client_.head(id), now);
  if (failure.stage != http::CallFailure::Stage::securing) return on_no_response(call, failure.reason, now);
  const std::string cause = broker_tls_.on_failure(call.broker, failure, now.mono);
  if (failure.reason == http::kTimedOut) return on_no_response(call, failure.reason, now);
  Line::on_refusal(call.queue->line.broker(call.broker), pull::unavailable(cause), now.mono);
  if (call.kind == Call::Kind::receive) put_back(call.receive, now);
}

// Over TLS the Broker's time starts after the handshake, which may wait behind many others and has a limit of its own.
void Receives::on_head_overdue(http::CallId id, Now now) {
  Call& call = calls_.at(id);
  const Instant began = call.queue->tls ? std::min(client_.connected_at(id), now.mono) : call.began;
  if (began + call.head_ns <= now.mono) return on_no_response(abandon(id, now), http::kTimedOut, now);
  head_deadlines_.erase({std::exchange(call.began, began) + call.head_ns, id});
  head_deadlines_.emplace(began + call.head_ns, id);
}

void Receives::on_no_response(const Call& call, std::string_view reason, Now now) {
  Line& line = call.queue->line;
  http::Response response = pull::unavailable(fmt::format("no response from {}: {}", call.broker, reason));
  if (call.kind == Call::Kind::receive && reason == http::kTimedOut) {
    RQ_SOMETIMES(true, "proxy.pull: a Broker does not answer a receive");
    ++timeouts_;
    line.on_timeout(line.broker(call.broker), call.head_ns, std::move(response), now.mono);
  } else {
    Line::on_refusal(line.broker(call.broker), std::move(response), now.mono);
  }
  if (call.kind == Call::Kind::receive) put_back(call.receive, now);
}

void Receives::count_messages(const http::ResponseHead& head) {
  const std::string_view list = value_of(head.headers, pull::kReceiptsHeader);
  batches_ += list.empty() ? 0 : 1;
  messages_ += 1 + list.size() / (pull::Receipt::kTextBytes + 1);
}

http::Response Receives::relayed(http::CallId id, const Call& call) const {
  const http::ResponseHead& head = client_.head(id);
  http::Response response;
  response.status = head.status;
  response.headers = head.headers;
  for (const std::string_view name : {"Connection", "Content-Length", "Transfer-Encoding", "Date"}) response.headers.remove(name);
  // The Broker puts its node id into this header of a batch, by which workers group their receipts.
  if (call.kind == Call::Kind::receive && receives_.at(call.receive).max && head.status == 200) {
    response.headers.remove(pull::kReceiptsHeader);
  } else {
    response.headers.set(wire::kBrokerHeader, call.broker);
  }
  response.nsq_header = false;
  response.close = stopping_;
  return response;
}

}  // namespace rq::proxy
