// Protective eviction: a Topic's oldest sealed segment goes, whoever still needs it.
//
//   idle -> sealing (the active segment, if none is sealed) -> recording (manifest, audit file, unrouted boundary) -> releasing
//   (Evict in every WAL) -> removing -> idle
//
//  I1 A crash between any two steps leaves the segment readable or every floor beyond it.
//  I2 No segment is removed without its audit file.
#pragma once

#include "core/queue/node/shared.h"
#include "core/storage/format/audit_file.h"

namespace rq::queue {

class Eviction {
 public:
  Eviction(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void start();  // does nothing if there is no segment, if it is being read, or if the Topic is busy
  bool running() const { return step_ != Step::idle; }
  void pump(Now now);
  void on_written();

 private:
  enum class Step : std::uint8_t { idle, sealing, recording, releasing, removing };
  bool oldest_is_read() const;
  void record(Now now);
  void remove();

  Shared& shared_;
  Topic& topic_;
  Step step_ = Step::idle;
  storage::EvictionAudit audit_;
  Instant since_{};
};

}  // namespace rq::queue
