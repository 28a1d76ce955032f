// The rules for a Channel whose consumers all pull over HTTP. Such workers have leases, and neither RDY nor a msg_timeout.
//
//  I1 A worker is no client of a Broker while it works on another one's message. But each of its receives makes the proxy ask
//     every Broker, so an owner is left out only if it was not asked when the others were.
//  I2 Only leases that keep expiring show a fault (expiries.h). A lease that is extended shows nothing, because a long job looks
//     like a hung one.
#pragma once

#include <cstdint>
#include <span>

#include "core/diagnosis/flow.h"

namespace rq::diagnosis {

// For so long, one lease has been held and no owner has finished anything. The Channel may have NSQ consumers too.
std::uint64_t held_seconds(const Flow& flow);
std::uint64_t oldest_lease_seconds(const Flow& flow);

class HttpFlow final : public Flow {
 public:
  HttpFlow(std::span<const Share> shares, std::uint64_t grace_seconds);
  const HttpFlow* http() const override { return this; }

  bool holds_long() const;     // Its workers have held a job for a grace period, and finished nothing.
  bool has_paused() const;     // The same for a few seconds, which is all that shows of workers that have just died.
  bool holds_nothing() const;  // They have had no job for longer than the pause between two.

  bool is_left_out(const Share& share) const override;
  bool is_unread(const Share& share) const override;

 private:
  Verdict hanging() const override;
  bool is_neglected(const Share& share) const override;

  std::uint64_t asked_seconds_ = UINT32_MAX;   // since the latest receive on any owner
  std::uint64_t unheld_seconds_ = UINT64_MAX;  // since any owner had a job in flight
};

}  // namespace rq::diagnosis
