#include "core/queue/channel/outstanding.h"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/queue/channel/deferred_scan.h"  // instant_of
#include "core/queue/channel/gap_limit.h"

namespace rq::queue {

static_assert(sizeof(Outstanding::Entry) + sizeof(void*) <= GapLimit::kReturnedBytes, "with the allocator's header");

Outstanding::Outstanding() = default;

Outstanding::~Outstanding() {
  requeued_.clear();
  released_.clear();
  unsorted_.clear_and_dispose(std::default_delete<Entry>());
  for (Positions* positions : {&sorted_, &ready_, &waiting_}) positions->clear_and_dispose(std::default_delete<Entry>());
  keep_spares(0);
}

// --- entries

Outstanding::Entry& Outstanding::allocate(Position position) {
  if (free_ == nullptr) {
    free_ = std::make_unique<Entry>().release();
    ++spares_;
  }
  Entry& entry = *free_;
  free_ = entry.chain_;
  --spares_;
  entry.snapshot_ = snapshots_;
  entry.chain_ = nullptr;
  entry.place = position;
  highest_ = std::max(highest_, position);
  entry.attempts = 0;
  entry.attempts_capped = false;
  entry.revived = entry.holds_slot = entry.unsent = entry.recovered = false;
  entry.id = entry.key = entry.start = 0;
  entry.expiries = 0;
  entry.due = {};
  entry.target_ms.reset();
  return entry;
}

void Outstanding::free(Entry& entry) {
  entry.state = State::free;
  entry.chain_ = free_;
  free_ = &entry;
  ++spares_;
  keep_spares(kSparesMax);
  if (spares_ <= kIdleSparesMax || in_flight() > 0 || returned() > 0) return;
  // A Channel that once held much and holds nothing now gives the memory back.
  keep_spares(kBucketsMin);
  buckets_.assign(kBucketsMin, nullptr);
  buckets_.shrink_to_fit();
}

void Outstanding::keep_spares(std::size_t count) {
  for (; spares_ > count; --spares_) std::default_delete<Entry>()(std::exchange(free_, free_->chain_));
}

// --- snapshots

void Outstanding::begin_snapshot(storage::ChannelSnapshot& into) {
  RQ_CHECK(snapshot_ == nullptr);
  snapshot_ = &into;
  snapshot_from_ = 0;
  snapshot_through_ = highest_;
  ++snapshots_;
}

bool Outstanding::continue_snapshot(std::size_t most) {
  const bool at_end = walk(snapshot_from_, [&](Entry& entry) {
    snapshot_from_ = entry.position();
    if (snapshot_from_ > snapshot_through_) return false;
    if (most-- == 0) return false;
    copy_to_snapshot(entry);
    return true;
  });
  const bool complete = at_end || snapshot_from_ > snapshot_through_;
  if (complete) snapshot_ = nullptr;
  return complete;
}

void Outstanding::copy_to_snapshot(Entry& entry) {
  if (std::exchange(entry.snapshot_, snapshots_) == snapshots_) return;
  if (const auto target_ms = entry.stored_target_ms()) snapshot_->requeued_until_ms.emplace_back(entry.position(), *target_ms);
  if (entry.attempts != 0) snapshot_->attempts.emplace_back(entry.position(), entry.attempts);
}

// --- by id

// Multiples of the golden ratio spread ids that follow each other evenly, where a hash that mixes lets a third of them collide.
std::size_t Outstanding::bucket(MessageId id) const {
  return id * 0x9e3779b97f4a7c15 >> (64 - std::countr_zero(buckets_.size()));
}

void Outstanding::grow_index() {
  buckets_.assign(std::max<std::size_t>(kBucketsMin, buckets_.size() * 2), nullptr);
  for (Entry& entry : flying()) {
    Entry*& head = buckets_[bucket(entry.id)];
    entry.chain_ = head;
    head = &entry;
  }
}

void Outstanding::index(Entry& entry) {
  if (2 * in_flight() >= buckets_.size()) grow_index();  // before `entry` is among them
  Entry*& head = buckets_[bucket(entry.id)];
  entry.chain_ = head;
  head = &entry;
}

void Outstanding::unindex(Entry& entry) {
  Entry** at = &buckets_[bucket(entry.id)];
  while (*at != &entry) at = &(*at)->chain_;
  *at = entry.chain_;
  entry.chain_ = nullptr;
}

Outstanding::Entry* Outstanding::in_flight_by_id(MessageId id) {
  if (buckets_.empty()) return nullptr;
  Entry* entry = buckets_[bucket(id)];
  while (entry != nullptr && entry->id != id) entry = entry->chain_;
  return entry;
}

// --- by position

Outstanding::Positions& Outstanding::flying() const {
  unsorted_.clear_and_dispose([this](Entry* entry) { insert(sorted_, *entry); });
  return sorted_;
}

Outstanding::Entry* Outstanding::find(Positions& in, Position position) {
  if (in.empty() || in.rbegin()->position() < position) return nullptr;
  const auto at = in.lower_bound(position, PositionLess{});
  return at->position() == position ? &*at : nullptr;
}

Outstanding::Entry* Outstanding::at(Position position) {
  for (Positions* positions : {&flying(), &ready_, &waiting_})
    if (Entry* entry = find(*positions, position)) return entry;
  return nullptr;
}

std::optional<Position> Outstanding::next_position(Position from) const {
  std::optional<Position> next;
  for (const Positions* positions : {&std::as_const(flying()), &ready_, &waiting_}) {
    const auto at = positions->lower_bound(from, PositionLess{});
    if (at != positions->end() && (!next || at->position() < *next)) next = at->position();
  }
  return next;
}

Outstanding::Entry* Outstanding::lowest() {
  Entry* least = nullptr;
  for (Positions* positions : {&flying(), &ready_, &waiting_})
    if (!positions->empty() && (least == nullptr || positions->begin()->position() < least->position()))
      least = &*positions->begin();
  return least;
}

Outstanding::Entry* Outstanding::next_dead(Position from) {
  const auto at = dead_.lower_bound(from, PositionLess{});
  return at == dead_.end() ? nullptr : &*at;
}

const Outstanding::Entry* Outstanding::behind(const Entry& entry) const {
  const auto next_in = [&entry](const auto& line) {
    const auto next = std::next(line.iterator_to(entry));
    return next == line.end() ? nullptr : &*next;
  };
  if (entry.state == State::ready) return next_in(ready_);
  RQ_CHECK(entry.state == State::requeued || entry.state == State::released);
  return next_in(entry.state == State::requeued ? requeued_ : released_);
}

// --- by owner

Outstanding::Owner& Outstanding::owner(ConsumerId id) {
  const auto found = owners_.find(id);
  if (found != owners_.end()) return found->second;
  // Owners stay while they hold nothing, so that a window of one message allocates nothing; those that went away are swept here.
  if (idle_owners_ > 64 && idle_owners_ * 2 > owners_.size()) {
    std::erase_if(owners_, [](const auto& item) { return item.second.count == 0; });
    idle_owners_ = 0;
  }
  ++idle_owners_;
  Owner& fresh = owners_[id];
  fresh.id = id;
  return fresh;
}

std::uint64_t Outstanding::held_by(ConsumerId id) const {
  const auto found = owners_.find(id);
  return found == owners_.end() ? 0 : found->second.count;
}

Outstanding::Entry* Outstanding::first_held_by(ConsumerId id) {
  const auto found = owners_.find(id);
  return found == owners_.end() ? nullptr : found->second.first;
}

// --- transitions

Outstanding::Entry& Outstanding::add(Position position) {
  Entry& entry = allocate(position);
  entry.state = State::ready;
  insert(ready_, entry);
  return entry;
}

void Outstanding::enter_flight(Entry& entry, const MessageMeta& meta, Token token, ConsumerId id, Instant now, Instant deadline,
                               std::int64_t lease_ns) {
  entry.id = meta.id;
  entry.timestamp_ns = meta.timestamp_ns;
  entry.token = token;
  entry.delivered = now;
  entry.target_ms.reset();
  entry.cut_short = false;
  entry.set_lease(lease_ns);
  index(entry);
  entry.state = State::in_flight;
  if (unsorted_.size() == kUnsortedMax) flying();
  unsorted_.push_back(entry);
  enter_holding(entry, id);
  lanes_.arm(entry, deadline, lease_ns);
}

void Outstanding::enter_holding(Entry& entry, ConsumerId id) {
  Owner& holder = owner(id);
  entry.owner = &holder;
  entry.owner_before_ = holder.last;
  entry.owner_after_ = nullptr;
  (holder.last != nullptr ? holder.last->owner_after_ : holder.first) = &entry;
  holder.last = &entry;
  if (holder.count++ == 0) --idle_owners_;
}

void Outstanding::leave_holding(Entry& entry) {
  Owner& holder = *entry.owner;
  (entry.owner_before_ != nullptr ? entry.owner_before_->owner_after_ : holder.first) = entry.owner_after_;
  (entry.owner_after_ != nullptr ? entry.owner_after_->owner_before_ : holder.last) = entry.owner_before_;
  if (--holder.count == 0) ++idle_owners_;
  entry.owner = nullptr;
}

void Outstanding::take(Entry& entry, const MessageMeta& meta, Token token, ConsumerId owner, Instant now, Instant deadline,
                       std::int64_t lease_ns) {
  RQ_CHECK(entry.state != State::in_flight && entry.state != State::waiting && !entry.dead() &&
           entry.position() == meta.position);
  leave(entry);
  entry.attempts_capped = entry.attempts == 0xffff;
  if (!entry.attempts_capped) ++entry.attempts;
  enter_flight(entry, meta, token, owner, now, deadline, lease_ns);
}

Outstanding::Entry& Outstanding::take_fresh(const MessageMeta& meta, Token token, ConsumerId owner, Instant now, Instant deadline,
                                            std::int64_t lease_ns) {
  Entry& entry = allocate(meta.position);
  entry.attempts = 1;
  enter_flight(entry, meta, token, owner, now, deadline, lease_ns);
  return entry;
}

void Outstanding::renew(Entry& entry, Instant deadline, std::int64_t timeout_ns) {
  lanes_.disarm(entry);
  lanes_.arm(entry, deadline, timeout_ns);
}

void Outstanding::leave(Entry& entry) {
  if (snapshot_ != nullptr) copy_to_snapshot(entry);
  switch (entry.state) {
    case State::in_flight: {
      if (entry.listed_.is_linked()) {
        unsorted_.erase(unsorted_.iterator_to(entry));
      } else {
        sorted_.erase(sorted_.iterator_to(entry));
      }
      unindex(entry);
      lanes_.disarm(entry);
      leave_holding(entry);
      entry.token = 0;
      return;
    }
    case State::ready:
      ready_.erase(ready_.iterator_to(entry));
      return;
    case State::waiting:
      waiting_.erase(waiting_.iterator_to(entry));
      by_wall_.erase(by_wall_.iterator_to(entry));
      if (entry.due.mono != Instant::never()) by_mono_.erase(by_mono_.iterator_to(entry));
      return;
    case State::requeued:
      waiting_.erase(waiting_.iterator_to(entry));
      requeued_.erase(requeued_.iterator_to(entry));
      return;
    case State::released:
      waiting_.erase(waiting_.iterator_to(entry));
      released_.erase(released_.iterator_to(entry));
      return;
    case State::parked:
      waiting_.erase(waiting_.iterator_to(entry));
      --parked_;
      return;
    case State::aged:
      --aged_;
      [[fallthrough]];
    case State::spent:
      waiting_.erase(waiting_.iterator_to(entry));
      dead_.erase(dead_.iterator_to(entry));
      return;
    case State::free:
      RQ_CHECK(entry.state != State::free);
  }
}

void Outstanding::offer(Entry& entry) {
  leave(entry);
  entry.state = State::ready;
  insert(ready_, entry);
}

void Outstanding::line_up(Entry& entry, State state, List& line) {
  leave(entry);
  entry.state = state;
  insert(waiting_, entry);
  line.push_back(entry);
}

void Outstanding::wait(Entry& entry, const MessageView::Due& due) {
  leave(entry);
  entry.state = State::waiting;
  entry.due = due;
  insert(waiting_, entry);
  by_wall_.insert(by_wall_.end(), entry);
  if (due.mono != Instant::never()) by_mono_.insert(by_mono_.end(), entry);
}

void Outstanding::park(Entry& entry) {
  leave(entry);
  entry.state = State::parked;
  ++parked_;
  insert(waiting_, entry);
}

void Outstanding::set_aside(Entry& entry, State state) {
  leave(entry);
  entry.state = state;
  if (state == State::aged) ++aged_;
  insert(waiting_, entry);
  dead_.insert(dead_.end(), entry);
}

void Outstanding::erase(Entry& entry) {
  leave(entry);
  free(entry);
}

void Outstanding::forget_keys() {
  std::vector<Entry*> parked;
  walk(0, [&](Entry& entry) {
    entry.key = 0;
    entry.holds_slot = entry.unsent = false;
    if (entry.state == State::parked) parked.push_back(&entry);
    return true;
  });
  for (Entry* entry : parked) offer(*entry);
}

std::size_t Outstanding::wake(Now now, std::size_t most) {
  List due;
  std::size_t woken = 0;
  for (; woken < most && !by_wall_.empty() && by_wall_.begin()->due.wall <= now.wall; ++woken) {
    // A delay without a steady time is from before the start. Such messages go first once, like all that were recovered.
    Entry& entry = *by_wall_.begin();
    entry.due.mono == Instant::never() ? offer(entry) : line_up(entry, State::requeued, due);
  }
  for (; woken < most && !by_mono_.empty() && by_mono_.begin()->due.mono <= now.mono; ++woken)
    line_up(*by_mono_.begin(), State::requeued, due);
  due.sort(PositionLess{});
  requeued_.splice(requeued_.end(), due);
  return woken;
}

std::uint64_t Outstanding::waiting_at(Now now, std::size_t looks_max) const {
  std::uint64_t due = 0;
  for (const Entry& entry : by_wall_) {
    if (entry.due.wall > now.wall || due == looks_max) break;
    ++due;
  }
  for (const Entry& entry : by_mono_) {
    if (entry.due.mono > now.mono || looks_max-- == 0) break;
    if (entry.due.wall > now.wall) ++due;
  }
  return by_wall_.size() - due + dead_.size();
}

Instant Outstanding::next_wake(Now now) const {
  Instant at = Instant::never();
  // What is due already is woken by the next reservation, not by time.
  const auto by_wall = by_wall_.upper_bound(now.wall, WallLess{});
  if (by_wall != by_wall_.end()) at = instant_of({by_wall->due.wall, Instant::never()}, now);
  const auto by_mono = by_mono_.upper_bound(now.mono, MonoLess{});
  if (by_mono != by_mono_.end()) at = std::min(at, by_mono->due.mono);
  return at;
}

void Outstanding::check_invariants() const {
  std::size_t held = 0;
  for (const auto& [id, holder] : owners_) {
    std::uint64_t count = 0;
    for (const Entry* entry = holder.first; entry != nullptr; entry = entry->owner_after_, ++count)
      RQ_CHECK(entry->owner == &holder && entry->state == State::in_flight);
    RQ_CHECK(count == holder.count);
    held += count;
  }
  RQ_CHECK(held == in_flight() && lanes_.size() == held &&
           by_wall_.size() + requeued_.size() + released_.size() + parked_ + dead_.size() == waiting_.size());
  lanes_.check_invariants();
  Position before = 0;
  for_each([&](const Entry& entry) {
    RQ_CHECK(before < entry.position());
    before = entry.position();
    RQ_CHECK(entry.armed() == (entry.state == State::in_flight));
    RQ_CHECK((entry.owner != nullptr) == (entry.state == State::in_flight));
    if (entry.state == State::in_flight) RQ_CHECK(const_cast<Outstanding*>(this)->in_flight_by_id(entry.id) == &entry);
  });
}

}  // namespace rq::queue
