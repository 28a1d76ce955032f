#include "core/broker/pull/pulls.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/broker/node/waiter.h"

namespace rq::broker {
namespace {

using Kind = Pulls::Reply::Kind;
using pull::Ending;
using queue::ConsumerId;

constexpr std::int64_t kSweepNs = kSecond;

Pulls::Reply refusal(Pulls::Ticket ticket, queue::Outcome outcome) {
  return {.kind = Kind::refused, .ticket = ticket, .outcome = std::move(outcome)};
}

queue::Outcome offers_nothing() {
  return {queue::Code::frozen, "the Broker is frozen, stopping or leaving, and delivers nothing"};
}

}  // namespace

// --- requests

void Pulls::wait(Ticket ticket, const pull::Request& request, Worker worker, std::string_view roll_call, Now now) {
  RQ_CHECK(pull::waits(request.verb));
  if (!offers()) return replies_.push_back(refusal(ticket, offers_nothing()));
  Channel& channel = channel_of(request.topic, request.channel, now);
  const bool receives = request.verb == pull::Verb::receive;
  const std::size_t taken = channel.watcher == ConsumerId::none ? channel.receives.size() : channel.leases.size();
  if (receives && taken >= config_.limits.max_rdy_count) {
    const std::string why = fmt::format("the Channel has {} leases on this Broker (limits.max_rdy_count)", taken);
    return replies_.push_back(refusal(ticket, {queue::Code::busy, why, queue::Limit::leases}));
  }
  channel.latest_worker = worker;
  note_workers(channel, receives ? &worker : nullptr, roll_call, now);
  const std::int64_t lease_ms = request.lease_ms.value_or(config_.queue.message_timeout_ms);
  const Instant deadline = now.mono + (request.wait_ms > 0 ? request.wait_ms * kMillisecond : kOverdueNs);
  waits_.emplace(ticket, Wait{&channel, std::move(worker), lease_ms, request.max, deadline});
  deadlines_.emplace(deadline, ticket);
  (receives ? channel.receives : channel.watches).insert(ticket);
  if (request.wait_ms == 0) channel.overdue.insert(ticket);
  if (receives && channel.watcher != ConsumerId::none) add_lease(ticket, now);
  tend(channel, now);
}

void Pulls::withdraw(Ticket ticket, Now now) {
  if (!waits_.contains(ticket)) return;
  RQ_SOMETIMES(true, "pull: a client leaves while it waits");
  if (const ConsumerId lease = forget_wait(ticket, now); lease != ConsumerId::none) end_lease(lease, Ending::unknown, now);
}

Pulls::Channel& Pulls::channel_of(const std::string& topic, const std::string& name, Now now) {
  auto found = by_name_.find({topic, name});
  if (found == by_name_.end()) {
    const std::uint64_t number = ++last_number_;
    Channel& added = channels_.emplace(number, Channel{number, topic, name}).first->second;
    added.began_unix = now.wall.ns / kSecond;
    added.kept = &records_[{topic, name}];
    added.kept->unused_since.reset();
    found = by_name_.emplace(std::pair<std::string_view, std::string_view>(added.topic, added.name), &added).first;
  }
  found->second->used_at = now.mono;
  return *found->second;
}

// Takes the next step for the requests that wait. A receive creates its Channel, and its Topic unless that has a home elsewhere.
// A watch creates nothing.
void Pulls::tend(Channel& channel, Now now) {
  if (channel.watcher != ConsumerId::none) return update_watched(channel, now);
  if (channel.subscribing || (channel.receives.empty() && channel.watches.empty())) return;
  const bool creates = !channel.receives.empty();
  const bool has_topic = engine_.has_topic(channel.topic);
  if (!has_topic && (!creates || engine_.has_home_elsewhere(channel.topic))) {
    lacking_topic_.insert(channel.number);
    while (!channel.overdue.empty())
      end_wait({.kind = Kind::waiting, .ticket = *channel.overdue.begin(), .lacks_topic = true}, now);
    return;
  }
  RQ_SOMETIMES(!has_topic, "pull: a receive creates its Topic");
  if (has_topic) lacking_topic_.erase(channel.number);  // Otherwise settle() tells the watches about the new Topic.
  channel.subscribing = true;
  engine_.subscribe(channel.topic, channel.name, {.role = queue::Role::watcher, .creates_channel = creates},
                    make_waiter(WaiterKind::pull, channel.number), now);
}

void Pulls::add_lease(Ticket ticket, Now now) {
  Wait& wait = waits_.at(ticket);
  wait.lease = engine_.add_lease(wait.channel->watcher, wait.lease_ms, wait.max.value_or(1), now);
  if (wait.lease == ConsumerId::none) return;
  wait.channel->leases.insert(wait.lease);
  const LeaseName name{engine_.start_id(), static_cast<std::uint64_t>(wait.lease)};
  leases_.emplace(wait.lease, Lease{wait.channel, ticket, name, now.wall.ns / kSecond, std::move(wait.worker), wait.lease_ms});
}

void Pulls::update_watched(Channel& channel, Now now) {
  engine_.set_watched(channel.watcher, !channel.watches.empty() || !channel.overdue.empty(), now);
}

// --- what the Engine says

// Whatever ends a lease comes before the deliveries, so that no reply is outdated by the time it is taken.
void Pulls::route(const queue::Events& events, Now now) {
  for (const queue::RestoredLease& restored : events.restored) on_restored(restored, now);
  if (channels_.empty()) return;
  for (const queue::SubscribeDone& done : events.subscribed)
    if (waiter_kind(done.waiter) == WaiterKind::pull) on_subscribed(channels_.at(waiter_number(done.waiter)), done, now);
  for (const queue::CommandDone& done : events.commands) on_command_done(done, now);
  for (const queue::ConsumerClosed& closed : events.closed) on_closed(closed, now);
  for (const queue::TimedOut& each : events.timed_out) on_timed_out(each, now);
  for (const queue::PolicyChanged& change : events.policy_changes) on_policy_changed(change.consumer, now);
  for (std::size_t first = 0, end = 0; first < events.deliveries.size(); first = end) {
    while (end < events.deliveries.size() && events.deliveries[end].consumer == events.deliveries[first].consumer) ++end;
    on_deliveries(events, first, end, now);
  }
  for (const queue::Supply& supply : events.supplies)
    if (const auto found = by_watcher_.find(supply.watcher); found != by_watcher_.end())
      on_supply(*found->second, supply.waiting, now);
}

void Pulls::on_subscribed(Channel& channel, const queue::SubscribeDone& done, Now now) {
  channel.subscribing = false;
  if (done.outcome.ok()) {
    channel.watcher = done.consumer;
    by_watcher_.emplace(done.consumer, &channel);
    for (const Ticket ticket : channel.receives) add_lease(ticket, now);
  } else if (done.outcome.code == queue::Code::channel_not_found) {
    RQ_SOMETIMES(true, "pull: a watch finds the Topic without the Channel");
    wake_watches(channel, UINT64_MAX, 1, now);  // The receive that follows creates it.
  } else if (done.outcome.code == queue::Code::consumer_limit) {
    const std::string why = fmt::format("the Channel has {} consumers (limits.max_channel_consumers)", done.outcome.detail);
    end_all_waits(channel, refusal(Ticket::none, {done.outcome.code, why, done.outcome.limit}), now);
  } else if (done.outcome.code != queue::Code::topic_not_found) {
    end_all_waits(channel, refusal(Ticket::none, done.outcome), now);
  }
  tend(channel, now);
}

void Pulls::on_supply(Channel& channel, std::uint64_t waiting, Now now) {
  channel.supply = waiting;
  for (const Ticket ticket : std::vector(channel.overdue.begin(), channel.overdue.end())) {
    // A receive whose message is being read from disk has that message in flight already.
    const bool gets_nothing = waiting == 0 && engine_.in_flight_of(waits_.at(ticket).lease) == 0;
    if (gets_nothing || channel.watches.contains(ticket))
      end_wait({.kind = Kind::waiting, .ticket = ticket, .waiting = waiting}, now);
  }
  if (waiting > channel.woken) wake_watches(channel, waiting - channel.woken, waiting, now);
  if (waiting == 0 || channel.watches.empty()) {
    channel.woken = 0;
    channel.wake_all_at = Instant::never();
  } else if (channel.wake_all_at == Instant::never()) {
    channel.wake_all_at = now.mono + kWakeNs;
    wakes_.emplace_back(channel.wake_all_at, channel.number);
  }
}

void Pulls::wake_watches(Channel& channel, std::uint64_t most, std::uint64_t waiting, Now now) {
  for (; most > 0 && !channel.watches.empty(); --most) {
    ++channel.woken;
    end_wait({.kind = Kind::waiting, .ticket = *channel.watches.begin(), .waiting = waiting}, now);
  }
}

// A deletion or a rewind closes the watcher and every lease. A fence closes only a lease that it would serve.
void Pulls::on_closed(const queue::ConsumerClosed& closed, Now now) {
  if (const auto found = by_watcher_.find(closed.consumer); found != by_watcher_.end()) {
    RQ_SOMETIMES(true, "pull: a Channel closes its HTTP consumers");
    end_all_waits(*found->second, {.kind = Kind::waiting, .ticket = Ticket::none}, now);
    return drop_watcher(*found->second, now);
  }
  const auto found = leases_.find(closed.consumer);
  if (found == leases_.end()) return;
  if (!found->second.jobs.empty()) return end_lease(closed.consumer, Ending::removed, now);
  const Ticket ticket = found->second.receive;
  if (closed.frame.empty()) return end_wait({.kind = Kind::waiting, .ticket = ticket}, now);
  end_wait({.kind = Kind::retry, .ticket = ticket, .outcome = {.detail = closed.frame.substr(closed.frame.find(' ') + 1)}}, now);
}

// --- the end of a wait

void Pulls::end_all_waits(Channel& channel, Reply reply, Now now) {
  for (const std::set<Ticket>* tickets : {&channel.receives, &channel.watches}) {
    while (!tickets->empty()) {
      reply.ticket = *tickets->begin();
      end_wait(reply, now);
    }
  }
}

void Pulls::end_wait(Reply reply, Now now) {
  if (const ConsumerId lease = forget_wait(reply.ticket, now); lease != ConsumerId::none) end_lease(lease, Ending::unknown, now);
  replies_.push_back(std::move(reply));
}

// Returns its lease, if it has one.
ConsumerId Pulls::forget_wait(Ticket ticket, Now now) {
  const Wait wait = std::move(waits_.extract(ticket).mapped());
  Channel& channel = *wait.channel;
  deadlines_.erase({wait.deadline, ticket});
  channel.receives.erase(ticket);
  channel.used_at = now.mono;
  const bool was_watching = channel.watches.erase(ticket) + channel.overdue.erase(ticket) > 0;
  if (channel.watches.empty()) {
    channel.woken = 0;
    channel.wake_all_at = Instant::never();
  }
  if (was_watching && channel.watches.empty() && channel.overdue.empty()) update_watched(channel, now);
  return wait.lease;
}

// --- the turn

void Pulls::expire(Now now) {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now.mono) on_deadline(deadlines_.begin()->second, now);
  for (; !wakes_.empty() && wakes_.front().first <= now.mono; wakes_.pop_front()) {
    const auto found = channels_.find(wakes_.front().second);
    if (found == channels_.end() || found->second.wake_all_at != wakes_.front().first) continue;
    RQ_SOMETIMES(true, "pull: a message still waits, so every watch is answered");
    wake_watches(found->second, UINT64_MAX, found->second.supply, now);
  }
  if (now.mono >= sweep_at_) forget_idle_channels(now);
}

void Pulls::on_deadline(Ticket ticket, Now now) {
  Wait& wait = waits_.at(ticket);
  if (!wait.channel->overdue.insert(ticket).second) {
    const std::string why = "the Broker's disk or its delivery budget has kept this request waiting";
    return end_wait({.kind = Kind::retry, .ticket = ticket, .outcome = {.detail = why}}, now);
  }
  deadlines_.erase({wait.deadline, ticket});
  wait.deadline = now.mono + kOverdueNs;
  deadlines_.emplace(wait.deadline, ticket);
  tend(*wait.channel, now);
}

void Pulls::settle(Now now) {
  if (!offers())
    while (!waits_.empty()) end_wait(refusal(waits_.begin()->first, offers_nothing()), now);
  if (std::exchange(topics_created_, engine_.topics_created()) == engine_.topics_created()) return;
  for (const std::uint64_t number : std::exchange(lacking_topic_, {})) {
    Channel& channel = channels_.at(number);
    // A proxy has to learn that the Topic exists, also if it has no message yet.
    if (engine_.has_topic(channel.topic)) wake_watches(channel, UINT64_MAX, 1, now);
    tend(channel, now);
  }
}

Instant Pulls::next_deadline() const {
  Instant earliest = channels_.empty() ? Instant::never() : sweep_at_;
  if (!deadlines_.empty()) earliest = std::min(earliest, deadlines_.begin()->first);
  return wakes_.empty() ? earliest : std::min(earliest, wakes_.front().first);
}

void Pulls::forget_idle_channels(Now now) {
  sweep_at_ = now.mono + kSweepNs;
  forget_old_records(now);
  for (auto at = channels_.begin(); at != channels_.end();) {
    Channel& channel = (at++)->second;
    if (channel.subscribing || !channel.receives.empty() || !channel.watches.empty() || !channel.leases.empty()) continue;
    if (channel.watcher != ConsumerId::none && now.mono < channel.used_at + kLingerNs) continue;
    drop_watcher(channel, now);
    release_record(channel, now);
    by_name_.erase({channel.topic, channel.name});
    const std::uint64_t number = channel.number;
    lacking_topic_.erase(number);
    channels_.erase(number);
  }
}

void Pulls::drop_watcher(Channel& channel, Now now) {
  while (!channel.leases.empty()) end_lease(*channel.leases.begin(), Ending::removed, now);
  by_watcher_.erase(channel.watcher);
  engine_.unsubscribe(std::exchange(channel.watcher, ConsumerId::none), now);
}

void Pulls::check_invariants() const {
  std::size_t waits = 0, leases = 0, watchers = 0;
  for (const auto& [number, channel] : channels_) {
    waits += channel.receives.size() + channel.watches.size();
    leases += channel.leases.size();
    watchers += channel.watcher != ConsumerId::none ? 1 : 0;
    RQ_CHECK(!channel.kept->unused_since);
    channel.kept->record.check_invariants();
    RQ_CHECK(channel.leases.empty() || channel.watcher != ConsumerId::none);
    const bool is_served = channel.watcher != ConsumerId::none || channel.subscribing || lacking_topic_.contains(number);
    RQ_CHECK(is_served || (channel.receives.empty() && channel.watches.empty()));
  }
  RQ_CHECK(waits == waits_.size() && waits == deadlines_.size());
  RQ_CHECK(leases == leases_.size() && watchers == by_watcher_.size() && by_name_.size() == channels_.size());
  std::size_t pending = 0;
  for (const auto& [consumer, lease] : leases_) {
    RQ_CHECK(lease.jobs.empty() == waits_.contains(lease.receive) && lease.jobs.empty() == (lease.jobs_left == 0));
    RQ_CHECK(std::cmp_equal(lease.jobs_left, std::ranges::count(lease.jobs, false, &Job::over)));
    for (const Job& job : lease.jobs) pending += job.repeats.size() + (job.answer != Ticket::none ? 1 : 0);
  }
  for (const auto& [ticket, answer] : answers_) pending -= answer.pending;
  RQ_CHECK(pending == 0);
  for (const auto& [name, consumer] : restored_) RQ_CHECK(leases_.contains(consumer));
}

}  // namespace rq::broker
