// A Topic or Channel as Kubernetes remembers it: what somebody wants of it, how far that is, and until when a deleted one stays
// away. Such an object is the only record of an operation: whoever drives it may end at any time, and the next one goes on.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/resources.h"
#include "core/base/delivery_policy.h"
#include "core/kube/json.h"

namespace rq::manage {

struct Target {
  std::string topic, channel;  // without a channel it is the Topic itself
  auto operator<=>(const Target&) const = default;
  bool is_channel() const { return !channel.empty(); }
  std::string text() const { return is_channel() ? topic + "/" + channel : topic; }
};

enum class Phase : std::uint8_t { preparing, active, applying, failed, tombstoned };
std::string_view phase_name(Phase phase);

enum class Act : std::uint8_t { create, configure, pause, unpause, empty, remove };
std::string_view act_name(Act act);  // in an object, "CREATE"; at a Broker and in audits the same in small letters
std::string small_act_name(Act act);

struct Operation {
  std::string id;  // Brokers do it once under this name, however often they are told
  Act act = Act::create;
  std::vector<std::string> done;  // Brokers that have done it
  std::int64_t created_ms = 0, updated_ms = 0;
  std::int64_t attempt = 0;
  // Of an empty: each Broker's newest message id when it was ordered. Nothing newer is removed.
  std::map<std::string, std::string> tails{};
  bool operator==(const Operation&) const = default;
};

struct Resource {
  static constexpr std::size_t kErrorCharactersMax = 1'024;

  Target target;
  std::string uid{}, version{};     // of the object; empty: there is none yet
  std::vector<std::string> owners;  // Brokers that have it, or are to have it
  Phase phase = Phase::active;
  std::uint64_t revision = 0;
  bool paused = false, ephemeral = false;
  DeliveryPolicy policy{};  // of a Topic
  std::optional<std::int64_t> tombstone_ms{};
  std::string error{};  // why the latest operation failed, or waits
  std::optional<Operation> operation{};

  bool pending() const { return operation && (phase == Phase::preparing || phase == Phase::applying); }
  bool operator==(const Resource&) const = default;
};

// Whom the objects belong to.
struct Queue {
  std::string name_space, name, uid;
};

// The same target has the same name everywhere, and no name of a Topic has to be one of Kubernetes.
std::string object_name(std::string_view queue, const Target& target);
// Nothing: it is of another queue, or was made by hand under a name that is not its own.
std::optional<Resource> read_resource(const kube::Json& object, std::string_view queue);
// Of a new one the whole object; otherwise a patch of its spec that holds only if nobody wrote since.
kube::Request write_request(const Resource& resource, const Queue& queue);

}  // namespace rq::manage
