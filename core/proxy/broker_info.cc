#include "core/proxy/broker_info.h"

#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_reader.h"

namespace rq::proxy {

http::Call BrokerInfo::call(std::string address, std::int64_t limit_ns) {
  http::Call call;
  call.origin.address = std::move(address);
  call.target = "/info";
  call.gather_bytes_max = 64 * 1024;
  call.repeatable = true;
  call.limits.connect_ns = call.limits.all_ns = limit_ns;
  return call;
}

BrokerInfo BrokerInfo::read(ConstBuf json) {
  BrokerInfo info;
  JsonObject document;
  document.add("broadcast_address", info.name);
  document.add("node_id", info.node_id);
  document.add("start_time", info.start_seconds);
  document.add("stalled_ms", info.stalled_ms, JsonObject::Need::optional);
  document.add("committing_bytes", info.committing_bytes, JsonObject::Need::optional);
  if (read_json(json, document)) return {};
  return info;
}

// Whoever inherits an IP address also broadcasts it, so such a name proves nothing for a process that discovery has not seen.
bool BrokerInfo::is(const wire::Producer& listed, const Inventory& inventory, Now now) const {
  if (name != inventory.name_of(listed) || node_id != listed.node_id) return false;
  const std::int64_t confirmed_seconds = (now.wall.ns - (now.mono - inventory.confirmed_at(listed))) / kSecond;
  return (!is_ipv4(name) && !is_ipv6(name)) || std::cmp_less_equal(start_seconds, confirmed_seconds);
}

}  // namespace rq::proxy
