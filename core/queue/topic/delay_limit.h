// Keeps long delays from stopping a Topic's Channels. Each delayed message between finished ones is a gap until it is due, and a
// Channel at its GapLimit delivers nothing new. Near that limit, a Topic with long delays refuses further ones. That is one
// that declares max_defer_seconds, or has had a delay of more than an hour since the Broker started.
//
//  I1 Nothing is dropped. Delayed publishes are refused first. Cancels that open a gap are refused later, in every Topic.
//  I2 The delayed messages that a Channel has yet to reach count too, or it would stop while it catches up.
//  I3 So do the gaps that will open when delays come due out of order, also those of other Topics at that time. Delays from
//     before the start are part of this once the statistics have read them, which the first delayed publish sets off.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "core/queue/channel/due_order.h"
#include "core/queue/node/shared.h"

namespace rq::queue {

class DelayLimit {
 public:
  static constexpr std::uint64_t kRefusedFromPercent = 90, kCancelsRefusedFromPercent = 95;  // The rest is left for requeues.
  static constexpr const char* kNoRoomForGaps =
      "a Channel is near its limit on gaps between finished messages; try again when older messages are finished";

  DelayLimit(Shared& shared, const Topic& topic);
  ~DelayLimit();
  DelayLimit(const DelayLimit&) = delete;
  DelayLimit& operator=(const DelayLimit&) = delete;

  bool has_long_delays() const;
  bool admit(std::int64_t delay_ms, Now now);    // a delayed publish
  bool admit_gaps(std::uint64_t gaps, Now now);  // that a cancel would open in a Channel
  void on_published(storage::Range positions, WallTime due, Now now);
  void on_read(Position position, WallTime due, Now now);  // one from before the start
  void forget_all();                                       // They will be read again.
  void add_stats(TopicStats& stats, Now now);

 private:
  // The gaps once every Channel has passed all that is stored. An empty name stands for the first durable Channel of the future.
  using Loads = std::map<std::string_view, GapLoad>;
  bool applies() const;
  Loads forecast(WallTime at, GapUse& node, Now now) const;  // It puts them into `node` in place of the present ones.
  GapLoad with_unmet_delays(const ChannelLane& lane, Now now) const;
  GapLoad with_delays_behind(Position reached, GapLoad load, Now now) const;
  GapLoad at_time(WallTime at, Position floor, GapLoad load, Now now) const;
  Loads forecast_peak(GapUse& node, Now now);
  std::uint64_t percent_used(const GapLoad& load, const GapUse& node) const;
  std::uint64_t percent_at(WallTime at, Now now) const;  // of the Channel that is nearest to its limit
  void look(Now now);

  Shared& shared_;
  const Topic& topic_;
  DueOrder order_;
  DueOrder::Series published_, read_;
  WallTime peak_at_{};
  std::uint64_t peak_bytes_ = 0;
  bool met_long_delay_ = false;
  bool listed_ = false;                // in Shared::large_forecasts
  std::uint64_t percent_ = 0;          // the highest that the last look has found
  std::uint64_t admissions_left_ = 0;  // until the next look
  Instant look_at_{}, warn_at_{};
};

}  // namespace rq::queue
