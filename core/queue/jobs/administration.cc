#include "core/queue/jobs/administration.h"

namespace rq::queue {

void Administration::add(std::string_view topic, Operation operation, Now now) {
  const Admin action = operation.action;
  const bool yields = action == Admin::create_topic || action == Admin::delete_topic || action == Admin::create_channel ||
                      action == Admin::delete_channel;
  if (!yields) return topics_.operate(topic, std::move(operation), now);
  waiting_.emplace_back(topic, std::move(operation));
  advance(now);
}

void Administration::advance(Now now) {
  const bool spaced = shared_.committer.slow(now.mono) && shared_.serving() && !shared_.draining && !shared_.frozen;
  for (; !waiting_.empty() && (!spaced || now.mono >= next_at_); waiting_.pop_front()) {
    topics_.operate(waiting_.front().first, std::move(waiting_.front().second), now);
    next_at_ = now.mono + kSpacingNs;
  }
}

void Administration::fail_all(const Outcome& outcome) {
  for (const auto& [topic, operation] : std::exchange(waiting_, {})) operation.answer(shared_.events, outcome);
}

}  // namespace rq::queue
