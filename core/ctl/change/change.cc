#include "core/ctl/change/change.h"

#include <fmt/format.h>

#include <boost/json/value.hpp>
#include <utility>

#include "core/api/phase.h"
#include "core/api/scale_down.h"
#include "core/base/text.h"
#include "core/ctl/common/size.h"

namespace rq::ctl {
namespace {

using kube::Json;

// {"spec": {member: value}}
Json in_spec(const char* member, Json value) {
  boost::json::object spec, patch;
  spec[member] = std::move(value);
  patch["spec"] = std::move(spec);
  return patch;
}
Json in_rollout(boost::json::object members) { return in_spec("rollout", std::move(members)); }

// Another one than the last, whatever the clock says.
std::string nonce(const Json& queue, std::string_view member, WallTime now) {
  std::string out = std::to_string(now.ns);
  if (out == kube::text_at(queue, {"spec", "rollout", member})) out = std::to_string(now.ns + 1);
  return out;
}

std::expected<Change, std::string> approval(const Json& queue) {
  const std::string_view phase = kube::text_at(queue, {"status", "currentOperation", "phase"});
  const std::string_view revision = kube::text_at(queue, {"status", "currentOperation", "revision"});
  if (api::operation_phase_of(queue) != api::OperationPhase::awaiting_canary_approval || revision.empty()) {
    const std::string_view kind = kube::text_at(queue, {"status", "currentOperation", "kind"});
    return std::unexpected("no rollout is waiting for approval" +
                           (phase.empty() ? std::string() : fmt::format("; the latest operation is {}: {}", kind, phase)));
  }
  return Change{in_rollout({{"approvedRevision", std::string(revision)}}),
                fmt::format("revision {} is approved for all Brokers", revision)};
}

Change growth(const std::string& size, const Json& queue) {
  Change out{in_spec("storageSize", Json(size)), fmt::format("requested a volume size of {} for each Broker", size)};
  const std::string_view before = kube::text_at(queue, {"spec", "storageSize"});
  const auto old_bytes = size_in_bytes(before), new_bytes = size_in_bytes(size);
  if (old_bytes && new_bytes && *new_bytes < *old_bytes)
    out.notes.push_back(fmt::format(
        "warning: {} is less than {}, and volumes cannot shrink: if a volume is larger, the operator is blocked until the "
        "size is raised again",
        size, before));
  std::string note = fmt::format(
      "If this object comes from Git or a Helm release, set spec.storageSize (chart value "
      "queue.storageSize) to {} there as well",
      size);
  if (!before.empty() && before != size) note += fmt::format(": otherwise the next sync reverts it to {}", before);
  out.notes.push_back(std::move(note));
  out.notes.emplace_back("With Helm 4, add --force-conflicts to later upgrades and rollbacks, or they fail on this field.");
  return out;
}

Change restart(const Json& queue, WallTime now) {
  Change out{in_rollout({{"restartNonce", nonce(queue, "restartNonce", now)}}), "requested a rolling restart of all Brokers"};
  if (kube::flag_at(queue, {"spec", "rollout", "paused"}))
    out.notes.push_back("The rollout is paused; run `rollout resume` to start it.");
  return out;
}

std::expected<Change, std::string> maintenance(const Command& command, const Json& queue, bool begin) {
  std::string_view held = kube::text_at(queue, {"spec", "maintenance", "broker"});
  if (!kube::flag_at(queue, {"spec", "maintenance", "enabled"}, true)) held = {};
  if (!begin && !held.empty() && held != command.argument)
    return std::unexpected(fmt::format("{} is not in maintenance, but {} is", command.argument, held));
  if (command.argument == api::leaving_broker_of(queue) && held != command.argument)
    return std::unexpected(fmt::format(
        "{} is being emptied by a scale-down, not by a maintenance; to keep it, label its Node again or raise maxBrokers "
        "or queue.replicas",
        command.argument));
  const auto brokers = static_cast<std::uint64_t>(kube::number_at(queue, {"status", "desiredBrokers"}).value_or(0));
  const auto ordinal = command.argument.starts_with(command.name + "-")
                           ? parse_decimal(command.argument.substr(command.name.size() + 1))
                           : std::nullopt;
  if (brokers > 0 && (begin || held != command.argument) && ordinal.value_or(brokers) >= brokers)
    return std::unexpected(
        fmt::format("there is no Broker {0}; the Brokers are {1}-0 to {1}-{2}", command.argument, command.name, brokers - 1));
  Change out{in_spec("maintenance", {{"broker", command.argument}, {"enabled", begin}}),
             begin ? fmt::format("requested maintenance of {}: it will refuse publishes and deliver its remaining messages",
                                 command.argument)
                   : fmt::format("ending maintenance of {}: it will accept publishes again", command.argument)};
  if (!held.empty() && held != command.argument)
    out.notes.push_back(fmt::format("this ends maintenance of {}: only one Broker can be in maintenance at a time", held));
  return out;
}

}  // namespace

std::expected<Change, std::string> change_of(const Command& command, const Json& queue, WallTime now) {
  switch (command.action) {
    case Action::maintenance_begin:
    case Action::maintenance_end:
      return maintenance(command, queue, command.action == Action::maintenance_begin);
    case Action::rollout_pause:
      return Change{in_rollout({{"paused", true}}), "pausing the rollout: no further Broker will be replaced"};
    case Action::rollout_resume:
      return Change{in_rollout({{"paused", false}}), "resuming the rollout"};
    case Action::rollout_approve:
      return approval(queue);
    case Action::rollout_retry:
      return Change{in_rollout({{"paused", false}, {"retryNonce", nonce(queue, "retryNonce", now)}}), "retrying the rollout"};
    case Action::rollout_restart:
      return restart(queue, now);
    case Action::rollout_rollback:
      return Change{in_rollout({{"paused", false}, {"rollbackToImage", command.argument}}),
                    fmt::format("rolling all Brokers back to {} until `rollout forward`", command.argument)};
    case Action::rollout_forward:
      return Change{in_rollout({{"paused", false}, {"rollbackToImage", nullptr}}),
                    fmt::format("rolling all Brokers forward to {}", kube::text_at(queue, {"spec", "image"}))};
    case Action::storage:
      return growth(command.argument, queue);
    default:
      return std::unexpected<std::string>("nothing to change");
  }
}

}  // namespace rq::ctl
