// The findings about a Broker's volume: that it is full or nearly so, and what takes the space.
#include <fmt/format.h>

#include <algorithm>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/words.h"

namespace rq::diagnosis {
namespace {

// What one Broker stores.
struct Space {
  std::uint64_t bytes = 0;
  const wire::TopicCounts* largest = nullptr;
};

Space space_on(std::string_view broker, std::span<const wire::MergedTopic> topics) {
  Space out;
  for (const wire::MergedTopic& topic : topics) {
    const auto owner = std::ranges::find(topic.owners, broker);
    if (owner == topic.owners.end()) continue;
    const wire::TopicCounts* share = topic.shares[static_cast<std::size_t>(owner - topic.owners.begin())];
    out.bytes += share->segment_bytes;
    if (out.largest == nullptr || share->segment_bytes > out.largest->segment_bytes) out.largest = share;
  }
  return out;
}

std::uint64_t used_of(const wire::Volume& volume) {
  return volume.total_bytes - std::min(volume.total_bytes, volume.available_bytes);
}

// Exact for any size of volume.
std::uint64_t percent_of(std::uint64_t bytes, std::uint64_t percent) {
  percent = std::min<std::uint64_t>(percent, 100);
  return bytes / 100 * percent + bytes % 100 * percent / 100;
}

// How much more it takes before the Broker refuses publishes.
std::uint64_t room_on(const wire::Volume& volume) {
  const std::uint64_t most = percent_of(volume.total_bytes, volume.high_watermark_percent);
  return std::min(most - std::min(most, used_of(volume)),
                  volume.available_bytes - std::min(volume.available_bytes, volume.min_free_bytes));
}

// The low watermark says nothing where min_free_bytes is the nearer limit, as on a small volume.
bool nearly_full(const wire::Volume& volume, const Space& space) {
  if (volume.total_bytes == 0) return false;
  return used_of(volume) >= percent_of(volume.total_bytes, volume.low_watermark_percent) ||
         room_on(volume) <= std::max(space.bytes / 8, volume.min_free_bytes / 10);
}

// A log is removed from its start, so the Channel that is furthest behind keeps all of it from there on.
std::string keeper_of(const wire::TopicCounts& topic, const wire::Health& health) {
  const wire::ChannelCounts* last = topic.furthest_behind();
  const std::uint64_t needed =
      last == nullptr ? topic.unrouted() : topic.last_durable_position - std::min(topic.last_durable_position, last->ack_cursor);
  const bool finished = needed == 0 || needed < topic.message_count / 2;
  if (finished && topic.declared && topic.declared->keep_finished_seconds > 0)
    return "it keeps finished messages for a rewind (keep_finished_seconds), which the Broker deletes when it is short of space";
  if (finished)
    return fmt::format("{} of its messages are finished, and their space returns when they are older than the bootstrap window{}",
                       needed == 0 ? "all" : "most",
                       health.bootstrap_retention_seconds ? " of " + age_text(*health.bootstrap_retention_seconds) : "");
  if (last == nullptr) return fmt::format("it keeps {} because it has no Channel", count_of(needed, "message"));
  return fmt::format("its Channel {} keeps that space with {}{}", last->name, count_of(last->depth, "unfinished message"),
                     last->depth == last->deferred_count      ? ", all of them deferred"
                     : last->client_count == std::uint64_t{0} ? ", and has no consumer"
                                                              : "");
}

std::string users_of(const Space& space, const wire::Health& health) {
  const wire::Volume& volume = health.volume;
  std::string out;
  if (space.bytes > 0)
    out = fmt::format("; the Topic {} takes {} of the {} that all Topics take; {}", space.largest->name,
                      bytes_text(space.largest->segment_bytes), bytes_text(space.bytes), keeper_of(*space.largest, health));
  if (volume.total_bytes > 0 && volume.min_free_bytes >= volume.total_bytes)
    return out + fmt::format("; the volume is smaller than storage.min_free_bytes ({})", bytes_text(volume.min_free_bytes));
  if (space.bytes < used_of(volume) / 2) out += fmt::format("; other files take {}", bytes_text(used_of(volume) - space.bytes));
  return out;
}

}  // namespace

std::optional<Finding> Diagnoser::judge_disk(const BrokerReport& broker) const {
  const wire::Health& health = *broker.health;
  const Space space = space_on(broker.name, topics_);
  if (!health.disk_pressure && !nearly_full(health.volume, space)) return std::nullopt;
  const std::string state = health.disk_pressure ? "it refuses publishes for lack of disk space"
                                                 : "it will refuse publishes after another " + bytes_text(room_on(health.volume));
  return Finding{.severity = health.disk_pressure ? "critical" : "warning",
                 .code = health.disk_pressure ? "disk_pressure" : "disk_filling",
                 .subject = std::string(broker.name),
                 .detail = fmt::format("{} ({} of {} free){}", state, bytes_text(health.volume.available_bytes),
                                       bytes_text(health.volume.total_bytes), users_of(space, health)),
                 .fix = command(fmt::format("topics --sort disk --broker {}", broker.name))};
}

}  // namespace rq::diagnosis
