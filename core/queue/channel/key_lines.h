// A Channel's limits for each key: the slots that its started jobs hold, its pace, its pause, and the line of jobs that wait.
// Nothing is stored, because the cursor finds the lines again after a start. Keys are known by their hashes.
//
//  I1 A key has a turn exactly while it has a waiting job and a free slot, and is open: no pause and no rate holds it back. After
//     each start it goes behind the other keys.
//  I2 A line is sorted by position, so the Channel's oldest waiting job is the first of its line.
//  I3 A job that holds a slot and is due again while its key is closed is parked. It goes first once the key opens.
//  I4 A key takes memory only while it has a job, is paused, or has started a job so recently that its rate remembers it.
//  I5 A start counts against the rate at its hand-over, and holds its place until then, as in StartLimit.
#pragma once

#include <boost/intrusive/list.hpp>
#include <boost/intrusive/set.hpp>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/base/hash.h"
#include "core/queue/channel/key_limits.h"
#include "core/queue/channel/view.h"
#include "core/storage/format/position_set.h"

namespace rq::queue {

class KeyLines {
 public:
  using Key = storage::KeyHash;
  // Memory, with the allocator's overhead and the spare capacity of arrays.
  static constexpr std::uint64_t kLineBytes = 384, kRangeBytes = 40;
  static constexpr std::size_t kWakeSlice = 16'384;  // keys that open in one call

  struct Job {
    Key key = 0;
    Position position = 0;
  };

  KeyLines(KeyLimits limits, KeyBudget* budget);  // Without a budget the lines have no bound.
  ~KeyLines();
  KeyLines(const KeyLines&) = delete;
  KeyLines& operator=(const KeyLines&) = delete;
  void set_limits(KeyLimits limits);
  const KeyLimits& limits() const { return limits_; }

  // --- waiting and parked jobs. One that is cancelled stays until somebody erases it.
  bool may_grow() const;
  void join(Job job);
  bool has_turn() const { return !turns_.empty(); }
  std::optional<Job> first_turn() const;
  std::optional<Job> oldest() const;
  bool has_turn(Key key) const { return lines_.at(key).turn.is_linked(); }
  void start(Job job);  // It is the first of a key that has a turn.
  void erase_through(Key key, Position through);
  void erase_through(Position through);  // in all lines
  template <class F>
  void for_next_turns(std::size_t most, F&& f) const {
    for (auto line = turns_.begin(); line != turns_.end() && most > 0; ++line, --most) f(line->first);
  }
  void park(Job job);
  std::optional<Job> first_retry() const;  // a parked job whose key is open
  void unpark(Job job);                    // It is the first parked one of its key.

  // --- slots and the rate. A start is `unsent` from start() or restart() until sent() or take_back().
  bool has_free_slot(Key key) const;
  bool may_restart(Key key) const;
  void restart(Key key);  // for a job that holds a slot
  void sent(Key key, Instant now);
  void take_back(Key key);
  void hold(Key key);  // for a job that has started before the Channel knew its key
  void release(Key key);

  // --- pauses, and time
  void pause_until(Key key, Instant until);
  void pause_for(Key key, std::int64_t ns);  // from the next wake() on, which comes before any start
  void back_off_until(Key key, Instant until);
  void end_back_off(Key key);
  Instant paused_until(Key key) const { return std::max(lines_.at(key).paused_until, lines_.at(key).backs_off_until); }
  std::vector<KeyPause> pauses() const;
  void wake(Instant now);
  Instant next_deadline() const;

  // --- numbers
  std::uint64_t startable() const { return totals_.startable; }
  std::uint64_t blocked() const { return totals_.waiting - totals_.startable; }  // They wait for their key.
  std::uint64_t blocked(Key key) const { return lines_.at(key).positions.size(); }
  bool mostly_paced() const { return limits_.slots == 0 || 2 * totals_.paced >= blocked(); }
  std::uint64_t ranges() const { return totals_.ranges; }
  std::uint64_t memory_bytes() const { return lines_.size() * kLineBytes + totals_.ranges * kRangeBytes; }

  void add_waiting_to(storage::PositionSet& positions) const;  // and the parked ones
  void digest(Hasher& hasher) const;
  struct Started {
    std::uint32_t held = 0, unsent = 0;
    bool operator==(const Started&) const = default;
  };
  void check_invariants(std::map<Key, Started> started) const;

 private:
  static constexpr Instant kLongAgo{INT64_MIN / 2};
  using ListLink = boost::intrusive::list_member_hook<>;
  using SetLink = boost::intrusive::set_member_hook<boost::intrusive::optimize_size<true>>;

  struct Counts {
    std::uint64_t waiting = 0, startable = 0, paced = 0, ranges = 0;
  };
  struct Line {
    Key key = 0;
    Started started;
    storage::PositionSet positions;
    std::unique_ptr<storage::PositionSet> parked;  // never empty
    Instant paused_until = kLongAgo, backs_off_until = kLongAgo;
    Instant paced = kLongAgo;  // the latest start's place in an even pace
    // What the totals and the orders know of it. `first` is 0 while no job waits.
    Counts counts;
    Position first = 0;
    Instant wakes_at = Instant::never();
    std::uint64_t ranges_peak = 0;
    ListLink turn, retry;
    SetLink by_first, by_wake;
  };
  struct FirstLess {
    bool operator()(const Line& a, const Line& b) const { return a.first < b.first; }
  };
  struct WakeLess {
    bool operator()(const Line& a, const Line& b) const { return a.wakes_at < b.wakes_at; }
  };
  template <ListLink Line::* Link>
  using List = boost::intrusive::list<Line, boost::intrusive::member_hook<Line, ListLink, Link>>;
  template <SetLink Line::* Link, class Less>
  using Order =
      boost::intrusive::multiset<Line, boost::intrusive::member_hook<Line, SetLink, Link>, boost::intrusive::compare<Less>>;

  Line& line_of(Key key);
  Instant paces_until(const Line& line) const;
  Instant opens_at(const Line& line) const;
  std::uint64_t starts_left(const Line& line) const;
  void count(Line& line);
  void settle(Line& line);  // after each change of it; it may remove the line
  void charge();

  KeyLimits limits_;
  KeyBudget* budget_;
  std::uint64_t charged_bytes_ = 0;
  Instant now_ = kLongAgo;  // as far as it has been told
  std::map<Key, Line> lines_;
  List<&Line::turn> turns_;
  List<&Line::retry> retries_;
  Order<&Line::by_first, FirstLess> by_first_;
  Order<&Line::by_wake, WakeLess> by_wake_;
  std::vector<std::pair<Key, std::int64_t>> new_pauses_;
  Counts totals_;
};

}  // namespace rq::queue
