// Garbage collection: finds the segments of a Topic that nobody needs any more, and removes them.
#pragma once

#include "core/queue/shared.h"

namespace rq::queue {

class Collection {
 public:
  Collection(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void start(Now now);  // does nothing if every segment is needed, or if the Topic is busy
  void on_written();
  Position bootstrap_start(Now now) const;  // the first position that the bootstrap window keeps
  Position lowest_read() const;             // of the bodies and metadata pages on their way; beyond every position without any

 private:
  Position retain_from(Now now) const;

  Shared& shared_;
  Topic& topic_;
  Instant since_{};
};

}  // namespace rq::queue
