#include "core/broker/stats/statsd_lines.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/host_port.h"
#include "core/broker/node/latency_text.h"
#include "core/broker/stats/stats_view.h"
#include "core/config/values.h"
#include "core/nsq/names.h"

namespace rq::broker {

std::string statsd_prefix(const Config& config) {
  std::string host =
      join_host_port(config.node.broadcast_address, static_cast<std::uint16_t>(config.network.advertised_http_port));
  std::replace(host.begin(), host.end(), '.', '_');
  std::replace(host.begin(), host.end(), ':', '_');
  std::string prefix = config.metrics.statsd_prefix;
  for (std::size_t at = prefix.find("%s"); at != std::string::npos; at = prefix.find("%s", at + host.size()))
    prefix.replace(at, 2, host);
  if (!prefix.empty() && !prefix.ends_with('.')) prefix += '.';
  return prefix;
}

StatsdLines::StatsdLines(const Config& config)
    : settings_(config.metrics), prefix_(statsd_prefix(config)), quantiles_(parse_quantiles(settings_.latency_quantiles)) {}

void StatsdLines::start_from(std::vector<queue::TopicStats> topics) {
  begin(std::move(topics));
  while (rows_done_ < rows_) {
    add_row();
    text_.clear();
  }
}

void StatsdLines::begin(std::vector<queue::TopicStats> topics) {
  topics_ = std::move(topics);
  drop_provisional(topics_);
  if (settings_.statsd_exclude_ephemeral) {
    const auto ephemeral = [](const auto& each) { return nsq::ephemeral_name(each.name); };
    std::erase_if(topics_, ephemeral);
    for (queue::TopicStats& topic : topics_) std::erase_if(topic.channels, ephemeral);
  }
  before_ = std::exchange(latest_, {});
  topic_ = row_of_topic_ = rows_done_ = 0;
  rows_ = settings_.statsd_memory ? 1 : 0;
  for (const queue::TopicStats& topic : topics_) rows_ += 1 + topic.channels.size();
}

std::string StatsdLines::take_packet() {
  while (text_.size() < settings_.statsd_packet_bytes && rows_done_ < rows_) add_row();
  std::size_t end = text_.rfind('\n', settings_.statsd_packet_bytes - 1);
  if (end == std::string::npos) end = text_.find('\n');
  std::string packet = text_.substr(0, end + 1);
  text_.erase(0, packet.size());
  return packet;
}

// Pausing a Topic lowers the message count of its Channels for a while. The highest value is kept, so nothing counts twice.
StatsdLines::Counted StatsdLines::rise(const std::string& name, const Counted& now) {
  const auto found = before_.find(name);
  const Counted old = found == before_.end() || now.born < found->second.born ? Counted{} : found->second;
  const Counted high{now.born, std::max(old.messages, now.messages), std::max(old.bytes, now.bytes),
                     std::max(old.requeues, now.requeues), std::max(old.timeouts, now.timeouts)};
  latest_[name] = high;
  return {0, high.messages - old.messages, high.bytes - old.bytes, high.requeues - old.requeues, high.timeouts - old.timeouts};
}

void StatsdLines::add_row() {
  if (topic_ == topics_.size()) {
    add_memory();
  } else {
    const queue::TopicStats& topic = topics_[topic_];
    row_of_topic_ == 0 ? add_topic(topic) : add_channel(topic, topic.channels[row_of_topic_ - 1]);
    if (row_of_topic_++ == topic.channels.size()) {
      row_of_topic_ = 0;
      ++topic_;
    }
  }
  if (++rows_done_ < rows_) return;
  topics_ = std::vector<queue::TopicStats>();
  before_.clear();
}

void StatsdLines::add_topic(const queue::TopicStats& topic) {
  const std::string name = "topic." + topic.name;
  const Counted counted = rise(topic.name, {topic.published_count, topic.published_count, topic.published_bytes, 0, 0});
  add(name, "message_count", counted.messages, 'c');
  add(name, "message_bytes", counted.bytes, 'c');
  add(name, "depth", topic.unrouted_depth, 'g');
  add(name, "backend_depth", topic.unrouted_depth, 'g');
  if (!topic.channels.empty()) add_latency(name, topic.latency);
}

void StatsdLines::add_channel(const queue::TopicStats& topic, const queue::ChannelStats& channel) {
  const std::string name = "topic." + topic.name + ".channel." + channel.name;
  const Counted counted = rise(topic.name + ":" + channel.name, {channel.message_count, routed_count(topic, channel), 0,
                                                                 channel.requeue_count, channel.timeout_count});
  add(name, "message_count", counted.messages, 'c');
  add(name, "depth", waiting_depth(topic, channel), 'g');
  add(name, "backend_depth", waiting_depth(topic, channel), 'g');
  add(name, "in_flight_count", channel.in_flight_count, 'g');
  add(name, "deferred_count", channel.deferred_count - channel.held_deferred, 'g');
  add(name, "requeue_count", counted.requeues, 'c');
  add(name, "timeout_count", counted.timeouts, 'c');
  add(name, "clients", channel.consumers.size(), 'g');
  add_latency(name, channel.latency);
}

void StatsdLines::add_latency(const std::string& name, const queue::LatencyFigures& figures) {
  for (std::size_t i = 0; i < quantiles_.size(); ++i)
    add(name, fmt::format("e2e_processing_latency_{}", quantile_percent(quantiles_[i])), figures.value_ns(i), 'g');
}

// These are figures of the Go runtime. They are 0, as in /stats, and keep the series of a dashboard alive.
void StatsdLines::add_memory() {
  for (const std::string_view key : kMemoryKeys) key == "gc_total_runs" ? add("mem", "gc_runs", 0, 'c') : add("mem", key, 0, 'g');
}

void StatsdLines::add(std::string_view name, std::string_view figure, std::uint64_t value, char type) {
  fmt::format_to(std::back_inserter(text_), "{}{}.{}:{}|{}\n", prefix_, name, figure, value, type);
}

}  // namespace rq::broker
