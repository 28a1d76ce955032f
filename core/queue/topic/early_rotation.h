// Decides when a publish seals a segment that is not full. A start reads every active segment, and garbage collection frees no
// part of one, so many Topics with steady traffic would otherwise make both the start slow and the volume full.
//
//  I1 The active segments share a budget. Each may grow to four times what the others leave, so one alone reaches 100 MiB.
//  I2 A Topic with a backlog keeps large segments, since its files stay. Those with a history or long delays share an eighth of
//     the volume, because a short volume can free a segment only once the bootstrap window has passed its end.
//  I3 Publishes wait for a rotation. In the long run, early ones take at most 1/400 of a Topic's time, and two run at once.
#pragma once

#include "core/queue/node/shared.h"

namespace rq::queue {

class EarlyRotation {
 public:
  static constexpr std::uint64_t kBudgetBytesMax = 32 << 20;
  static constexpr std::uint64_t kVolumeParts = 64;        // The budget is at most one of them.
  static constexpr std::uint64_t kLastingVolumeParts = 8;  // I2

  EarlyRotation(Shared& shared, const Topic& topic) : shared_(shared), topic_(topic) {}
  EarlyRotation(const EarlyRotation&) = delete;
  ~EarlyRotation() { note_bytes(0); }

  void note_bytes(std::uint64_t bytes);  // of the active segment; 0 ends a rotation
  void consider(Now now);                // before an append
  bool due() const { return since_ != Instant::never(); }
  void call_off();  // No publish waits for it any more.
  void on_rotated();

 private:
  std::uint64_t segment_bytes_max() const;
  bool segments_last() const;
  bool consumers_keep_up() const;

  Shared& shared_;
  const Topic& topic_;
  std::uint64_t bytes_ = 0;
  Instant since_ = Instant::never();
  Instant paid_until_{};  // I3
};

}  // namespace rq::queue
