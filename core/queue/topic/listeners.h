// What a Topic must ask of the Broker's jobs, or tell them, at once. None of it is called for an ordinary delivery.
#pragma once

#include "core/queue/node/shared.h"
#include "core/storage/script.h"

namespace rq::queue {

class LetterMover {
 public:
  // The consumer keeps the reservation and its slot until the move is over.
  virtual void want(ChannelLane& lane, ConsumerId consumer, const Reservation& reservation, DeadLetterCause cause, Now now) = 0;
  virtual void on_spent(const ChannelLane& lane, Position position) = 0;  // Its move needs no consumer.
  virtual void forget(ConsumerId consumer) = 0;                           // It is gone. A move that has begun goes on.

  // True if the change may begin now, and end_policy_change() follows. Otherwise the Topic is marked when the move is over.
  virtual bool begin_policy_change(const Topic& topic) = 0;
  virtual void end_policy_change() = 0;
  // Adds the removal of every intent whose source is this Topic, since a TTL Topic has no dead letters.
  virtual void drop_intents_of(const Topic& topic, storage::Script& script) = 0;
  virtual void on_deleted(const Topic& topic) = 0;  // Its intents stay on disk, for the next start.

 protected:
  ~LetterMover() = default;
};

class SegmentRewriter {
 public:
  virtual void on_rotated(const Topic& topic) = 0;
  virtual void on_written() = 0;  // Its script of Work::compaction has ended.

 protected:
  ~SegmentRewriter() = default;
};

struct Listeners {
  LetterMover* letters = nullptr;
  SegmentRewriter* segments = nullptr;
};

}  // namespace rq::queue
