#include "core/queue/topic/dispatcher.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {
constexpr std::int64_t kWindowSilenceNs = 60 * kSecond;

// Each receive is a new consumer. It joins at the end of the round, or a stream of them would keep the turn from the others.
void add_turn(ChannelLane& lane, const Consumer& consumer) {
  if (!consumer.is_lease()) return lane.consumers.push_back(consumer.id);
  ++lane.pulls.leases;
  lane.next_consumer = std::min(lane.next_consumer, lane.consumers.size());
  lane.consumers.insert(lane.consumers.begin() + static_cast<std::ptrdiff_t>(lane.next_consumer++), consumer.id);
}

void remove_turn(ChannelLane& lane, const Consumer& consumer) {
  const auto found = std::ranges::find(lane.consumers, consumer.id);
  RQ_CHECK(found != lane.consumers.end());
  if (std::cmp_less(found - lane.consumers.begin(), lane.next_consumer)) --lane.next_consumer;
  lane.consumers.erase(found);
  if (consumer.is_lease()) --lane.pulls.leases;
}

// Another read would be no faster, so starting over would never deliver a body that takes longer to read than its lease lasts.
void prolong(Fetch& fetch, std::int64_t lease_ns, Now now) {
  ChannelLane& lane = *fetch.lane;
  const std::int64_t ns = (now.mono - fetch.leases_end) + lease_ns;
  fetch.leases_end = fetch.leases_end + ns;
  for (const Fetch::Item& item : fetch.items) {
    const MessageMeta& message = item.reservation.message;
    if (lane.channel().holder(message.id) != fetch.consumer) continue;
    lane.channel().prolong(message.id, ns);
    if (lane.topic().policy().ttl_discard) lane.cap_lease_at_ttl(message.id, message.timestamp_ns, now);
  }
}

}  // namespace

void Dispatcher::mark(ChannelLane& lane) {
  if (!lane.dispatch_marked) {
    lane.dispatch_marked = true;
    marked_.push_back(&lane);
  }
  topic_.mark();
}

void Dispatcher::mark_all() {
  constexpr std::size_t kPrefetchedMax = 16;  // More would push each other out of the cache before their visit.
  if (topic_.lanes().size() <= kPrefetchedMax)
    for (const auto& [name, lane] : topic_.lanes()) lane->prefetch();
  for (const auto& [name, lane] : topic_.lanes()) mark(*lane);
  topic_.mark();  // also without one: an operation or a pass may wait for the same thing
}

Consumer& Dispatcher::attach(ChannelLane& lane, const SubscribeOptions& options) {
  Consumer& consumer = shared_.consumers.add();
  consumer.lane = &lane;
  consumer.options = options;
  if (options.role == Role::connection && !options.live_feed) consumer.library = LibraryDiscards(options.user_agent);
  if (options.role == Role::lease)  // The Broker's default length may exceed the Topic's limit.
    consumer.options.message_timeout_ms = std::min(options.message_timeout_ms, lease_cap_ns(consumer) / kMillisecond);
  consumer.rdy_since = shared_.host.clock.now();
  if (options.role == Role::connection) consumer.unsynced_max = shared_.options.unsynced_finishes;
  if (options.role == Role::watcher) {
    RQ_CHECK(lane.pulls.watcher == ConsumerId::none);
    lane.pulls.watcher = consumer.id;
  }
  const bool catches_up = lane.consumers.empty() && !lane.in_memory() && lane.channel().depth(*topic_.log()) > 0;
  // A Channel takes a place only once. Otherwise a consumer whose sessions are shorter than the wait might never be served.
  if (catches_up && lane.delivers_from == Instant{}) lane.delivers_from = shared_.catch_ups.take(consumer.rdy_since);
  add_turn(lane, consumer);
  return consumer;
}

void Dispatcher::open_lease(const Consumer& lease) {
  RQ_CHECK(lease.is_lease() && lease.rdy == 0);
  remove_turn(*lease.lane, lease);
  lease.lane->pulls.open_leases.insert(lease.id);
}

std::int64_t Dispatcher::lease_cap_ns(const Consumer& consumer) const {
  return shared_.longest_lease(consumer.options.role == Role::lease ? topic_.declared.entry() : nullptr).ms * kMillisecond;
}

void Dispatcher::finish_fetches(Now now) {
  for (std::size_t i = 0; i < fetches_.size();) {
    if (!fetches_[i]->complete()) {
      ++i;
      continue;
    }
    const std::unique_ptr<Fetch> fetch = std::move(fetches_[i]);
    fetches_.erase(fetches_.begin() + static_cast<std::ptrdiff_t>(i));
    fetch_done(*fetch, now);
  }
}

void Dispatcher::run(Now now) {
  std::vector<ChannelLane*> lanes = std::exchange(marked_, {});
  for (ChannelLane* lane : lanes) {
    lane->dispatch_marked = false;
    lane->pump(now);
    dispatch(*lane, now);
  }
  lanes.clear();
  if (marked_.empty()) marked_.swap(lanes);  // Its memory is used again.
}

// A consumer's turn lasts until it has got something. If finding nothing ended it, messages that come one by one would all go to
// the same few.
Consumer* Dispatcher::next_ready(ChannelLane& lane) {
  for (std::size_t i = 0; i < lane.consumers.size(); ++i, ++lane.next_consumer) {
    if (lane.next_consumer >= lane.consumers.size()) lane.next_consumer = 0;
    Consumer* consumer = shared_.consumers.find(lane.consumers[lane.next_consumer]);
    RQ_CHECK(consumer != nullptr);
    if (consumer->ready()) return consumer;
  }
  return nullptr;
}

std::uint64_t Dispatcher::starts_left(const ChannelLane& lane, Now now) const {
  if (!lane.start_limit) return UINT64_MAX;
  StartLimit::Load load{.in_flight = lane.channel().in_flight_count()};
  for (const auto& fetch : fetches_)
    if (fetch->lane == &lane && fetch->leases_end != Instant::never()) load.reading += fetch->items.size();
  return lane.start_limit->starts_left(load, now.mono);
}

// A proxy sends receives for what is reported, and takes a Broker for hung if they get no response, so this is limited too.
std::uint64_t Dispatcher::supply(ChannelLane& lane, Now now) const {
  return std::min(lane.channel().offerable(*topic_.log(), now), starts_left(lane, now));
}

std::string_view Dispatcher::limited_by(const ChannelLane& lane, Now now) const {
  if (lane.channel().paused() || topic_.paused()) return {};
  if (!topic_.permits.allow(lane.channel().name())) return wire::kLimitedByMove;
  const auto is_ready = [this](ConsumerId id) { return shared_.consumers.find(id)->ready(); };
  const std::string_view limit =
      lane.start_limit
          ? lane.start_limit->limited_by(lane.pulls.watched || std::ranges::any_of(lane.consumers, is_ready), now.mono)
          : "";
  const bool keys_waited = lane.only_keys_waited_at && now.mono - *lane.only_keys_waited_at < kSecond;
  if (!limit.empty() || (!lane.only_keys_wait && !keys_waited)) return limit;
  return lane.keys_waited_for_rate ? wire::kLimitedByKeyRate : wire::kLimitedByKeys;
}

// The most messages that one batch may have: those that may start, divided by the ready consumers. Otherwise one consumer works
// through a burst while the others idle.
std::uint64_t Dispatcher::fair_share(ChannelLane& lane, Now now) {
  // A consumer gets one batch of logged starts for each fsync.
  const std::uint64_t most = lane.channel().key_limits().keeps_order() ? ChannelLane::kGroupMax : kLongBatchMessages;
  if (lane.consumers.size() == 1) return most;
  const std::uint64_t waiting = supply(lane, now);
  if (waiting >= most * lane.consumers.size()) return most;
  std::uint64_t ready = 0;
  for (auto id = lane.consumers.begin(); id != lane.consumers.end() && ready < waiting; ++id)
    if (shared_.consumers.find(*id)->ready()) ++ready;
  return ready == 0 ? 1 : (waiting + ready - 1) / ready;
}

void Dispatcher::dispatch(ChannelLane& lane, Now now) {
  topic_.permits.confine(lane);
  const Code access = shared_.access.check(topic_.name(), lane.channel().name(), now.wall);
  const bool settled = !topic_.removes_prefix() && !topic_.expiry.due(now);  // otherwise its end comes back here
  if (!settled && !topic_.removes_prefix()) topic_.expiry.want();
  // The wait for a catch-up must not let a message expire, become a dead letter, or meet a size limit.
  const bool begun = now.mono >= lane.delivers_from || topic_.policy().ttl_discard ||
                     shared_.options.dead_letters.message_retention_seconds > 0 || topic_.limit.meter() != nullptr;
  // Until its key is known, a job's limit of deliveries isn't either.
  const bool knows_keys = !lane.channel().key_limits().any() ||
                          (settled && topic_.live() && !lane.removing && lane.channel().look_up_keys(*topic_.log()));
  if (topic_.live() && access != Code::ok && !lane.removing) {
    refuse_consumers(lane, access);
  } else if (settled && topic_.live() && !lane.removing && topic_.delivers(lane) && begun) {
    lane.channel().look_ahead(*topic_.log(), now);
    Consumer* consumer = next_ready(lane);
    const std::uint64_t share = consumer != nullptr ? fair_share(lane, now) : 0;
    while (consumer != nullptr && fill(lane, *consumer, share, now)) consumer = next_ready(lane);
  }
  if (lane.pulls.watched && settled && begun && topic_.live() && !lane.removing)
    report_supply(lane, access == Code::ok && topic_.delivers(lane) && starts_left(lane, now) > 0, now);
  if (lane.start_limit) lane.start_limit->note_in_flight(lane.channel().in_flight_count(), now.mono);
  if (lane.only_keys_wait) lane.only_keys_waited_at = now.mono;
  const Channel::KeyCounts keys = lane.channel().key_counts();
  lane.only_keys_wait = !lane.removing && keys.waiting > 0 && lane.channel().offerable(*topic_.log(), now) == 0;
  if (lane.only_keys_wait) lane.keys_waited_for_rate = keys.paced;
  if (knows_keys && lane.channel().dead_count() > 0) topic_.listeners().letters->on_dead(lane, now);
  topic_.memory.let_go_of_finished(lane);
  note_window(lane, now);
  lane.reschedule(now);
}

// Only a reservation shows that a receive would succeed, because the counts ignore pauses, delays and the limit on gaps.
void Dispatcher::report_supply(ChannelLane& lane, bool delivers, Now now) {
  Channel& channel = lane.channel();
  Reservation trial;
  const Reserve result = delivers ? channel.reserve(*topic_.log(), now, lane.pulls.watcher, kSecond, trial) : Reserve::none;
  if (result == Reserve::reserved) {
    channel.cancel(trial.message.id, trial.token);
    shared_.events.supplies.push_back({lane.pulls.watcher, std::max<std::uint64_t>(1, supply(lane, now))});
  } else if (result == Reserve::none && (!delivers || channel.next_deadline(now) > now.mono)) {  // Otherwise it is still looking.
    shared_.events.supplies.push_back({lane.pulls.watcher, 0});
  }
}

// A fence closes each consumer that would be served. A pending management operation only makes it wait.
void Dispatcher::refuse_consumers(ChannelLane& lane, Code code) {
  if (code == Code::management_unavailable) return;
  while (Consumer* consumer = next_ready(lane)) {
    RQ_SOMETIMES(true, "access: a consumer meets a fence");
    consumer->rdy = 0;
    const std::string_view what = code == Code::topic_tombstoned ? "topic" : "channel";
    shared_.events.closed.push_back({consumer->id, "E_DELIVERY_FAILED " + std::string(what) + " is tombstoned"});
  }
}

// One line when a Channel stops at its ack window, and not again within a minute.
void Dispatcher::note_window(ChannelLane& lane, Now now) {
  const bool full = topic_.live() && !lane.removing && lane.channel().blocked_by_ack_window(*topic_.log());
  if (!std::exchange(lane.window_full, full) && full &&
      (lane.window_said == Instant::never() || now.mono >= lane.window_said + kWindowSilenceNs)) {
    lane.window_said = now.mono;
    shared_.host.log.log(io::Level::warn, "blocked_by_ack_window",
                         "topic=" + topic_.name() + " channel=" + lane.channel().name() +
                             " oldest_unfinished=" + std::to_string(lane.channel().ack_floor() + 1));
  }
}

std::uint64_t Dispatcher::fetch_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& fetch : fetches_) bytes += fetch->held_bytes();
  return bytes;
}

Position Dispatcher::lowest_fetched() const {
  Position lowest = ~Position{0};
  for (const auto& fetch : fetches_)
    for (const Fetch::Item& item : fetch->items) lowest = std::min(lowest, item.reservation.message.position);
  return lowest;
}

void Dispatcher::expire(ChannelLane& lane, Now now) {
  topic_.expiry.pump_if_due(now);
  for (const auto& fetch : fetches_) {
    if (fetch->lane != &lane || now.mono < fetch->leases_end) continue;
    const bool waits_for_the_budget = fetch->held_bytes() == 0;
    waits_for_the_budget ? put_back(*fetch) : prolong(*fetch, shared_.consumers.find(fetch->consumer)->lease_ns(), now);
  }
  std::vector<Channel::Released> released;
  std::optional<storage::WalCommand> command;
  const std::uint64_t timeouts = lane.channel().expire(now, released, command, topic_.expiry.cutoff_ns(now));
  if (!released.empty()) lane.note_changed();
  for (const Channel::Released& entry : released) {
    Consumer* consumer = timeouts > 0 ? shared_.consumers.find(entry.owner) : nullptr;
    if (consumer == nullptr) continue;
    consumer->silence_resumes_until = now.mono + consumer->lease_ns();
    if (consumer->is_lease()) lane.expired_leases.add(consumer->answered_at, now.mono);
  }
  for (const Channel::Released& entry : released)
    if (entry.spent || entry.blocks_key) note_expired_lease(lane, entry);
  take_back(released);
  RQ_SOMETIMES(timeouts > 0, "delivery: a message times out");
  shared_.metrics.timed_out_messages += timeouts;
  lane.timeouts_since_finish += timeouts;
  lane.outcomes.timed_out += timeouts;
  if (command) lane.commit(command, {}, now);
  mark(lane);
}

// The worker has said nothing, so the Broker gives the dead letter or the blocked key its error.
void Dispatcher::note_expired_lease(ChannelLane& lane, const Channel::Released& entry) {
  const Consumer* consumer = shared_.consumers.find(entry.owner);
  if (consumer == nullptr || consumer->options.role != Role::lease) return;
  const auto [cap_ms, setting] = shared_.longest_lease(topic_.declared.entry());
  std::string error = "lease expired";
  if (entry.held_ns >= cap_ms * kMillisecond) error += fmt::format(" at its limit of {} s ({})", cap_ms / 1'000, setting);
  ErrorKeeper& errors = *topic_.listeners().errors;
  entry.spent ? errors.keep(lane, entry.id, error) : errors.keep_of_retry(lane, entry.id, entry.attempts, error);
}

void Dispatcher::take_back(std::span<const Channel::Released> released) {
  for (const Channel::Released& entry : released) {
    Consumer* consumer = shared_.consumers.find(entry.owner);
    if (consumer == nullptr) continue;
    shared_.give_back_slot(*consumer);
    consumer->library.note_taken_back();
    shared_.events.timed_out.push_back({entry.owner, entry.id});
  }
}

void Dispatcher::detach(Consumer& consumer, bool abandons, Now now) {
  ChannelLane& lane = *consumer.lane;
  give_up_fetches(consumer.id);
  shared_.give_back_bytes(consumer, consumer.held_bytes);
  // Releasing takes every consumer's batches apart, which would slow down their finishes.
  const std::uint64_t released = consumer.outstanding > 0 ? lane.channel().release_all(consumer.id) : 0;
  // These are no `timeouts_since_finish`, because a consumer that has gone does not hang.
  if (abandons && released > 0 && !lane.ephemeral() && !lane.removing && !shared_.fault) {
    lane.lost_consumers.add(now.mono);
    shared_.metrics.timed_out_messages += released;
    lane.outcomes.timed_out += released;
    if (const auto record = lane.channel().count_timeouts(released)) lane.commit(record, {}, now);
  }
  lane.note_changed();
  shared_.slots_in_use -= consumer.outstanding;
  if (lane.pulls.open_leases.erase(consumer.id) == 0) remove_turn(lane, consumer);
  if (consumer.is_lease() && consumer.answered_at != Instant{}) lane.lease_ended_at = now.mono;
  if (consumer.options.role == Role::watcher) {
    RQ_CHECK(lane.pulls.leases == 0 && lane.pulls.open_leases.empty());
    lane.pulls = {.asked_at = lane.pulls.asked_at};
  }
  mark(lane);
  if (lane.ephemeral() && lane.consumers.empty() && !lane.removing) {
    RQ_SOMETIMES(true, "channel: the last consumer leaves an ephemeral Channel");
    topic_.remove_lane(lane.channel().name());
    shared_.meta->bump_revision();
  }
}

// Subscribers are told to close, and what they held goes with the Channel.
void Dispatcher::close_consumers(ChannelLane& lane) {
  for (ConsumerId id : lane.all_consumers()) {
    Consumer* consumer = shared_.consumers.find(id);
    RQ_CHECK(consumer != nullptr);
    give_up_fetches(id);
    shared_.give_back_bytes(*consumer, consumer->held_bytes);
    lane.channel().release_all(id);
    shared_.slots_in_use -= consumer->outstanding;
    shared_.events.closed.push_back({id, {}});
    shared_.consumers.remove(id);
  }
  lane.consumers.clear();
  lane.pulls = {.asked_at = lane.pulls.asked_at};
}

void Dispatcher::drop_fetches(const ChannelLane& lane) {
  for (const auto& fetch : fetches_)
    if (fetch->lane == &lane) {
      fetch->lane = nullptr;
      fetch->give_up();
    }
}

}  // namespace rq::queue
