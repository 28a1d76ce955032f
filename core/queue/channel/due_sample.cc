#include "core/queue/channel/due_sample.h"

#include <utility>

#include "core/base/check.h"

namespace rq::queue {

void DueSample::add(Position position, WallTime due) {
  while (entries_.size() == kEntriesMax) {
    ++period_bits_;
    for (const Entry& entry : std::exchange(entries_, {})) put(entry);
  }
  put({position, due});
  RQ_CHECK(entries_.size() <= kEntriesMax);
}

void DueSample::put(const Entry& entry) {
  const auto period_of = [this](const Entry& each) { return each.due.ns >> period_bits_; };
  const auto at = std::ranges::lower_bound(entries_, period_of(entry), {}, period_of);
  if (at == entries_.end() || period_of(*at) != period_of(entry)) {
    entries_.insert(at, entry);
  } else if (at->position < entry.position) {
    *at = entry;
  }
}

}  // namespace rq::queue
