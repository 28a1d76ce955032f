#include "core/queue/channel/channel.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/prefetch.h"
#include "core/base/probe.h"
#include "core/queue/channel/channel_state.h"

namespace rq::queue {
namespace {

using Kind = storage::WalCommand::Kind;

// No event tells a Channel that others have given back some of the node's budgets.
constexpr std::int64_t kBudgetRetryNs = 100 * kMillisecond;

WallTime wall_of_ms(std::int64_t ms) {
  std::int64_t ns = 0;
  if (__builtin_mul_overflow(ms, kMillisecond, &ns))
    ns = ms < 0 ? std::numeric_limits<std::int64_t>::min() : std::numeric_limits<std::int64_t>::max();
  return {ns};
}

}  // namespace

// --- steps

void Channel::State::advance() {
  while (true) {
    if (!acks.empty() && acks.front().first <= floor + 1) {
      floor = std::max(floor, acks.front().last);
      acks.erase_through(floor);
    } else if (!gaps.empty() && gaps.ranges().front().first <= floor + 1) {
      floor = std::max(floor, gaps.ranges().front().last);
      gaps.erase_through(floor);
    } else {
      break;
    }
  }
  cursor = std::max(cursor, floor + 1);
  if (keys) keys->erase_through(floor);
}

void Channel::State::acknowledge(storage::Range positions) {
  const Position first = std::max(positions.first, floor + 1), last = positions.last;
  if (first > last) return;
  for (Position position = first; reports_finished && position <= last; ++position) finished.push_back(position);
  if (first != floor + 1) return acks.insert(storage::Range{first, last});
  floor = last;
  advance();
}

void Channel::State::add_gap(Position first, Position last) {
  gaps.add(first, last);
  advance();
}

void Channel::State::finish_through(Position through, std::vector<Released>& released) {
  batches.single_out_through(through);
  while (Outstanding::Entry* entry = outstanding.lowest()) {
    if (entry->position() > through) break;
    if (entry->state == Outstanding::State::in_flight) released.push_back({entry->owner->id, entry->id});
    take_away(*entry);
  }
  floor = std::max(floor, through);
  acks.erase_through(floor);
  gaps.erase_through(floor);
  deferred.erase_through(floor);
  advance();
}

// --- life

Channel::Channel(const storage::ChannelImage& image, bool ephemeral, const ChannelSettings& settings, Token& tokens)
    : state_(std::make_unique<State>(settings, tokens)) {
  State& s = *state_;
  s.name = image.name;
  s.ephemeral = ephemeral;
  s.paused = image.paused;
  s.barrier = image.barrier;
  // A stored floor is never below its barrier: this is a new Channel, which counts messages from its start.
  s.origin = image.ack_floor < image.barrier ? image.barrier : image.message_count_origin;
  s.floor = std::max(image.ack_floor, image.barrier);
  s.cursor = s.floor + 1;
  s.requeue_count = image.requeue_count;
  s.timeout_count = image.timeout_count;
  s.stored_timeout_count = image.timeout_count;
  s.acks = image.acknowledged;
  s.discards = image.discards;
  s.discards.keep_finished(s.floor, s.acks);
  s.advance();

  // A recorded attempt or target makes an unfinished position one to offer again.
  const auto add = [&](Position position) {
    Outstanding::Entry& entry = s.outstanding.add(position);
    entry.start = State::kRecoveredStart;
    entry.recovered = true;
    return &entry;
  };
  for (const auto& [position, attempts] : image.attempts)
    if (!s.is_finished(position)) add(position)->attempts = attempts;
  for (const auto& [position, target_ms] : image.requeued_until_ms) {
    if (s.is_finished(position)) continue;
    Outstanding::Entry* entry = s.outstanding.at(position);
    if (entry == nullptr) entry = add(position);
    if (target_ms == storage::kStartedMs) continue;
    entry->target_ms = target_ms;
    entry->recovered = !settings.stopped_cleanly;
    s.outstanding.wait(*entry, {wall_of_ms(entry->rejected() ? -target_ms : target_ms), Instant::never()});
  }
  charge_gaps();
  if (!ephemeral) gaps_stored();
}

Channel::~Channel() = default;

const std::string& Channel::name() const { return state_->name; }
bool Channel::ephemeral() const { return state_->ephemeral; }
void Channel::prefetch() const {
  prefetch_object(state_.get());
  state_->outstanding.prefetch();
}
bool Channel::paused() const { return state_->paused; }

// --- reservations that end without a command

bool Channel::cancel(MessageId id, Token token) {
  Outstanding::Entry* entry = state_->entry_of(id);
  if (entry == nullptr || entry->token != token) return false;
  state_->end_flight(*entry);
  state_->outstanding.offer(*entry);
  if (!entry->attempts_capped) --entry->attempts;
  state_->set_aside_if_spent(*entry);  // The limit may have been lowered meanwhile.
  return true;
}

std::size_t Channel::release_all(ConsumerId owner) {
  State& s = *state_;
  s.batches.single_out_through(s.cursor);  // everybody's: when many leave, only the first has to look at all
  const std::size_t released = s.outstanding.release_each(s.release_turn(), s.spent_test(), [&] {
    Outstanding::Entry* entry = s.outstanding.first_held_by(owner);
    if (entry == nullptr) return entry;
    s.pause_if_running(*entry);
    s.end_flight(*entry);
    return entry;
  });
  RQ_SOMETIMES(released > 0, "channel: a consumer left with messages in flight");
  return released;
}

std::uint64_t Channel::held_by(ConsumerId owner) const {
  return state_->outstanding.held_by(owner) + state_->batches.held_by(owner);
}

// --- consumer commands

ConsumerId Channel::holder(MessageId id) const {
  const Outstanding::Entry* entry = state_->entry_of(id);
  return entry == nullptr ? ConsumerId::none : entry->owner->id;
}

Held Channel::finish(ConsumerId owner, MessageId id, std::optional<storage::WalCommand>& out) {
  out.reset();
  State& s = *state_;
  Outstanding::Entry* entry = s.entry_of(id);
  if (entry == nullptr) return Held::not_in_flight;
  if (entry->owner->id != owner) return Held::not_owner;
  const Position position = entry->position();
  if (s.records()) out = storage::WalCommand{.kind = Kind::finish, .position = position, .id = id};
  s.erase(*entry);
  s.acknowledge({position, position});
  return Held::ok;
}

Channel::Finished Channel::finish_run(ConsumerId owner, std::span<const MessageId> ids, std::optional<storage::WalCommand>& out) {
  State& s = *state_;
  const std::optional<storage::Range> run = s.batches.finish(owner, ids);
  if (!run) {
    const Held held = finish(owner, ids.front(), out);
    return {held, held == Held::ok ? 1u : 0u};
  }
  RQ_SOMETIMES(run->last > run->first, "channel: several FINs are applied as one");
  out.reset();
  if (s.records()) out = storage::WalCommand{.kind = Kind::finish, .position = run->first, .id = ids.front()};
  s.acknowledge(*run);
  return {Held::ok, static_cast<std::uint32_t>(run->last - run->first + 1)};
}

Held Channel::requeue(ConsumerId owner, MessageId id, std::int64_t delay_ms, Now now, std::optional<storage::WalCommand>& out,
                      bool rejects) {
  out.reset();
  State& s = *state_;
  Outstanding::Entry* entry = s.entry_of(id);
  if (entry == nullptr) return Held::not_in_flight;
  if (entry->owner->id != owner) return Held::not_owner;
  delay_ms = std::max<std::int64_t>(delay_ms, 0);
  // The stored target has milliseconds: rounded up, so that no message comes before its delay has passed.
  const std::int64_t from_ms = now.wall.ms() + (delay_ms > 0 && now.wall.ns % kMillisecond > 0 ? 1 : 0);
  std::int64_t target_ms = 0;
  if (__builtin_add_overflow(from_ms, delay_ms, &target_ms)) target_ms = std::numeric_limits<std::int64_t>::max();
  const std::int64_t stored_ms = rejects && s.deliveries.most != UINT64_MAX ? -target_ms : target_ms;
  ++s.requeue_count;
  if (s.records()) {
    out = storage::WalCommand{.kind = s.counted() ? Kind::requeue_counted : Kind::requeue,
                              .position = entry->position(),
                              .id = id,
                              .available_at_ms = stored_ms,
                              .attempts = entry->attempts};
    if (s.counted()) out->count = s.requeue_count;
  }
  s.end_flight(*entry);
  if (delay_ms == 0) {
    s.outstanding.requeue(*entry);
  } else {
    std::int64_t delay_ns = 0;
    if (__builtin_mul_overflow(delay_ms, kMillisecond, &delay_ns)) delay_ns = std::numeric_limits<std::int64_t>::max();
    s.outstanding.wait(*entry, {wall_of_ms(target_ms), now.mono + delay_ns});
  }
  entry->target_ms = stored_ms;
  entry->expiries = 0;
  s.set_aside_if_spent(*entry);
  return Held::ok;
}

Held Channel::touch(ConsumerId owner, MessageId id, Now now, std::int64_t timeout_ns, std::int64_t max_timeout_ns) {
  Outstanding::Entry* entry = state_->entry_of(id);
  if (entry == nullptr) return Held::not_in_flight;
  if (entry->owner->id != owner) return Held::not_owner;
  entry->set_lease(timeout_ns);
  entry->cut_short = false;
  const Instant wanted = now.mono + timeout_ns;
  const Instant limit = entry->delivered + max_timeout_ns;
  // What has reached the limit gets a lane of its own: those deadlines follow the deliveries, not the touches.
  if (wanted <= limit)
    state_->outstanding.renew(*entry, wanted, timeout_ns);
  else
    state_->outstanding.renew(*entry, limit, ~max_timeout_ns);
  RQ_SOMETIMES(wanted > limit, "channel: a touch was capped by the maximum message timeout");
  return Held::ok;
}

std::size_t Channel::touch_batch(const Reservation& first, Now now, std::int64_t max_timeout_ns) {
  return state_->batches.renew(first, now.mono, max_timeout_ns);
}

void Channel::cap_lease(MessageId id, Instant limit, std::int64_t pause_ns) {
  constexpr std::int64_t kCappedLane = -1;  // deadlines that follow the timestamps of messages
  Outstanding::Entry* entry = state_->entry_of(id);
  if (entry == nullptr || limit >= entry->deadline()) return;
  state_->outstanding.renew(*entry, limit, kCappedLane);
  entry->cut_short = true;
  entry->set_lease(std::min(entry->lease_ms * kMillisecond, pause_ns));
}

// Asking leaves the message in its batch, which has only first deliveries.
std::uint16_t Channel::attempts_in_flight(MessageId id) const {
  if (const Outstanding::Entry* entry = state_->outstanding.in_flight_by_id(id)) return entry->attempts;
  return state_->batches.deadline_of(id) ? 1 : 0;
}

std::optional<std::int64_t> Channel::timestamp_in_flight(MessageId id) const {
  const Outstanding::Entry* entry = state_->entry_of(id);
  if (entry == nullptr) return std::nullopt;
  return entry->timestamp_ns;
}

bool Channel::finish_position(Position position, MessageId id, std::optional<storage::WalCommand>& out) {
  out.reset();
  State& s = *state_;
  if (s.is_finished(position)) return false;
  s.batches.single_out(id);
  if (Outstanding::Entry* entry = s.outstanding.at(position)) s.take_away(*entry);
  if (s.records()) out = storage::WalCommand{.kind = Kind::finish, .position = position, .id = id};
  s.acknowledge({position, position});
  return true;
}

// --- time

std::size_t Channel::expire(Now now, std::vector<Released>& released, std::optional<storage::WalCommand>& out,
                            std::int64_t ttl_cutoff_ns) {
  out.reset();
  State& s = *state_;
  s.scan_goes_on = false;  // the next reservation sets it again, if there is one
  if (s.waking_goes_on()) {
    s.woken = 0;
    s.wake(now);
    s.ripe(now);
  }
  if (s.keys) s.keys->wake(now.mono);
  s.batches.single_out_overdue(now.mono);
  std::size_t count = 0;
  s.outstanding.release_each(s.release_turn(), s.spent_test(), [&]() -> Outstanding::Entry* {
    Outstanding::Entry* entry = s.outstanding.earliest_in_flight();
    if (entry == nullptr || entry->deadline() > now.mono) return nullptr;
    if (entry->timestamp_ns > ttl_cutoff_ns) ++count;
    if (entry->expiries < 2) ++entry->expiries;
    if (entry->cut_short) s.pause_if_running(*entry);
    s.end_flight(*entry);
    released.push_back({entry->owner->id, entry->id, s.is_spent(*entry), entry->deadline() - entry->delivered, entry->attempts,
                        blocks_its_key(entry->id)});
    return entry;
  });
  if (count == 0) return 0;
  RQ_SOMETIMES(true, "channel: a message timed out");
  out = count_timeouts(count);
  return count;
}

std::optional<storage::WalCommand> Channel::count_timeouts(std::uint64_t count) {
  State& s = *state_;
  s.timeout_count += count;
  if (!s.records() || !s.counted()) return std::nullopt;
  return storage::WalCommand{.kind = Kind::timeout, .count = s.timeout_count};
}

WallTime Channel::last_requeue_due() const { return state_->outstanding.last_wake(); }
std::size_t Channel::wake_slice(Now now) { return state_->outstanding.wake(now, kWakeSlice); }

bool Channel::wake_requeued(Now now) {
  state_->wake(now);
  return !state_->waking_goes_on();
}

Instant Channel::next_deadline(Now now) const {
  const State& s = *state_;
  if (s.waking_goes_on()) return now.mono;
  Instant at = std::min(s.outstanding.earliest_deadline(), s.batches.earliest_deadline());
  if (s.keys) at = std::min(at, std::max(now.mono, s.keys->next_deadline()));
  if (s.scan_goes_on && (!s.paused || s.keys_unknown_from)) return now.mono;
  if (s.paused) return at;
  if (s.limit.over_budget(s.load(), GapLimit::Place::ahead) || (s.lines_are_full && !s.keys->has_turn()))
    at = std::min(at, now.mono + kBudgetRetryNs);
  return std::min({at, s.outstanding.next_wake(now), s.deferred.next_deadline(now)});
}

// --- administration

std::optional<storage::WalCommand> Channel::set_paused(bool paused) {
  if (state_->paused == paused) return std::nullopt;
  state_->paused = paused;
  if (!state_->records()) return std::nullopt;
  return storage::WalCommand{.kind = Kind::pause, .paused = paused};
}

std::optional<storage::WalCommand> Channel::empty_through(Position through, std::vector<Released>& released) {
  if (through <= state_->floor) return std::nullopt;
  for (Position first = next_unfinished(1); first <= through;) {
    const Position last = std::min(next_finished(first) - 1, through);
    state_->discards.add({first, last});
    first = next_unfinished(last + 1);
  }
  state_->finish_through(through, released);
  if (!state_->records()) return std::nullopt;
  return storage::WalCommand{.kind = Kind::evict, .position = through};
}

void Channel::note_discard(Position position, std::optional<storage::WalCommand>& finish) {
  RQ_CHECK(is_finished(position));
  state_->discards.add({position, position});
  if (finish) finish->id = storage::kDiscardedId;
}

const storage::Discards& Channel::discards() const { return state_->discards; }
void Channel::forget_discards_through(Position through) { state_->discards.positions.erase_through(through); }

void Channel::drop_absent(const MessageView& view) {
  State& s = *state_;
  std::vector<Released> none;
  while (true) {
    const Position next = view.next_present(s.floor + 1);
    if (next <= s.floor + 1) return;
    Position last = next - 1;
    // A message in flight keeps its position until its consumer or its timeout settles it.
    if (const std::optional<Position> held = lowest_in_flight()) last = std::min(last, *held - 1);
    if (last <= s.floor) return;
    s.finish_through(last, none);
  }
}

// The cursor starts again, as it does after a restart.
void Channel::reach_back(Position start, const storage::PositionSet& skipped) {
  State& s = *state_;
  RQ_CHECK(s.ephemeral && start < s.barrier);
  s.batches.single_out_through(s.cursor);
  s.deferred.erase_through(s.cursor);
  if (s.floor > s.barrier) s.acks.insert(storage::Range{s.barrier + 1, s.floor});
  skipped.for_each_range([&](const storage::Range& range) {
    if (range.last > start && range.first <= s.barrier)
      s.acks.insert(storage::Range{std::max(range.first, start + 1), std::min(range.last, s.barrier)});
  });
  s.barrier = s.origin = s.floor = s.checked_floor = s.cursor = start;
  s.advance();
}

GapLoad Channel::gap_load() const { return state_->load(); }

void Channel::charge_gaps() { state_->limit.charge(state_->load()); }
void Channel::gaps_stored() { state_->limit.on_stored(state_->load()); }
bool Channel::gaps_outgrow_volume() const { return state_->limit.outgrows_volume(state_->load(), GapLimit::Place::ahead); }
void Channel::drop(Position first, Position last) {
  state_->discards.add({first, last});
  state_->add_gap(first, last);
}
void Channel::report_finished() { state_->reports_finished = true; }
std::vector<Position> Channel::take_finished() { return std::exchange(state_->finished, {}); }

}  // namespace rq::queue
