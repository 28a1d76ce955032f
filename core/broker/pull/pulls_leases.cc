// A lease from its delivery to its end, and the rows that show HTTP consumers in the statistics.
#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/host_port.h"
#include "core/base/probe.h"
#include "core/broker/pull/pulls.h"

namespace rq::broker {
namespace {

ClientRow worker_row(queue::ConsumerId consumer, const Pulls::Worker& worker, std::int64_t began_unix) {
  constexpr int kSubscribed = 3;
  ClientRow row;
  row.consumer = consumer;
  row.protocol = "HTTP";
  row.state = kSubscribed;
  row.client_id = fmt::format("http-{}", static_cast<std::uint32_t>(consumer));
  row.hostname = host_of(worker.address);
  row.remote_address = worker.address;
  row.user_agent = worker.user_agent;
  row.connect_ts = began_unix;
  return row;
}

std::int64_t ms_until(Instant end, Now now) { return std::max<std::int64_t>(0, end - now.mono) / kMillisecond; }

}  // namespace

// --- a message on its way to the worker

void Pulls::on_delivery(const queue::Delivery& delivery, bool outdated, Now now) {
  const auto found = leases_.find(delivery.consumer);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  const std::optional<Instant> end = engine_.lease_end(delivery.consumer, delivery.id);
  if (outdated || !end || lease.message != 0 || !offers() || delivery.expires <= now.wall) {
    engine_.cancel(delivery.consumer, delivery.id, delivery.token);
    return engine_.written(delivery.consumer, delivery.body.size());
  }
  engine_.set_ready(delivery.consumer, 0);
  forget_wait(lease.receive, now);
  lease.message = delivery.id;
  lease.began_unix = now.wall.ns / kSecond;
  lease.channel->woken -= std::min<std::uint64_t>(1, lease.channel->woken);
  replies_.push_back({.kind = Reply::Kind::message,
                      .ticket = lease.receive,
                      .waiting = engine_.waiting_for(delivery.consumer, now),
                      .lease_ms = ms_until(*end, now),
                      .delivery = delivery});
}

void Pulls::put_back(const queue::Delivery& delivery, Now now) {
  engine_.cancel(delivery.consumer, delivery.id, delivery.token);
  abandon(delivery, now);
}

void Pulls::keep_sending(const queue::Delivery& delivery, Now now) { engine_.touch(delivery.consumer, delivery.id, now); }

void Pulls::sent(const queue::Delivery& delivery) {
  engine_.written(delivery.consumer, delivery.body.size());
  ++counters_.delivered_messages;
  ++counters_.http_received_messages;
  if (const auto found = leases_.find(delivery.consumer); found != leases_.end()) {
    found->second.receive = Ticket::none;
    ++found->second.channel->delivered;
  }
}

void Pulls::abandon(const queue::Delivery& delivery, Now now) {
  const auto found = leases_.find(delivery.consumer);
  if (found == leases_.end()) return;
  found->second.receive = Ticket::none;
  if (found->second.answer == Ticket::none) end_lease(delivery.consumer, now);
}

// What is not written yet must not be written under the old policy.
void Pulls::on_policy_changed(queue::ConsumerId consumer, Now now) {
  const auto found = leases_.find(consumer);
  if (found != leases_.end() && found->second.message != 0 && found->second.receive != Ticket::none) end_lease(consumer, now);
}

// --- receipts

void Pulls::use_receipt(Ticket ticket, const pull::Request& request, std::string_view error, Now now) {
  RQ_CHECK(!pull::waits(request.verb));
  const queue::ConsumerId consumer{request.receipts.front().lease};
  const auto found = leases_.find(consumer);
  const bool is_current =
      found != leases_.end() && found->second.matches(request) && request.receipts.front().start_id == engine_.start_id();
  const queue::Code code = is_current ? apply(request, consumer, error, now) : queue::Code::not_in_flight;
  if (code == queue::Code::not_in_flight || code == queue::Code::not_owner) {
    RQ_SOMETIMES(true, "pull: a stale receipt");
    ++counters_.http_stale_receipts;
    return replies_.push_back({.kind = Reply::Kind::stale, .ticket = ticket});
  }
  if (code != queue::Code::ok) return replies_.push_back({.kind = Reply::Kind::refused, .ticket = ticket, .outcome = {code, {}}});
  found->second.channel->used_at = now.mono;
  if (request.verb != pull::Verb::extend) {
    found->second.answer = ticket;
    return;
  }
  const Instant end = engine_.lease_end(consumer, found->second.message).value_or(now.mono);
  replies_.push_back({.kind = Reply::Kind::extended, .ticket = ticket, .lease_ms = ms_until(end, now)});
}

bool Pulls::Lease::matches(const pull::Request& request) const {
  return message != 0 && message == request.receipts.front().message_id && answer == Ticket::none &&
         channel->topic == request.topic && channel->name == request.channel;
}

queue::Code Pulls::apply(const pull::Request& request, queue::ConsumerId lease, std::string_view error, Now now) {
  const queue::MessageId id = request.receipts.front().message_id;
  if (request.verb == pull::Verb::finish) return engine_.finish(lease, id, now);
  if (request.verb == pull::Verb::extend) return engine_.touch(lease, id, now);
  return engine_.requeue(lease, id, request.defer_ms, now, request.verb == pull::Verb::reject, error);
}

// --- the end of a lease

void Pulls::on_command_done(const queue::CommandDone& done, Now now) {
  const auto found = leases_.find(done.consumer);
  if (found == leases_.end()) return;
  Lease& lease = found->second;
  RQ_CHECK(lease.answer != Ticket::none);
  if (done.outcome.ok()) ++(done.requeue ? lease.channel->requeued : lease.channel->finished);
  if (done.outcome.ok() && !done.requeue) lease.channel->finished_at = now.wall;
  replies_.push_back({.kind = done.outcome.ok() ? Reply::Kind::done : Reply::Kind::refused,
                      .ticket = std::exchange(lease.answer, Ticket::none),
                      .outcome = done.outcome});
  end_lease(done.consumer, now);
}

void Pulls::end_if_timed_out(queue::ConsumerId consumer, Now now) {
  const auto found = leases_.find(consumer);
  if (found == leases_.end() || found->second.message == 0 || found->second.answer != Ticket::none) return;
  RQ_SOMETIMES(true, "pull: a lease runs out");
  end_lease(consumer, now);
}

void Pulls::end_lease(queue::ConsumerId consumer, Now now) {
  const Lease lease = std::move(leases_.extract(consumer).mapped());
  lease.channel->leases.erase(consumer);
  lease.channel->used_at = now.mono;
  engine_.unsubscribe(consumer, now);
  if (lease.message != 0 && lease.receive != Ticket::none)
    replies_.push_back({.kind = Reply::Kind::cut, .ticket = lease.receive});
  if (lease.answer == Ticket::none) return;
  const std::string why = "the Channel closed its consumers before this was durable";
  replies_.push_back({.kind = Reply::Kind::retry, .ticket = lease.answer, .outcome = {.detail = why}});
}

// --- statistics

std::size_t Pulls::leases() const {
  return static_cast<std::size_t>(std::ranges::count_if(leases_, [](const auto& each) { return each.second.message != 0; }));
}

void Pulls::clients(std::vector<ClientRow>& out) const {
  for (const auto& [watcher, channel] : by_watcher_) {
    ClientRow& row = out.emplace_back(worker_row(watcher, channel->latest_worker, channel->began_unix));
    row.client_id = row.hostname = "http-workers";
    row.ready_count = channel->watches.size();
    row.message_count = channel->delivered;
    row.finish_count = channel->finished;
    row.requeue_count = channel->requeued;
    row.progress.finished_at = channel->finished_at;
  }
  for (const auto& [consumer, lease] : leases_) out.push_back(*client(consumer));
}

std::optional<ClientRow> Pulls::client(queue::ConsumerId lease) const {
  const auto found = leases_.find(lease);
  if (found == leases_.end()) return std::nullopt;
  ClientRow row = worker_row(lease, found->second.worker, found->second.began_unix);
  row.ready_count = engine_.ready_of(lease);
  row.in_flight_count = engine_.in_flight_of(lease);
  row.message_count = found->second.message != 0 ? 1 : 0;
  return row;
}

}  // namespace rq::broker
