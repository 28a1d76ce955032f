// Garbage collection: finds the segments of a Topic that nobody needs any more, and removes them. Finished messages stay for the
// bootstrap window, and as history for a rewind while the Topic's `keep_finished_seconds` last.
#pragma once

#include "core/queue/shared.h"

namespace rq::queue {

class Collection {
 public:
  Collection(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void start(Now now);  // does nothing if every segment is needed, or if the Topic is busy
  void on_written();
  // Finished messages up to this position are no history any more. pump() removes them without waiting for the next start().
  void give_up_through(Position through);
  void pump(Now now);
  Position kept_from(Now now) const;  // the first position that stays although it is finished
  Position needed_from(Now now) const { return retain_from(kept_from(now)); }  // Segments that end below it can go.
  Position removable_below(Now now) const;                                     // what could go if there were no history
  Position bootstrap_start(Now now) const;  // the first position that the bootstrap window keeps
  Position lowest_read() const;             // of the bodies and metadata pages on their way; beyond every position without any

 private:
  Position retain_from(Position kept) const;
  void remove_below(Position retain, Now now);

  Shared& shared_;
  Topic& topic_;
  Instant since_{};
  Position given_up_through_ = 0;
};

}  // namespace rq::queue
