// Finds the Brokers that return without their data, as after a missing mount. Such a Broker cannot tell that from its first
// start, so discovery remembers for it, and tells it with every poll.
//
//  I1 A Broker has returned empty if it reports a new data directory, and its last start had a durable Topic and was not drained.
//  I2 A Broker is remembered while it is away, until the cluster is complete without it. At most kBrokersMax are remembered.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/discovery/catalog.h"

namespace rq::discovery {

class Volumes {
 public:
  static constexpr std::size_t kBrokersMax = 65'535;

  explicit Volumes(const Catalog& catalog) : catalog_(catalog) {}

  bool observe(const std::string& endpoint);  // which the catalog knows. True, once: its Broker has returned empty.
  std::string_view empty_start(std::string_view endpoint) const;  // the start id with which it did; empty if it has not
  void forget_absent();

 private:
  struct Life {
    std::string endpoint, start_id;
    bool has_data = false, returned_empty = false;
  };

  const Catalog& catalog_;
  std::map<wire::Producer, Life, decltype(&wire::precedes)> lives_{&wire::precedes};
};

}  // namespace rq::discovery
