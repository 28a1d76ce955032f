#include "core/queue/topic/id_lookup.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "core/queue/topic/topic.h"

namespace rq::queue {

bool awaits_fsync(Shared& shared, Topic& topic, Position position) {
  if (topic.disk() == nullptr || position <= topic.disk()->durable_position()) return false;
  shared.committer.want_barrier(topic.disk()->active_log());
  return true;
}

IdLookup::IdLookup(std::vector<MessageId> ids) : ids_(std::move(ids)) {
  std::ranges::sort(ids_, std::greater());
  ids_.erase(std::unique(ids_.begin(), ids_.end()), ids_.end());
}

bool IdLookup::advance(Shared& shared, Topic& topic) {
  for (; !ids_.empty(); ids_.pop_back(), search_.reset()) {
    const MessageId id = ids_.back();
    if (!search_ && topic.disk() == nullptr) search_.emplace(id);
    if (!search_) {
      const std::optional<storage::Range> segment = topic.disk()->range_of(id);
      if (!segment) continue;
      search_.emplace(id, *segment);
    }
    const std::optional<Position> position = search_->advance(*topic.log());
    MessageMeta message;
    const Lookup lookup = !position ? Lookup::loading : *position == 0 ? Lookup::absent : topic.log()->find(*position, message);
    if (lookup == Lookup::loading) return false;
    if (lookup == Lookup::found && message.id == id) found_.push_back(message);
  }
  return found_.empty() || !awaits_fsync(shared, topic, found_.back().position);
}

const MessageMeta* IdLookup::find(MessageId id) const {
  const auto at = std::ranges::lower_bound(found_, id, {}, &MessageMeta::id);
  return at != found_.end() && at->id == id ? &*at : nullptr;
}

}  // namespace rq::queue
