#include "core/wire/topic_stats.h"

#include "core/wire/tables.h"

namespace rq::wire {
namespace {

std::uint64_t grown(std::uint64_t now, std::uint64_t before) { return now - std::min(now, before); }

// Thousandths a second.
std::uint64_t rate_of(std::uint64_t count, std::uint64_t ms) {
  return static_cast<std::uint64_t>(static_cast<double>(count) * 1e6 / static_cast<double>(ms));
}

std::int64_t change_of(std::uint64_t now, std::uint64_t before, std::uint64_t ms) {
  return now >= before ? static_cast<std::int64_t>(rate_of(now - before, ms))
                       : -static_cast<std::int64_t>(rate_of(before - now, ms));
}

std::optional<ChannelRates> rates_of(const ChannelCounts& now, const ChannelCounts& before, std::uint64_t ms,
                                     std::uint64_t finished_max) {
  const std::uint64_t finished = grown(now.ack_cursor + now.ack_gap, before.ack_cursor + before.ack_gap);
  // A Channel shows a FIN at once, but the Broker counts it only after its fsync.
  if (finished > 2 * finished_max) return std::nullopt;
  ChannelRates rates{rate_of(finished, ms), rate_of(grown(now.requeue_count, before.requeue_count), ms),
                     rate_of(grown(now.timeout_count, before.timeout_count), ms)};
  // Dead letters advance a Channel too, while its consumers may have done nothing but requeue since before the first reading.
  if (now.requeuing_seconds > ms / 1'000) rates.finished = 0;
  rates.depth = change_of(now.depth, before.depth, ms);
  rates.deferred = change_of(now.deferred_count, before.deferred_count, ms);
  if (now.fsync_wait_ms && before.fsync_wait_ms)
    rates.fsync_wait_percent = std::min(grown(*now.fsync_wait_ms, *before.fsync_wait_ms), ms) * 100 / ms;
  return rates;
}

// The row of that name; null without one. `at` goes along with names in order.
template <class Row>
const Row* follow(typename std::vector<Row>::const_iterator& at, const std::vector<Row>& rows, std::string_view name) {
  while (at != rows.end() && at->name < name) ++at;
  return at != rows.end() && at->name == name ? &*at : nullptr;
}

template <class Row>
void sort_rows(std::vector<Row>& rows) {
  if (!std::ranges::is_sorted(rows, {}, &Row::name)) std::ranges::stable_sort(rows, {}, &Row::name);
  rows.erase(std::unique(rows.begin(), rows.end(), [](const Row& a, const Row& b) { return a.name == b.name; }), rows.end());
}

}  // namespace

std::uint64_t TopicCounts::unrouted() const {
  // A paused Topic counts what it holds back from its Channels as unrouted.
  const bool routes = paused ? !channels.empty() : !std::ranges::all_of(channels, &ChannelCounts::ephemeral);
  return routes ? 0 : unrouted_depth;
}

std::expected<std::vector<TopicCounts>, std::string> read_topic_stats(ConstBuf json) {
  auto statistics = read_object<Statistics>(json);
  if (!statistics) return std::unexpected(statistics.error());
  sort_by_name(statistics->topics);
  return std::move(statistics->topics);
}

void sort_by_name(std::vector<TopicCounts>& topics) {
  for (TopicCounts& topic : topics) sort_rows(topic.channels);
  sort_rows(topics);
}

void set_rates(std::vector<TopicCounts>& now, const std::vector<TopicCounts>& before, std::uint64_t elapsed_ms,
               std::uint64_t finished) {
  if (elapsed_ms == 0) return;
  auto at = before.begin();
  for (TopicCounts& topic : now) {
    const TopicCounts* old = follow(at, before, topic.name);
    if (old == nullptr || topic.published_count < old->published_count) continue;  // It is new, or was created again.
    topic.publish_rate = rate_of(grown(topic.published_count, old->published_count), elapsed_ms);
    auto channel_at = old->channels.begin();
    for (ChannelCounts& channel : topic.channels) {
      const ChannelCounts* old_channel = follow(channel_at, old->channels, channel.name);
      if (old_channel != nullptr) channel.rates = rates_of(channel, *old_channel, elapsed_ms, finished);
    }
  }
}

const ChannelCounts* TopicCounts::furthest_behind() const {
  const ChannelCounts* last = nullptr;
  for (const ChannelCounts& channel : channels)
    if (!channel.ephemeral && channel.depth > 0 && (last == nullptr || channel.ack_cursor < last->ack_cursor)) last = &channel;
  return last;
}

}  // namespace rq::wire
