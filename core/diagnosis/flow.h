// Whether a Channel flows, and what is wrong with its consumers. The findings and the Console's page of a Channel both ask here.
//
//  I1 A Channel flows if one of its owners has had a FIN within the grace period. RDY says nothing about that, because a busy
//     worker may have RDY 0 everywhere.
//  I2 A worker may hold a message of one owner while it finishes those of others. So while the Channel flows, a consumer that
//     gives no answer has kLongGraces periods instead of one.
//  I3 Only a message that times out is a sign of a hung NSQ consumer. A disconnect is a sign of a dying one.
//  I4 A worker that pulls is no client of a Broker while it works on another one's message. But each of its receives makes the
//     proxy ask every Broker, so an owner is left out only if it was not asked when the others were.
//  I5 Workers with a --rate are rate limited, and not stalled, while their last finish is at most two of its intervals or one
//     grace period old. A rate that they are measured to stay far below limits nothing.
//  I6 The leases of a worker that pulls expire whether it is slow or dead, so it takes a second round of them to show a fault. A
//     lease that is extended shows nothing, because a long job looks like a hung one.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <string_view>

#include "core/wire/topic_stats.h"

namespace rq::diagnosis {

inline constexpr std::uint64_t kLongGraces = 10;  // What may well be intended is reported after so many grace periods.

// A Channel on one owner.
struct Share {
  std::string_view owner;
  const wire::ChannelCounts* counts;
  bool paused;
  bool serves = true;  // Otherwise the Broker has a finding of its own, and the consumers are not to blame.
  std::uint64_t age_seconds = 0, waited_seconds = 0;  // of its oldest unfinished message, and of its oldest waiting one
  bool stalled = false;                               // Nothing can be finished there, whatever the consumers do.
};

class Flow {
 public:
  enum class Fault : std::uint8_t { none, dying, expiring, timing_out, unanswered, requeuing };  // The first counts.
  struct Verdict {
    Fault fault = Fault::none;
    std::uint64_t count = 0, seconds = 0;  // the disconnects, expiries, timeouts or requeues, and for how long it has been so
  };

  Flow(std::span<const Share> shares, std::uint64_t grace_seconds);

  const Verdict& verdict() const { return verdict_; }
  bool flows() const { return flows_; }
  bool works() const { return flows_ || busy_; }         // Its consumers may also be at their first messages.
  bool lost_consumer() const { return lost_consumer_; }  // within the grace period, which explains some timeouts

  bool pulled() const { return pulled_; }  // It has consumers, and all of them pull over HTTP.
  bool has_connections() const { return has_connections_; }
  // Leases keep expiring, although other jobs are finished. The count is 0 if they do not.
  const Verdict& some_expire() const { return some_expire_; }
  bool expired_once() const { return expiry_rounds_ == 1; }  // which explains some timeouts
  // For so long, one lease has been held and no owner has finished anything.
  std::uint64_t held_seconds() const { return std::min(lease_seconds_, finished_seconds_); }
  bool holds_long() const { return pulled_ && busy_ && !flows_ && held_seconds() >= grace_; }
  bool holds_nothing() const;  // Its workers pull, and have had no job for longer than the pause between two.

  bool rate_limited() const { return rate_per_hour_ > 0; }
  std::uint64_t rate_per_hour() const { return rate_per_hour_; }  // of all its workers together

  // These judge an owner on which messages wait.
  bool is_left_out(const Share& share) const;  // No consumer reads it.
  bool is_unread(const Share& share) const;    // ... and that has cost its messages a grace period.
  bool lacks_rdy(const Share& share) const;    // The consumers leave their RDY with other owners.
  bool stands_still(const Share& share) const;
  std::uint64_t unready_seconds_min() const;

 private:
  bool finishes(const wire::ChannelCounts& counts) const;
  bool keeps_losing(const wire::ChannelCounts& counts) const;
  std::uint64_t limiting_rate(std::span<const Share> shares) const;
  void add_leases(const wire::ChannelCounts& counts);
  Verdict judge_expiries(std::span<const Share> shares, bool without_finish) const;
  Verdict judge(std::span<const Share> shares) const;

  const std::uint64_t grace_;
  bool flows_ = false, busy_ = false, keeps_rdy_ = false, lost_consumer_ = false, pulled_ = false;
  std::uint64_t asked_seconds_ = UINT32_MAX;  // since the latest receive on any owner
  bool has_connections_ = false;
  std::uint64_t finished_seconds_ = UINT64_MAX, unheld_seconds_ = UINT64_MAX, expired_seconds_ = UINT64_MAX;  // likewise
  std::uint64_t lease_seconds_ = 0, expiry_rounds_ = 0;  // the most on any owner
  std::uint64_t rate_per_hour_ = 0;
  Verdict verdict_, some_expire_;
};

}  // namespace rq::diagnosis
