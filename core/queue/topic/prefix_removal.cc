#include "core/queue/topic/prefix_removal.h"

#include <algorithm>

#include "core/queue/topic/topic.h"

namespace rq::queue {

void PrefixRemoval::release(Now now) const {
  for (const auto& [name, lane] : topic_.lanes()) {
    std::vector<Channel::Released> released;
    topic_.memory.let_go(*lane, through_);
    std::optional<storage::WalCommand> command = lane->channel().empty_through(through_, released);
    topic_.dispatcher.take_back(released);
    // A floor that rose over absent positions stands in memory alone.
    if (!command && !lane->in_memory() && lane->durable_floor() < through_)
      command = storage::WalCommand{.kind = storage::WalCommand::Kind::evict, .position = through_};
    if (command) lane->commit(command, {}, now);
    topic_.dispatcher.mark(*lane);
  }
}

bool PrefixRemoval::released() const {
  return std::ranges::all_of(topic_.lanes(), [this](const auto& entry) {
    return entry.second->in_memory() || entry.second->durable_floor() >= through_;
  });
}

void PrefixRemoval::move_boundary(storage::Script& script, std::uint64_t expired_messages) const {
  topic_.manifest.write_then_apply(script, {.removed_through = through_, .expired_messages = expired_messages});
}

}  // namespace rq::queue
