#include "core/broker/stats/metrics_backlog.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace rq::broker {
namespace {

constexpr std::uint64_t kNamedFromSeconds = 300;
constexpr std::uint64_t kNamedFromVolumeDivisor = 10;
constexpr std::uint64_t kNamedFromGapPercent = 10;

// The Channels with the largest values, largest first. Among equal ones, those offered first stay.
class WorstChannels {
 public:
  void offer(const queue::TopicStats& topic, const queue::ChannelStats& channel, std::uint64_t value) {
    const auto at = std::ranges::find_if(rows_, [value](const Row& row) { return row.value < value; });
    rows_.insert(at, Row{&topic, &channel, value});
    if (rows_.size() > kNamedChannelsMax) rows_.pop_back();
  }

  // Shows the value that they were ranked by, or another field.
  void put(MetricsText& out, const char* name, const char* help, std::uint64_t queue::ChannelStats::*field = nullptr) const {
    out.family(name, "gauge", help);
    for (const Row& row : rows_)
      out.sample(name,
                 fmt::format(R"(topic="{}",channel="{}")", metrics_label(row.topic->name), metrics_label(row.channel->name)),
                 std::to_string(field != nullptr ? row.channel->*field : row.value));
  }

  std::vector<NamedChannel> list() const {
    std::vector<NamedChannel> out;
    out.reserve(rows_.size());
    for (const Row& row : rows_) out.emplace_back(row.topic, row.channel);
    return out;
  }

 private:
  struct Row {
    const queue::TopicStats* topic;
    const queue::ChannelStats* channel;
    std::uint64_t value;
  };
  std::vector<Row> rows_;
};

}  // namespace

std::vector<NamedChannel> longest_waiting(const std::vector<queue::TopicStats>& topics) {
  WorstChannels oldest;
  for (const queue::TopicStats& topic : topics)
    for (const queue::ChannelStats& channel : topic.channels)
      if (channel.waiting_seconds >= kNamedFromSeconds) oldest.offer(topic, channel, channel.waiting_seconds);
  return oldest.list();
}

void put_backlog_metrics(MetricsText& out, const std::vector<queue::TopicStats>& topics, std::uint64_t volume_bytes) {
  std::uint64_t waiting_seconds = 0, blocked_count = 0, delayed_bytes = 0;
  WorstChannels blocked, largest, gaps;
  for (const queue::TopicStats& topic : topics) {
    delayed_bytes += topic.delayed_retained_bytes;
    for (const queue::ChannelStats& channel : topic.channels) {
      waiting_seconds = std::max(waiting_seconds, channel.waiting_seconds);
      if (channel.blocked_by_ack_window) {
        ++blocked_count;
        blocked.offer(topic, channel, 1);
      }
      if (channel.gap_percent >= kNamedFromGapPercent) gaps.offer(topic, channel, channel.gap_percent);
      if (channel.retained_bytes > volume_bytes / kNamedFromVolumeDivisor) largest.offer(topic, channel, channel.retained_bytes);
    }
  }
  out.gauge("rustqueue_oldest_waiting_age_seconds",
            "The longest time for which a waiting message of any Channel has been due, or 0. In-flight messages and delays do "
            "not count.",
            waiting_seconds);
  out.gauge("rustqueue_blocked_channels", "Channels that deliver no new messages until older ones are finished.", blocked_count);
  out.gauge("rustqueue_delayed_retained_bytes", "Size of the sealed segments that are kept only for delayed messages.",
            delayed_bytes);
  blocked.put(out, "rustqueue_channel_blocked", "1 while the Channel is blocked.");
  gaps.put(out, "rustqueue_channel_gap_percent",
           "How much of its limit on gaps the Channel uses or is expected to use, reported from 10 on.");
  largest.put(out, "rustqueue_channel_retained_bytes",
              "Size of the sealed segments from the Channel's oldest unfinished message on, reported from a tenth of the volume "
              "on. Channels of one Topic share segments, so do not add these up.");
  largest.put(out, "rustqueue_channel_delayed_retained_bytes",
              "Size of the sealed segments that the Channel needs only for delayed messages.",
              &queue::ChannelStats::delayed_retained_bytes);
}

}  // namespace rq::broker
