#include "core/admin/changes.h"

#include <fmt/format.h>

#include "core/http/query.h"

namespace rq::admin {

std::string target_of(std::string_view path, Parameters parameters) {
  std::string out(path);
  for (const auto& [name, value] : parameters) {
    if (value.empty()) continue;
    out.append(out.size() == path.size() ? "?" : "&").append(name).append("=");
    out += http::percent_encode(value);
  }
  return out;
}

std::string change_target(Change change, std::string_view topic, std::string_view channel, std::string_view tail) {
  constexpr std::string_view kVerbs[] = {"create", "pause", "unpause", "empty", "delete"};
  return target_of(fmt::format("/{}/{}", channel.empty() ? "topic" : "channel", kVerbs[static_cast<std::size_t>(change)]),
                   {{"topic", topic}, {"channel", channel}, {"tail", tail}});
}

std::string policy_target(std::string_view topic, const DeliveryPolicy& policy) {
  return target_of("/v1/topics/policy", {{"topic", topic}, {"create", "true"}}) + "&" + policy.query();
}

std::string hand_over_target(std::string_view topic, std::string_view channel, std::string_view tail) {
  return target_of("/channel/delete", {{"topic", topic}, {"channel", channel}, {"if_tail", tail}});
}

std::string rewind_target(std::string_view topic, std::string_view channel, const RewindTo& to) {
  return target_of("/v1/channels/rewind", {{"topic", topic},
                                           {"channel", channel},
                                           {"since_ms", std::to_string(to.since_ms)},
                                           {"create", to.create ? "true" : ""},
                                           {"dry_run", to.dry_run ? "true" : ""}});
}

std::string managed_target(bool of_channel, std::string_view action) {
  return fmt::format("/v1/manage/{}/{}", of_channel ? "channels" : "topics", action);
}

std::string redrive_target(const Letters& letters, std::uint64_t limit) {
  const auto& [topic, channel, via, tail] = letters;
  return target_of("/v1/dead-letters/redrive",
                   {{"topic", topic}, {"channel", channel}, {"via", via}, {"tail", tail}, {"limit", std::to_string(limit)}});
}

std::string redrive_ids_target(const Letters& letters, std::string_view ids) {
  return target_of("/v1/dead-letters/redrive-ids",
                   {{"topic", letters.topic}, {"channel", letters.channel}, {"via", letters.via}, {"id", ids}});
}

std::string purge_ids_target(const Letters& letters, std::string_view ids) {
  return target_of("/v1/dead-letters/purge-ids",
                   {{"topic", letters.topic}, {"channel", letters.channel}, {"via", letters.via}, {"id", ids}});
}

std::string cancel_target(std::string_view topic, std::string_view channel, std::string_view ids) {
  return target_of("/topic/cancel", {{"topic", topic}, {"channel", channel}, {"id", ids}});
}

std::string purge_target(const Letters& letters) {
  const auto& [topic, channel, via, tail] = letters;
  return target_of("/v1/dead-letters/purge", {{"topic", topic}, {"channel", channel}, {"via", via}, {"tail", tail}});
}

std::string key_retry_target(std::string_view topic, std::string_view channel, std::string_view id) {
  return target_of("/v1/blocked-keys/retry", {{"topic", topic}, {"channel", channel}, {"id", id}});
}

std::string move_target(std::string_view topic, std::string_view channel, std::string_view id) {
  return target_of("/v1/dead-letters/move", {{"topic", topic}, {"channel", channel}, {"id", id}});
}

}  // namespace rq::admin
