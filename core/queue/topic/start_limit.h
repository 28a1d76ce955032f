// A Channel's `rate` and `max_running`: how many deliveries may start, for all its consumers together. Pure.
//
//  I1 A period has at most its share of the rate, plus that of kSlackNs, plus one start. Nothing is stored, so a new StartLimit
//     has that slack again.
//  I2 A start counts at its hand-over. Until then it holds its place, so a slow read cannot bunch deliveries up, and one that is
//     taken back costs nothing.
//  I3 No message is reserved while `max_running` are in flight.
//  I4 A new rate applies from the latest start on, so raising a slow one has an effect at once.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/base/rate.h"
#include "core/base/time.h"

namespace rq::queue {

class StartLimit {
 public:
  static constexpr std::int64_t kSlackNs = Rate::kSlackNs;

  struct Load {
    std::uint64_t in_flight = 0;
    std::uint64_t reading = 0;  // the part of them that is not handed over yet
  };

  void set(Rate rate, std::uint64_t max_running);  // 0 means no limit, for either.

  std::uint64_t starts_left(Load load, Instant now) const;
  void start(Instant now);
  void use_up(Instant now) { paced_ = paced_since_ = now; }  // The next start comes a whole interval later.
  Instant next_deadline(Instant now) const;                  // when time alone allows a start again; never if it does now

  // --- for the statistics
  void note_in_flight(std::uint64_t in_flight, Instant now);  // Call it after each change.
  // The limit that keeps waiting messages back, as wire::ChannelCounts names it. Empty if more consumers would help.
  std::string_view limited_by(bool consumer_waits, Instant now) const;

 private:
  static constexpr Instant kLongAgo{INT64_MIN / 2};

  Instant due() const { return paced_ + interval_ns_; }

  std::int64_t interval_ns_ = 0;  // 0 without a rate
  std::uint64_t max_running_ = 0;
  Instant paced_ = kLongAgo;        // the latest start's place in an even pace, up to kSlackNs before its real time
  Instant paced_since_ = kLongAgo;  // From this place on, no part of the rate has gone unused.
  bool full_ = false;               // `max_running` are in flight.
  Instant full_until_ = kLongAgo;
};

}  // namespace rq::queue
