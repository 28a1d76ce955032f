#include "core/manage/change_request.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <initializer_list>
#include <optional>
#include <utility>

#include "core/nsq/names.h"
#include "core/wire/narrowing.h"

namespace rq::manage {
namespace {

using kube::Json;

std::unexpected<Refusal> bad(std::string_view code, std::string detail) {
  return std::unexpected(Refusal{400, code, std::move(detail)});
}

std::unexpected<Refusal> misplaced(std::string_view key, std::string_view type) {
  return std::unexpected(Refusal{422, "E_BAD_BODY", fmt::format("{} has to be {}", key, type)});
}

// The first of these names that is there and is not null.
const Json* member(const Json& from, std::initializer_list<std::string_view> names) {
  for (const std::string_view name : names)
    if (const Json* found = kube::find(from, {name}); found != nullptr && !found->is_null()) return found;
  return nullptr;
}

std::optional<Act> act_named(std::string_view name) {
  for (const Act act : {Act::create, Act::configure, Act::pause, Act::unpause, Act::empty, Act::remove})
    if (small_act_name(act) == name) return act;
  return std::nullopt;
}

std::expected<void, Refusal> read_policy(const Json& from, ChangeRequest& request) {
  const Json* mode = member(from, {"delivery_mode", "deliveryMode"});
  const Json* ttl = member(from, {"message_ttl_seconds", "messageTtlSeconds"});
  if (mode != nullptr && !mode->is_string()) return misplaced("delivery_mode", "a text");
  std::optional<std::uint64_t> seconds;
  if (ttl != nullptr) {
    boost::system::error_code error;
    seconds = ttl->to_number<std::uint64_t>(error);
    if (error) return misplaced("message_ttl_seconds", "a whole number above 0");
  }
  const auto refuse = [](std::string_view why) { return bad("E_BAD_TOPIC_POLICY", policy_message(why)); };
  const bool fits =
      !request.target.is_channel() && !request.again && (request.act == Act::create || request.act == Act::configure);
  if ((mode != nullptr || ttl != nullptr) && !fits)
    return refuse("only a Topic that is created or configured gets a delivery policy");
  if (mode == nullptr) {
    if (ttl != nullptr) return refuse("message_ttl_seconds belongs to the delivery mode {discard}");
    if (fits && request.act == Act::configure) return refuse("the delivery mode is missing: {reliable} or {discard}");
    return {};
  }
  request.policy = DeliveryPolicy::parse({mode->get_string().data(), mode->get_string().size()}, seconds);
  if (!request.policy) return refuse("the delivery mode is {reliable} or {discard}");
  switch (request.policy->defect()) {
    case DeliveryPolicy::Defect::needless_ttl:
      return refuse("{reliable} keeps messages until they are finished: it has no message_ttl_seconds");
    case DeliveryPolicy::Defect::missing_ttl:
      return refuse("{discard} needs message_ttl_seconds above 0");
    case DeliveryPolicy::Defect::ttl_too_large:
      return refuse("message_ttl_seconds is too large");
    case DeliveryPolicy::Defect::none:
      break;
  }
  return {};
}

}  // namespace

std::expected<ChangeRequest, Refusal> read_change_request(const Json& from) {
  if (!from.is_object()) return misplaced("the body", "a JSON object");
  for (const std::string_view key : {"kind", "action", "topic"})
    if (const Json* value = member(from, {key}); value == nullptr || !value->is_string()) return misplaced(key, "a text");
  const Json* channel = member(from, {"channel"});
  if (channel != nullptr && !channel->is_string()) return misplaced("channel", "a text or null");

  const std::string_view kind = kube::text_at(from, {"kind"}), action = kube::text_at(from, {"action"});
  if (kind != "topic" && kind != "channel") return bad("E_BAD_RESOURCE_KIND", "kind is topic or channel");
  ChangeRequest request;
  request.again = action == "retry";
  if (!request.again) {
    const auto act = act_named(action);
    if (!act || (kind == "channel" && *act == Act::configure))
      return bad("E_BAD_ACTION", fmt::format("a {} can be created, {}paused, unpaused, emptied, deleted or tried again", kind,
                                             kind == "topic" ? "configured, " : ""));
    request.act = *act;
  }
  request.target.topic = kube::text_at(from, {"topic"});
  if (!nsq::valid_name(request.target.topic))
    return bad("E_BAD_TOPIC", "a Topic's name has 1 to 64 letters, digits, dots, dashes or underscores");
  if ((kind == "channel") != (channel != nullptr))
    return bad("E_BAD_CHANNEL", kind == "channel" ? "the Channel's name is missing" : "an action on a Topic names no Channel");
  if (channel != nullptr) {
    request.target.channel = kube::text_at(from, {"channel"});
    if (!nsq::valid_name(request.target.channel))
      return bad("E_BAD_CHANNEL", "a Channel's name has 1 to 64 letters, digits, dots, dashes or underscores");
    if (nsq::ephemeral_name(request.target.channel))
      return std::unexpected(
          Refusal{409, "E_EPHEMERAL_UNMANAGED", "an ephemeral Channel comes and goes with its consumers: nobody manages it"});
  }
  for (const std::string_view key : wire::kNarrowingArguments)
    if (key != "channel" && member(from, {key}) != nullptr) return bad("E_BAD_ARGUMENT", wire::narrowing_refusal(key));
  if (auto read = read_policy(from, request); !read) return std::unexpected(std::move(read.error()));
  return request;
}

}  // namespace rq::manage
