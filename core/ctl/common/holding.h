// What one Broker holds of the Topic and Channel that a command names, read from its GET /v1/stats.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/ctl/common/command.h"
#include "core/kube/json.h"
#include "core/wire/topic_stats.h"

namespace rq::ctl {

struct Holding {
  std::string broker{};
  std::string failure{};  // why nothing else is known
  std::string tail{};     // as in core/wire/tail.h; empty if the Broker has failed
  std::uint64_t node_id = 0;
  bool has_topic = false;
  bool has_target = false;  // the Channel if the command names one, and otherwise the Topic
  bool topic_paused = false;
  bool policy_pending = false, pause_pending = false;  // the Topic is new here, and may still get them from its other owners
  DeliveryPolicy policy{};
  std::vector<std::string> channels{};  // of the target
  struct DurableChannel {
    std::string name;
    std::optional<bool> paused;  // empty while it may still get that from its other owners
  };
  std::vector<DurableChannel> durable_channels{};  // of the Topic, without the provisional ones
  std::uint64_t home = 0;                          // a node ID; 0 if the Topic has none
  // The target's unfinished messages, counted once per Channel. For the dead-letter commands, the messages that they would
  // affect.
  std::uint64_t messages = 0;
  std::uint64_t refused = 0;  // of them, those that are still in their Channel because their move is refused
  std::uint64_t consumers = 0;
  std::uint64_t history = 0;  // the stored messages of a Topic that keeps a history
  bool history_released = false;
  bool has_limit = false;
  bool provisional = false;  // The Channel only holds messages here, because other owners have it.
  bool declared = false;     // The topics file names the target.
  std::optional<DeliveryPolicy> declared_policy{};
  std::optional<std::uint64_t> max_deliveries{};  // as declared for the Channel
  std::optional<wire::Rewound> rewound{};         // what a rewind would do here, and later what it has done
};

Holding holding_of(const Command& command, std::string broker, const kube::Json& stats);

std::uint64_t count_at(const kube::Json& from, std::string_view member);  // 0 unless it is a positive number

// "Topic orders" or "Channel orders/billing".
std::string target_text(const Command& command);
// "no Broker has the Topic ...", which `all_answered` qualifies.
std::string missing_target_text(const Command& command, bool all_answered);

}  // namespace rq::ctl
