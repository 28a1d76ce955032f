// Keeps long delays from stopping a Topic's Channels. Each delayed message between finished ones is a gap until it is due, and a
// Channel at its GapLimit delivers nothing new. Near that limit, a Topic that declares max_defer_seconds refuses further delays.
//
//  I1 Only delayed publishes are refused, and nothing is dropped.
//  I2 The delayed messages that a Channel has yet to reach count too, or it would stop while it catches up.
#pragma once

#include <cstdint>
#include <map>
#include <string_view>

#include "core/queue/node/shared.h"

namespace rq::queue {

class DelayLimit {
 public:
  static constexpr std::uint64_t kRefusedFromPercent = 90;  // The rest is left for requeues.

  DelayLimit(Shared& shared, const Topic& topic) : shared_(shared), topic_(topic) {}

  bool admit(Now now);  // a delayed publish
  void add_stats(TopicStats& stats, Now now) const;

 private:
  // The gaps once every Channel has passed all that is stored.
  struct Forecast {
    std::map<std::string_view, GapLoad> channels;  // An empty name stands for the first durable Channel of the future.
    GapBudget node;
  };
  Forecast forecast(Now now) const;
  GapLoad with_delays_behind(Position reached, GapLoad load, Now now) const;
  std::uint64_t percent_used(const GapLoad& load, const Forecast& all) const;
  void look(Now now);

  Shared& shared_;
  const Topic& topic_;
  bool refusing_ = false;
  std::uint64_t admissions_left_ = 0;  // until the next look
  Instant look_at_{}, warn_at_{};
};

}  // namespace rq::queue
