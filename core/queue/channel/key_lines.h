// A Channel's `max_running_per_key`: for each key, the slots that its started jobs hold and the line of those that wait. Nothing
// is stored, because the cursor finds the lines again after a start. Keys are known by their hashes.
//
//  I1 A key has a turn exactly while it has a waiting job and a free slot. After each start it goes behind the other keys.
//  I2 A line is sorted by position, so the Channel's oldest waiting job is the first of its line.
//  I3 A slot stays held until its job's finish is durable. Otherwise a crash could repeat a job after its successor has started.
//  I4 A key without a held slot or a waiting job takes no memory.
#pragma once

#include <boost/intrusive/list.hpp>
#include <boost/intrusive/set.hpp>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>

#include "core/base/hash.h"
#include "core/queue/channel/view.h"
#include "core/storage/format/position_set.h"

namespace rq::queue {

class KeyLines {
 public:
  using Key = std::uint32_t;
  // Memory, with the allocator's overhead and the spare capacity of arrays.
  static constexpr std::uint64_t kLineBytes = 320, kRangeBytes = 40;

  struct Job {
    Key key = 0;
    Position position = 0;
  };

  KeyLines() = default;
  KeyLines(const KeyLines&) = delete;
  void set_slots(std::uint64_t slots);  // of each key; at least 1

  // --- waiting jobs. One that is cancelled stays in its line until somebody erases it.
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

  // --- slots. The caller numbers the finishes, and says up to which one they are durable.
  void hold(Key key);  // for a job that started before the limit did
  void finish(Key key, std::uint64_t number) { finishing_.push_back({key, number}); }
  void free_through(std::uint64_t number);
  bool waits_for_fsync() const { return !finishing_.empty(); }

  // --- numbers
  std::uint64_t startable() const { return startable_; }
  std::uint64_t blocked() const { return waiting_ - startable_; }  // They wait for a slot of their key.
  std::uint64_t blocked(Key key) const { return lines_.at(key).waiting - lines_.at(key).startable; }
  std::uint64_t memory_bytes() const { return lines_.size() * kLineBytes + ranges_ * kRangeBytes; }

  void add_waiting_to(storage::PositionSet& positions) const;
  void digest(Hasher& hasher) const;
  void check_invariants(std::map<Key, std::uint64_t> unfinished) const;  // the started jobs of each key

 private:
  struct Line {
    Key key = 0;
    std::uint64_t held = 0;
    storage::PositionSet positions;
    // What the totals and the two orders know of it. `first` is 0 while no job waits.
    std::uint64_t waiting = 0, startable = 0, ranges = 0;
    Position first = 0;
    std::uint64_t ranges_peak = 0;
    boost::intrusive::list_member_hook<> turn;
    boost::intrusive::set_member_hook<boost::intrusive::optimize_size<true>> by_first;

    bool operator<(const Line& other) const { return first < other.first; }
  };
  struct Finish {
    Key key;
    std::uint64_t number;
  };

  Line& line_of(Key key);
  void settle(Line& line);  // after each change of it; it may remove the line

  std::uint64_t slots_ = 1;
  std::map<Key, Line> lines_;
  boost::intrusive::list<Line, boost::intrusive::member_hook<Line, decltype(Line::turn), &Line::turn>> turns_;
  boost::intrusive::set<Line, boost::intrusive::member_hook<Line, decltype(Line::by_first), &Line::by_first>> by_first_;
  std::deque<Finish> finishing_;
  std::uint64_t waiting_ = 0, startable_ = 0, ranges_ = 0;
};

}  // namespace rq::queue
