// Work of the whole Broker, which spans Topics or outlives them. Between turns a job remembers a Topic by its id or its name,
// unless it has a hold for which the Topic's deletion waits.
#pragma once

#include "core/queue/topic/topic_table.h"

namespace rq::queue {

class Job {
 public:
  Job() = default;
  Job(const Job&) = delete;
  Job& operator=(const Job&) = delete;

  virtual void advance(Now now) = 0;  // It moves on until it has to wait.
  virtual void end_turn() {}
  virtual Instant next_deadline(Now) const { return Instant::never(); }
  virtual bool idle() const = 0;                  // A stop need not wait for it.
  virtual bool asked() const { return !idle(); }  // Somebody waits for its result.
  virtual void fail_all(const Outcome&) {}        // After a storage fault, everybody who waits gets this answer.

 protected:
  ~Job() = default;
};

}  // namespace rq::queue
