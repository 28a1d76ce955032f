// Takes the oldest messages of a Topic away, whoever still needs them. The caller chooses the position, and the order of the two
// steps: the release from the Channels, and the move of the unrouted boundary.
#pragma once

#include "core/queue/topic/manifest_store.h"

namespace rq::queue {

class PrefixRemoval {
 public:
  PrefixRemoval(Topic& topic, Position through) : topic_(topic), through_(through) {}

  // Waiting, deferred, requeued and in-flight copies all end, and what consumers hold of them is void.
  void release(Now now) const;
  bool released() const;  // durably, in every Channel
  // Writes the manifest with the unrouted boundary behind the prefix. The caller confirms the edit after the script.
  void move_boundary(storage::Script& script, std::uint64_t expired_messages = 0) const;

 private:
  Topic& topic_;
  const Position through_;
};

}  // namespace rq::queue
