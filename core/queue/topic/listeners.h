// What a Topic must ask of the Broker's jobs, or tell them, at once. None of it is called for an ordinary delivery.
#pragma once

#include "core/queue/node/shared.h"
#include "core/storage/write/script.h"

namespace rq::queue {

inline constexpr std::size_t kLetterBatchMax = 1'024;  // messages that move to the dead letters together

class LetterMover {
 public:
  virtual void on_dead(ChannelLane& lane, Now now) = 0;  // Its Channel has dead messages.

  // True if the change may begin now, and end_policy_change() follows. Otherwise the Topic is marked when the move is over.
  virtual bool begin_policy_change(const Topic& topic) = 0;
  virtual void end_policy_change() = 0;
  // Adds the removal of every intent whose source is this Topic, since a TTL Topic has no dead letters.
  virtual void drop_intents_of(const Topic& topic, storage::Script& script) = 0;
  // The size limit of the Topic whose dead letters this one holds; 0 if there is none.
  virtual std::uint64_t limit_of_source(const Topic& topic) const = 0;

 protected:
  ~LetterMover() = default;
};

class ErrorKeeper {
 public:
  virtual void keep(ChannelLane& lane, MessageId id, std::string_view said) = 0;  // This message is now dead.
  // This one will be delivered again, and blocks its key until then.
  virtual void keep_of_retry(ChannelLane& lane, MessageId id, std::uint16_t attempts, std::string_view said) = 0;
  virtual std::uint64_t saved() const = 0;  // The records up to this number are durable.

 protected:
  ~ErrorKeeper() = default;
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
  ErrorKeeper* errors = nullptr;
};

}  // namespace rq::queue
