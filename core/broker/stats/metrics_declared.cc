#include "core/broker/stats/metrics_declared.h"

#include <fmt/format.h>

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/rate.h"

namespace rq::broker {
namespace {

void put_channel_limits(MetricsText& out, const std::vector<queue::TopicStats>& topics) {
  struct Row {
    const std::string* topic;
    const queue::ChannelStats* channel;
    std::string labels() const {
      return fmt::format(R"(topic="{}",channel="{}")", metrics_label(*topic), metrics_label(channel->name));
    }
  };
  std::vector<Row> rows;
  for (const queue::TopicStats& topic : topics)
    for (const queue::ChannelStats& channel : topic.channels)
      if (!channel.rate.empty() || channel.max_running > 0 || channel.max_running_per_key > 0 || !channel.rate_per_key.empty())
        rows.push_back({&topic.name, &channel});
  std::ranges::stable_sort(
      rows, {}, [](const Row& row) { return std::pair(row.channel->blocked_keys == 0, row.channel->limited_by.empty()); });
  if (rows.size() > kLimitSeriesChannelsMax) rows.erase(rows.begin() + kLimitSeriesChannelsMax, rows.end());

  out.family("rustqueue_channel_limited", "gauge", "1 while jobs wait behind a limit of `channel` in `topic`, and otherwise 0.");
  for (const Row& row : rows) out.sample("rustqueue_channel_limited", row.labels(), row.channel->limited_by.empty() ? "0" : "1");
  out.family("rustqueue_channel_max_deliveries_per_hour", "gauge", "The Channel's `rate`.");
  for (const Row& row : rows)
    if (const std::optional<Rate> rate = parse_rate(row.channel->rate))
      out.sample("rustqueue_channel_max_deliveries_per_hour", row.labels(),
                 std::to_string(rate->runs * static_cast<std::uint64_t>(3'600 * kSecond / rate->per_ns)));
  out.family("rustqueue_channel_max_running", "gauge", "The Channel's `max_running`.");
  for (const Row& row : rows)
    if (row.channel->max_running > 0)
      out.sample("rustqueue_channel_max_running", row.labels(), std::to_string(row.channel->max_running));
  out.family("rustqueue_channel_waiting_for_key", "gauge",
             "Jobs that wait for their key, if the Channel has a `max_running_per_key` or a `rate_per_key`.");
  for (const Row& row : rows)
    if (row.channel->max_running_per_key > 0 || !row.channel->rate_per_key.empty())
      out.sample("rustqueue_channel_waiting_for_key", row.labels(), std::to_string(row.channel->waiting_for_key));
  out.family("rustqueue_channel_blocked_keys", "gauge",
             "Keys whose job holds up the others under `max_running_per_key`, after three attempts or with a long delay.");
  for (const Row& row : rows)
    if (row.channel->max_running_per_key > 0)
      out.sample("rustqueue_channel_blocked_keys", row.labels(), std::to_string(row.channel->blocked_keys));
}

}  // namespace

void put_declared_metrics(MetricsText& out, const std::vector<queue::TopicStats>& topics, bool file_invalid, bool file_doubtful) {
  out.gauge("rustqueue_topics_file_invalid", "1 while the topics file is ignored because it is invalid.", file_invalid ? 1 : 0);
  out.gauge("rustqueue_topics_file_doubtful", "1 while the topics file is missing in a Pod, or causes a warning.",
            file_doubtful ? 1 : 0);
  const auto shortened =
      std::ranges::count_if(topics, [](const queue::TopicStats& each) { return each.history_shortens_at_ms.has_value(); });
  out.gauge("rustqueue_history_shortened_topics", "Topics whose replay window gets shorter within an hour.",
            static_cast<std::uint64_t>(shortened));
  struct Limited {
    const std::string* topic;
    const wire::DeclaredFigures* figures;
  };
  std::vector<Limited> limited;
  for (const queue::TopicStats& topic : topics)
    if (topic.declared && topic.declared->max_backlog_bytes > 0) limited.push_back({&topic.name, &*topic.declared});
  std::ranges::stable_sort(limited, std::ranges::greater{}, [](const Limited& each) {
    return each.figures->backlog_bytes / (each.figures->max_backlog_bytes / 1'000 + 1);
  });
  limited.resize(std::min(limited.size(), kLimitSeriesTopicsMax));
  const auto put = [&](const char* name, const char* type, const char* help, std::uint64_t wire::DeclaredFigures::* figure) {
    out.family(name, type, help);
    for (const Limited& each : limited)
      out.sample(name, "topic=\"" + metrics_label(*each.topic) + "\"", std::to_string(each.figures->*figure));
  };
  put("rustqueue_topic_limit_bytes", "gauge", "The size limit of `topic`.", &wire::DeclaredFigures::max_backlog_bytes);
  put("rustqueue_topic_limit_used_bytes", "gauge", "Bytes that count against the Topic's size limit.",
      &wire::DeclaredFigures::backlog_bytes);
  put("rustqueue_topic_limit_refused_total", "counter", "Publishes that the Topic's size limit has refused.",
      &wire::DeclaredFigures::refused_publishes);
  put("rustqueue_topic_limit_dropped_messages_total", "counter", "Unfinished messages that `drop_oldest` has deleted.",
      &wire::DeclaredFigures::dropped_messages);
  put_channel_limits(out, topics);
}

void put_unique_metrics(MetricsText& out, const queue::EngineMetrics& engine) {
  out.gauge("rustqueue_unique_bytes", "Memory for unique IDs and request IDs, out of `limits.node_unique_bytes`.",
            engine.unique_bytes);
  out.counter("rustqueue_unique_ids_refused_total", "Publishes that were refused because that memory was used up.",
              engine.unique_ids_refused);
  out.counter("rustqueue_duplicate_messages_total", "Messages that were not stored because their unique ID was taken.",
              engine.duplicate_messages);
  out.counter("rustqueue_replaced_messages_total", "Jobs that a publish with `replace` has cancelled.", engine.replaced_messages);
  out.counter("rustqueue_repeated_requests_total", "Retries of a stored publish that were recognised by their request ID.",
              engine.repeated_requests);
  out.counter("rustqueue_unrecorded_requests_total",
              "Publishes whose request ID was not recorded, because half of that memory was in use.", engine.unrecorded_requests);
}

void put_schedule_metrics(MetricsText& out, const ScheduleFigures& figures) {
  out.gauge("rustqueue_schedule_topics", "Scheduled Topics whose home is this Broker.", figures.topics);
  out.counter("rustqueue_schedule_ticks_total", "Ticks that this Broker has stored. They also count as published messages.",
              figures.ticks);
  out.counter("rustqueue_schedule_skips_total", "Times that a schedule has left out one or more ticks, as after an outage.",
              figures.skips);
  out.gauge("rustqueue_schedule_overdue_seconds", "How long the oldest tick that is not stored has been due, or 0.",
            figures.overdue_seconds);
}

}  // namespace rq::broker
