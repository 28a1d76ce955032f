// Garbage collection: removes the oldest segments of a Topic, as far as Retention allows.
#pragma once

#include "core/queue/node/shared.h"

namespace rq::queue {

class Collection {
 public:
  Collection(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void start(Now now);  // does nothing if every segment is needed, or if the Topic is busy
  void on_written();
  // Finished messages up to this position are no history any more. pump() removes them without waiting for the next start().
  void give_up_through(Position through);
  void pump(Now now);
  Position given_up_through() const { return given_up_through_; }

 private:
  void remove_below(Position retain, Now now);

  Shared& shared_;
  Topic& topic_;
  Instant since_{};
  Position given_up_through_ = 0;
};

}  // namespace rq::queue
