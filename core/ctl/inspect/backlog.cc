#include "core/ctl/inspect/backlog.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <span>
#include <utility>

#include "core/base/time.h"
#include "core/base/utc.h"
#include "core/ctl/common/json_text.h"
#include "core/wire/oldest_wait.h"

namespace rq::ctl {
namespace {

using kube::Json;

// The figures of one row of output.
struct Counts {
  std::uint64_t waiting = 0, in_flight = 0, deferred = 0, requeued = 0, timed_out = 0;
  bool paused = false;
  std::optional<std::uint64_t> oldest_ms{};  // of the unfinished messages
  wire::OldestWait wait{};
};

Counts counts_of(const wire::ChannelCounts& from) {
  return {from.waiting(),     from.in_flight_count, from.deferred_count,       from.requeue_count,
          from.timeout_count, from.paused,          from.oldest_unfinished_ms, wire::OldestWait(from)};
}

Counts counts_of(const wire::MergedChannel& from) {
  return {from.waiting,   from.in_flight, from.deferred,  from.requeued,
          from.timed_out, from.paused,    from.oldest_ms, wire::OldestWait(from)};
}

Counts counts_of(const wire::MergedTopic& from) {
  Counts out{from.waiting, from.in_flight, from.deferred, 0, 0, from.paused, from.oldest_ms, wire::OldestWait(from)};
  for (const wire::MergedChannel& channel : from.channels) {
    out.requeued += channel.requeued;
    out.timed_out += channel.timed_out;
  }
  return out;
}

// One Channel on one Broker. The messages that wait for a first Channel have a row with an empty name.
struct Share {
  std::string_view channel, broker;
  Counts counts;
  const wire::TopicCounts* topic;  // on that Broker; null in a sum
  std::optional<std::uint64_t> consumers{};
  std::uint64_t http_rows = 0;  // the part of `consumers` that stands for the receives of HTTP workers
};

// NSQ connections, and each HTTP worker once. `workers` is null if the Brokers did not list them.
std::uint64_t consumers_of(const Share& row, const wire::HttpWorkers* workers) {
  const std::uint64_t all = row.consumers.value_or(0);
  if (workers == nullptr) return all;
  return all - std::min(all, row.http_rows) +
         (row.topic == nullptr ? workers->size() : workers->count_on(std::string(row.broker)));
}

std::vector<Share> shares_of(const wire::MergedTopic& topic) {
  std::vector<Share> out;
  for (std::size_t i = 0; i < topic.owners.size(); ++i)
    if (const wire::TopicCounts& share = *topic.shares[i]; share.channels.empty() || share.unrouted() > 0)
      out.push_back(
          {{},
           topic.owners[i],
           {.waiting = share.unrouted(), .oldest_ms = share.oldest_unrouted_ms, .wait = wire::OldestWait::of_unrouted(share)},
           &share});
  for (const wire::MergedChannel& channel : topic.channels)
    for (std::size_t i = 0; i < channel.owners.size(); ++i) {
      const auto owner = static_cast<std::size_t>(std::ranges::find(topic.owners, channel.owners[i]) - topic.owners.begin());
      out.push_back({channel.name, channel.owners[i], counts_of(*channel.shares[i]), topic.shares[owner],
                     channel.shares[i]->client_count, channel.shares[i]->http_clients});
    }
  return out;
}

// The rows of each Channel come together, at the place of its first one. If there are several, their sum leads them.
std::vector<Share> with_sums(const std::vector<Share>& rows) {
  std::map<std::string_view, std::vector<Share>> by_channel;
  for (const Share& row : rows) by_channel[row.channel].push_back(row);
  std::vector<Share> out;
  for (const Share& row : rows) {
    const std::vector<Share> parts = std::exchange(by_channel[row.channel], {});
    Share sum{row.channel, "(all)", {}, nullptr};
    std::optional<std::uint64_t> connections;
    for (const Share& part : parts) {
      for (const auto count : {&Counts::waiting, &Counts::in_flight, &Counts::deferred, &Counts::requeued, &Counts::timed_out})
        sum.counts.*count += part.counts.*count;
      sum.counts.wait.add(part.counts.wait);
      // A worker connects to every owner, so a sum would count it several times.
      if (part.consumers)
        connections = std::max(*part.consumers - std::min(*part.consumers, part.http_rows), connections.value_or(0));
      sum.http_rows = std::max(sum.http_rows, part.http_rows);
    }
    if (connections) sum.consumers = *connections + sum.http_rows;
    if (parts.size() > 1) out.push_back(sum);
    out.insert(out.end(), parts.begin(), parts.end());
  }
  return out;
}

std::uint64_t rank_of(const Counts& counts, std::uint64_t stored, std::uint64_t bytes, SortBy by, std::int64_t now_ms) {
  switch (by) {
    case SortBy::waiting:
      return counts.waiting;
    case SortBy::in_flight:
      return counts.in_flight;
    case SortBy::deferred:
      return counts.deferred;
    case SortBy::stored:
      return stored;
    case SortBy::disk:
      return bytes;
    case SortBy::age:
      return UINT64_MAX - counts.wait.since_ms(now_ms).value_or(UINT64_MAX);
    case SortBy::name:
      break;
  }
  return 0;
}

std::string age_of(const Counts& counts, std::int64_t now_ms) {
  const std::optional<std::uint64_t> since_ms = counts.wait.since_ms(now_ms);
  if (!since_ms) return {};
  return Table::age(static_cast<std::uint64_t>(std::max<std::int64_t>(0, now_ms - static_cast<std::int64_t>(*since_ms))) / 1'000);
}

void put_counts(boost::json::object& out, const Counts& counts) {
  out["waiting"] = counts.waiting;
  out["in_flight"] = counts.in_flight;
  out["deferred"] = counts.deferred;
  out["requeued"] = counts.requeued;
  out["timed_out"] = counts.timed_out;
  out["paused"] = counts.paused;
  if (counts.oldest_ms) out["oldest_unfinished_at_ms"] = *counts.oldest_ms;
}

// The Brokers on which messages wait, the one with the most first.
std::string places_of(const wire::MergedTopic& topic, Format format) {
  std::map<std::string_view, std::uint64_t> by_broker;
  for (const Share& share : shares_of(topic))
    if (share.counts.waiting > 0) by_broker[share.broker] += share.counts.waiting;
  std::vector<std::pair<std::string_view, std::uint64_t>> places(by_broker.begin(), by_broker.end());
  std::ranges::stable_sort(places, std::greater(), &std::pair<std::string_view, std::uint64_t>::second);
  const std::size_t shown = format == Format::table ? std::min<std::size_t>(places.size(), 3) : places.size();
  std::string out;
  for (std::size_t i = 0; i < shown; ++i) out.append(i > 0 ? "," : "").append(places[i].first);
  return shown < places.size() ? out + fmt::format(" and {} more", places.size() - shown) : out;
}

std::string worst_channel_of(const wire::MergedTopic& topic, Format format) {
  std::uint64_t most = topic.unrouted;
  std::string worst = most > 0 ? "(no Channel)" : "";
  for (const wire::MergedChannel& channel : topic.channels) {
    if (channel.waiting <= std::exchange(most, std::max(most, channel.waiting))) continue;
    worst = channel.name;
    if (format == Format::table && !channel.limited_by.empty()) worst += fmt::format(" (limited by {})", channel.limited_by);
  }
  return worst;
}

std::string home_of(const wire::MergedTopic& topic) {
  return topic.declared && topic.declared->home > 0 ? std::to_string(topic.declared->home) : "";
}

// Takes the leading shares, which are those of this Channel.
boost::json::object channel_json(std::string_view name, const Counts& sum, std::span<const Share>& shares) {
  boost::json::array parts;
  for (; !shares.empty() && shares.front().channel == name; shares = shares.subspan(1)) {
    boost::json::object part;
    part["name"] = std::string(shares.front().broker);
    put_counts(part, shares.front().counts);
    part["topic_paused"] = shares.front().topic->paused;
    if (const DeliveryPolicy& policy = shares.front().topic->policy; policy.ttl_discard) part["ttl_seconds"] = policy.ttl_seconds;
    if (shares.front().consumers) part["consumers"] = *shares.front().consumers;
    parts.push_back(std::move(part));
  }
  boost::json::object out;
  out["name"] = name.empty() ? Json() : Json(std::string(name));
  put_counts(out, sum);
  out["brokers"] = std::move(parts);
  return out;
}

}  // namespace

bool Backlog::add(std::string_view broker, const Json& stats) {
  auto topics = wire::read_topic_stats(bytes_of(compact(stats)));
  if (!topics) return false;
  if (const std::string_view suffix = kube::text_at(stats, {"dead_letter_suffix"}); !suffix.empty()) dead_letter_suffix_ = suffix;
  collected_at_ms_ = std::max<std::int64_t>(collected_at_ms_, kube::number_at(stats, {"collected_at_ms"}).value_or(0));
  merged_.reset();
  stats_[std::string(broker)] = std::move(*topics);
  return true;
}

const std::vector<Backlog::Topic>& Backlog::merged() const {
  if (merged_) return *merged_;
  std::vector<wire::Part> parts;
  for (const auto& [broker, topics] : stats_) parts.push_back({broker, &topics});
  return merged_.emplace(wire::merge_by_topic(parts));
}

const Backlog::Topic* Backlog::find(std::string_view topic) const {
  const auto at = std::ranges::lower_bound(merged(), topic, {}, &Topic::name);
  return at == merged().end() || at->name != topic ? nullptr : &*at;
}

Backlog::Sums Backlog::sums() const {
  Sums out;
  for (const Topic& topic : merged()) {
    out.waiting += topic.waiting;
    out.in_flight += topic.in_flight;
    out.deferred += topic.deferred;
    out.channels += topic.channels.size();
    out.stored += topic.stored;
    out.segment_bytes += topic.segment_bytes;
  }
  return out;
}

std::vector<const Backlog::Topic*> Backlog::chosen(const Command& command) const {
  std::vector<const Topic*> out;
  for (const Topic& topic : merged()) {
    if (!command.argument.empty() && topic.name != command.argument) continue;
    if (!command.backlog_only || topic.waiting > 0) out.push_back(&topic);
  }
  std::ranges::stable_sort(out, std::greater(), [&](const Topic* topic) {
    return rank_of(counts_of(*topic), topic->stored, topic->segment_bytes, command.sort, collected_at_ms_);
  });
  return out;
}

// Scripts count columns, so only a table leaves out one that is empty.
bool Backlog::tells_ages(const Command& command) const {
  return command.format != Format::table ||
         std::ranges::any_of(merged(), [](const Topic& topic) { return topic.oldest_ms.has_value(); });
}

// Sums over other Brokers than before say nothing about what happened meanwhile.
std::string Backlog::change_of(const Topic& topic, const Earlier& earlier) const {
  const auto name_of = [](const auto& entry) { return std::string_view(entry.first); };
  if (earlier.backlog == nullptr || earlier.ago_ns <= 0 ||
      !std::ranges::equal(earlier.backlog->stats_, stats_, {}, name_of, name_of))
    return {};
  const Topic* before = earlier.backlog->find(topic.name);
  const std::uint64_t was = before == nullptr ? 0 : before->waiting, is = topic.waiting;
  const double seconds = static_cast<double>(earlier.ago_ns) / kSecond;
  const std::string rate = fmt::format("{:.0f}", static_cast<double>(std::max(was, is) - std::min(was, is)) / seconds);
  return (rate == "0" ? "" : is > was ? "+" : "-") + rate;
}

std::string Backlog::overview(const Command& command, std::int64_t now_ms, const Earlier& earlier) const {
  const bool ages = tells_ages(command), trends = command.every_ns > 0;
  std::vector<Table::Column> columns{{"TOPIC"}, {"WAITING", true}};
  if (trends) columns.push_back({"CHANGE/S", true});
  if (ages) columns.push_back({"OLDEST", true});
  columns.insert(columns.end(),
                 {{"IN FLIGHT", true}, {"DEFERRED", true}, {"STORED", true}, {"ON DISK", true, true}, {"MOST IN"}, {"BROKERS"}});
  // Plain output always has the same columns, and these two are empty in most clusters.
  const auto any_topic_has = [&](const auto& cell_of) {
    return command.format == Format::table &&
           std::ranges::any_of(merged(), [&](const Topic& topic) { return !cell_of(topic).empty(); });
  };
  const bool homes = any_topic_has(home_of);
  const bool ticks = any_topic_has([&](const Topic& topic) { return next_tick_of(topic, collected_at_ms_); });
  if (homes) columns.push_back({"HOME", true});
  if (ticks) columns.push_back({"NEXT TICK"});
  Table table(command.format, columns);
  std::size_t behind = 0;
  for (const Topic* entry : chosen(command)) {
    const Topic& topic = *entry;
    if (topic.waiting > 0) ++behind;
    std::vector<std::string> cells{std::string(topic.name) + (topic.paused && command.format == Format::table ? " (paused)" : ""),
                                   table.number(topic.waiting)};
    if (trends) cells.push_back(change_of(topic, earlier));
    if (ages) cells.push_back(age_of(counts_of(topic), now_ms));
    cells.insert(cells.end(),
                 {table.number(topic.in_flight), table.number(topic.deferred), table.number(topic.stored),
                  table.bytes(topic.segment_bytes), worst_channel_of(topic, command.format), places_of(topic, command.format)});
    if (homes) cells.push_back(home_of(topic));
    if (ticks) cells.push_back(next_tick_of(topic, collected_at_ms_));
    table.add(std::move(cells));
  }
  std::string out = table.text();
  if (command.format == Format::table)
    out += fmt::format("\n{} of {} Topics with messages waiting\n", grouped(behind), grouped(topics()));
  return out;
}

std::string Backlog::detail(const Command& command, std::int64_t now_ms) const {
  const bool ages = tells_ages(command);
  std::vector<Table::Column> columns{{"CHANNEL"}, {"BROKER"}, {"WAITING", true}};
  if (ages) columns.push_back({"OLDEST", true});
  columns.insert(columns.end(), {{"IN FLIGHT", true},
                                 {"DEFERRED", true},
                                 {"REQUEUED", true},
                                 {"TIMED OUT", true},
                                 {"CONSUMERS", true, true},
                                 {"PAUSED"},
                                 {"TTL", false, true}});
  Table table(command.format, columns);
  std::vector<Share> rows;
  for (const Topic* topic : chosen(command))
    for (const Share& share : shares_of(*topic))
      if (!command.backlog_only || share.counts.waiting > 0) rows.push_back(share);
  std::ranges::stable_sort(rows, std::greater(), [&](const Share& row) {
    return rank_of(row.counts, row.topic->message_count, row.topic->segment_bytes, command.sort, collected_at_ms_);
  });
  if (command.format == Format::table) rows = with_sums(rows);
  for (const Share& row : rows) {
    const auto& [channel, broker, counts, topic, consumers, http_rows] = row;
    std::vector<std::string> cells{channel.empty() ? "(no Channel)" : std::string(channel), std::string(broker),
                                   table.number(counts.waiting)};
    if (ages) cells.push_back(age_of(counts, now_ms));
    cells.insert(cells.end(), {table.number(counts.in_flight), table.number(counts.deferred), table.number(counts.requeued),
                               table.number(counts.timed_out),
                               consumers ? table.number(consumers_of(row, http_workers_.find(command.argument, channel))) : "",
                               topic == nullptr ? ""
                               : counts.paused  ? "true"
                               : topic->paused  ? "topic"
                                                : "false",
                               topic != nullptr && topic->policy.ttl_discard
                                   ? duration_text(static_cast<std::int64_t>(topic->policy.ttl_seconds) * kSecond)
                                   : ""});
    table.add(std::move(cells));
  }
  // Plain output has one kind of row, on which scripts rely.
  const Topic* named = find(command.argument);
  return table.text() +
         (command.format == Format::table && named != nullptr && named->declared ? declared_table(*named, collected_at_ms_) : "");
}

std::string Backlog::json(const Command& command) const {
  boost::json::array topics;
  for (const Topic* entry : chosen(command)) {
    const Topic& topic = *entry;
    boost::json::object out;
    out["name"] = std::string(topic.name);
    out["stored"] = topic.stored;
    out["disk_bytes"] = topic.segment_bytes;
    if (topic.policy.ttl_discard) out["ttl_seconds"] = topic.policy.ttl_seconds;
    if (topic.declared) out["declared"] = declared_json(topic);
    put_counts(out, counts_of(topic));
    const std::vector<Share> all = shares_of(topic);
    std::span<const Share> shares = all;
    boost::json::array channels;
    if (!all.empty() && all.front().channel.empty()) channels.push_back(channel_json({}, {.waiting = topic.unrouted}, shares));
    for (const wire::MergedChannel& channel : topic.channels) {
      boost::json::object row = channel_json(channel.name, counts_of(channel), shares);
      if (const wire::HttpWorkers* workers = http_workers_.find(topic.name, channel.name)) row["http_workers"] = workers->size();
      if (channel.job_times.known()) {
        row["job_ms"] = *channel.job_times.usual_ms();
        row["longest_job_ms"] = *channel.job_times.longest_ms();
      }
      if (channel.declared) row["declared"] = true;
      if (channel.max_deliveries) row["max_deliveries"] = *channel.max_deliveries;
      if (!channel.rate.empty()) row["rate"] = std::string(channel.rate);
      if (channel.max_running > 0) row["max_running"] = channel.max_running;
      if (channel.max_running_per_key > 0) {
        row["max_running_per_key"] = channel.max_running_per_key;
        row["blocked_keys"] = channel.blocked_keys;
      }
      if (!channel.rate_per_key.empty()) row["rate_per_key"] = std::string(channel.rate_per_key);
      if (channel.limits_keys()) row["waiting_for_key"] = channel.waiting_for_key;
      if (!channel.limited_by.empty()) row["limited_by"] = std::string(channel.limited_by);
      channels.push_back(std::move(row));
    }
    out["channels"] = std::move(channels);
    topics.push_back(std::move(out));
  }
  boost::json::object out;
  out["topics"] = std::move(topics);
  out["missing_brokers"] = boost::json::array(missing_.begin(), missing_.end());
  return pretty(out);
}

std::string Backlog::text(const Command& command, std::int64_t now_ms, const Earlier& earlier) const {
  const bool of_letters = command.action == Action::letters_overview;
  if (command.format == Format::json && !of_letters) return json(command);
  std::string out = of_letters                 ? letters(command, now_ms)
                    : command.argument.empty() ? overview(command, now_ms, earlier)
                                               : detail(command, now_ms);
  if (command.format == Format::table && !missing_.empty()) {
    out += "At least: without ";
    for (const std::string& broker : missing_) out.append(&broker == missing_.data() ? "" : ", ").append(broker);
    out += '\n';
  }
  return out;
}

}  // namespace rq::ctl
