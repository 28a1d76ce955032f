#include "core/ctl/common/holding.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/ctl/common/json_text.h"
#include "core/wire/tail.h"

namespace rq::ctl {

std::uint64_t count_at(const kube::Json& from, std::string_view member) {
  const auto value = kube::number_at(from, {member});
  return value && *value > 0 ? static_cast<std::uint64_t>(*value) : 0;
}

Holding holding_of(const Command& command, std::string broker, const kube::Json& stats) {
  Holding out{.broker = std::move(broker),
              .tail = wire::tail_text(kube::text_at(stats, {"tail"}), kube::text_at(stats, {"start_id"})),
              .node_id = count_at(stats, "node_id")};
  const auto topics = wire::read_topic_stats(bytes_of(compact(stats)));
  if (!topics) return {.broker = out.broker, .failure = "invalid statistics: " + topics.error()};
  if (!wire::parse_tail(out.tail)) return {.broker = out.broker, .failure = "invalid statistics: no tail or start_id"};
  const auto topic = std::ranges::find(*topics, command.argument, &wire::TopicCounts::name);
  if (topic == topics->end()) return out;
  out.has_topic = true;
  out.topic_paused = topic->paused;
  out.policy_pending = topic->policy_pending;
  out.pause_pending = topic->pause_pending;
  out.policy = topic->policy;
  if (topic->history_shortens_at_ms || (topic->declared && topic->declared->keep_finished_seconds > 0))
    out.history = topic->message_count;
  out.history_released = topic->history_released_through_ms.has_value();
  out.has_limit = topic->declared && topic->declared->max_backlog_bytes > 0;
  if (command.channel.empty()) out.messages = topic->unrouted();
  out.declared = command.channel.empty() && topic->declared && topic->declared->exact();
  if (topic->declared && topic->declared->ttl_seconds)
    out.declared_policy = DeliveryPolicy::of_ttl(*topic->declared->ttl_seconds);
  if (topic->declared) out.home = topic->declared->home;
  for (const wire::ChannelCounts& channel : topic->channels) {
    if (!channel.ephemeral && !channel.provisional)
      out.durable_channels.push_back({channel.name, channel.pause_pending ? std::nullopt : std::optional(channel.paused)});
    if (!command.channel.empty() && channel.name != command.channel) continue;
    out.channels.push_back(channel.name);
    out.messages += channel.depth;
    out.consumers += channel.client_count;
    if (command.channel.empty()) continue;
    out.provisional = channel.provisional;
    out.declared = channel.declared;
    out.max_deliveries = channel.max_deliveries;
  }
  out.has_target = command.channel.empty() || !out.channels.empty();
  return out;
}

std::string target_text(const Command& command) {
  return command.channel.empty() ? "Topic " + command.argument : fmt::format("Channel {}/{}", command.argument, command.channel);
}

std::string missing_target_text(const Command& command, bool all_answered) {
  return fmt::format("no Broker{} has the {}", all_answered ? "" : " that answered", target_text(command));
}

}  // namespace rq::ctl
