#include "core/storage/recovery/replay.h"

#include <algorithm>

namespace rq::storage {
namespace {

bool finished(const ChannelImage& image, Position position) {
  return position <= image.ack_floor || image.acknowledged.contains(position);
}

void finish(ChannelImage& image, Range range) {
  image.requeued_until_ms.erase(image.requeued_until_ms.lower_bound(range.first),
                                image.requeued_until_ms.upper_bound(range.last));
  image.attempts.erase(image.attempts.lower_bound(range.first), image.attempts.upper_bound(range.last));
  if (range.last <= image.ack_floor) return;
  image.acknowledged.insert(range);
  advance_floor(image);
}

void requeue(ChannelImage& image, const WalCommand& command) {
  // Only a command that the checkpoint already contains can name a finished position, so it is not counted again either.
  if (finished(image, command.position)) return;
  const auto target = image.requeued_until_ms.find(command.position);
  const auto attempts = image.attempts.find(command.position);
  const bool known = target != image.requeued_until_ms.end() && target->second == command.available_at_ms &&
                     attempts != image.attempts.end() && attempts->second == command.attempts;
  image.requeued_until_ms[command.position] = command.available_at_ms;
  image.attempts[command.position] = command.attempts;
  if (command.kind == WalCommand::Kind::requeue && !known) ++image.requeue_count;
}

void note_discards(ChannelImage& image, Position through) {
  if (through <= image.ack_floor) return;
  const PositionSet& acknowledged = image.acknowledged;
  for (Position first = acknowledged.next_clear(image.ack_floor + 1); first != 0 && first <= through;) {
    const std::optional<Position> end = acknowledged.next_set(first);
    image.discards.add({first, end ? std::min(*end - 1, through) : through});
    first = end ? acknowledged.next_clear(*end) : 0;
  }
}

void finish_through(ChannelImage& image, Position through) {
  image.ack_floor = std::max(image.ack_floor, through);
  image.requeued_until_ms.erase(image.requeued_until_ms.begin(), image.requeued_until_ms.upper_bound(through));
  image.attempts.erase(image.attempts.begin(), image.attempts.upper_bound(through));
  advance_floor(image);
}

}  // namespace

bool advance_floor(ChannelImage& image) {
  PositionSet& acknowledged = image.acknowledged;
  if (acknowledged.empty() || acknowledged.front().first - 1 > image.ack_floor) return false;
  acknowledged.erase_through(image.ack_floor);
  if (!acknowledged.empty() && acknowledged.front().first - 1 == image.ack_floor) {
    image.ack_floor = acknowledged.front().last;
    acknowledged.erase_through(image.ack_floor);
  }
  return true;
}

void apply(ChannelImage& image, const WalCommand& command) {
  switch (command.kind) {
    case WalCommand::Kind::finish:
      if (command.id == kDiscardedId && !finished(image, command.position))
        image.discards.add({command.position, command.position});
      finish(image, {command.position, command.position});
      return;
    case WalCommand::Kind::finish_range:
      finish(image, {command.position, command.position + command.count - 1});
      return;
    case WalCommand::Kind::requeue:
      requeue(image, command);
      return;
    case WalCommand::Kind::pause:
      image.paused = command.paused;
      return;
    case WalCommand::Kind::evict:
      note_discards(image, command.position);
      [[fallthrough]];
    case WalCommand::Kind::empty:
      finish_through(image, command.position);
      return;
    case WalCommand::Kind::timeout:
      image.timeout_count = std::max(image.timeout_count, command.count);
      return;
    case WalCommand::Kind::requeue_counted:
      image.requeue_count = std::max(image.requeue_count, command.count);
      requeue(image, command);
      return;
  }
}

void WalReplay::apply(const WalCommand& command) {
  if (command.kind == WalCommand::Kind::requeue && !requeued_.insert(command.position).second)
    image_.attempts.erase(command.position);
  storage::apply(image_, command);
}

}  // namespace rq::storage
