// The size limit of one Topic, on the backlog that its BacklogMeter counts.
//
//  I1 A publish is refused only when the limit is already reached, so a message of any size fits an empty Topic. A redrive
//     may exceed a limit that refuses.
//  I2 Only a new message triggers a drop, and only after an exact count. The drop takes the oldest messages until seven eighths
//     of the limit are left, and never those of the newest publish.
//  I3 Old messages that come back fill at most three quarters of a Topic that drops, so the next publishes drop nothing.
//  I4 A drop empties every Channel through a position. Collection removes the files once that is durable, unless they are
//     history.
//  I5 A publish waits for at most kWaitsMax pages or slices. Beyond that it is accepted, and the count goes on beside it.
//  I6 A later Channel's bootstrap window is shortened if, and only if, a Topic that drops would exceed its limit with it. That
//     counts as a drop and leaves as much room, but takes nothing from the other Channels.
//  I7 A dead-letter Topic that no entry names has the limit of its source, and always refuses.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/queue/topic/backlog_meter.h"
#include "core/queue/topic/publisher.h"

namespace rq::queue {

class SizeLimit {
 public:
  static constexpr std::uint64_t kSegmentsPerLimit = 8;
  static constexpr std::uint64_t kWaitsMax = 64;
  static constexpr std::uint64_t kCountEveryBytes = 1 << 20;  // of publishes, while their index is still in memory
  static constexpr std::int64_t kLogEveryNs = 10 * kSecond;

  SizeLimit(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}

  void adopt();                                         // Call it whenever the Topic's entry or its log has changed.
  BacklogMeter* meter() const { return meter_.get(); }  // null without a limit
  bool counting();                                      // Whoever wants an exact figure waits (I5).
  std::uint64_t used_bytes() const;                     // an upper bound
  std::uint64_t bytes_for_returns() const;              // I3; any number unless the Topic drops

  enum class Verdict : std::uint8_t { accept, wait, refuse };
  Verdict judge(const Publish& request);
  bool refuses_ahead();  // A publish would be refused for certain. It counts as one that was.
  bool holds_publishes() const { return holds_publishes_; }
  bool needs_rotation(std::uint64_t encoded) const;
  void on_appended(const Publish& request, storage::Range positions);
  void on_changed(storage::Range positions) {
    if (meter_) meter_->on_changed(positions);
  }
  void pump(Now now);
  void log_drops(Now now);

  // --- I6. An answer is empty or false while a metadata page is being read, whose arrival marks the Topic.
  std::optional<Position> fit_start(Position wanted, Now now);  // of a durable Channel that is created now
  void note_shortened(Position wanted, Position start, Now now);
  bool fit_provisional(Now now);

  Position dropped_through() const { return dropped_through_; }
  std::uint64_t refused_publishes() const { return refused_publishes_; }
  std::uint64_t dropped_messages() const { return dropped_messages_; }
  WallTime dropped_at() const { return dropped_at_; }

 private:
  struct StartSearch {
    Position wanted, too_early, late_enough;
  };
  Verdict verdict_on(const Publish& request);
  std::optional<Position> search_start(Position wanted);
  std::optional<Position> choose_drop();
  void drop(Position through, Now now);

  Shared& shared_;
  Topic& topic_;
  std::uint64_t limit_ = 0;
  bool drops_ = false;
  std::unique_ptr<BacklogMeter> meter_;
  std::uint64_t uncounted_bytes_ = 0;
  Position overflow_at_ = 0;  // the first position of the newest publish, if that may have passed the limit
  bool cutting_ = false;      // The position of a drop is being searched.
  bool holds_publishes_ = false;
  std::optional<StartSearch> start_search_;
  Position dropped_through_ = 0, shortened_through_ = 0;
  std::uint64_t refused_publishes_ = 0, dropped_messages_ = 0, logged_messages_ = 0;
  Instant log_at_{};
  WallTime dropped_at_{};
};

}  // namespace rq::queue
