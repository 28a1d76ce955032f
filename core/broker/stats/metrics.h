// GET /metrics in the Prometheus text form. Every family stands in one table and is always there; what this design has no use
// for (locks of a Topic, committers of a Channel) stays at zero.
//
//  I1 Nothing is counted for this alone on the way of a message: machines count for themselves, the text is made at a scrape.
//  I2 Detailed series cost at most max_detailed_series lines, by name, whole Topics and whole Channels only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/broker/node/counters.h"
#include "core/broker/node/scheduler.h"
#include "core/http/rendering.h"
#include "core/io/ports.h"
#include "core/queue/api/engine.h"
#include "core/wire/broker_status.h"

namespace rq::broker {

struct MetricsInput {
  std::uint64_t tcp_connections = 0, http_connections = 0, websocket_connections = 0;
  std::uint64_t http_leases = 0, http_waiting_requests = 0;
  std::uint64_t publish_bytes_in_flight = 0;
  std::int64_t start_time_unix = 0;
  bool disk_pressure = false, consume_ready = true;
  bool extension_ended = false;
  bool topics_file_invalid = false, topics_file_doubtful = false;
  io::DiskUsage disk;  // of the latest good reading
  bool detailed = false;
  std::uint64_t max_detailed_series = 0;
  ScheduleFigures schedules;
  wire::Vitals vitals;
  wire::AccessState access;
  BrokerCounters counters;
  queue::EngineMetrics engine;
  std::vector<queue::TopicStats> topics;  // by name
};

std::unique_ptr<http::Rendering> metrics_text(MetricsInput input);

}  // namespace rq::broker
