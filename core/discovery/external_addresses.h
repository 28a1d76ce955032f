// Where consumers outside the cluster reach each Broker, as the file for discovery's second listener says it:
//
//   # What the Broker broadcasts, and its NSQ address from outside.
//   broker-1        203.0.113.7:4150
//   10.0.0.7:4250   [2001:db8::7]:4150    # with its NSQ port, where Brokers share a host
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/wire/producers.h"

namespace rq::discovery {

class ExternalAddresses {
 public:
  static constexpr std::uint64_t kBytesMax = 1 << 20;

  // The failure names the first line that is wrong.
  static std::expected<ExternalAddresses, std::string> parse(std::string_view text);

  // The Broker as those consumers must see it: with its external host and port, and without an HTTP port.
  std::optional<wire::Producer> of(const wire::Producer& broker) const;
  std::size_t size() const { return by_broker_.size(); }
  bool operator==(const ExternalAddresses&) const = default;

 private:
  std::string add(std::string_view line);  // what is wrong with it; empty: nothing

  std::map<std::string, wire::Producer> by_broker_;
};

}  // namespace rq::discovery
