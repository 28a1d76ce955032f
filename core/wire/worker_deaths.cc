#include "core/wire/worker_deaths.h"

#include <algorithm>
#include <map>
#include <string_view>
#include <tuple>
#include <utility>

namespace rq::wire {
namespace {

constexpr std::size_t kDeathsMin = 3;
constexpr std::uint64_t kSeriesSecondsMin = 10;

std::pair<std::string_view, std::string_view> worker_name(const LostWorker& lost) { return {lost.host, lost.user_agent}; }

// Each owner knows only the requests that have reached it.
std::vector<LostWorker> with_signs_of_all_owners(const std::vector<LostWorker>& losses) {
  std::map<std::pair<std::string_view, std::string_view>, std::pair<std::uint64_t, std::uint64_t>> signs;
  for (const LostWorker& lost : losses) {
    auto& [first_seen, heard] = signs.try_emplace(worker_name(lost), UINT64_MAX, 0).first->second;
    first_seen = std::min(first_seen, lost.first_seen_at_ms);
    heard = std::max(heard, lost.heard_at_ms);
  }
  std::vector<LostWorker> out = losses;
  for (LostWorker& lost : out) std::tie(lost.first_seen_at_ms, lost.heard_at_ms) = signs.at(worker_name(lost));
  return out;
}

bool died_after(const LostWorker& later, const LostWorker& earlier) {  // I1
  return (earlier.renews && later.received_at_ms > earlier.missed_at_ms) || later.first_seen_at_ms > earlier.heard_at_ms;
}

}  // namespace

std::optional<WorkerDeaths::Series> WorkerDeaths::crash_loop(std::uint64_t grace_seconds) const {
  if (lost_.size() < kDeathsMin) return std::nullopt;
  std::vector<LostWorker> losses = with_signs_of_all_owners(lost_);
  std::ranges::stable_sort(losses, {}, &LostWorker::missed_at_ms);
  const std::uint64_t quiet_seconds = std::ranges::min(losses, {}, &LostWorker::expired_seconds).expired_seconds;
  Series series;
  for (LostWorker& lost : losses)
    if (series.deaths.empty() || died_after(lost, series.deaths.back())) series.deaths.push_back(std::move(lost));
  if (series.deaths.size() < kDeathsMin) return std::nullopt;
  const std::uint64_t lasted = (series.deaths.back().missed_at_ms - series.deaths.front().missed_at_ms) / 1'000;
  if (lasted < std::min(grace_seconds, kSeriesSecondsMin)) return std::nullopt;
  if (quiet_seconds >= std::max(grace_seconds, lasted / (series.deaths.size() - 1) * 2)) return std::nullopt;  // I2
  series.seconds = lasted + series.deaths.back().expired_seconds;
  return series;
}

}  // namespace rq::wire
