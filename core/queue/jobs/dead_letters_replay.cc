// An intent that a crash or a refusal has left is published once more, unless its source is finished already.
#include "core/base/probe.h"
#include "core/queue/jobs/dead_letters.h"

namespace rq::queue {

bool DeadLetters::load_next() {
  step_ = Step::loading;
  move_.replays = true;
  move_.intent = files_.front();
  files_.pop_front();
  load_.begin(path_of(move_.intent), storage::kOutboxBytesMax);
  arrived_ = load_.poll({shared_.host.disk, load_op_});
  return true;
}

void DeadLetters::on_load(io::Op& op) noexcept {
  DeadLetters& letters = *static_cast<DeadLetters*>(op.self);
  letters.arrived_ = letters.load_.poll({letters.shared_.host.disk, letters.load_op_});
}

bool DeadLetters::take_file(Now now) {
  const std::string path = shared_.paths.relative(path_of(move_.intent));
  if (load_.result() == io::FileRead::Result::missing) return end_move(now);  // An operator may delete a kept one.
  if (load_.result() != io::FileRead::Result::ok) {
    shared_.set_fault({path, std::nullopt, storage::describe(load_.error())});
    return false;
  }
  storage::Decoded<storage::OutboxEntry> entry = storage::decode_outbox(bytes_of(load_.content()));
  load_ = {};
  if (!entry) {
    shared_.set_fault({path, std::nullopt, entry.error()});
    return false;
  }
  move_.bodies = {Slice::copy_of(bytes_of(entry->body))};
  move_.bytes = entry->body.size();
  entry->body = {};
  move_.names = std::move(*entry);
  move_.messages = {{.id = move_.names.source_id}};
  move_.causes = {LetterCause{}};
  Topic* topic = topics_.live(move_.names.source_topic);
  if (topic == nullptr) return located(now);
  move_.topic = topic->id();
  if (topic->policy().ttl_discard) return clear(now);  // a TTL Topic has no dead letters (R49)
  ChannelLane* lane = topic->lane(move_.names.source_channel);
  if (lane == nullptr || topic->disk() == nullptr) return located(now);
  move_.lane = lane->serial();
  const std::optional<storage::Range> range = topic->disk()->range_of(move_.names.source_id);
  if (!range) return located(now);
  search_.emplace(move_.names.source_id, *range);
  step_ = Step::locating;
  return true;
}

bool DeadLetters::locate(Now now) {
  if (source() == nullptr) return located(now);
  storage::TopicLog& log = *source()->topic().disk();
  const std::optional<storage::Position> position = search_->advance(log);
  MessageMeta meta;
  if (!position || log.find(*position, meta) == storage::Lookup::loading) return false;
  if (meta.id == move_.names.source_id) move_.messages.front() = meta;
  return located(now);
}

bool DeadLetters::located(Now now) {
  const storage::Position position = move_.messages.front().position;
  ChannelLane* lane = source();
  const bool found = position != 0 && lane != nullptr;
  if (found && lane->channel().is_finished(position)) {
    RQ_SOMETIMES(true, "dead letters: the source of an intent is finished");
    return clear(now);
  }
  if (move_.bytes > dead_letter_body_max(shared_.options.feature_level)) {
    shared_.set_fault(
        {shared_.paths.relative(path_of(move_.intent)), std::nullopt, "the message is too large for a dead letter"});
    return false;
  }
  if (found) {
    const Channel::Standing standing = lane->channel().standing(position);  // An intent does not record its cause.
    if (standing.dead != DeadLetterCause::none) move_.causes.front() = {standing.dead, standing.attempts};
    pin(position);
  }
  return publish(now);
}

}  // namespace rq::queue
