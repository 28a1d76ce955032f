// Diagnoses a cluster from the responses to GET /v1/observe, for a caller that keeps no snapshot of its own. Read each Broker
// twice, a few seconds apart: without rates, a growing or stalled backlog is not found.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/bytes.h"
#include "core/diagnosis/diagnosis.h"

namespace rq::diagnosis {

class Examination {
 public:
  static constexpr std::uint32_t kDocumentBytesMax = 256 << 20;

  void add(const std::string& broker, ConstBuf observation);  // An invalid document counts as a failure.
  void add_failure(const std::string& broker, std::string why, std::string node = {});
  void add_proxy(ProxyReport report) { proxies_.push_back(std::move(report)); }
  std::vector<Finding> findings(const Options& options) const;  // from the latest reading of each Broker

 private:
  struct Reading {
    std::optional<wire::Health> health{};
    std::string error{}, node{};
    std::vector<wire::TopicCounts> topics{};
    std::uint64_t node_id = 0;
  };
  std::map<std::string, Reading> readings_;
  std::vector<ProxyReport> proxies_;
};

}  // namespace rq::diagnosis
