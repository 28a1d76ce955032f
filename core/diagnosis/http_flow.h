// The rules for a Channel whose consumers all pull over HTTP. Such workers have leases, and neither RDY nor a msg_timeout.
//
//  I1 A worker is no client of a Broker while it works on another one's message. But each of its receives makes the proxy ask
//     every Broker, so an owner is left out only if it was not asked when the others were.
//  I2 A worker that renews its leases is alive. Whether its job is slow depends on the Channel's other jobs (job_times.h).
//  I3 Leases that expire show a fault only if that keeps happening (expiries.h, worker_deaths.h).
#pragma once

#include <cstdint>
#include <span>

#include "core/diagnosis/flow.h"
#include "core/wire/job_times.h"

namespace rq::diagnosis {

// What the leases say about the workers that hold them. The Channel may have NSQ consumers too.
struct Leases {
  explicit Leases(const Flow& flow);

  wire::JobTimes times;
  std::uint64_t held_seconds = 0;  // of the oldest; if no job was timed, at most the time since the last finish
  std::uint64_t silent_jobs = 0;
  wire::Pace pace = wire::Pace::usual;  // of the oldest

  // No job has been finished for a while, and none before it tells how long that should take.
  bool are_first() const { return !times.known() && held_seconds >= wire::JobTimes::kSlowSecondsMin; }
};

class HttpFlow final : public Flow {
 public:
  HttpFlow(std::span<const Share> shares, std::uint64_t grace_seconds);
  const HttpFlow* http() const override { return this; }

  bool holds_long() const;     // Its workers have held a job for a grace period, and finished nothing.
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
