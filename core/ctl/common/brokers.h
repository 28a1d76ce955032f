// The Brokers of a cluster: the Pods of a RustQueue object, or addresses.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/resources.h"
#include "core/ctl/common/command.h"
#include "core/io/ports.h"
#include "core/kube/json.h"

namespace rq::ctl {

using api::kPods;

inline constexpr std::uint16_t kBrokerHttpPort = 4151, kBrokerHttpsPort = 4152;

struct Broker {
  std::string name{}, node{}, ip{}, revision{};  // empty: it has none yet
  std::string state{};                           // "Running", or what keeps it from that: "ImagePullBackOff"
  bool ready = false;
  std::string address{};                     // "host:port" of its HTTP port
  std::string absence{};                     // why it has no address
  std::uint64_t node_id = 0;                 // that discovery lists; 0 if it is unknown
  std::optional<std::int64_t> free_bytes{};  // on its volume, where `brokers` asks it
  std::string nsq_address{};                 // if the lookup lists only the owners of the command's Topic, by their NSQ ports
};

// How a subscription reaches a Broker.
struct NsqPort {
  std::string address{};
  std::optional<io::TlsClientOptions> tls{};
  // Of the Broker that advertises this port. It is empty where its word is enough, as for a Pod, or if it was not asked.
  std::string start_id{};
  bool mapped = false;  // That Broker was not reached at the HTTP port that it advertises, so this one may be another's.
};
io::TlsClientOptions tls_of(const Command& command, std::string_view server_name);
std::string certified_name(const Command& command, const Broker& broker);  // that its certificate must prove
NsqPort nsq_port_of(const Command& command, const std::string& address);   // The certificate must prove the address's host.

bool is_this_machine(std::string_view host);

std::string labels_of_brokers(std::string_view queue);  // a selector
std::string labels_of_proxies(std::string_view queue);
// By name, q-2 before q-10.
std::vector<Broker> read_brokers(std::span<const kube::Json> pods);
std::string brokers_text(std::span<const Broker> brokers, Format format);

}  // namespace rq::ctl
