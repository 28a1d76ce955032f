// What documents and checks see of a Broker, set by a test: an engine by itself, and plain values for the rest.
#pragma once

#include <gtest/gtest.h>

#include "core/broker/node/node_view.h"
#include "tests/queue/engine_world.h"

namespace rq::broker::test {

class FakeNode {
 public:
  queue::EngineWorld world{1};
  Config settings;
  Gates gates;
  BrokerCounters counted;
  io::DiskUsage disk;
  std::uint64_t tcp_connections = 0, websocket_connections = 0, publish_bytes_in_flight = 0;

  NodeView node() {
    return {settings, world.engine(), gates, counted, disk, tcp_connections, websocket_connections, publish_bytes_in_flight};
  }
};

}  // namespace rq::broker::test
