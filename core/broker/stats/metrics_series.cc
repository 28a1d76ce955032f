#include "core/broker/stats/metrics_series.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>

namespace rq::broker {
namespace {

using Topic = queue::TopicStats;
using Channel = queue::ChannelStats;

constexpr std::uint64_t kTopicSeries = 6, kChannelSeries = 4, kOutcomeSeries = 4, kAgeSeries = 1;

struct TopicFamily {
  const char* name;
  const char* type;
  const char* help;
  std::string (*value)(const Topic&);
};
constexpr TopicFamily kTopicFamilies[] = {
    {"rustqueue_topic_messages", "gauge", "Messages stored in the Topic.",
     +[](const Topic& t) { return std::to_string(t.message_count); }},
    {"rustqueue_topic_last_durable_position", "gauge", "Position of the Topic's newest synced message.",
     +[](const Topic& t) { return std::to_string(t.last_durable_position); }},
    {"rustqueue_topic_publish_unsynced_messages", "gauge", "Messages of the Topic that are written but not synced.",
     +[](const Topic& t) { return std::to_string(t.unsynced_messages); }},
    {"rustqueue_topic_publish_unsynced_bytes", "gauge", "Size of the Topic's unsynced messages.",
     +[](const Topic& t) { return std::to_string(t.unsynced_bytes); }},
    {"rustqueue_topic_publish_sync_lag_seconds", "gauge", "Age of the Topic's oldest unsynced message.",
     +[](const Topic& t) { return seconds_text(t.sync_lag_ms * 1'000); }},
    {"rustqueue_topic_ttl_discarded_messages_total", "counter", "Messages that the Topic's TTL discarded.",
     +[](const Topic& t) { return std::to_string(t.ttl_discarded_messages); }},
};
static_assert(std::size(kTopicFamilies) == kTopicSeries);

struct ChannelFamily {
  const char* name;
  const char* help;
  std::uint64_t (*value)(const Channel&);
};
constexpr ChannelFamily kChannelFamilies[] = {
    {"rustqueue_channel_depth", "Unfinished messages of the Channel.", +[](const Channel& c) { return c.depth; }},
    {"rustqueue_channel_in_flight", "In-flight messages of the Channel.", +[](const Channel& c) { return c.in_flight_count; }},
    {"rustqueue_channel_deferred", "Deferred messages of the Channel.", +[](const Channel& c) { return c.deferred_count; }},
    {"rustqueue_channel_ack_gap", "Finished messages that are newer than the Channel's oldest unfinished message.",
     +[](const Channel& c) { return c.ack_gap; }},
    {"rustqueue_channel_finished_messages_total",
     "The Channel's finishes that became durable, over NSQ or HTTP. Emptied and expired messages do not count.",
     +[](const Channel& c) { return c.outcomes.finished; }},
    {"rustqueue_channel_requeued_messages_total", "The Channel's requeues that became durable, over NSQ or HTTP.",
     +[](const Channel& c) { return c.outcomes.requeued; }},
    {"rustqueue_channel_timed_out_messages_total",
     "The Channel's deliveries whose message timeout or lease expired, or whose consumer died or disconnected from a durable "
     "Channel.",
     +[](const Channel& c) { return c.outcomes.timed_out; }},
    {"rustqueue_channel_dead_letter_messages_total", "Messages moved from the Channel to its dead-letter Topic, for any cause.",
     +[](const Channel& c) { return c.outcomes.dead_letters; }},
};
static_assert(std::size(kChannelFamilies) == kChannelSeries + kOutcomeSeries);

std::string labels_of(const NamedChannel& named) {
  return fmt::format(R"(topic="{}",channel="{}")", metrics_label(named.first->name), metrics_label(named.second->name));
}

}  // namespace

// A Topic that does not fit takes its Channels with it.
DetailedSeries::DetailedSeries(MetricsText& out, const std::vector<Topic>& topics, std::uint64_t budget) {
  std::uint64_t wanted = 0, emitted = 0;
  for (const Topic& topic : topics) {
    wanted += kTopicSeries + (kChannelSeries + kOutcomeSeries + kAgeSeries) * topic.channels.size();
    if (budget - emitted < kTopicSeries) continue;
    emitted += kTopicSeries;
    topics_.push_back(&topic);
    for (const Channel& channel : topic.channels) {
      if (budget - emitted < kChannelSeries) break;
      emitted += kChannelSeries;
      channels_.emplace_back(&topic, &channel);
    }
  }
  counted_ = std::min<std::uint64_t>(channels_.size(), (budget - emitted) / kOutcomeSeries);
  emitted += counted_ * kOutcomeSeries;
  aged_ = channels_;
  aged_.resize(std::min<std::uint64_t>(channels_.size(), (budget - emitted) / kAgeSeries));
  emitted += aged_.size() * kAgeSeries;
  for (const NamedChannel& named : longest_waiting(topics))
    if (std::ranges::find(aged_, named) == aged_.end()) aged_.push_back(named);
  out.gauge("rustqueue_detailed_queue_metric_series", "Number of detailed series in this response.", emitted);
  out.gauge("rustqueue_detailed_queue_metric_series_omitted",
            "Number of detailed series left out, because of the limit or because they are disabled.", wanted - emitted);
  out.family("rustqueue_channel_oldest_waiting_age_seconds", "gauge",
             "The longest time for which a waiting message of the Channel has been due, reported from 5 minutes on. With "
             "detailed metrics, every Channel has it all the time.");
}

bool DetailedSeries::step(MetricsText& out) {
  if (next_aged_ < aged_.size()) {
    const NamedChannel& named = aged_[next_aged_++];
    out.sample("rustqueue_channel_oldest_waiting_age_seconds", labels_of(named), std::to_string(named.second->waiting_seconds));
    return true;
  }
  const bool of_topics = family_ < kTopicSeries;
  const bool of_outcomes = family_ >= kTopicSeries + kChannelSeries;
  const std::size_t rows = of_topics ? topics_.size() : of_outcomes ? counted_ : channels_.size();
  if (rows == 0 || family_ == kTopicSeries + std::size(kChannelFamilies)) return false;
  if (of_topics) {
    const TopicFamily& family = kTopicFamilies[family_];
    if (row_ == 0) out.family(family.name, family.type, family.help);
    const Topic& topic = *topics_[row_];
    out.sample(family.name, fmt::format("topic=\"{}\"", metrics_label(topic.name)), family.value(topic));
  } else {
    const ChannelFamily& family = kChannelFamilies[family_ - kTopicSeries];
    if (row_ == 0) out.family(family.name, of_outcomes ? "counter" : "gauge", family.help);
    out.sample(family.name, labels_of(channels_[row_]), std::to_string(family.value(*channels_[row_].second)));
  }
  if (++row_ == rows) {
    row_ = 0;
    ++family_;
  }
  return true;
}

}  // namespace rq::broker
