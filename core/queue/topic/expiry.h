// Enforces a Topic's TTL. A pass takes the expired prefix from every Channel, and then records it in the manifest:
//
//   idle -> searching (metadata pages) -> releasing (Evict in every WAL) -> storing (manifest) -> idle
#pragma once

#include <limits>

#include "core/queue/node/shared.h"

namespace rq::queue {

class Expiry {
 public:
  Expiry(Shared& shared, Topic& topic);

  // The wall time from which a message with this timestamp is expired; INT64_MAX without a TTL or beyond the range.
  std::int64_t time_of(std::int64_t timestamp_ns) const;
  bool expired(std::int64_t timestamp_ns, Now now) const { return now.wall.ns >= time_of(timestamp_ns); }
  std::int64_t cutoff_ns(Now now) const;                          // the latest timestamp that is expired; INT64_MIN without a TTL
  Instant lease_limit(std::int64_t timestamp_ns, Now now) const;  // the steady time at which a lease on it ends at the latest

  bool due(Now now) const { return now.wall.ns >= due_at_ && !ran_dry_; }
  bool wanted() const { return wanted_; }
  bool running() const { return step_ != Step::idle; }
  void want();  // a pass, as soon as nothing else runs
  void retry() { ran_dry_ = false; }
  void pump(Now now);
  void pump_if_due(Now now);
  void on_written();

  void schedule();    // the next pass, for the oldest stored message
  void on_publish();  // the Topic may have had nothing that expires
  void on_new_policy();
  std::uint64_t reliable_epoch() const { return reliable_epoch_; }  // how often the TTL was removed in this process

 private:
  enum class Step : std::uint8_t { idle, searching, releasing, storing };
  static constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
  std::int64_t ttl_ns() const;
  void schedule_for(std::int64_t timestamp_ns);
  void store();
  void end();

  Shared& shared_;
  Topic& topic_;
  TopicRanking::Entry scheduled_;  // in Shared::expiries
  Step step_ = Step::idle;
  bool wanted_ = false;
  bool ran_dry_ = false;          // the last pass found nothing durable, so none is due before something changes
  std::int64_t due_at_ = kNever;  // the wall time of the next expiry, or before it
  std::int64_t cutoff_ns_ = 0;    // timestamps up to here are expired
  storage::MessageLog::Prefix prefix_;
  std::uint64_t reliable_epoch_ = 0;
};

}  // namespace rq::queue
