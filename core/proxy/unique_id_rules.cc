#include "core/proxy/unique_id_rules.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/text.h"
#include "core/wire/unique_ids.h"

namespace rq::proxy {
namespace {

const http::Response* response_of_node(const UniqueIdResults& asked, std::uint64_t node_id) {
  const auto broker = std::ranges::find(asked.brokers, node_id, &wire::Producer::node_id);
  if (broker == asked.brokers.end()) return nullptr;
  const std::optional<http::Response>& response =
      asked.results[static_cast<std::size_t>(broker - asked.brokers.begin())].response;
  return response ? &*response : nullptr;
}

}  // namespace

bool has_unique_id(const http::Target& target) {
  const auto query = http::Query::parse(target.query);
  return query && query->find("unique_id") != nullptr;
}

// While the topics files differ, a Broker that calls itself the home is the one that takes the publishes.
std::uint64_t UniqueIdResults::home() const {
  std::uint64_t named = 0;
  for (std::size_t i = 0; i < results.size(); ++i) {
    const std::string* header = results[i].response ? results[i].response->headers.find(wire::kHomeHeader) : nullptr;
    const std::uint64_t node_id = header != nullptr ? parse_decimal(*header).value_or(0) : 0;
    if (node_id != 0 && node_id == brokers[i].node_id) return node_id;
    if (named == 0) named = node_id;
  }
  return named;
}

const http::Response* UniqueIdResults::decisive() const {
  const http::Response* of_home = response_of_node(*this, home());
  return of_home != nullptr && !wire::read_unknown_unique_id(of_home->body) ? of_home : nullptr;
}

http::Response UniqueIdResults::merged() const {
  const std::uint64_t node_id = home();
  const http::Response* of_home = response_of_node(*this, node_id);
  if (node_id != 0 && of_home == nullptr)  // I2
    return proxy_error(503, fmt::format("E_UNRESOLVED topic's home is Broker {}, which does not respond", node_id));
  const auto knows_it = [](const BrokerResult& result) { return result.response && result.response->status == 200; };
  if (const auto former_home = std::ranges::find_if(results, knows_it); former_home != results.end())
    return *former_home->response;
  if (of_home != nullptr) return *of_home;
  // Nobody has named a home, so they have all refused the request.
  const auto refused = std::ranges::find_if(results, [](const BrokerResult& result) { return result.response.has_value(); });
  return refused != results.end() ? *refused->response : proxy_error(503, "E_UNRESOLVED no Broker responds");
}

}  // namespace rq::proxy
