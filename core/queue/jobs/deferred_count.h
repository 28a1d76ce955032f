// Counts, for one statistics snapshot, the messages of each Channel of a Topic that were published with a delay and are not due.
// No Channel hands such a message out, so a durable Channel has all of those above its floor, except for those that were
// cancelled or moved. The Topic's tally and the Channel's own know their numbers. Messages are looked at one by one, over several
// turns, in four cases only:
//
//  - once after a start, to put what was stored before into the tallies, and again for a new or rewound Channel that has
//    finished some;
//  - for at most one block of the tally, when a floor or a pause lies among messages that are not due;
//  - for a Channel in memory, which may have dropped some, and whose depth is bounded;
//  - for a provisional Channel whose window has cancelled messages.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "core/queue/topic/topic.h"

namespace rq::queue {

class DeferredCount {
 public:
  // Goes on, and adds what it looks at to `looks`. False: it waits for a metadata page, or `looks` has reached `looks_max`.
  bool advance(Topic& topic, Now now, std::size_t& looks, std::size_t looks_max);

  struct Figures {
    std::uint64_t deferred = 0;
    std::uint64_t held = 0;  // of them, by a paused Topic
  };
  Figures of(std::string_view channel) const;

 private:
  struct Sum {
    std::string channel;  // empty for the sums that Channels share
    std::uint64_t messages = 0;
    storage::Range rest{1, 0};  // to look at
    bool provisional = false;
  };
  struct Row {
    std::size_t deferred = 0, held = 0;  // indexes into sums_
  };
  bool read_stored(Topic& topic, Now now, std::size_t& looks, std::size_t looks_max);
  void begin(Topic& topic, Now now, std::size_t& looks);
  bool look_at_rest(Sum& sum, Topic& topic, Now now, std::size_t& looks, std::size_t looks_max);

  bool begun_ = false;
  std::vector<storage::Range> stored_;  // that may hold deferred messages, descending
  Position read_to_ = 0;                // If the Topic's unread range begins below, it has started again.
  std::map<std::string, Row, std::less<>> rows_;
  std::vector<Sum> sums_;
  std::size_t next_sum_ = 0;
};

}  // namespace rq::queue
