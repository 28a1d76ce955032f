// What one seed of the worker's simulation does.
#pragma once

#include <cstdint>
#include <span>

#include "core/base/random.h"
#include "core/base/time.h"
#include "core/ctl/common/command.h"
#include "sim/kit/plan_text.h"

namespace rq::sim::worker {

// What the function does with a bad job: it answers with a status, drops that connection, or dies with all its connections.
enum class Bad : std::uint8_t { none, status_500, status_503, status_429, status_502, rejects, drops, dies };

struct Plan : WrittenPlan<Plan> {
  static constexpr int kRejected = 422, kRejectedExit = 65;
  static constexpr std::int64_t kNoHold = 1'000'000;  // as `hold_s`: the worker has no --hold

  std::int64_t brokers = 1, level = 1, unsynced_finishes = 0, rdy_max = 2'500;
  std::int64_t old_brokers = 0;                              // So many of them, from the first on, don't know RET.
  std::int64_t deliveries = 0;                               // their limit, which every bad job must reach; 0: their default
  std::int64_t parallel = 1, command = 0, hold_s = kNoHold;  // With `command`, the worker runs a program instead of posting.
  std::int64_t pace = 0;                                     // its --rate, for a minute
  std::int64_t backoff_ms = 1'000, count = 0;        // With `count`, the worker ends after so many jobs, and is started again.
  std::int64_t headers_ms = 0;                       // the mean time between edits of its --header-file; 0: it has none
  std::int64_t secret_ms = 0;                        // the mean time between rotations of its secret; 0: the Brokers ask for none
  std::int64_t skewed = 0;                           // One Broker has all jobs; 2: and the worker uses only that one.
  std::int64_t jobs = 200, job_ms = 20, gap_ms = 0;  // Without a gap, all jobs are a backlog from the start.
  std::int64_t streams = 0, head_bytes = 0;          // A streaming function sends its 200 before the work.

  // Troubles of single jobs.
  std::int64_t lease_s = 0;  // The Brokers take a message back after so long, however it is touched; 0: their default.
  std::int64_t bad = 0, bad_every = 50, burst = 1;  // One job in `bad_every` is bad, and `burst` of them come in a row.
  std::int64_t row = 0, row_at = 0;                 // Instead, only so many are bad, from this job on.
  std::int64_t slow_refusals = 0, retry_after_s = 0;
  std::int64_t flaky = 0;  // So many runs in 1,024 fail, hang or get an unreadable response.

  // Troubles of the whole function, which are off at 0.
  std::int64_t rate = 0, bucket = 1, capacity = 0;  // its limits: runs each second with their burst, and runs at once
  std::int64_t outage_s = 0, outage_at_s = 0;       // Without a time, it begins early.
  std::int64_t restart_ms = 0;

  // The mean times between a Broker's faults, an administrator's commands and stops of the worker.
  std::int64_t fault_ms = 0, admin_ms = 0, stop_ms = 0;

  std::int64_t trouble_s = 100;  // Then the function and the Brokers are well again. With a twin, it is twice as long.
  std::int64_t twin = 0;         // The seed runs again with a 500 for its bad jobs, and the rates are compared.

  static std::span<const Key> keys();
  static Plan draw(const Random& random);

  Bad bad_kind() const { return static_cast<Bad>(bad); }
  std::int64_t job_ns() const { return job_ms * kMillisecond; }
  std::int64_t timeout_ns() const { return 2 * job_ns() + 6 * kSecond; }
  ctl::Rate worker_rate() const;
  bool is_old(std::size_t broker) const { return static_cast<std::int64_t>(broker) < old_brokers; }
  bool calm_but_for_outage() const {
    return lease_s + flaky + rate + capacity + restart_ms + fault_ms + admin_ms + stop_ms + secret_ms == 0;
  }
  bool undisturbed() const { return calm_but_for_outage() && outage_s == 0; }
};

}  // namespace rq::sim::worker
