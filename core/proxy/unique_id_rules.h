// The stateless rules of a cancel or a lookup by unique ID through the proxy. The Topic's home is asked first, if the proxy knows
// it. Otherwise, or if the home does not know the ID, all other Brokers are asked, because a former home keeps its jobs.
//
//  I1 Whatever the home says counts, except that it does not know the ID.
//  I2 Without a response of the home, the outcome is unresolved.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "core/proxy/http_rules.h"
#include "core/wire/producers.h"

namespace rq::proxy {

bool has_unique_id(const http::Target& target);

// `results` are those of the `brokers`, as far as they have come.
struct UniqueIdResults {
  std::span<const wire::Producer> brokers;
  std::span<const BrokerResult> results;

  std::uint64_t home() const;              // 0 if no Broker has named one
  const http::Response* decisive() const;  // I1; null while others have to be heard
  http::Response merged() const;           // once they all have been
};

}  // namespace rq::proxy
