#include "core/queue/topic/withheld.h"

#include <algorithm>
#include <utility>

#include "core/queue/topic/topic.h"

namespace rq::queue {

Withheld::Withheld(const Topic& topic, std::string_view channel)
    : redriven_(&topic.redriven.positions()), cancelled_{&topic.cancelled.only_for({}), &topic.cancelled.only_for(channel)} {}

std::optional<Position> Withheld::next_set(Position from) const {
  std::optional<Position> next = redriven_->next_set(from);
  for (const storage::CancelledSet* set : cancelled_)
    if (const auto run = set->run_from(from); run && (!next || run->positions.first < *next)) next = run->positions.first;
  return next;
}

Position Withheld::next_clear(Position from) const {
  for (Position before = 0; std::exchange(before, from) != from;) {
    from = redriven_->next_clear(from);
    for (const storage::CancelledSet* set : cancelled_)
      if (const auto run = set->run_from(from); run && run->positions.first == from) from = run->positions.last + 1;
  }
  return from;
}

std::uint64_t Withheld::count_between(Position after, Position last) const {
  std::uint64_t count = 0;
  for (std::optional<Position> first = next_set(after + 1); first && *first <= last;) {
    const Position end = next_clear(*first);
    count += std::min(end - 1, last) - *first + 1;
    first = next_set(end);
  }
  return count;
}

}  // namespace rq::queue
