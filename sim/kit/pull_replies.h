// What a worker reads from the responses to its receives and receipts, whether it has asked for one job or for many.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sim/kit/http_text.h"

namespace rq::sim {

struct PulledJob {
  std::string id, receipt, body;
  std::uint16_t attempts = 0;
  std::int64_t timestamp_ns = 0, lease_ms = 0;
  std::string key{}, traceparent{};  // The key of a single job is still percent-encoded.
};

struct PulledJobs {
  static constexpr std::size_t kBatchBytesMax = 256 << 10;

  std::vector<PulledJob> jobs;
  bool is_batch = false;  // Its timestamps are whole milliseconds.
  std::string defect;     // how the response breaks the rules of a batch
};

// Of a 200. `max` is 0 if the receive had none.
PulledJobs read_jobs(const HttpReply& reply, std::size_t max);

struct ReceiptResult {
  bool taken = false;
  std::string reason;         // why not
  std::int64_t lease_ms = 0;  // after an extension
};

// One for each receipt of the request, or none if the response has no results.
std::vector<ReceiptResult> read_results(const HttpReply& reply, bool listed);

// "&receipt=a", or "&receipts=a,b"
std::string receipts_query(const std::vector<std::string>& receipts, bool listed);

}  // namespace rq::sim
