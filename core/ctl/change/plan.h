// The requests that carry out a change to a Topic, a Channel or its dead letters, given what each Broker holds. Pure.
//
//  I1 Every request that discards or moves a range of messages carries the tail that was read from its Broker before the change
//     began, or the one that an interrupted run printed. However late or often it arrives, it affects nothing newer.
//  I2 A plan that can lose messages, or that delivers old ones, states its impact.
//  I3 A Topic that a plan creates on a further Broker gets the policy and the pause of its present owners.
#pragma once

#include <expected>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/ctl/common/broker_calls.h"
#include "core/ctl/common/command.h"
#include "core/ctl/common/holding.h"

namespace rq::ctl {

struct Plan {
  struct Part {
    Holding holding;
    std::vector<Question> requests{};  // in order; none if there is nothing to do on this Broker
  };
  std::vector<Part> parts;  // one for each Broker
  std::string impact{};     // a sentence that the user has to confirm; empty if the change is harmless
  std::string caution{};    // likewise, but only on a terminal: scripts need no --yes for it
};

// The request that counts the messages which a dead-letter command or a rewind would affect; nothing for other commands.
// `since_ms` is the resolved `command.since`.
std::optional<Question> count_request(const Command& command, std::int64_t since_ms, const Holding& holding);

// The failure says why the command cannot be carried out at all.
std::expected<Plan, std::string> plan_of(const Command& command, std::int64_t since_ms, std::span<const Holding> holdings);

// Every Broker is asked whether it has a single message. Several go to the Brokers whose node id they have.
inline bool takes_one_message(const Command& command) { return !command.id.empty(); }
inline bool takes_by_id(const Command& command) { return takes_one_message(command) || command.ids; }
std::span<const std::uint64_t> ids_of(const Command& command, const Holding& holding);  // of Command::ids

inline bool redrives_some(const Command& command) {
  return command.action == Action::letters_redrive && !takes_by_id(command) && command.limit != UINT64_MAX;
}
inline bool resumes(const Command& command) { return !command.up_to.empty() || command.up_to_ms != 0; }
inline bool needs_tail(const Command& command) {
  return command.action == Action::empty ||
         ((command.action == Action::letters_purge || command.action == Action::letters_redrive) && !takes_by_id(command));
}

}  // namespace rq::ctl
