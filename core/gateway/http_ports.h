// The Gateway's four HTTP ports: one for each Stats shard, and one for metrics. Nothing is forwarded to a Broker from here.
//
//   ports.expire(now);                                                   // in expire()
//   while (const auto own = ports.next_own(inventory, now))              // in settle()
//     ports.answer(*own, response_to(own->path));
//   ports.settle(now);
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/gateway/stats_shards.h"
#include "core/http/server.h"
#include "core/proxy/brokers/inventory.h"

namespace rq::gateway {

class HttpPorts {
 public:
  // From the first port: 4151, 4154 and 4155 serve shards 0, 1 and 2, and 4160 serves metrics.
  static constexpr std::array<std::uint16_t, 4> kPortOffsets = {0, 3, 4, 9};
  static constexpr std::uint64_t kConnectionsMax = 1'024;  // on each port

  HttpPorts(io::Host& host, ByteBudget& budget, std::vector<std::string> origins = {});  // of the pages that may send requests

  void listen(std::string_view address);  // of the first port, "ip:port" or ":port"
  bool listening() const;
  const std::string* failure() const;  // why a port could not be opened; null if none has failed

  // A GET of /ping, /v1/health or /metrics, which the owner answers.
  struct Own {
    std::size_t port;  // an index into kPortOffsets
    http::ExchangeId id;
    std::string path;
  };

  // --- the turn
  void expire(Now now);
  std::optional<Own> next_own(const proxy::Inventory& inventory, Now now);  // Call it until it returns nothing, then settle().
  void answer(const Own& own, http::Response response) { respond(own.port, own.id, std::move(response)); }
  void settle(Now now);
  Instant next_deadline() const;

  // --- shutdown
  void stop_keep_alive() { keeps_alive_ = false; }  // from now on, each response ends its connection
  void stop_accepting();
  std::size_t connections() const;
  void close_all();
  bool at_rest() const { return connections() == 0 && stats_.at_rest(); }

 private:
  std::optional<Own> route(std::size_t port, http::ExchangeId id, const proxy::Inventory& inventory, Now now);
  void respond(std::size_t port, http::ExchangeId id, http::Response response);

  std::array<std::unique_ptr<http::Server>, kPortOffsets.size()> servers_;
  StatsShards stats_;
  const std::vector<std::string> origins_;
  bool keeps_alive_ = true;
};

}  // namespace rq::gateway
