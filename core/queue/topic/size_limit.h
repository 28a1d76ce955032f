// The size limit of one Topic. It counts the segments from the oldest unfinished or unrouted message on.
//
//  I1 A publish is refused only when the limit is already reached, so a message of any size fits an empty Topic.
//  I2 Only whole sealed segments are dropped, and never the newest segment that has messages.
//  I3 A drop empties every Channel through a position. Collection removes the files once that is durable, so a crash leaves
//     each Channel with the messages or with a floor beyond them.
#pragma once

#include <cstdint>

#include "core/queue/node/shared.h"

namespace rq::queue {

class SizeLimit {
 public:
  static constexpr std::uint64_t kSegmentsPerLimit = 8;
  static constexpr std::int64_t kLogEveryNs = 10 * kSecond;

  SizeLimit(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  std::uint64_t bytes_from(Position position) const;
  std::uint64_t used_bytes() const;

  bool needs_rotation(std::uint64_t encoded) const;
  bool refuse_publish();  // It counts the refusal.
  void pump(Now now);
  void log_drops(Now now);

  Position dropped_through() const { return dropped_through_; }  // No Channel starts below it.
  std::uint64_t refused_publishes() const { return refused_publishes_; }
  std::uint64_t dropped_messages() const { return dropped_messages_; }

 private:
  std::uint64_t limit() const;  // 0 without one
  bool drops() const;
  std::uint64_t active_bytes() const;
  Position choose_drop() const;  // 0 for none
  void drop(Position through, Now now);

  Shared& shared_;
  Topic& topic_;
  Position dropped_through_ = 0;
  std::uint64_t refused_publishes_ = 0, dropped_messages_ = 0, logged_messages_ = 0;
  Instant log_at_{};
};

}  // namespace rq::queue
