#include "core/wire/producers.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/json_reader.h"
#include "core/base/json_writer.h"
#include "core/nsq/identify.h"

namespace rq::wire {
namespace {

constexpr auto kOptional = JsonObject::Need::optional;

struct Listed {
  std::string address, pod_ip;
  std::uint16_t tcp_port = 0, http_port = 0;
  std::uint64_t node_id = 0;
  bool stalled = false;
};

void add_members(JsonObject& object, Listed& out) {
  object.add("broadcast_address", out.address, kOptional);
  object.add("pod_ip", out.pod_ip, kOptional);
  object.add("tcp_port", out.tcp_port);
  object.add("http_port", out.http_port);
  object.add("node_id", out.node_id, kOptional);
  object.add("stalled", out.stalled, kOptional);
}

}  // namespace

bool precedes(const Producer& a, const Producer& b) {
  return std::tie(a.node_id, a.address, a.tcp_port, a.http_port) < std::tie(b.node_id, b.address, b.tcp_port, b.http_port);
}

std::string open_producer_json(const Producer& producer) {
  std::string out;
  JsonWriter json(out);
  json.begin_object().key("remote_address").value(join_host_port(producer.address, producer.tcp_port));
  json.key("hostname").value(producer.address).key("broadcast_address").value(producer.address);
  json.key("tcp_port").value(std::uint64_t{producer.tcp_port}).key("http_port").value(std::uint64_t{producer.http_port});
  json.key("version").value(nsq::server_version()).key("node_id").value(producer.node_id);
  return out;
}

std::expected<std::uint64_t, std::string> read_producers_head(ConstBuf json) {
  if (json.size() > kProducersHeadBytesMax) return std::unexpected<std::string>("longer than 64 KiB");
  std::uint64_t revision = 0;
  JsonObject document;
  document.add("revision", revision);
  if (const JsonDefect defect = read_json(json, document)) return std::unexpected(*defect);
  return revision;
}

std::expected<Producers, std::string> read_producers(ConstBuf json) {
  if (json.size() > kProducersBytesMax) return std::unexpected<std::string>("longer than 4 MiB");
  Producers producers;
  std::vector<Listed> listed;
  std::vector<std::string> unreachable;
  JsonObject document;
  document.add("revision", producers.revision);
  document.add("producers", listed);
  document.add("expected", producers.expected, kOptional);
  document.add("unreachable", unreachable, kOptional);
  if (const JsonDefect defect = read_json(json, document)) return std::unexpected(*defect);
  producers.unanswered = !unreachable.empty();
  auto& all = producers.list;
  for (const Listed& one : listed) {
    // DNS may return a restarted Pod's old address for another 30 s, which is longer than a step of a rollout.
    const std::string& address = is_ipv4(one.pod_ip) || is_ipv6(one.pod_ip) ? one.pod_ip : one.address;
    if (one.tcp_port == 0 || one.http_port == 0 || !is_host_port(join_host_port(address, 1))) continue;
    all.push_back({address, one.tcp_port, one.http_port, one.node_id});
    if (address != one.address) producers.names[address] = one.address;
    if (one.stalled) producers.stalled.push_back(all.back());
  }
  for (std::vector<Producer>* list : {&all, &producers.stalled}) {
    std::sort(list->begin(), list->end(), precedes);
    list->erase(std::unique(list->begin(), list->end()), list->end());
  }
  return producers;
}

}  // namespace rq::wire
