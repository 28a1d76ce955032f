#include "sim/broker/declared_topics.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

namespace rq::sim {

bool limits_a_channel(const Swarm& swarm) {
  return swarm.declared != 0 &&
         (swarm.rate > 0 || swarm.max_running > 0 || (swarm.has_keys() && swarm.key_slots + swarm.key_rate > 0));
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
  if (stage.max_running == 0) return;
  for (const boost::json::value& topic : stats.at("topics").as_array()) {
    const std::string_view name = topic.at("topic_name").as_string();
    if (!name.starts_with("topic") || name.find_first_of(".#") != name.npos) continue;
    for (const boost::json::value& channel : topic.at("channels").as_array())
      if (const auto in_flight = channel.at("in_flight_count").to_number<std::int64_t>();
          channel.at("channel_name") == "channel0" && in_flight > stage.max_running)
        stage.fail(fmt::format("BR8: {} has {} jobs in flight with a max_running of {}", name, in_flight, stage.max_running));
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
