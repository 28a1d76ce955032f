// The positions of one Channel that carry delivery state: in flight at a consumer, ready to go first, waiting for a time, in one
// of two lines as requeued or as released, parked, or dead. Everything a position needs is one entry; the containers are links
// inside it and spare entries are kept, so that taking, finishing and releasing a message allocates nothing in a steady state.
//
//  I1 A position has at most one entry, and an entry is in exactly one state.
//  I2 An entry in flight has an owner, a token and an armed deadline and is found by its id; no other entry has any of them.
//  I3 Entries in flight are put into the order of their positions when somebody asks for it. Most are finished before.
//  I4 A snapshot gets every entry as it was when the snapshot began: a transition first copies an entry that the snapshot has not
//     reached yet. So `attempts` and `target_ms` are changed only after a transition, never before it.
#pragma once

#include <algorithm>
#include <boost/intrusive/list.hpp>
#include <boost/intrusive/set.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/deadline_lanes.h"
#include "core/base/prefetch.h"
#include "core/base/time.h"
#include "core/queue/channel/channel.h"
#include "core/queue/channel/view.h"
#include "core/storage/format/checkpoint.h"

namespace rq::queue {

namespace intrusive = boost::intrusive;

class Outstanding {
 public:
  // A parked message waits for its key. The last two are dead: a spent message has had its last delivery, and an aged one was
  // turned down at its hand-over.
  enum class State : std::uint8_t { free, in_flight, ready, waiting, requeued, released, parked, spent, aged };
  using Link = intrusive::set_member_hook<intrusive::link_mode<intrusive::normal_link>, intrusive::optimize_size<true>>;

  struct Entry;
  struct Owner {
    ConsumerId id = ConsumerId::none;
    Entry* first = nullptr;  // in the order of delivery
    Entry* last = nullptr;
    std::uint64_t count = 0;
  };

  static constexpr std::int64_t kDiscardedMs = -1;  // No other rejection has this target, which is in 1970.
  struct Entry : DeadlineNode {
    Position position() const { return place; }
    bool dead() const { return state == State::spent || state == State::aged; }
    bool discarded() const { return target_ms == kDiscardedMs; }  // a kind of rejection
    bool rejected() const { return target_ms && *target_ms < 0 && *target_ms != INT64_MIN; }
    void set_lease(std::int64_t ns) {
      lease_ms = static_cast<std::uint32_t>(std::clamp<std::int64_t>(ns / kMillisecond, 0, UINT32_MAX));
    }
    // A checkpoint names a started job even if it has neither attempts nor a target.
    std::optional<std::int64_t> stored_target_ms() const {
      return !target_ms && attempts == 0 && start != 0 ? storage::kStartedMs : target_ms;
    }

    // The first three fit into the padding of the base class.
    State state = State::free;
    std::uint16_t attempts = 0;  // 0: none recorded
    std::uint32_t lease_ms = 0;  // in flight: the length that its worker has last asked for
    Position place = 0;
    MessageId id = 0;               // in flight, or under a limit for each key
    std::int64_t timestamp_ns = 0;  // in flight
    Token token = 0;                // in flight
    Owner* owner = nullptr;
    Instant delivered;       // when it was taken
    MessageView::Due due;    // the end of its latest wait
    std::uint64_t turn = 0;  // released: the Channel's count of first deliveries at which it has waited long enough
    // Explicit REQ target; stays until the next reservation, also when it has been reached. A rejection stores it negated, which
    // older releases read as a requeue that is overdue.
    std::optional<std::int64_t> target_ms;
    storage::KeyHash key = 0;          // only under a limit for each key
    std::uint64_t start = 0;           // the number of its logged start; 0: none
    bool attempts_capped : 1 = false;  // the last reservation could not count
    bool revived : 1 = false;
    bool holds_slot : 1 = false;    // of its key
    bool unsent : 1 = false;        // It has a key, and is reserved but not handed over.
    bool recovered : 1 = false;     // A worker may have it from before the Broker's start.
    bool cut_short : 1 = false;     // A TTL ends its lease.
    std::uint8_t expiries : 2 = 0;  // of its latest leases in a row, up to 2

   private:
    friend class Outstanding;
    std::uint32_t snapshot_ = 0;            // the last one that has copied it, or that began before it existed
    intrusive::list_member_hook<> listed_;  // in flight and not sorted yet, requeued or released
    Link by_position_, by_wall_, by_mono_;
    Entry* owner_before_ = nullptr;
    Entry* owner_after_ = nullptr;
    Entry* chain_ = nullptr;  // next in its id bucket, or next free
  };

  Outstanding();
  ~Outstanding();
  Outstanding(const Outstanding&) = delete;
  Outstanding& operator=(const Outstanding&) = delete;

  // --- numbers
  std::uint64_t in_flight() const { return sorted_.size() + unsorted_.size(); }
  std::uint64_t ready() const { return ready_.size(); }
  std::uint64_t returned() const { return ready_.size() + waiting_.size(); }  // all that are not in flight
  // With the dead, and without those that are due among the first `looks_max` of each clock.
  std::uint64_t waiting_at(Now now, std::size_t looks_max) const;
  std::uint64_t dead() const { return dead_.size(); }
  std::uint64_t aged() const { return aged_; }
  std::uint64_t parked() const { return parked_; }
  std::uint64_t held_by(ConsumerId owner) const;

  void prefetch() const {
    prefetch_object(free_);
    if (!unsorted_.empty()) prefetch_object(&unsorted_.back());
    if (!owners_.empty()) prefetch_object(&*owners_.begin());
  }

  // --- lookup
  Position highest() const { return highest_; }  // no entry is above it
  Entry* in_flight_by_id(MessageId id);
  Entry* at(Position position);
  bool contains(Position position) const {
    return position <= highest_ && const_cast<Outstanding*>(this)->at(position) != nullptr;
  }
  // Smallest position >= from with an entry.
  std::optional<Position> next_position(Position from) const;
  Entry* lowest_ready() { return ready_.empty() ? nullptr : &*ready_.begin(); }
  Entry* first_requeued() { return requeued_.empty() ? nullptr : &requeued_.front(); }
  Entry* first_released() { return released_.empty() ? nullptr : &released_.front(); }
  const Entry* behind(const Entry& entry) const;  // in the line of a ready, requeued or released entry
  Entry* lowest_in_flight() { return in_flight() == 0 ? nullptr : &*flying().begin(); }
  Entry* first_held_by(ConsumerId owner);
  Entry* earliest_in_flight() { return lanes_.first(); }
  Entry* lowest();  // of all states
  Entry* next_dead(Position from);

  // --- transitions
  // A new entry in state ready. The position has none yet.
  Entry& add(Position position);
  // ready, requeued, released or parked -> in_flight.
  void take(Entry& entry, const MessageMeta& meta, Token token, ConsumerId owner, Instant now, Instant deadline,
            std::int64_t lease_ns);
  // A position without an entry -> in_flight, attempts 1.
  Entry& take_fresh(const MessageMeta& meta, Token token, ConsumerId owner, Instant now, Instant deadline, std::int64_t lease_ns);
  void renew(Entry& entry, Instant deadline, std::int64_t timeout_ns);
  // any -> ready / requeued / waiting / parked / dead / gone.
  void offer(Entry& entry);
  void requeue(Entry& entry) { line_up(entry, State::requeued, requeued_); }
  void wait(Entry& entry, const MessageView::Due& due);
  void park(Entry& entry);
  void set_aside(Entry& entry, State state);
  void erase(Entry& entry);
  void forget_keys();  // Parked entries become ready.
  // in_flight -> released for every entry that `next()` gives before null. They queue behind those that were released earlier,
  // lowest position first. Those for which `is_spent` holds are set aside instead. Returns how many there were.
  template <class IsSpent, class Next>
  std::size_t release_each(std::uint64_t turn, IsSpent&& is_spent, Next&& next) {
    List together;
    std::size_t count = 0;
    for (; Entry* entry = next(); ++count) {
      is_spent(*entry) ? set_aside(*entry, State::spent) : line_up(*entry, State::released, together);
      entry->turn = turn;
    }
    together.sort(PositionLess{});
    released_.splice(released_.end(), together);
    return count;
  }
  // waiting -> requeued for the `most` that have been due longest, lowest position first. Returns how many.
  std::size_t wake(Now now, std::size_t most);

  // --- time
  Instant earliest_deadline() const { return lanes_.earliest(); }
  // Earliest instant after `now` at which wake() finds more.
  Instant next_wake(Now now) const;
  WallTime last_wake() const { return by_wall_.empty() ? WallTime{} : by_wall_.rbegin()->due.wall; }

  // --- snapshots, one at a time. `into` stays where it is until continue_snapshot() has returned true.
  void begin_snapshot(storage::ChannelSnapshot& into);
  // Looks at up to `most` entries. True when the snapshot has them all.
  bool continue_snapshot(std::size_t most);

  // Ascending by position, all states.
  template <class F>
  void for_each(F&& f) const {
    const_cast<Outstanding*>(this)->walk(0, [&](const Entry& entry) {
      f(entry);
      return true;
    });
  }
  // The same until `f` returns false. True if it has seen them all.
  template <class F>
  bool for_each_while(F&& f) const {
    return const_cast<Outstanding*>(this)->walk(0, [&](const Entry& entry) { return f(entry); });
  }

  void check_invariants() const;

 private:
  struct PositionLess {
    bool operator()(const Entry& a, const Entry& b) const { return a.position() < b.position(); }
    bool operator()(const Entry& a, Position b) const { return a.position() < b; }
    bool operator()(Position a, const Entry& b) const { return a < b.position(); }
  };
  struct WallLess {
    bool operator()(WallTime a, const Entry& b) const { return a < b.due.wall; }
    bool operator()(const Entry& a, const Entry& b) const {
      return a.due.wall != b.due.wall ? a.due.wall < b.due.wall : a.position() < b.position();
    }
  };
  struct MonoLess {
    bool operator()(Instant a, const Entry& b) const { return a < b.due.mono; }
    bool operator()(const Entry& a, const Entry& b) const {
      return a.due.mono != b.due.mono ? a.due.mono < b.due.mono : a.position() < b.position();
    }
  };
  template <Link Entry::* Hook, class Less>
  using Tree = intrusive::set<Entry, intrusive::member_hook<Entry, Link, Hook>, intrusive::compare<Less>>;
  using Positions = Tree<&Entry::by_position_, PositionLess>;
  using List = intrusive::list<Entry, intrusive::member_hook<Entry, intrusive::list_member_hook<>, &Entry::listed_>>;

  // Ascending from `from`, all states, until `f` returns false. True if it reached the end.
  template <class F>
  bool walk(Position from, F&& f) {
    auto a = flying().lower_bound(from, PositionLess{});
    auto b = ready_.lower_bound(from, PositionLess{});
    auto c = waiting_.lower_bound(from, PositionLess{});
    while (true) {
      Entry* least = a != sorted_.end() ? &*a : nullptr;
      if (b != ready_.end() && (least == nullptr || b->position() < least->position())) least = &*b;
      if (c != waiting_.end() && (least == nullptr || c->position() < least->position())) least = &*c;
      if (least == nullptr) return true;
      ++(least->state == State::in_flight ? a : least->state == State::ready ? b : c);
      if (!f(*least)) return false;
    }
  }
  void copy_to_snapshot(Entry& entry);

  Positions& flying() const;  // all in flight
  Entry& allocate(Position position);
  void free(Entry& entry);
  void keep_spares(std::size_t count);
  Owner& owner(ConsumerId id);
  void enter_flight(Entry& entry, const MessageMeta& meta, Token token, ConsumerId owner, Instant now, Instant deadline,
                    std::int64_t lease_ns);
  void enter_holding(Entry& entry, ConsumerId owner);
  void leave_holding(Entry& entry);
  void leave(Entry& entry);  // out of the containers of its state
  void line_up(Entry& entry, State state, List& line);
  static void insert(Positions& into, Entry& entry) { into.insert(into.end(), entry); }
  static Entry* find(Positions& in, Position position);
  void index(Entry& entry);
  void unindex(Entry& entry);
  void grow_index();
  std::size_t bucket(MessageId id) const;

  static constexpr std::size_t kSparesMax = 4'096;
  static constexpr std::size_t kIdleSparesMax = 1'024;  // with more, a Channel that holds nothing keeps only kBucketsMin
  static constexpr std::size_t kBucketsMin = 64;
  static constexpr std::size_t kUnsortedMax = 8'192;  // bounds the work of one call
  // Every entry is an allocation of its own, owned by the container of its state. A slab would stay at its peak size for as long
  // as one delayed message lives in it.
  Entry* free_ = nullptr;
  std::size_t spares_ = 0;
  std::vector<Entry*> buckets_;  // a power of two; chains through Entry::chain_
  std::map<ConsumerId, Owner> owners_;
  std::size_t idle_owners_ = 0;
  Position highest_ = 0;      // that ever had an entry
  mutable Positions sorted_;  // in flight
  mutable List unsorted_;
  Positions ready_;
  Positions waiting_;                          // and both lines, the parked and the dead
  List requeued_, released_;                   // in the order of their turns
  Tree<&Entry::by_wall_, WallLess> by_wall_;   // waiting
  Tree<&Entry::by_mono_, MonoLess> by_mono_;   // waiting, with a steady time
  Tree<&Entry::by_wall_, PositionLess> dead_;  // They wait for no time, so that link is free.
  std::uint64_t aged_ = 0, parked_ = 0;
  DeadlineLanes<Entry> lanes_;                    // in flight
  storage::ChannelSnapshot* snapshot_ = nullptr;  // that is being filled
  std::uint32_t snapshots_ = 0;                   // begun so far
  Position snapshot_from_ = 0;                    // it has every entry below
  Position snapshot_through_ = 0;                 // and needs none above
};

}  // namespace rq::queue
