#include "core/queue/topic/delay_limit.h"

#include <algorithm>
#include <bit>
#include <set>
#include <utility>

#include "core/queue/channel/deferred_scan.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {
// Beside a large holder, small Topics together get this part of the budget for further delays. That pauses neither a Topic that
// has accepted all it may, nor themselves if the large holder grows to the whole budget.
constexpr std::uint64_t kSmallTopicsParts = 32;
constexpr std::int64_t kShortDelayMsMax = 3'600'000;

// A Topic whose gaps are far from any limit has next to no sample.
std::int64_t sample_weight(const GapBudget& budget) {
  return static_cast<std::int64_t>(std::bit_floor(std::clamp<std::uint64_t>(budget.bytes_max >> 22, 1, 64)));
}

std::uint64_t blocks_of(std::uint64_t positions) {
  return (positions + DeferredScan::kBlockPositions - 1) / DeferredScan::kBlockPositions;
}

std::uint64_t ranges_behind_delays(const GapLoad& load) {
  return load.ranges - std::min(load.ranges, load.returned + load.in_flight);
}
}  // namespace

DelayLimit::DelayLimit(Shared& shared, const Topic& topic)
    : shared_(shared), topic_(topic), order_(sample_weight(shared.gap_budget)) {}

DelayLimit::~DelayLimit() {
  if (listed_) std::erase(shared_.large_forecasts, this);
}

bool DelayLimit::has_long_delays() const {
  const declared::Entry* entry = topic_.declared.entry();
  return met_long_delay_ || (entry != nullptr && entry->max_defer_seconds > 0);
}

bool DelayLimit::applies() const { return topic_.disk() != nullptr && has_long_delays(); }

void DelayLimit::on_published(storage::Range positions, WallTime due, Now now) {
  if (applies()) order_.add(published_, positions, due, now.wall);
}

void DelayLimit::on_read(Position position, WallTime due, Now now) {
  met_long_delay_ = met_long_delay_ || due.ms() - now.wall.ms() > kShortDelayMsMax;
  if (applies()) order_.add(read_, {position, position}, due, now.wall);
}

void DelayLimit::forget_all() {
  order_.forget(~Position{0}, {});
  published_ = read_ = {};
}

bool DelayLimit::admit_gaps(std::uint64_t gaps, Now now) {
  if (gaps == 0) return true;
  const auto outgrows_volume = [](const auto& each) { return each.second->channel().gaps_outgrow_volume(); };
  if (admissions_left_ < gaps || now.mono >= look_at_) look(now);
  if (percent_ >= kCancelsRefusedFromPercent || std::ranges::any_of(topic_.lanes(), outgrows_volume)) return false;
  admissions_left_ -= std::min(admissions_left_, gaps);
  return true;
}

bool DelayLimit::admit(std::int64_t delay_ms, Now now) {
  met_long_delay_ = met_long_delay_ || delay_ms > kShortDelayMsMax;
  if (!applies()) return true;
  if (admissions_left_ == 0 || now.mono >= look_at_) look(now);
  if (percent_ < kRefusedFromPercent) {
    --admissions_left_;
    return true;
  }
  ++shared_.metrics.delays_refused;
  if (now.mono >= warn_at_) {
    warn_at_ = now.mono + 60 * kSecond;
    shared_.host.log.log(io::Level::warn, "delays_refused", "topic=" + topic_.name());
  }
  return false;
}

// The publishes between two looks take at most a thousandth of the node's budget.
void DelayLimit::look(Now now) {
  constexpr std::uint64_t kDelayBytes = GapLimit::kRangeBytes + GapLimit::kDeferredRunBytes;
  shared_.forecast_made = true;
  GapUse node = shared_.gap_budget.use();
  const std::size_t channels = forecast_peak(node, now).size();
  const DelayLimit* largest = nullptr;
  for (const DelayLimit* other : shared_.large_forecasts)
    if (other != this && other->peak_at_ > now.wall && (largest == nullptr || other->peak_bytes_ > largest->peak_bytes_))
      largest = other;
  const std::set<WallTime> times{now.wall, peak_at_, largest != nullptr ? largest->peak_at_ : now.wall};
  percent_ = 0;
  for (const WallTime at : times) percent_ = std::max(percent_, percent_at(at, now));
  admissions_left_ = std::clamp<std::uint64_t>(node.bytes_max / 1'000 / kDelayBytes / (channels + 1), 1, 1'000);
  look_at_ = now.mono + kSecond;
}

std::uint64_t DelayLimit::percent_at(WallTime at, Now now) const {
  GapUse node = shared_.gap_budget.use();
  const Loads loads = forecast(at, node, now);
  const std::uint64_t allowance = node.bytes_max / kSmallTopicsParts;
  std::uint64_t of_small_topics = peak_bytes_;
  for (const DelayLimit* other : shared_.large_forecasts) {
    if (!listed_) break;  // Within a free share, the others do not matter.
    if (other == this || !other->topic_.live()) continue;
    other->forecast(at, node, now);
    if (other->peak_bytes_ <= 2 * allowance)
      of_small_topics += other->peak_bytes_;  // One that has used it up lies just above it.
  }
  if (of_small_topics >= allowance) node.largest_bytes = 0;  // It is judged like the largest holder.
  std::uint64_t highest = 0;
  for (const auto& [name, load] : loads) highest = std::max(highest, percent_used(load, node));
  return highest;
}

DelayLimit::Loads DelayLimit::forecast_peak(GapUse& node, Now now) {
  if (topic_.disk() != nullptr) order_.forget(topic_.retention.backlog_from() - 1, now.wall);
  peak_at_ = order_.peak(now.wall);
  Loads loads = forecast(peak_at_, node, now);
  peak_bytes_ = 0;
  for (const auto& [name, load] : loads) peak_bytes_ += GapLimit::memory_bytes(load);
  const bool large = applies() && peak_bytes_ > node.bytes_max / GapLimit::kFreeShareParts;
  if (large && !listed_) shared_.large_forecasts.push_back(this);
  if (!large && listed_) std::erase(shared_.large_forecasts, this);
  listed_ = large;
  return loads;
}

DelayLimit::Loads DelayLimit::forecast(WallTime at, GapUse& node, Now now) const {
  Loads loads;
  const auto add = [&](std::string_view name, Position floor, Position reached, const GapLoad& present, const GapLoad& known) {
    GapLoad& load = loads[name] = at_time(at, floor, with_delays_behind(reached, known, now), now);
    load.highest = topic_.log()->written();
    node.replace(GapLimit::memory_bytes(present), GapLimit::memory_bytes(load));
  };
  const auto add_future = [&](std::string_view name, Position start) { add(name, start, start, {}, {}); };
  for (const auto& [name, lane] : topic_.lanes()) {
    if (lane->in_memory()) continue;
    const Channel& channel = lane->channel();
    add(name, channel.ack_floor(), channel.furthest(), channel.gap_load(), with_unmet_delays(*lane, now));
  }
  for (const auto& [name, entry] : topic_.provisional.entries()) add_future(name, topic_.retention.view_floor(entry.start));
  if (loads.empty()) add_future({}, topic_.routed_through());
  return loads;
}

// After a start or a cancel, a Channel has finished ranges ahead of its cursor, and has yet to meet the messages between them.
GapLoad DelayLimit::with_unmet_delays(const ChannelLane& lane, Now now) const {
  const Channel& channel = lane.channel();
  GapLoad load = channel.gap_load();
  const Position met = channel.cursor() - 1, furthest = channel.furthest();
  if (met == furthest) return load;
  const auto delayed_after = [&](Position after) {
    return topic_.deferred.count_after(after, lane.finished_early, now).messages;
  };
  const std::uint64_t unfinished = channel.unmet(*topic_.log());
  const std::uint64_t from_cursor = delayed_after(met);
  const std::uint64_t delayed = std::min(unfinished, from_cursor - std::min(from_cursor, delayed_after(furthest)));
  load.ranges += std::min(delayed, unfinished - delayed);
  const std::uint64_t unbroken = delayed / shared_.channel_settings.deferred_run;
  load.deferred_runs = std::clamp(ranges_behind_delays(load), load.deferred_runs + unbroken,
                                  load.deferred_runs + std::max(unbroken, blocks_of(furthest - met)));
  return load;
}

GapLoad DelayLimit::with_delays_behind(Position reached, GapLoad load, Now now) const {
  if (reached >= topic_.log()->written()) return load;
  const std::uint64_t ahead = topic_.log()->written() - reached;
  const std::uint64_t delayed = std::min(ahead, topic_.deferred.count_after(reached, now).messages);
  const std::uint64_t gaps = std::min(delayed, ahead - delayed);  // Only a message that is due divides two gaps.
  load.ranges += gaps;
  load.deferred_runs += std::max(std::min(gaps, blocks_of(ahead)), delayed / shared_.channel_settings.deferred_run);
  return load;
}

GapLoad DelayLimit::at_time(WallTime at, Position floor, GapLoad load, Now now) const {
  const std::uint64_t today = order_.gaps_at(now.wall, floor), then = order_.gaps_at(at, floor);
  if (then < today && then < load.ranges) {
    const std::uint64_t closed = std::min(load.ranges, today) - then;
    load.deferred_runs -= std::min(closed, load.deferred_runs * closed / load.ranges);
    load.ranges -= closed;
  } else if (then > load.ranges) {  // also today, while the messages between the delayed ones are in flight
    const DeferredTally::Count delayed = topic_.deferred.count_after(floor, now);
    const std::uint64_t uncounted = delayed.uncounted ? delayed.uncounted->last - floor : 0;
    const std::uint64_t span = topic_.log()->written() - std::min(topic_.log()->written(), floor);
    const std::uint64_t runs_max = std::max(load.deferred_runs, blocks_of(span) + span / shared_.channel_settings.deferred_run);
    load.deferred_runs += std::min({then - load.ranges, blocks_of(delayed.messages + uncounted), runs_max - load.deferred_runs});
    load.ranges = then;
  }
  return load;
}

std::uint64_t DelayLimit::percent_used(const GapLoad& load, const GapUse& node) const {
  return GapLimit::percent_used(load, shared_.channel_settings.checkpoint_bytes, node);
}

void DelayLimit::add_stats(TopicStats& stats, Now now) {
  GapUse node = shared_.gap_budget.use();
  const Loads loads = forecast_peak(node, now);
  for (ChannelStats& row : stats.channels) {
    const auto found = loads.find(row.name);
    if (found == loads.end()) continue;
    const auto lane = topic_.lanes().find(row.name);
    row.gap_percent =
        lane != topic_.lanes().end() && lane->second->channel().gaps_outgrow_volume() ? 100 : percent_used(found->second, node);
    if (row.gap_percent == 0) continue;
    if (lane != topic_.lanes().end()) row.key_gaps = lane->second->channel().key_counts().gaps;
    const std::uint64_t ranges = ranges_behind_delays(found->second);
    row.delay_gaps = std::max(found->second.deferred_runs, ranges - std::min(ranges, row.key_gaps));
    row.requeue_gaps = found->second.returned;
  }
}

}  // namespace rq::queue
