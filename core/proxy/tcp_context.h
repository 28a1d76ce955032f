// What all sessions of one TCP port share.
#pragma once

#include <cstdint>

#include "core/access/watch.h"
#include "core/base/byte_budget.h"
#include "core/base/histogram.h"
#include "core/proxy/agreement.h"
#include "core/proxy/balancer.h"
#include "core/proxy/tls_handshakes.h"

namespace rq::proxy {

struct TcpLimits {
  std::uint64_t connections_max = 10'000;
  std::uint64_t age_seconds = 300;                          // until a connection moves to another Broker; 0: never
  std::uint64_t retry_bytes_max = 64 * 1024 * 1024;         // of the publishes that the standard proxy keeps for a retry
  std::uint64_t message_bytes_max = 0, body_bytes_max = 0;  // 0: the Broker's limit applies
  std::int64_t command_ns = 0;                              // 0: the Broker's timeout applies
  bool opaque = false;                                      // every connection is a tunnel
  bool ends_tls = false;                                    // The proxy has a certificate of its own.
};

struct TcpCounters {
  std::uint64_t rotations = 0;          // connections moved, or tunnels closed, by age or because their Broker left or is sick
  std::uint64_t retries = 0;            // publishes that a Broker rejected or did not receive whole
  std::uint64_t ambiguous = 0;          // publishes with an unknown outcome
  std::uint64_t unkept = 0;             // publishes forwarded without a copy, because the budget was full
  std::uint64_t over_budget = 0;        // Gateway connections closed because the budget was full
  std::uint64_t failed_handshakes = 0;  // of TLS clients
  Histogram connects;                   // including IDENTIFY
};

struct TcpContext {
  TcpContext(io::Host& its_host, const TcpLimits& its_limits, ByteBudget& its_budget, Balancer& its_balancer)
      : host(its_host), limits(its_limits), budget(its_budget), balancer(its_balancer), ages(its_host.random.split("tcp.age")) {}

  // When a Broker connection made at `now` reaches its age. Ages vary by a tenth, so that producers that connected together do
  // not all move together.
  Instant draw_age(Instant now) {
    const std::uint64_t age = limits.age_seconds, tenth = age < 10 ? 1 : age / 10;
    if (age == 0) return Instant::never();
    return now + static_cast<std::int64_t>(ages.between(age > tenth ? age - tenth : 1, age + tenth)) * kSecond;
  }

  io::Host& host;
  const TcpLimits limits;
  ByteBudget& budget;  // for the bodies of publishes
  Balancer& balancer;
  ChunkPool chunks;
  Random ages;
  TcpCounters counters;
  access::Watch access{host, {limits.connections_max, "--max-connections", "--tls-cert-file"}};
  TlsHandshakes handshakes;
  bool auth_required = false;  // by the latest reply of a Broker to IDENTIFY
  Agreement agreement;
};

}  // namespace rq::proxy
