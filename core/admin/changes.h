// The targets of the POST requests that change a Broker's Topics and Channels. An empty `channel` means the Topic. A `tail` is
// the newest message id that a change may remove, and empty for no limit.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/delivery_policy.h"

namespace rq::admin {

// A path with its query. Parameters without a value are left out. A value may contain only what a name or a list of numbers may.
using Parameters = std::initializer_list<std::pair<std::string_view, std::string_view>>;
std::string target_of(std::string_view path, Parameters parameters);

enum class Change : std::uint8_t { create, pause, unpause, empty, remove };
std::string change_target(Change change, std::string_view topic, std::string_view channel = {}, std::string_view tail = {});
std::string policy_target(std::string_view topic, const DeliveryPolicy& policy);  // creates the Topic if it is missing
// Deletes a Channel that other Brokers have taken over, unless a message newer than `tail` has arrived.
std::string hand_over_target(std::string_view topic, std::string_view channel, std::string_view tail);
struct RewindTo {
  std::int64_t since_ms = 0;  // 0 means the oldest message.
  bool create = false, dry_run = false;
};
std::string rewind_target(std::string_view topic, std::string_view channel, const RewindTo& to);
std::string managed_target(bool of_channel, std::string_view action);  // its arguments are in the body

// The dead letters of a Channel. `via` is the Channel of the dead-letter Topic that holds them, if that has any.
struct Letters {
  std::string_view topic, channel, via, tail;
};
std::string redrive_target(const Letters& letters, std::uint64_t limit);
std::string purge_target(const Letters& letters);
// `ids` is a list with commas.
std::string redrive_ids_target(const Letters& letters, std::string_view ids);
std::string purge_ids_target(const Letters& letters, std::string_view ids);
std::string cancel_target(std::string_view topic, std::string_view channel, std::string_view ids);
std::string key_retry_target(std::string_view topic, std::string_view channel, std::string_view id);
std::string move_target(std::string_view topic, std::string_view channel, std::string_view id);

}  // namespace rq::admin
