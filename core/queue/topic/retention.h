// Which messages of a Topic with files must stay. Whoever removes or counts messages asks here, and no answer changes anything.
//
// A holder needs every message from some position on:
//
//  Holder       Collection      Compaction    Backlog    Why
//  -----------  --------------  ------------  ---------  ---------------------------------------------------------------------
//  unrouted     boundary        everything    boundary   The first durable Channel gets them, and cannot start among holes.
//  Channel      durable floor   its furthest  floor      A crash takes back a floor that is not durable. Below its furthest
//                                                        delivery, compaction copies what the Channel has not finished.
//  in flight    lowest          -             -          It protects ephemeral Channels too. Compaction copies these messages.
//  provisional  start           start         start      It has no state, so it has finished nothing.
//  lost         everything      everything    -          A Channel without its checkpoint is about to get what is stored.
//  hold         lowest          its segment   -          A read has an offset into the file, or an intent names the message.
//  kept         first           first         -          The bootstrap window and the history are finished messages that a new
//                                                        Channel or a rewind may ask for.
//  lagging      floor           -             -          An ephemeral Channel that has not overflowed, where the window yields:
//                                                        it yields with it. Compaction copies these messages.
//
// A bound says through which position messages may be gone. Nothing is kept below it, and nobody starts there:
//
//  Bound      Collection   Compaction  Channel  Provisional  Rewind  Why
//  ---------  -----------  ----------  -------  -----------  ------  ----------------------------------------------------------
//  expired    yes          yes         yes      yes          yes     The manifest records it.
//  dropped    the window   the window  yes      yes          -       A dropped message counts as finished, so it is history.
//  holes      -            -           yes      yes          yes     The messages between the holes are still kept.
//  hand-over  -            -           yes      -            -       The Channels that it deleted had finished these messages.
//  collected  -            -           -        yes          yes     A Channel skips missing positions by itself.
#pragma once

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>

#include "core/queue/node/shared.h"

namespace rq::queue {

// Positions that somebody outside the Channels needs. The same one may be held several times.
class Holds {
 public:
  void add(Position position) { positions_.insert(position); }
  void remove(Position position) { positions_.erase(positions_.find(position)); }
  bool empty() const { return positions_.empty(); }
  Position lowest(Position from = 0) const {  // It is beyond every position if there is none.
    const auto found = positions_.lower_bound(from);
    return found == positions_.end() ? ~Position{0} : *found;
  }

 private:
  std::multiset<Position> positions_;
};

class Retention {
 public:
  Retention(const Shared& shared, const Topic& topic) : shared_(shared), topic_(topic) {}

  Holds reads;    // Eviction and the Topic's deletion wait for these too.
  Holds intents;  // They name the sources of dead letters.

  // --- Channels that only other Brokers have
  bool channels_confirmed = false;  // The nsqlookupd servers have named none.
  std::string missing_channel;      // They have named this one.
  bool may_lack_channels(Now now) const;

  // --- a lack of space, which takes the history first
  enum class Spare : std::uint8_t {
    everything,
    window,
    nothing,  // It spares the window too, unless that may yield.
    later,    // It gives the answer for the time when the window has passed.
  };
  void give_up_window_through(Position through) { window_given_up_ = std::max(window_given_up_, through); }

  // --- collection and eviction
  Position collectable_below(Now now, Spare spare = Spare::everything) const {
    return removable_below(Question::collection, spare, now);
  }
  Position lowest_read() const;

  // --- compaction
  Position compactable_below(Now now, Spare spare = Spare::everything) const {
    return removable_below(Question::compaction, spare, now);
  }
  bool has_intent_in(const storage::SegmentInfo& segment) const;
  bool may_replace(const storage::SegmentInfo& segment) const;

  // --- the oldest message that is unrouted or unfinished; the next position if there is none
  Position backlog_from() const;
  // The next such messages that follow each other. The run may reach beyond the end of the log, and begin there.
  storage::Range next_backlog_run(Position from) const;

  // --- finished messages that stay
  Position window_from(Now now) const;
  Position kept_from(Now now) const;

  // --- what a drain waits for: the backlog that a crash could bring back, and the bootstrap window, but not the history
  Position needed_from(Now now) const;

  // --- starts. Each is the position behind which the messages begin.
  Position channel_start(bool ephemeral, Now now) const;  // of a Channel that is created now
  Position view_floor(Position start) const;              // of a provisional Channel
  Position rewind_floor() const { return gone_through(Question::rewind); }
  Position lost_start() const;  // of a Channel that has lost its checkpoint

 private:
  enum class Question : std::uint8_t { collection, compaction, backlog, drain, channel_start, view_start, rewind };
  Position removable_below(Question question, Spare spare, Now now) const;
  Position lagging() const;
  Position gone_through(Question question) const;
  Position held_from(Question question) const;
  Position unrouted(Question question) const;
  Position channel(Question question, const ChannelLane& lane) const;
  Position provisional(Question question) const;

  const Shared& shared_;
  const Topic& topic_;
  Position window_given_up_ = 0;
};

}  // namespace rq::queue
