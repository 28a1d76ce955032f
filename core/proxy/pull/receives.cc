// The workers' side of the receives: their lines, their deadlines and their responses.
#include "core/proxy/pull/receives.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/probe.h"
#include "core/pull/response.h"

namespace rq::proxy {
namespace {

// Watches, receives, polls and give-backs each have a limit of their own. The client has room for all of them, so that no kind
// can starve another, and it queues whatever exceeds that.
http::ClientLimits client_limits(std::uint64_t connections_max) {
  const std::uint64_t most = connections_max + connections_max / 2 + 2 * (WatchBudget::kPollsInFlightMax + GiveBacks::kCallsMax);
  return {.connections_max = most,
          .connections_by_origin_max = most,
          .calls_max = SIZE_MAX,
          .handshakes_by_origin_max = BrokerTls::kHandshakesMax};
}

}  // namespace

Receives::Receives(io::Host& host, http::Server& server, BrokerTls& broker_tls, std::string via, std::uint64_t connections_max)
    : log_(host.log),
      server_(server),
      broker_tls_(broker_tls),
      via_(std::move(via)),
      receives_max_(std::max<std::uint64_t>(1, connections_max / 2)),
      client_(host, client_limits(connections_max)),
      budget_(connections_max) {}

void Receives::set_brokers(Brokers brokers) {
  const bool changed = brokers.addresses != brokers_.addresses || brokers.refusal.has_value() != brokers_.refusal.has_value();
  brokers_ = std::move(brokers);
  budget_.set_brokers(brokers_.addresses);
  if (!changed) return;
  ++brokers_version_;
  for (auto& [key, queue] : queues_) dirty_.emplace(queue.number, &queue);
}

// --- workers

void Receives::add(http::ExchangeId id, pull::Request request, Now now) {
  if (receives_.size() >= receives_max_) return refuse_for_room(id, now.mono);
  Queue& queue = queue_for(id, request);
  if (queue.receives++ == 0) idle_.erase({queue.idle_since, queue.number});
  const std::int64_t asked_ns = std::exchange(request.wait_ms, 0) * kMillisecond;
  const std::int64_t wait_ns = std::max(kWaitNsMin, stopping_ ? std::min(asked_ns, kPatienceNs) : asked_ns);
  const Instant deadline = now.mono + std::max(wait_ns, kPatienceNs);
  const std::string_view user_agent = server_.request(id).header("User-Agent");
  if (queue.workers.note(host_of(server_.peer(id)), user_agent, deadline + kRollCallNs, now.mono)) queue.has_new_worker = true;
  const std::optional<std::uint32_t> max = std::exchange(request.max, std::nullopt);
  receives_.emplace(id, Receive{&queue, std::move(request), max, wait_ns < kPatienceNs, now.mono + wait_ns, deadline});
  server_.watch_client(id);
  put_back(id, now);
}

void Receives::refuse_for_room(http::ExchangeId id, Instant now) {
  recent_refusals_ = recent_refusals(now) + 1;
  refused_at_ = now;
  ++refusals_;
  if (recent_refusals_ == 1)
    log_.log(io::Level::warn, "receive_limit",
             fmt::format("limit={} peer={} key=--max-connections", receives_max_, server_.peer(id)));
  const auto why = "waiting receives have half of the proxy's connections (--max-connections)";
  server_.answer(id, http::error_response(429, "E_THROTTLED", why));
}

// A line's watches carry its credential, so HTTPS workers must not share one with plain ones.
Receives::Queue& Receives::queue_for(http::ExchangeId id, const pull::Request& request) {
  const http::Request& head = server_.request(id);
  const bool tls = server_.on_tls_port(id);
  const auto [at, added] = queues_.try_emplace(fmt::format("{}\n{}\n{}\n{}\n{:d}", request.topic, request.channel,
                                                           head.header("Authorization"), head.header("X-RustQueue-Token"), tls));
  if (added) {
    at->second = {.key = &at->first, .number = ++last_number_, .topic = request.topic, .channel = request.channel, .tls = tls};
    by_number_.emplace(last_number_, &at->second);
  }
  return at->second;
}

void Receives::put_back(http::ExchangeId id, Now now) {
  Receive& receive = receives_.at(id);
  receive.due = std::min(receive.wait_ends, receive.deadline);
  receive.queue->waiting.insert(id);
  receive.queue->short_waits += receive.waits_shortly ? 1 : 0;
  receive.queue->wanted += receive.wants();
  deadlines_.emplace(receive.due, id);
  dirty_.emplace(receive.queue->number, receive.queue);
  if (now.mono >= receive.deadline + kOvertimeNs) respond(id, receive.queue->line.last_word(brokers_.whole), now);
}

void Receives::leave_queue(http::ExchangeId id, const Receive& receive) {
  Queue& queue = *receive.queue;
  if (queue.waiting.erase(id) == 0) return;
  queue.overdue.erase(id);
  queue.short_waits -= receive.waits_shortly ? 1 : 0;
  queue.wanted -= receive.wants();
  deadlines_.erase({receive.due, id});
}

void Receives::on_event(const http::Arrived& arrived, Now now) {
  const auto found = receives_.find(arrived.id);
  if (found == receives_.end()) return;
  if (arrived.what == http::Arrived::What::gone) {
    RQ_SOMETIMES(true, "proxy.pull: a worker leaves while it waits");
    return forget(arrived.id, now);
  }
  RQ_CHECK(arrived.what == http::Arrived::What::sent);
  Call& call = calls_.at(found->second.call);
  call.writing = false;
  if (call.part_waits) on_part(found->second.call, call, now);
}

void Receives::respond(http::ExchangeId id, http::Response response, Now now) {
  response.close = stopping_;
  server_.answer(id, std::move(response));
  forget(id, now);
}

void Receives::forget(http::ExchangeId id, Now now) {
  if (const http::CallId call = receives_.at(id).call; call != http::CallId::none) abandon(call, now);
  const Receive receive = std::move(receives_.extract(id).mapped());
  Queue& queue = *receive.queue;
  leave_queue(id, receive);
  if (--queue.receives > 0) return;
  queue.idle_since = now.mono;
  idle_.emplace(std::pair(now.mono, queue.number), &queue);
}

// --- the turn

// Responses are read only here, after the workers' events, so that none goes to a worker that has left in the same turn.
void Receives::settle(Now now) {
  serve_calls(now);
  while (!head_deadlines_.empty() && head_deadlines_.begin()->first <= now.mono)
    on_head_overdue(head_deadlines_.begin()->second, now);
  for (; !wakes_.empty() && wakes_.begin()->first.first <= now.mono; wakes_.erase(wakes_.begin()))
    dirty_.emplace(wakes_.begin()->second->number, wakes_.begin()->second);
  while (!dirty_.empty()) serve(*dirty_.extract(dirty_.begin()).mapped(), now);
  while (!deadlines_.empty() && deadlines_.begin()->first <= now.mono) on_due(deadlines_.begin()->second, now);
  forget_idle_queues(now);
  start_polls(now);
  client_.settle(now);
}

// Watches come first, so that every Broker hears of the worker, and not only the one that serves it.
void Receives::serve(Queue& queue, Now now) {
  if (queue.waiting.empty()) return;
  Line& line = queue.line;
  if (std::exchange(queue.brokers_version, brokers_version_) != brokers_version_) line.set_brokers(brokers_.addresses);
  if (const http::Response* refusal = brokers_.refusal ? &*brokers_.refusal : line.refusal(now.mono)) {
    while (!queue.waiting.empty()) respond(*queue.waiting.begin(), *refusal, now);
    return;
  }
  if (!has_worker(queue, now)) return;
  for (Line::Broker& broker : line.brokers()) observe(queue, broker, now);
  if (queue.has_new_worker) announce_workers(queue, now);
  while (has_worker(queue, now)) {
    const http::ExchangeId next = line.supply(now.mono) >= queue.wanted ? *queue.waiting.begin() : *queue.waiting.rbegin();
    const Line::Broker* broker = line.take_turn(receives_.at(next).wants(), now.mono);
    if (broker == nullptr) break;
    forward(next, *broker, now);
  }
  if (!queue.overdue.empty() && line.is_known_empty(now.mono))
    while (!queue.overdue.empty()) respond(*queue.overdue.begin(), line.last_word(brokers_.whole), now);
  wakes_.erase({queue.wake_at, queue.number});
  queue.wake_at = queue.waiting.empty() ? Instant::never() : line.next_wake(now.mono);
  if (queue.wake_at != Instant::never()) wakes_.emplace(std::pair(queue.wake_at, queue.number), &queue);
}

// A worker can be gone before its event says so. Afterwards, the first and the last in the queue are alive.
bool Receives::has_worker(Queue& queue, Now now) {
  while (!queue.waiting.empty() && !server_.alive(*queue.waiting.begin())) forget(*queue.waiting.begin(), now);
  while (!queue.waiting.empty() && !server_.alive(*queue.waiting.rbegin())) forget(*queue.waiting.rbegin(), now);
  return !queue.waiting.empty();
}

void Receives::on_due(http::ExchangeId id, Now now) {
  Receive& receive = receives_.at(id);
  Queue& queue = *receive.queue;
  if (now.mono >= receive.deadline || queue.line.is_known_empty(now.mono))
    return respond(id, queue.line.last_word(brokers_.whole), now);
  queue.overdue.insert(id);
  deadlines_.erase({std::exchange(receive.due, receive.deadline), id});
  deadlines_.emplace(receive.due, id);
}

void Receives::forget_idle_queues(Now now) {
  while (!idle_.empty() && (idle_.size() > kIdleLinesMax || idle_.begin()->first.first + kIdleLineNs <= now.mono)) {
    Queue& queue = *idle_.extract(idle_.begin()).mapped();
    for (Line::Broker& broker : queue.line.brokers()) stop_observing(broker);
    wakes_.erase({queue.wake_at, queue.number});
    dirty_.erase(queue.number);
    by_number_.erase(queue.number);
    queues_.erase(queues_.find(*queue.key));
  }
}

Instant Receives::next_deadline() const {
  if (!dirty_.empty()) return Instant{};
  return std::min({client_.next_deadline(), budget_.next_deadline(),
                   head_deadlines_.empty() ? Instant::never() : head_deadlines_.begin()->first,
                   deadlines_.empty() ? Instant::never() : deadlines_.begin()->first,
                   wakes_.empty() ? Instant::never() : wakes_.begin()->first.first,
                   idle_.empty() ? Instant::never() : idle_.begin()->first.first + kIdleLineNs});
}

// --- the end

void Receives::stop() {
  stopping_ = true;
  deadlines_.clear();
  for (auto& [id, receive] : receives_) {
    receive.due = receive.deadline = Instant{};
    if (receive.call == http::CallId::none) deadlines_.emplace(receive.due, id);
  }
}

void Receives::close_all() {
  for (auto& [key, queue] : queues_)
    for (Line::Broker& broker : queue.line.brokers()) stop_observing(broker);
  client_.close_all();
  calls_.clear();
  head_deadlines_.clear();
  give_backs_.clear();
  extensions_.clear();
  deadlines_.clear();
  receives_.clear();
  wakes_.clear();
  idle_.clear();
  dirty_.clear();
  by_number_.clear();
  queues_.clear();
}

void Receives::check_invariants() const {
  std::size_t receives = 0, waiting = 0, idle = 0;
  for (const auto& [key, queue] : queues_) {
    receives += queue.receives;
    waiting += queue.waiting.size();
    RQ_CHECK(queue.overdue.size() <= queue.short_waits && queue.short_waits <= queue.waiting.size());
    RQ_CHECK(queue.waiting.size() <= queue.wanted && queue.wanted <= queue.waiting.size() * pull::kBatchMax);
    idle += queue.receives == 0 ? 1 : 0;
  }
  RQ_CHECK(receives == receives_.size() && waiting == deadlines_.size() && idle == idle_.size() && idle <= kIdleLinesMax);
  RQ_CHECK(by_number_.size() == queues_.size() && (!queues_.empty() || budget_.watches() + budget_.turns() == 0));
  for (const auto& [id, receive] : receives_) RQ_CHECK(receive.queue->waiting.contains(id) != calls_.contains(receive.call));
}

}  // namespace rq::proxy
