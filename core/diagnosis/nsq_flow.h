// The rules for a Channel that has NSQ consumers, or no consumer at all.
//
//  I1 Only a message that times out, or gets no answer, is a sign of a hung consumer.
//  I2 A worker may hold a message of one owner while it finishes those of others. So while the Channel flows, a consumer that
//     gives no answer has kLongGraces periods instead of one.
//  I3 Workers with a --rate are rate limited, and not stalled, while their last finish is at most two of its intervals or one
//     grace period old. A rate that they are measured to stay far below limits nothing.
#pragma once

#include <cstdint>
#include <span>

#include "core/diagnosis/flow.h"

namespace rq::diagnosis {

bool has_connections(std::span<const Share> shares);  // An NSQ consumer is connected to some owner.

class NsqFlow final : public Flow {
 public:
  NsqFlow(std::span<const Share> shares, std::uint64_t grace_seconds);
  const NsqFlow* nsq() const override { return this; }

  bool rate_limited() const { return rate_per_hour_ > 0; }
  std::uint64_t rate_per_hour() const { return rate_per_hour_; }  // of all its workers together

  bool is_left_out(const Share& share) const override;
  bool is_unread(const Share& share) const override;
  bool lacks_rdy(const Share& share) const;  // The consumers leave their RDY with other owners.
  std::uint64_t unready_seconds_min() const;

 private:
  Verdict hanging() const override;
  bool is_neglected(const Share& share) const override;
  Verdict timing_out() const;
  Verdict unanswered() const;
  std::uint64_t limiting_rate() const;

  bool keeps_rdy_ = false;  // on some owner
  std::uint64_t rate_per_hour_ = 0;
};

}  // namespace rq::diagnosis
