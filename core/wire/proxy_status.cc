#include "core/wire/proxy_status.h"

#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/wire/tables.h"

namespace rq::wire {

static void add_members(JsonObject& object, AvoidedBroker& out) {
  object.add("node_id", out.node_id);
  object.add("name", out.name);
  object.add("address", out.address);
  object.add("http_port", out.http_port);
  object.add("reason", out.reason);
  object.add("detail", out.detail);
  object.add("seconds_left", out.seconds_left);
}

std::string proxy_status_json(const ProxyStatus& status) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("brokers").value(status.brokers).key("discovery_stale").value(status.discovery_stale);
  json.key("discovery_age_seconds").value(status.discovery_age_seconds).key("unresolved").begin_array();
  for (const std::string& name : status.unresolved) json.value(name);
  json.end_array().key("avoided").begin_array();
  for (const AvoidedBroker& broker : status.avoided) {
    json.begin_object().key("node_id").value(broker.node_id).key("name").value(broker.name);
    json.key("address").value(broker.address).key("http_port").value(std::uint64_t{broker.http_port});
    json.key("reason").value(broker.reason).key("detail").value(broker.detail);
    json.key("seconds_left").value(broker.seconds_left).end_object();
  }
  json.end_array().key("collected_at_ms").value(status.collected_at_ms);
  put_value(json.key("access"), status.access);
  json.key("refused_receives").value(status.refused_receives).end_object();
  return out;
}

std::expected<ProxyStatus, std::string> read_proxy_status(ConstBuf json) {
  ProxyStatus status;
  JsonObject document, access;
  document.add("brokers", status.brokers);
  document.add("discovery_stale", status.discovery_stale);
  document.add("discovery_age_seconds", status.discovery_age_seconds);
  document.add("unresolved", status.unresolved);
  document.add("avoided", status.avoided);
  document.add("collected_at_ms", status.collected_at_ms, JsonObject::Need::optional);
  add_members(access, status.access);
  document.add("access", access, JsonObject::Need::optional);
  document.add("refused_receives", status.refused_receives, JsonObject::Need::optional);
  if (const JsonDefect defect = read_json(json, document)) return std::unexpected(*defect);
  return status;
}

}  // namespace rq::wire
