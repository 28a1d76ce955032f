// Decides which work on a Topic's files may start, and runs the script of that work.
//
//  I1 At most one script runs at a time.
//  I2 Expiry and eviction exclude each other, operations and collection, also between their scripts. A rotation may come between.
#pragma once

#include <memory>

#include "core/queue/node/shared.h"
#include "core/storage/write/script.h"

namespace rq::queue {

enum class Work : std::uint8_t {
  creation,
  rotation,
  sidecar,
  expiry,
  operation,
  eviction,
  drop,
  collection,
  compaction,
  cancellations,
  redriven
};

class TopicWork {
 public:
  TopicWork(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  bool may_start(Work work) const;

  // The caller adds the steps and starts the script. Its end marks the Topic. A success is reported to the part whose work it
  // is. A failure is a storage fault, except for the file of the redriven copies.
  storage::Script& new_script(Work work);
  bool writing() const { return script_ != nullptr; }
  bool rotating() const { return writing() && work_ == Work::rotation; }
  void release_finished() { finished_.reset(); }

 private:
  static void on_done(void* self, storage::Script& script);

  Shared& shared_;
  Topic& topic_;
  Work work_ = Work::creation;
  std::unique_ptr<storage::Script> script_;
  std::unique_ptr<storage::Script> finished_;  // a script cannot be destroyed from its own callback
};

}  // namespace rq::queue
