// Creates what the topics file declares and nobody has asked for yet: exact Topics, Channels and TTLs. It also creates the
// Channels that have lost their checkpoints. A Topic that somebody uses does not wait for this (declared_topic.h).
//
//  I1 One Topic is worked on at a time, so a file with thousands of entries takes little of the disk from publishes.
//  I2 The sweep repeats, so what a fence, a drain or a limit has prevented is made up for when that ends.
//  I3 A Topic with a home is created only there, or NSQ consumers would spread their RDY over Brokers that never get a message.
#pragma once

#include <cstdint>
#include <string>

#include "core/queue/jobs/job.h"

namespace rq::queue {

class DeclaredSweep final : public Job {
 public:
  static constexpr std::int64_t kPeriodNs = 5 * kSecond;
  static constexpr std::int64_t kStepNs = 2 * kMillisecond;  // after each Topic that needed work, and each kLooksPerStep others
  static constexpr std::size_t kLooksPerStep = 512;

  DeclaredSweep(Shared& shared, TopicTable& topics) : shared_(shared), topics_(topics) {}

  void restart();
  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return true; }

 private:
  bool create_next(Now now);  // Each is false when it has reached its end.
  bool complete_next();

  Shared& shared_;
  TopicTable& topics_;
  Instant next_at_ = Instant::never();
  std::size_t entry_ = 0;
  std::string after_;      // the last Topic that was completed
  std::string waits_for_;  // the Topic that is worked on
  bool told_limit_ = false;
  std::uint64_t over_limit_ = 0, lost_ = 0;  // Topics that this round could not create
};

}  // namespace rq::queue
