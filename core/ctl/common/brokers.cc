#include "core/ctl/common/brokers.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <tuple>

#include "core/api/names.h"
#include "core/base/host_port.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {
namespace {

std::string state_of(const kube::Json& pod) {
  if (kube::find(pod, {"metadata", "deletionTimestamp"}) != nullptr) return "Terminating";
  for (const kube::Json& container : kube::list_at(pod, {"status", "containerStatuses"})) {
    const std::string_view why = kube::text_at(container, {"state", "waiting", "reason"});
    if (!why.empty()) return std::string(why);
  }
  for (const kube::Json& condition : kube::list_at(pod, {"status", "conditions"})) {
    if (kube::text_at(condition, {"type"}) == "PodScheduled" && kube::text_at(condition, {"status"}) == "False")
      return std::string(kube::text_at(condition, {"reason"}));
  }
  return std::string(kube::text_at(pod, {"status", "phase"}));
}

bool is_ready(const kube::Json& pod) {
  return std::ranges::any_of(kube::list_at(pod, {"status", "conditions"}), [](const kube::Json& condition) {
    return kube::text_at(condition, {"type"}) == "Ready" && kube::text_at(condition, {"status"}) == "True";
  });
}

}  // namespace

bool is_this_machine(std::string_view host) {
  return host == "localhost" || host == "::1" || host == "::" || host == "0.0.0.0" || (is_ipv4(host) && host.starts_with("127."));
}

std::string labels_of_brokers(std::string_view queue) {
  return fmt::format("{}=rustqueue,{}", api::kNameLabel, api::selector_of(queue, api::kBroker));
}

std::string labels_of_proxies(std::string_view queue) {
  return fmt::format("{}=rustqueue,{}", api::kNameLabel, api::selector_of(queue, api::kProxy));
}

std::vector<Broker> read_brokers(std::span<const kube::Json> pods) {
  std::vector<Broker> out;
  for (const kube::Json& pod : pods) {
    Broker broker;
    broker.name = kube::name_of(pod);
    broker.node = kube::text_at(pod, {"spec", "nodeName"});
    broker.ip = kube::text_at(pod, {"status", "podIP"});
    broker.revision = kube::text_at(pod, {"metadata", "annotations", api::kRevisionAnnotation});
    broker.state = state_of(pod);
    broker.ready = is_ready(pod);
    if (!broker.ip.empty()) broker.address = join_host_port(broker.ip, kBrokerHttpPort);
    broker.absence = "has no address yet: " + (broker.state.empty() ? "its Pod is new" : broker.state);
    out.push_back(std::move(broker));
  }
  std::ranges::sort(out, {}, [](const Broker& broker) { return std::tuple(broker.name.size(), broker.name); });
  return out;
}

io::TlsClientOptions tls_of(const Command& command, std::string_view server_name) {
  const Credentials& own = command.credentials;
  return {.server_name = std::string(server_name),
          .roots = {.file = own.ca_file},
          .certificate = {.file = own.certificate_file},
          .private_key = {.file = own.key_file}};
}

// A Pod is reached by its IP address, but its certificate has its name in the Brokers' Service.
std::string certified_name(const Command& command, const Broker& broker) {
  return on_kubernetes(command) ? fmt::format("{}.{}-brokers.{}.svc", broker.name, command.name, command.name_space)
                                : std::string(host_of(broker.address));
}

NsqPort nsq_port_of(const Command& command, const std::string& address) {
  return {address, command.credentials.want_tls() ? std::optional(tls_of(command, host_of(address))) : std::nullopt};
}

std::string brokers_text(std::span<const Broker> brokers, Format format) {
  if (format == Format::json) {
    boost::json::array out;
    const auto text = [](const std::string& value) { return value.empty() ? kube::Json() : kube::Json(value); };
    for (const Broker& broker : brokers) {
      out.push_back({{"name", broker.name},
                     {"ready", broker.ready},
                     {"state", text(broker.state)},
                     {"node", text(broker.node)},
                     {"ip", text(broker.ip)},
                     {"revision", text(broker.revision)},
                     {"disk_available_bytes", broker.free_bytes ? kube::Json(*broker.free_bytes) : kube::Json()}});
    }
    return pretty(out);
  }
  std::vector<Table::Column> columns{{"BROKER"}, {"READY"}, {"NODE"}, {"IP"}, {"REVISION"}};
  const bool disks = std::ranges::any_of(brokers, [](const Broker& broker) { return broker.free_bytes.has_value(); });
  if (disks) columns.push_back({"FREE", true});
  if (format == Format::table) columns.push_back({"STATE"});
  Table table(format, columns);
  for (const Broker& broker : brokers) {
    std::vector<std::string> cells{broker.name, broker.ready ? "true" : "false", broker.node, broker.ip, broker.revision};
    if (disks) cells.push_back(broker.free_bytes ? table.bytes(static_cast<std::uint64_t>(*broker.free_bytes)) : "");
    if (format == Format::table) cells.push_back(broker.state);
    table.add(std::move(cells));
  }
  return table.text();
}

}  // namespace rq::ctl
