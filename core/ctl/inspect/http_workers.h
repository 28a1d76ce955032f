// The HTTP workers of each Channel, from the Brokers' responses to /stats.
#pragma once

#include <boost/json/array.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/ctl/common/broker_calls.h"
#include "core/wire/http_workers.h"

namespace rq::ctl {

// Reads an answer to /stats. One that is invalid gets a failure, and has no Topics.
wire::NsqStats take_nsq_stats(Answer& answer);

class ChannelWorkers {
 public:
  void add(std::string_view broker, const wire::NsqStats& stats);

  const wire::HttpWorkers* find(std::string_view topic, std::string_view channel) const;  // null if it has none
  bool has_rows() const;  // also of dead workers, which size() leaves out
  bool is_exact() const;
  std::size_t size() const;                     // A worker counts once for each Channel.
  std::string table(std::int64_t now_s) const;  // for people
  boost::json::array json() const;

 private:
  std::map<std::pair<std::string, std::string>, wire::HttpWorkers> by_channel_;
};

}  // namespace rq::ctl
