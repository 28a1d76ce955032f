// The HTTP workers of one Channel, put together from the rows that its Brokers show in /stats.
//
// An HTTP worker has no connection. A Broker shows one row for each receive, and one with the Channel's totals, which lists
// the workers that have asked lately. The same host and User-Agent count as one worker.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/wire/nsq_stats.h"

namespace rq::wire {

struct HttpWorker {
  std::string host{}, user_agent{};
  std::uint64_t jobs = 0;
  std::optional<std::uint64_t> held_since_s{};  // of the job that it has held for longest
  std::set<std::string> brokers{};              // that show it
  bool has_asked = false;                       // lately
};

class HttpWorkers {
 public:
  void add(std::string_view broker, const StatsClient& row);

  std::size_t size() const { return workers_.size(); }
  bool is_exact() const { return is_exact_; }  // Otherwise idle workers may be missing.
  // It is idle, working, or silent: it holds jobs and has stopped asking for more, so they are slow, or it hangs or has died.
  std::string_view state_of(const HttpWorker& worker) const;
  bool has_silent() const;
  std::size_t count_on(const std::string& broker) const;
  std::vector<HttpWorker> list() const;  // The one that has held a job for longest comes first.

  // A Broker counts these for all workers together.
  struct Totals {
    std::uint64_t finished = 0, requeued = 0, finished_s = 0;
  };
  const Totals& totals() const { return totals_; }

 private:
  HttpWorker& note(std::string_view broker, const std::string& host, const std::string& user_agent);

  std::map<std::pair<std::string, std::string>, HttpWorker> workers_;  // by host and User-Agent
  Totals totals_;
  bool is_exact_ = true;
};

}  // namespace rq::wire
