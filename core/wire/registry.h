// What a Broker says of itself on GET /v1/registry/head and GET /v1/registry.
//
//  I1 Topics, and the Channels of each, are in the order of their names, none twice, and every name is a valid one.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/delivery_policy.h"
#include "core/wire/broker_status.h"
#include "core/wire/shares.h"

namespace rq::wire {

inline constexpr std::uint64_t kFormat = 7;  // of the stored data, which decides what the rest of a document means
inline constexpr std::size_t kRegistryHeadBytesMax = 64 * 1024;
inline constexpr std::size_t kRegistryBytesMax = 16 * 1024 * 1024;

// Discovery's polls have this header. Its value is "poll", or the start id of a Broker that has returned without its data.
inline constexpr std::string_view kDiscoveryHeader = "X-RustQueue-Discovery";
// The port on which the sender of a poll serves GET /v1/owners. Browsers let no web page set a header that begins with "Sec-".
inline constexpr std::string_view kDiscoveryPortHeader = "Sec-RustQueue-Discovery-Port";

struct RegistryHead {
  std::uint8_t format = 0;
  std::uint64_t revision = 0;  // another one: the registry has changed
  std::uint64_t node_id = 0;
  bool ready = false, publish_ready = false, consume_ready = false;
  std::string start_id{};  // revisions compare only within one start
  bool stalled = false;    // as in Vitals
  bool new_data = false;   // This start has created its data directory.
  bool drained = false;    // It accepts no publishes, and stores no message outside its replay windows.
  bool shares = false;     // It takes part in moves (shares.h), which 0.17.0 does not.

  bool consumes() const { return consume_ready || ready; }
  bool operator==(const RegistryHead&) const = default;
};

struct RegistryTopic {
  std::string name;
  bool paused = false;
  std::vector<std::string> channels;
  std::uint64_t stored_messages = 0;
  std::optional<DeliveryPolicy> policy = {};           // empty if the owners disagree, or the mode is unknown
  bool policy_pending = false, pause_pending = false;  // the Broker may still inherit them from the other owners
  // Some of `channels`: those that are paused, and those that may still inherit a pause.
  std::vector<std::string> paused_channels{}, pause_pending_channels{};
  std::vector<std::string> absent_channels{};  // Only discovery names these: no Broker has them, but one that is away did.
  // A Broker gives its own if the Topic has a home. If any of them does, discovery gives that of every owner, by node ID.
  std::vector<Share> shares{};
};

struct Registry {
  RegistryHead head;
  std::string broadcast_address;
  std::uint16_t tcp_port = 0, http_port = 0;
  std::uint64_t stored_messages = 0;  // During a drain, it leaves out those that only a replay window holds.
  std::uint64_t depth = 0, in_flight = 0;
  std::optional<std::string> tail = {};  // its newest message id, 16 hexadecimal digits
  std::vector<RegistryTopic> topics;
  std::optional<BrokerCapabilities> compatibility{};
};

// Discovery's GET /v1/owners: the registries of all Brokers as one. A Topic has a policy, or is paused, only if its owners agree.
// The same holds for the pause of a Channel. A pause is pending if it is pending on every owner.
struct Owners {
  std::uint64_t revision = 0;
  bool complete = false;
  std::uint64_t age_ms = 0;                          // of its oldest poll
  std::optional<std::vector<RegistryTopic>> topics;  // absent if the request named this revision
  std::optional<std::uint64_t> brokers{};            // that it covers. 0.17.0 has neither this nor the shares.
};

// The failure says what is wrong with the document.
std::expected<RegistryHead, std::string> read_registry_head(ConstBuf json);
std::expected<Registry, std::string> read_registry(ConstBuf json);
std::expected<Owners, std::string> read_owners(ConstBuf json);

}  // namespace rq::wire
