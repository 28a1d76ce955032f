// What the documents about a Broker are made from: its parts, and figures of the moment. The parts outlive every document.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "core/broker/node/admission.h"
#include "core/broker/node/counters.h"
#include "core/config/config.h"
#include "core/io/ports.h"
#include "core/queue/api/engine.h"
#include "core/wire/broker_status.h"

namespace rq::broker {

struct NodeView {
  const Config& config;
  const queue::Engine& engine;
  const Gates& gates;
  const BrokerCounters& counters;
  io::DiskUsage disk{};  // of the latest good reading
  std::uint64_t tcp_connections = 0, websocket_connections = 0, publish_bytes_in_flight = 0;
  std::optional<std::int64_t> topics_crc32c{};
  std::string_view topics_error{}, topics_doubt{};
  bool discovery_unreachable = false;
  wire::Vitals vitals{};
  wire::AccessState access{};
};

}  // namespace rq::broker
