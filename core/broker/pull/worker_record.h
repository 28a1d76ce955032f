// What a Broker remembers of one Channel's HTTP workers: when it heard each, which of them lost their jobs, and how long jobs
// take. It outlasts their requests, because busy workers may not come back for a long time. It is not stored.
//
//  I1 It keeps at most kWorkersMax workers, kLossesMax losses and kJobsMax durations. Nothing is known of further workers.
//  I2 All leases that a worker had when it missed a renewal are one loss.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/wire/topic_stats.h"

namespace rq::broker {

class WorkerRecord {
 public:
  static constexpr std::size_t kWorkersMax = 512, kLossesMax = 32, kJobsMax = 64;
  static constexpr std::int64_t kWorkerNs = 3'600 * kSecond, kLossNs = 900 * kSecond, kLongestJobNs = 86'400 * kSecond;
  using Name = std::pair<std::string_view, std::string_view>;  // the host and the User-Agent

  void hear(Name worker, Now now);  // It has made a request.
  void see(Name worker, Now now);   // A proxy has named it, which it also does for a while after the worker's end.
  WallTime heard_at(Name worker) const;

  void add_job(std::int64_t duration_ns, Instant now);
  struct Expiry {
    WallTime received_at, renewed_at;
    std::optional<WallTime> missed_at;  // if the worker is known to renew its leases
  };
  void add_expiry(Name worker, const Expiry& expiry, Now now);

  void forget_old(Instant now);
  bool has_history() const { return !job_ms_.empty() || !losses_.empty(); }
  void add_stats(wire::ChannelCounts& counts, Instant now) const;
  void check_invariants() const;

 private:
  struct Signs {
    WallTime first_seen_at{}, heard_at{};
    Instant seen_at{};
  };
  struct Loss {
    wire::LostWorker worker;
    Instant expired_at;
  };
  Signs* note(Name worker, Now now);

  std::map<std::pair<std::string, std::string>, Signs, std::less<>> workers_;
  std::deque<Loss> losses_;
  std::vector<std::uint32_t> job_ms_;  // a ring
  std::uint64_t jobs_ = 0;
  std::uint32_t longest_ms_ = 0;
  Instant longest_at_{};
};

}  // namespace rq::broker
