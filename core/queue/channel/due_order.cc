#include "core/queue/channel/due_order.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"
#include "core/base/hash.h"

namespace rq::queue {

bool DueOrder::samples(Position position) const { return mix64(position) % static_cast<std::uint64_t>(weight_) == 0; }

void DueOrder::add(Series& series, storage::Range positions, WallTime due, WallTime now) {
  const Series before = std::exchange(series, {positions.last, due});
  const WallTime opens = before.position + 1 == positions.first ? due : now;
  if (before.due <= opens || !samples(before.position)) return;
  for (const Edge& edge :
       {Edge{opens, before.due, before.position, weight_}, {before.due, before.due, before.position, -weight_}})
    edges_.insert(std::ranges::upper_bound(edges_, edge.at, {}, &Edge::at), edge);
  while (edges_.size() >= 2 * kPeriodsMax) thin_out();
}

void DueOrder::thin_out() {
  weight_ *= 2;
  std::erase_if(edges_, [this](const Edge& edge) { return !samples(edge.position); });
  for (Edge& edge : edges_) edge.change = edge.change > 0 ? std::max(edge.change, weight_) : std::min(edge.change, -weight_);
}

void DueOrder::forget(Position through, WallTime now) {
  std::erase_if(edges_, [&](const Edge& edge) { return edge.position <= through || edge.period_end <= now; });
  if (edges_.size() < kPeriodsMax / 2) weight_ = weight_min_;
  if (edges_.size() < edges_.capacity() / 4) edges_.shrink_to_fit();
}

std::uint64_t DueOrder::gaps_at(WallTime time, Position after) const {
  std::int64_t open = 0;
  for (auto edge = edges_.begin(); edge != edges_.end() && edge->at <= time; ++edge)
    if (edge->position > after) open += edge->change;
  RQ_CHECK(open >= 0);
  return static_cast<std::uint64_t>(open);
}

WallTime DueOrder::peak(WallTime now) const {
  std::int64_t open = 0, most = 0;
  WallTime at = now;
  for (std::size_t i = 0; i < edges_.size(); ++i) {
    open += edges_[i].change;
    const bool last_of_its_time = i + 1 == edges_.size() || edges_[i + 1].at > edges_[i].at;
    if (edges_[i].at > now && (open <= most || !last_of_its_time)) continue;
    most = open;
    at = std::max(now, edges_[i].at);
  }
  return at;
}

}  // namespace rq::queue
