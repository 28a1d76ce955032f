#include "core/queue/topic/delay_limit.h"

#include <algorithm>

#include "core/queue/topic/topic.h"

namespace rq::queue {

bool DelayLimit::admit(Now now) {
  const declared::Entry* entry = topic_.declared.entry();
  if (entry == nullptr || entry->max_defer_seconds == 0) return true;
  if (admissions_left_ == 0 || now.mono >= look_at_) look(now);
  if (!refusing_) {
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
  const Forecast all = forecast(now);
  refusing_ =
      std::ranges::any_of(all.channels, [&](const auto& each) { return percent_used(each.second, all) >= kRefusedFromPercent; });
  admissions_left_ = std::clamp<std::uint64_t>(all.node.bytes_max / 1'000 / kDelayBytes / (all.channels.size() + 1), 1, 1'000);
  look_at_ = now.mono + kSecond;
}

DelayLimit::Forecast DelayLimit::forecast(Now now) const {
  Forecast all{{}, shared_.gap_budget};
  const auto add = [&](std::string_view name, Position reached, const GapLoad& present) {
    const GapLoad& load = all.channels[name] = with_delays_behind(reached, present, now);
    all.node.bytes_used += GapLimit::memory_bytes(load) - GapLimit::memory_bytes(present);
  };
  for (const auto& [name, lane] : topic_.lanes())
    if (!lane->in_memory()) add(name, lane->channel().furthest(), lane->channel().gap_load());
  for (const auto& [name, entry] : topic_.provisional.entries()) add(name, topic_.retention.view_floor(entry.start), {});
  if (all.channels.empty()) add({}, topic_.routed_through(), {});
  return all;
}

GapLoad DelayLimit::with_delays_behind(Position reached, GapLoad load, Now now) const {
  // After a start, a Channel knows its finished ranges before it has met the delayed messages between them again.
  load.deferred_runs = std::max(load.deferred_runs, load.ranges - std::min(load.ranges, load.returned + load.in_flight));
  if (reached >= topic_.log()->written()) return load;
  const std::uint64_t ahead = topic_.log()->written() - reached;
  const std::uint64_t delayed = std::min(ahead, topic_.deferred.count_after(reached, now).messages);
  const std::uint64_t gaps = std::min(delayed, ahead - delayed);  // Only an ordinary message divides two gaps.
  load.ranges += gaps;
  load.deferred_runs += std::max(gaps, delayed / shared_.channel_settings.deferred_run);
  return load;
}

std::uint64_t DelayLimit::percent_used(const GapLoad& load, const Forecast& all) const {
  return GapLimit::percent_used(load, shared_.channel_settings.checkpoint_bytes, all.node);
}

void DelayLimit::add_stats(TopicStats& stats, Now now) const {
  const Forecast all = forecast(now);
  for (ChannelStats& row : stats.channels) {
    const auto found = all.channels.find(row.name);
    if (found != all.channels.end()) row.gap_percent = percent_used(found->second, all);
    if (row.gap_percent == 0) continue;
    row.delay_gaps = found->second.deferred_runs;
    row.requeue_gaps = found->second.returned;
  }
}

}  // namespace rq::queue
