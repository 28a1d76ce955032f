// The HTTP workers of one Channel, put together from the rows that its Brokers show in /stats.
//
// An HTTP worker has no connection. A Broker shows one row for each receive, and one with the Channel's totals, which lists
// the workers that have asked lately. The same host and User-Agent count as one worker.
//
//  I1 A worker that renews its leases is alive, however long its jobs take.
//  I2 A worker is silent or dead only if no Broker has heard it since it missed a renewal or let a lease expire.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/wire/job_times.h"
#include "core/wire/nsq_stats.h"
#include "core/wire/worker_deaths.h"

namespace rq::wire {

enum class WorkerState : std::uint8_t {
  idle,
  working,
  slow,      // as in job_times.h
  hung,      // likewise
  silent,    // It holds jobs, and has stopped renewing their leases.
  dead,      // A lease of its has expired.
  crashing,  // It keeps coming back under the same name, and losing its jobs.
};
std::string_view name_of(WorkerState state);

struct HttpWorker {
  std::string host{}, user_agent{};
  WorkerState state = WorkerState::idle;
  std::uint64_t jobs = 0;
  std::optional<std::uint64_t> held_since_s{};  // of the job that it has held for longest
  std::optional<std::uint64_t> heard_at_ms{};
  std::set<std::string> brokers{};  // that show it
};

class HttpWorkers {
 public:
  static constexpr std::uint64_t kDeadShownSeconds = 300;

  explicit HttpWorkers(std::uint64_t grace_seconds = 60) : grace_seconds_(grace_seconds) {}
  void add(std::string_view broker, const StatsChannel& channel);

  bool has_rows() const { return has_rows_; }
  bool is_exact() const { return is_exact_; }  // Otherwise idle workers may be missing.
  // These two leave out the dead.
  std::size_t size() const;
  std::size_t count_on(const std::string& broker) const;
  std::vector<HttpWorker> list() const;  // The one that has held a job for longest comes first.
  const JobTimes& job_times() const { return times_; }

  // A Broker counts these for all workers together.
  struct Totals {
    std::uint64_t finished = 0, requeued = 0, finished_s = 0;
  };
  const Totals& totals() const { return totals_; }

 private:
  struct Signs : HttpWorker {
    std::uint64_t held_seconds = 0;                  // of its oldest job whose renewal is not overdue
    std::uint64_t missed_at_ms = 0, lost_at_ms = 0;  // its latest missed renewal of a lease that it holds, and of an expired one
    std::uint64_t lost_seconds = UINT64_MAX;
    bool has_asked = false;  // lately

    bool is_dead() const;
    bool is_shown() const { return jobs > 0 || has_asked || (is_dead() && lost_seconds < kDeadShownSeconds); }
  };
  void add_row(std::string_view broker, const StatsClient& row);
  Signs& note(std::string_view broker, const std::string& host, const std::string& user_agent);
  WorkerState state_of(const Signs& worker, const std::optional<WorkerDeaths::Series>& loop) const;

  std::uint64_t grace_seconds_;
  std::map<std::pair<std::string, std::string>, Signs> workers_;  // by host and User-Agent
  JobTimes times_;
  WorkerDeaths deaths_;
  Totals totals_;
  bool is_exact_ = true, has_rows_ = false;
};

}  // namespace rq::wire
