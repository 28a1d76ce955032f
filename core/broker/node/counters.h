// What a Broker counts beside its engine, since its start.
#pragma once

#include <cstdint>

namespace rq::broker {

struct BrokerCounters {
  std::uint64_t publish_messages = 0, publish_bytes = 0, delivered_messages = 0, protocol_errors = 0;
  std::uint64_t publish_throttled_requests = 0, publish_throttled_bytes = 0;
  std::uint64_t dropped_trace_contexts = 0;                   // messages that were stored without theirs
  std::uint64_t auth_failures = 0;                            // AUTH commands and live feeds that were refused or lost it
  std::uint64_t storage_errors = 0;                           // storage failures that a client was told of
  std::uint64_t websocket_messages = 0, websocket_bytes = 0;  // completed frames, their bodies
  std::uint64_t websocket_auth_failures = 0, websocket_capacity_rejections = 0, websocket_slow_disconnects = 0;
  std::uint64_t websocket_non_ttl_rejections = 0;
  std::uint64_t http_receives = 0, http_received_messages = 0, http_stale_receipts = 0;
  std::uint64_t tls_handshake_failures = 0;
  std::uint64_t tcp_connections_total = 0, http_requests_total = 0;
};

}  // namespace rq::broker
