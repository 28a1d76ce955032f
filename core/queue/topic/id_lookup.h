// Finds the messages that a caller has named by their ids in one Topic's log.
//
//  I1 Every message that it finds is durable. The relaxed ack modes give an id out earlier, so it asks for the fsync and waits.
//  I2 It waits for one metadata page at a time.
#pragma once

#include <optional>
#include <vector>

#include "core/queue/node/shared.h"
#include "core/queue/topic/id_search.h"

namespace rq::queue {

// True if the position is not durable yet. Its fsync is then on its way.
bool awaits_fsync(Shared& shared, Topic& topic, Position position);

class IdLookup {
 public:
  explicit IdLookup(std::vector<MessageId> ids);

  bool advance(Shared& shared, Topic& topic);  // False: call it again with the same Topic in a later turn.
  // Ascending. Their offsets may be void by now, and they may be gone.
  const std::vector<MessageMeta>& found() const { return found_; }
  const MessageMeta* find(MessageId id) const;  // null if it is not stored

 private:
  std::vector<MessageId> ids_;  // descending; the last one is being searched
  std::optional<IdSearch> search_;
  std::vector<MessageMeta> found_;
};

}  // namespace rq::queue
