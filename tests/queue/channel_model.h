// A simple model of a Channel: one map entry per position and a scan over all of them for every question. The real Channel must
// agree with it after every step.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/queue/channel/channel.h"
#include "tests/queue/vector_view.h"

namespace rq::queue::test {

struct ChannelModel {
  struct Flight {
    ConsumerId owner;
    Token token;
    Instant delivered, deadline;
    bool capped;
  };
  struct Item {
    std::optional<Flight> flight;
    bool redeliver = false;
    std::uint16_t attempts = 0;
    std::uint64_t release = 0;      // the number of the timeout or disconnect that released it; 0 without one
    std::uint64_t released_at = 0;  // by the count of first deliveries
    std::uint64_t requeued = 0;     // its place in the line of those; 0 without one
    std::optional<std::int64_t> target_ms;
    std::optional<MessageView::Due> wait;  // the target, until a reservation has seen it reached
  };

  std::uint64_t gap_max = kNoAckWindow;
  std::uint64_t released_wait = 0, releases = 0, first_deliveries = 0, lined_up = 0;
  Position start = 0;
  bool paused = false, requeued_went_last = false;
  std::uint64_t requeues = 0, timeouts = 0;
  std::set<Position> finished;     // above start
  std::map<Position, Item> items;  // in flight or to be offered again

  bool is_finished(Position p) const { return p <= start || finished.count(p) != 0; }
  bool is_fresh(Position p) const { return !is_finished(p) && items.count(p) == 0; }

  Position floor(const VectorView& view) const {
    Position p = start;
    while (p < view.deliverable() && (is_finished(p + 1) || !view.present(p + 1))) ++p;
    while (is_finished(p + 1)) ++p;
    return p;
  }
  std::uint64_t depth(const VectorView& view) const {
    std::uint64_t count = 0;
    for (const auto& [p, meta] : view.messages())
      if (p <= view.deliverable() && !is_finished(p)) ++count;
    return count;
  }
  bool in_window(const VectorView& view, Position p) const {
    const Position low = floor(view);
    return p - low - view.absent_count(low + 1, p) <= gap_max;
  }
  // The position that must be handed out now.
  std::optional<Position> select(const VectorView& view, Now now) {
    if (paused) return std::nullopt;
    for (auto& [p, item] : items) {
      if (!item.wait || !item.wait->reached(now)) continue;
      if (item.wait->mono != Instant::never()) item.requeued = ++lined_up;
      item.wait.reset();
    }
    for (auto& [p, item] : items)
      if (item.redeliver && item.release == 0 && item.requeued == 0 && !item.wait && view.present(p) && is_due(view, p, now))
        return p;
    if (const std::optional<Position> requeued = requeued_went_last ? std::nullopt : first_requeued(view, now)) return requeued;
    if (const std::optional<Position> overdue = first_released(view, now, released_wait)) return overdue;
    for (const auto& [p, meta] : view.messages()) {
      if (p > view.deliverable()) break;
      if (!is_fresh(p)) continue;
      if (!in_window(view, p)) break;
      if (view.due(meta).reached(now)) return p;
    }
    const std::optional<Position> released = first_released(view, now, 0);
    return released ? released : first_requeued(view, now);
  }
  // A message that a wall clock set back has made early loses its place.
  bool is_due(const VectorView& view, Position p, Now now) {
    if (view.due(view.at(p)).reached(now)) return true;
    items.at(p).release = items.at(p).requeued = 0;
    items.at(p).wait = view.due(view.at(p));
    return false;
  }
  std::optional<Position> first_requeued(const VectorView& view, Now now) {
    std::map<std::uint64_t, Position> line;
    for (const auto& [p, item] : items)
      if (item.redeliver && item.requeued != 0) line[item.requeued] = p;
    for (const auto& [place, p] : line)
      if (is_due(view, p, now)) return p;
    return std::nullopt;
  }
  // Among those that have waited for so many first deliveries.
  std::optional<Position> first_released(const VectorView& view, Now now, std::uint64_t waited) {
    std::set<std::pair<std::uint64_t, Position>> queue;
    for (const auto& [p, item] : items)
      if (item.redeliver && item.release != 0 && first_deliveries - item.released_at >= waited) queue.emplace(item.release, p);
    for (const auto& [release, p] : queue)
      if (is_due(view, p, now)) return p;
    return std::nullopt;
  }
  // When time alone would change something, after select() gave nothing.
  Instant next_change(const VectorView& view, Now now) const {
    Instant at = Instant::never();
    const auto meet = [&](const MessageView::Due& due) {
      at = std::min({at, due.mono, now.mono + std::max<std::int64_t>(0, due.wall.ns - now.wall.ns)});
    };
    for (const auto& [p, item] : items) {
      if (item.flight) at = std::min(at, item.flight->deadline);
      if (item.redeliver && !paused && view.present(p)) meet(item.wait ? *item.wait : view.due(view.at(p)));
    }
    for (const auto& [p, meta] : view.messages())
      if (!paused && is_fresh(p) && in_window(view, p)) meet(view.due(meta));
    return at;
  }
  void finish(Position p) {
    items.erase(p);
    finished.insert(p);
  }
  void finish_through(Position through) {
    for (Position p = start + 1; p <= through; ++p) finished.insert(p);
    items.erase(items.begin(), items.upper_bound(through));
  }
  void offer(Position p) {
    Item& item = items.at(p);
    item.flight.reset();
    item.redeliver = true;
    item.release = item.requeued = 0;
  }
  void release(Position p) {
    offer(p);
    items.at(p).release = releases;
    items.at(p).released_at = first_deliveries;
  }
};

}  // namespace rq::queue::test
