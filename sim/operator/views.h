// What discovery and the proxies say when a client asks them. Each function runs the world until it has the answer.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json/parse.hpp>
#include <set>
#include <string>
#include <vector>

#include "sim/operator/pod_facts.h"
#include "sim/operator/site.h"

namespace rq::sim::ops {

inline std::vector<std::string> ready_addresses(Site& site, std::string_view component, int port) {
  std::vector<std::string> out;
  for (const Object& pod : site.pods(component))
    if (is_ready(*pod) && !is_going(*pod)) out.push_back(fmt::format("{}:{}", kube::text_at(*pod, {"status", "podIP"}), port));
  return out;
}

// Names a discovery Pod that does not answer `target` with exactly these Brokers; empty: all do.
inline std::string discovery_differs(Site& site, const std::string& target, const std::set<std::string>& brokers) {
  for (const std::string& address : ready_addresses(site, "discovery", 4'161)) {
    boost::system::error_code none;
    const kube::Json answer = boost::json::parse(site.get(address, target).body, none);
    std::set<std::string> listed;
    for (const kube::Json& one : kube::list_at(answer, {"producers"})) {
      const std::string_view host = kube::text_at(one, {"broadcast_address"});
      listed.emplace(host.substr(0, host.find('.')));
    }
    if (site.plan().lost == 4) listed.erase(site.lost_broker);  // Only the proxies' list omits a hung one.
    if (listed != brokers)
      return fmt::format("the discovery at {} answers {} with [{}]", address, target, fmt::join(listed, ", "));
  }
  return {};
}

// Names a proxy whose gauge rustqueue_proxy_NAME has another value; empty: none has.
inline std::string proxy_differs(Site& site, std::string_view name, std::size_t value) {
  for (const std::string& address : ready_addresses(site, "proxy", 4'151))
    if (site.get(address, "/metrics").body.find(fmt::format("\nrustqueue_proxy_{} {}\n", name, value)) == std::string::npos)
      return fmt::format("the proxy at {} does not report {} {}", address, name, value);
  return {};
}

}  // namespace rq::sim::ops
