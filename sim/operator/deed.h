// A change that an operator asks the API server for, with what its pass can have known.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "sim/kube/api_request.h"

namespace rq::sim::ops {

// A pass as it looks from outside: it begins when the operator asks for the RustQueue.
struct SeenPass {
  Instant began{};
  WallTime wall{};  // then, by the operator's clock
  // The RustQueue as the server gave it since. More than one when a question of an earlier pass arrived late.
  std::vector<Object> queues{};
  std::map<std::string, std::uint64_t> down{};  // versions of Broker Pods that ran no process then, and how many they had started
  std::vector<Object> brokers{};                // their Pods, then
  std::set<std::string> draining{};             // Brokers that refused publishes then
  bool misses_config = false;                   // its watch showed none at some time
  std::set<std::string> exclusions{};           // each exceptions_of() that its watch showed of the budget
  std::string broker_change{};                  // the last object of the Brokers that it changed
};

struct Deed {
  std::string_view agent, method;
  const ApiRequest& asked;
  const kube::Json& body;
  SeenPass& pass;

  std::string_view kind() const { return asked.place.kind->name; }
  std::string_view name() const { return asked.place.name.empty() ? kube::name_of(body) : asked.place.name; }
  std::string text() const { return std::string(method).append(" ").append(kind()).append(" ").append(name()); }
};

}  // namespace rq::sim::ops
