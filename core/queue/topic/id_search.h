// Finds the position of a message id in a Topic's log. Ids rise with positions, so this is a binary search. It keeps its bounds
// while it waits for a metadata page.
#pragma once

#include <optional>

#include "core/queue/channel/view.h"
#include "core/storage/log/message_log.h"

namespace rq::queue {

class IdSearch {
 public:
  // `hint` is a guess of the result, which saves the search when it is right. The default guess is the end of the log.
  explicit IdSearch(MessageId id, Position hint = ~Position{0}) : id_(id), hint_(hint) {}
  // The result is known to be within these positions.
  IdSearch(MessageId id, storage::Range within) : id_(id), hint_(~Position{0}), low_(within.first - 1), high_(within.last + 1) {}
  // Timestamps rise too. This one finds the last message that is not newer.
  static IdSearch by_time(std::int64_t timestamp_ns) {
    IdSearch search(UINT64_MAX);
    search.timestamp_ns_ = timestamp_ns;
    return search;
  }

  MessageId id() const { return id_; }
  // The position of the last stored message whose id is at most id(), or 0 if there is none. Empty while a page is being read:
  // call again with the same log when it has arrived.
  std::optional<Position> advance(storage::MessageLog& log);

 private:
  MessageId id_;
  std::int64_t timestamp_ns_ = INT64_MAX;
  Position hint_;
  Position low_ = 0;          // no stored message up to here has a higher id
  Position high_ = 0;         // every stored message from here on has a higher id; 0 before the first call
  Position behind_hole_ = 0;  // the next message, if the middle has turned out to be a hole
};

}  // namespace rq::queue
