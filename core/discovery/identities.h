// Decides whether the server at a possibly outdated address is one of this queue's Brokers, from its token-free GET /info.
// Kubernetes reuses Pod IPs, and every queue has a node id 1, so neither identifies a Broker. Its advertised name does.
//
//  I1 A name directly under the Service's domain is accepted, because only Pods of that Service are given one.
//  I2 Any other name must have been seen, with the same node id, at an address from a fresh EndpointSlice list.
//  I3 An advertised IP address proves nothing by itself. Such a Broker must also have been running since it was seen.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/discovery/catalog.h"

namespace rq::discovery {

class Identities {
 public:
  explicit Identities(std::string domain) : domain_(std::move(domain)) {}

  // `endpoint` is in a fresh list, and `broker` responded there.
  void confirm(const std::string& endpoint, const wire::Producer& broker, WallTime now);
  void retain(const Endpoints& endpoints);

  // Empty if `info` describes an expected Broker, otherwise the reason why not.
  std::string objection(ConstBuf info) const;

 private:
  struct Confirmed {
    wire::Producer broker;
    WallTime at;
  };

  std::string domain_;
  std::map<std::string, Confirmed, std::less<>> confirmed_;  // by endpoint
};

}  // namespace rq::discovery
