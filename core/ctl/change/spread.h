// Waits until the Brokers that lack a Topic or Channel have learnt of its pause from discovery. Until then, one of them that
// becomes an owner would deliver.
//
//  I1 A Broker has learnt of it when its last complete answer is younger than the pause. Only ages are compared, never clocks.
//  I2 Every Broker that has not said so within kPatienceNs is named in a warning.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/ctl/common/task.h"

namespace rq::ctl {

class Spread {
 public:
  static constexpr std::int64_t kPatienceNs = 10 * kSecond, kRoundNs = 500 * kMillisecond;

  // Every owner has the pause at `now`.
  Spread(Session& session, std::set<std::string> brokers, Now now);

  void on_answer(const Answer& answer);
  bool settle(Now now);  // true when it has ended
  Instant next_deadline() const { return busy_ > 0 ? Instant::never() : asked_at_ + kRoundNs; }

 private:
  void ask(Now now);
  void warn(const std::set<std::string>& brokers, const char* why);

  Session& session_;
  const Instant paused_at_;
  Instant asked_at_{};
  std::set<std::string> behind_, deaf_;
  std::size_t busy_ = 0;
};

}  // namespace rq::ctl
