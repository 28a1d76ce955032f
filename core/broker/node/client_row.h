// One NSQ connection, live feed or HTTP consumer as /stats shows it.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/queue/api/engine.h"

namespace rq::broker {

struct ClientRow {
  queue::ConsumerId consumer = queue::ConsumerId::none;  // none: not subscribed
  std::string client_id, hostname, user_agent, remote_address;
  std::string_view protocol = "V2";  // a literal
  int state = 0;
  std::uint64_t ready_count = 0, in_flight_count = 0, message_count = 0, finish_count = 0, requeue_count = 0;
  std::int64_t connect_ts = 0;  // Unix seconds
  queue::ConsumerProgress progress{};
  std::uint64_t rate_per_hour = 0;  // the limit that it has announced
  std::uint32_t sample_rate = 0;
  bool deflate = false, snappy = false, tls = false, authed = false;
  std::string tls_version, tls_cipher_suite, auth_identity, auth_identity_url;
  std::vector<std::pair<std::string, std::uint64_t>> pub_counts;  // Topic -> messages published on this connection
};

}  // namespace rq::broker
