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

const wire::TopicCounts* share_on(std::string_view broker, const wire::MergedTopic& topic) {
  const auto owner = std::ranges::find(topic.owners, broker);
  return owner == topic.owners.end() ? nullptr : topic.shares[static_cast<std::size_t>(owner - topic.owners.begin())];
}

Space space_on(std::string_view broker, std::span<const wire::MergedTopic> topics) {
  Space out;
  for (const wire::MergedTopic& topic : topics) {
    const wire::TopicCounts* share = share_on(broker, topic);
    if (share == nullptr) continue;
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

// The newest segment is sealed before it is removed, and its index file may be larger than the free space and the reserve.
Text room_for_index(const wire::TopicCounts& topic, const wire::Volume& volume) {
  constexpr std::uint64_t kMessageBytes = 96, kMessagesMax = 1 << 20, kUsualReserveBytes = 16 << 20;
  const std::uint64_t bytes = std::min(topic.message_count, kMessagesMax) * kMessageBytes;
  if (bytes <= kUsualReserveBytes || bytes - kUsualReserveBytes <= volume.available_bytes) return {};
  return say(", but its newest segment may first need up to {} free for an index file",
             "，但最新的段可能先需要最多 {} 的空闲空间来写索引文件", bytes_text(bytes));
}

// A log is removed from its start, so the Channel that is furthest behind keeps all of it from there on.
Text keeper_of(const wire::TopicCounts& topic, const wire::Health& health) {
  const wire::ChannelCounts* last = topic.furthest_behind();
  const std::uint64_t needed =
      last == nullptr ? topic.unrouted() : topic.last_durable_position - std::min(topic.last_durable_position, last->ack_cursor);
  if (last != nullptr && !last->dead_letters_refused.empty())
    return say("its Channel {} keeps that space until a `dead-letters redrive`, because its dead letters are refused",
               "其 Channel {} 的死信被拒绝，在执行 `dead-letters redrive` 之前会一直占住这些空间", last->name);
  const bool finished = needed == 0 || needed < topic.message_count / 2;
  if (finished && topic.declared && topic.declared->keep_finished_seconds > 0)
    return say(
        "it keeps finished messages for a rewind (keep_finished_seconds), which the Broker deletes when it is short of space",
        "它为回溯保留已完成的消息（keep_finished_seconds），Broker 会在空间不足时删除它们");
  if (finished)
    return say("{} of its messages are finished, and their space returns when they are older than the bootstrap window{}{}",
               "其消息已{}完成，超出引导窗口{}后空间即会释放{}", needed == 0 ? say("all", "全部") : say("most", "大部分"),
               health.bootstrap_retention_seconds ? say(" of {}", "（{}）", period(*health.bootstrap_retention_seconds)) : Text{},
               room_for_index(topic, health.volume));
  if (last == nullptr && !health.dead_letter_suffix.empty() && topic.name.ends_with(health.dead_letter_suffix))
    return say("it keeps {} until a `dead-letters redrive` or `purge`",
               "其中的 {}会保留到执行 `dead-letters redrive` 或 `purge` 为止", counted(needed, "dead letter", "条死信"));
  if (last == nullptr) return say("it keeps {} because it has no Channel", "它没有 Channel，因此保留着 {}", messages(needed));
  return say("its Channel {} keeps that space with {}{}", "其 Channel {} 的 {}占住了这些空间{}", last->name,
             counted(last->depth, "unfinished message", "条未完成消息"),
             last->depth == last->deferred_count ? say(", all of them deferred", "，且全部在延迟中")
             : last->client_count == 0           ? say(", and has no consumer", "，且没有消费者")
                                                 : Text{});
}

// Redriven copies stay behind a delayed message too, so this Topic need not be the largest to stop the rounds of redrives.
Text pin_on(std::string_view broker, std::span<const wire::MergedTopic> topics) {
  const wire::TopicCounts* pinned = nullptr;
  for (const wire::MergedTopic& topic : topics) {
    const wire::TopicCounts* share = share_on(broker, topic);
    const wire::ChannelCounts* last = share != nullptr ? share->furthest_behind() : nullptr;
    if (last == nullptr || last->depth == 0 || last->depth != last->deferred_count || last->dead_letters_pending > 0) continue;
    if (last->ack_gap < last->depth || share->message_count < last->ack_gap) continue;  // Little is finished, or it is compacted.
    if (pinned == nullptr || share->segment_bytes > pinned->segment_bytes) pinned = share;
  }
  if (pinned == nullptr) return {};
  return say(
      "; below feature level 3, the deferred messages of {0}/{1} keep up to {2} of later ones, so raise the level, or give up "
      "their delay with `dead-letters move {0} {1} ID` (`peek` lists the IDs)",
      "；低于功能级别 3 时，{0}/{1} 的延迟消息会占住其后最多 {2} 的消息，请提高级别，或用 `dead-letters move {0} {1} ID` "
      "放弃其延迟",
      pinned->name, pinned->furthest_behind()->name, bytes_text(pinned->segment_bytes));
}

Text users_of(const Space& space, const wire::Health& health) {
  const wire::Volume& volume = health.volume;
  Text out;
  if (space.bytes > 0)
    out = say("; the Topic {0} takes {1} of the {2} that all Topics take; {3}", "；所有 Topic 共占 {2}，其中 {0} 占 {1}；{3}",
              space.largest->name, bytes_text(space.largest->segment_bytes), bytes_text(space.bytes),
              keeper_of(*space.largest, health));
  if (volume.total_bytes > 0 && volume.min_free_bytes >= volume.total_bytes)
    return say("{}; the volume is smaller than storage.min_free_bytes ({})", "{}；存储卷小于 storage.min_free_bytes（{}）", out,
               bytes_text(volume.min_free_bytes));
  if (space.bytes >= used_of(volume) / 2) return out;
  return say("{}; other files and reserved blocks take {}", "{}；其他文件和保留块占 {}", out,
             bytes_text(used_of(volume) - space.bytes));
}

// If the writes are larger than what is free, the volume simply lacks bytes.
bool lacks_inodes_or_quota(const wire::Volume& volume) {
  return volume.starved && volume.awaited_bytes <= volume.available_bytes / 2;
}

}  // namespace

std::optional<Finding> Diagnoser::judge_disk(const BrokerReport& broker) const {
  if (broker.health == nullptr) return std::nullopt;
  const wire::Health& health = *broker.health;
  if (lacks_inodes_or_quota(health.volume))
    return about(broker, kCritical, "disk_pressure",
                 say("it refuses publishes because a write finds no space, although {} of {} are free; check the volume's inodes "
                     "(`df -i`) and quotas",
                     "有写入得不到空间，因此它拒绝发布，尽管仍剩余 {}（共 {}）；请检查存储卷的索引节点（`df -i`）和配额",
                     bytes_text(health.volume.available_bytes), bytes_text(health.volume.total_bytes)));
  const Space space = space_on(broker.name, topics_);
  if (!health.disk_pressure && !nearly_full(health.volume, space)) return std::nullopt;
  const Text state = health.disk_pressure ? say("it refuses publishes for lack of disk space", "它因磁盘空间不足而拒绝发布")
                                          : say("it will refuse publishes after another {}", "再写入 {} 后它将拒绝发布",
                                                bytes_text(room_on(health.volume)));
  Text way_out = health.disk_pressure ? pin_on(broker.name, topics_) : Text{};
  // Twice the bytes, since the reserve takes some back, and the next checkpoint may be larger.
  if (health.volume.awaited_bytes > 0)
    way_out =
        say("; its reserve is used up, so FINs and REQs wait until you free {} or enlarge the volume",
            "；其预留空间已用尽，FIN 和 REQ 会一直等待，直到释放 {} 或扩大存储卷", bytes_text(2 * health.volume.awaited_bytes));
  return about(broker, health.disk_pressure ? kCritical : kWarning, health.disk_pressure ? "disk_pressure" : "disk_filling",
               say("{} ({} of {} free){}{}", "{}（剩余 {}，共 {}）{}{}", state, bytes_text(health.volume.available_bytes),
                   bytes_text(health.volume.total_bytes), users_of(space, health), way_out),
               fmt::format("topics --sort disk --broker {}", broker.name));
}

// An eviction ends the disk pressure, so nothing else would show it.
std::optional<Finding> Diagnoser::judge_evictions(const BrokerReport& broker) const {
  if (broker.health == nullptr || !broker.health->evicted_at_ms) return std::nullopt;
  const std::uint64_t age = age_seconds(broker.name, broker.health->evicted_at_ms);
  if (age >= kLossSeconds) return std::nullopt;
  return about(broker, kCritical, "messages_evicted",
               say("it has evicted {} from its full disk since its start, the last {} ago; let the consumers catch up, or "
                   "enlarge the volume",
                   "启动以来它因磁盘已满清除了 {}，最近一次在 {}前；请让消费者赶上进度，或扩大存储卷",
                   messages(broker.health->evicted_messages), period(age)),
               fmt::format("topics --sort disk --broker {}", broker.name));
}

}  // namespace rq::diagnosis
