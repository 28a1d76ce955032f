#include "core/discovery/identities.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/host_port.h"
#include "core/base/json_reader.h"
#include "core/discovery/names.h"

namespace rq::discovery {

void Identities::confirm(const std::string& endpoint, const wire::Producer& broker, WallTime now) {
  confirmed_[endpoint] = {broker, now};
}

void Identities::retain(const Endpoints& endpoints) {
  std::erase_if(confirmed_, [&](const auto& entry) { return !endpoints.contains(entry.first); });
}

std::string Identities::objection(ConstBuf info) const {
  std::string name;
  std::uint64_t node_id = 0, start_seconds = 0;
  JsonObject document;
  document.add("broadcast_address", name);
  document.add("node_id", node_id);
  document.add("start_time", start_seconds);
  if (const JsonDefect defect = read_json(info, document)) return "its /info is not a Broker's: " + *defect;
  if (is_pod_name(name, domain_)) return {};

  const bool named = !is_ipv4(name) && !is_ipv6(name);
  const bool known = std::any_of(confirmed_.begin(), confirmed_.end(), [&](const auto& entry) {
    const Confirmed& seen = entry.second;
    return seen.broker.address == name && seen.broker.node_id == node_id &&
           (named || std::cmp_less_equal(start_seconds, seen.at.ns / kSecond));
  });
  if (known) return {};
  return fmt::format("it is node {} at {:.253}, which is not a known Broker of {}", node_id, name, domain_);
}

}  // namespace rq::discovery
