#include "sim/broker/declared_topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "core/declared/document.h"

namespace rq::sim {

bool limits_a_channel(const Swarm& swarm) {
  return swarm.declared != 0 && (swarm.rate > 0 || swarm.max_running > 0 || (swarm.has_keys() && swarm.key_slots > 0));
}

void declare_topics(Stage& stage, SimDisk& disk) {
  const Swarm& swarm = stage.swarm;
  if (swarm.declared == 0) return;
  declared::Entry entry{.name = "topic*",
                        .max_backlog_bytes = static_cast<std::uint64_t>(swarm.limit_bytes),
                        .overflow = swarm.drop_oldest != 0 ? declared::Overflow::drop_oldest : declared::Overflow::refuse,
                        .keep_finished_seconds = static_cast<std::uint64_t>(swarm.keep_s)};
  for (std::int64_t c = 0; c < swarm.channels; ++c) entry.channels.push_back({"channel" + std::to_string(c)});
  if (swarm.first_attempts > 0 && swarm.max_attempts > 0) entry.channels[0].max_deliveries = swarm.first_attempts - 1;
  entry.channels[0].rate = {static_cast<std::uint64_t>(swarm.rate)};
  entry.channels[0].max_running = static_cast<std::uint64_t>(swarm.max_running);
  if (swarm.has_keys()) entry.channels[0].max_running_per_key = static_cast<std::uint64_t>(swarm.key_slots);
  if (limits_a_channel(swarm)) entry.home = swarm.config().node.id;
  if (swarm.unread != 0) entry.channels.push_back({kUnreadChannel});
  std::vector<declared::Entry> entries;
  if (swarm.declared == 2) entries.push_back(entry);
  for (std::int64_t t = 0; t < swarm.topics; ++t) {
    entry.name = "topic" + std::to_string(t);
    if (swarm.declared == 1) entries.push_back(entry);
    if (swarm.drop_oldest != 0) stage.ledger.declare_drop_oldest(entry.name, entry.max_backlog_bytes);
    for (const declared::Channel& channel : entry.channels)
      stage.ledger.declare_channel(entry.name, channel.name, std::optional<std::uint16_t>(channel.max_deliveries));
  }
  disk.put(kTopicsFile, declared::file_text(declared::Declarations(std::move(entries))));
}

void check_size_limits(Stage& stage) {
  const Swarm& swarm = stage.swarm;
  const bool only_grows =
      swarm.declared != 0 && swarm.unread != 0 && swarm.policy_gap_ms == 0 && (swarm.declared == 1 || swarm.removals == 0);
  if (!only_grows || swarm.limit_bytes == 0 || swarm.drop_oldest != 0 || swarm.evicts != 0) return;
  for (std::int64_t t = 0; t < swarm.topics; ++t)
    if (const std::uint64_t bytes = stage.ledger.acknowledged_bytes("topic" + std::to_string(t));
        bytes > static_cast<std::uint64_t>(swarm.limit_bytes + swarm.body_bytes))
      stage.fail(fmt::format("BR8: topic{} has accepted {} bytes with a limit of {}", t, bytes, swarm.limit_bytes));
}

void check_max_running(Stage& stage, const boost::json::value& stats) {
  if (stage.swarm.declared == 0 || stage.swarm.max_running == 0) return;
  for (const boost::json::value& topic : stats.at("topics").as_array()) {
    const std::string_view name = topic.at("topic_name").as_string();
    if (!name.starts_with("topic") || name.find_first_of(".#") != name.npos) continue;
    for (const boost::json::value& channel : topic.at("channels").as_array())
      if (const auto in_flight = channel.at("in_flight_count").to_number<std::int64_t>();
          channel.at("channel_name") == "channel0" && in_flight > stage.swarm.max_running)
        stage.fail(
            fmt::format("BR8: {} has {} jobs in flight with a max_running of {}", name, in_flight, stage.swarm.max_running));
  }
}

std::int64_t owed_by_rewind(const Stage& stage, std::int64_t since_ms, const std::string& answer) {
  const Swarm& swarm = stage.swarm;
  const std::int64_t reached_ms = boost::json::parse(answer).at("reached_ms").to_number<std::int64_t>();
  std::int64_t from_ms = reached_ms + 1;  // The oldest message may share its millisecond with one that is gone.
  if (swarm.declared != 0 && swarm.pressure_ms == 0 && swarm.clock_step_ms == 0)
    from_ms = std::min(from_ms, std::max(since_ms, stage.now().wall.ms() + 1 - 1'000 * swarm.keep_s));
  return from_ms * kMillisecond;
}

}  // namespace rq::sim
