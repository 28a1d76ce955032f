// GET /info, by which the proxy learns whether a Broker answers, who it is, and whether its disk makes progress.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/http/client.h"
#include "core/proxy/brokers/inventory.h"

namespace rq::proxy {

struct BrokerInfo {
  std::string name;  // empty: the document is not a Broker's
  std::uint64_t node_id = 0, start_seconds = 0;
  std::optional<std::uint64_t> stalled_ms;  // while it is stalled: for how long its commit has made no progress
  std::uint64_t committing_bytes = 0;

  static http::Call call(std::string address, std::int64_t limit_ns);
  static BrokerInfo read(ConstBuf json);
  // Whether it is the Broker that discovery has listed.
  bool is(const wire::Producer& listed, const Inventory& inventory, Now now) const;
};

}  // namespace rq::proxy
