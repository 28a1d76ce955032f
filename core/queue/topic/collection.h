// Garbage collection: removes the oldest segments of a Topic, as far as Retention allows.
#pragma once

#include "core/queue/node/shared.h"

namespace rq::queue {

class Collection {
 public:
  Collection(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void start(Now now);  // does nothing if every segment is needed, or if the Topic is busy
  void on_written();
  // pump() removes what it may up to this position, without waiting for the next start().
  void hurry_through(Position through);
  void pump(Now now);
  std::uint64_t leaving_bytes() const { return leaving_bytes_; }  // of the files that it is removing

 private:
  void remove_below(Position retain, Now now);

  Shared& shared_;
  Topic& topic_;
  Instant since_{};
  std::uint64_t leaving_bytes_ = 0;
  Position urgent_through_ = 0;
};

}  // namespace rq::queue
