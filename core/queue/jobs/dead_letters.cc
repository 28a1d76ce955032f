#include "core/queue/jobs/dead_letters.h"

#include <algorithm>
#include <utility>

namespace rq::queue {

DeadLetters::DeadLetters(Shared& shared, TopicTable& topics, LetterLog& log)
    : shared_(shared), topics_(topics), log_(log), recording_(log, topics), reader_(shared), freeing_(shared, topics) {
  load_op_.done = &DeadLetters::on_load;
  load_op_.self = this;
}

void DeadLetters::on_dead(ChannelLane& lane, Now now) {
  if (!std::exchange(lane.letters.has_turn, true)) turns_.emplace(now.mono, lane.serial());
}

// --- policy changes

bool DeadLetters::begin_policy_change(const Topic& topic) {
  if (!moving()) {
    ++policy_changes_;
    return true;
  }
  if (std::ranges::find(waiting_changes_, topic.id()) == waiting_changes_.end()) waiting_changes_.push_back(topic.id());
  return false;
}

void DeadLetters::drop_intents_of(const Topic& topic, storage::Script& script) {
  const auto of_topic = [&](const auto& entry) { return entry.second.source_topic == topic.name(); };
  for (const auto& entry : kept_)
    if (of_topic(entry)) script.unlink(path_of(entry.first));
  if (std::erase_if(kept_, of_topic) > 0) script.sync_dir(shared_.paths.outbox());
}

// --- the move

void DeadLetters::advance(Now now) {
  finished_.reset();
  while (!shared_.fault && step(now)) {
  }
}

// A frozen directory may be being copied.
bool DeadLetters::may_begin() const {
  return !moving() && shared_.serving() && !shared_.frozen && policy_changes_ == 0 && shared_.copies.known();
}

Instant DeadLetters::next_deadline(Now now) const {
  if (!may_begin()) return Instant::never();
  return std::max(now.mono, std::min(retry_kept_at_, turns_.empty() ? Instant::never() : turns_.begin()->first));
}

bool DeadLetters::step(Now now) {
  switch (step_) {
    case Step::idle:
      return files_.empty() ? begin_next(now) : log_.loaded() && load_next();
    case Step::loading:
      return std::exchange(arrived_, false) && take_file(now);
    case Step::locating:
      return locate(now);
    case Step::selecting:
      return select(now);
    case Step::reading:
      return errors_are_saved() && reader_.advance() && take_bodies(now);
    case Step::storing:
      return std::exchange(arrived_, false) && publish(now);
    case Step::publishing:
      recording_.advance();
      return std::exchange(arrived_, false) && finish(now);
    case Step::finishing:
      return (std::exchange(arrived_, false) || !shared_.lanes.contains(move_.lane)) && clear(now);
    case Step::clearing:
      return std::exchange(arrived_, false) && end_move(now);
  }
  return false;
}

bool DeadLetters::begin_next(Now now) {
  std::erase_if(waiting_changes_, [this](TopicId topic) { return topics_.find(topic) == nullptr; });
  if (!waiting_changes_.empty()) {
    for (TopicId topic : std::exchange(waiting_changes_, {})) topics_.at(topic).mark();
    return false;
  }
  return may_begin() && (retry_kept_intent(now) || begin_batch(now));
}

// After a crash, an intent alone makes a dead letter, which would then lack the error of its rejection.
bool DeadLetters::errors_are_saved() {
  if (!move_.awaited_error) move_.awaited_error = source() != nullptr ? source()->awaited_error : 0;
  return log_.saved() >= *move_.awaited_error;
}

bool DeadLetters::store() {
  step_ = Step::storing;
  move_.names.source_id = move_.messages.front().id;
  move_.intent = storage::outbox_file_name(move_.names);
  kept_.erase(move_.intent);  // A rewind has brought its message back.
  begin_script();
  script_->replace_file(path_of(move_.intent), storage::encode_outbox(move_.names, text_of(move_.bodies.front().bytes())));
  script_->start();
  return true;
}

bool DeadLetters::publish(Now now) {
  Code why = Code::storage;
  Topic* target = shared_.copies.fits(move_.bytes) ? topics_.target(move_.names.target_topic, why) : nullptr;
  if (target == nullptr) return refuse(why, now);
  step_ = Step::publishing;
  move_.encoded_bytes = storage::TopicLog::encoded_bytes(move_.bodies);
  shared_.copies.begin_copy(move_.encoded_bytes);
  recording_.begin(move_.messages, move_.causes);
  target->publisher.add({.reply = this,
                         .bodies = std::exchange(move_.bodies, {}),
                         .bytes = move_.encoded_bytes,
                         .since = now.mono,
                         .always_sync = true,
                         .more_may_follow = false});
  return true;
}

bool DeadLetters::may_append(Topic& topic, storage::Range, MessageId first_id) { return recording_.may_append(topic, first_id); }

void DeadLetters::on_answer(const Outcome& outcome, bool) {
  RQ_CHECK(step_ == Step::publishing || step_ == Step::finishing);  // A Channel waits for its commands before it goes.
  published_ = outcome;
  arrived_ = true;
}

bool DeadLetters::finish(Now now) {
  shared_.copies.end_copy(move_.encoded_bytes);
  recording_.end(published_.ok());
  if (!published_.ok()) return refuse(published_.code, now);
  move_.copied = true;
  step_ = Step::finishing;
  if (ChannelLane* from = source()) {
    from->letters.refused = {};
    from->finish_messages(move_.messages, this, now);
    if (from->rewinding) from->topic().mark();  // The rewind writes its last commands.
  } else {
    arrived_ = true;
  }
  return true;
}

bool DeadLetters::clear(Now now) {
  if (move_.intent.empty()) return end_move(now);
  step_ = Step::clearing;
  begin_script();
  script_->unlink(path_of(move_.intent));
  script_->sync_dir(shared_.paths.outbox());
  script_->start();
  return true;
}

bool DeadLetters::end_move(Now now) {
  const Move move = std::exchange(move_, {});
  step_ = Step::idle;
  freeing_.end_move(move.topic, move.copied ? move.freeing_through.value_or(0) : 0, now);
  if (Topic* topic = topics_.find(move.topic); topic != nullptr && move.pin != 0) topic->retention.intents.remove(move.pin);
  if (!move.replays) turns_.emplace(now.mono + move.pause_ns, move.lane);
  const auto lane = shared_.lanes.find(move.lane);
  if (lane != shared_.lanes.end()) lane->second->letters.copying_through = 0;
  if (lane != shared_.lanes.end() && (lane->second->rewinding || !lane->second->topic().replacements.idle()))
    lane->second->topic().mark();
  if (!move.copied) return true;
  shared_.metrics.dead_letter_messages += move.messages.size();
  if (lane != shared_.lanes.end()) lane->second->outcomes.dead_letters += move.messages.size();
  for (const LetterCause& each : move.causes)
    if (each.cause == DeadLetterCause::age) ++shared_.metrics.retention_expired_messages;
  return true;
}

ChannelLane* DeadLetters::source() const {
  const auto lane = shared_.lanes.find(move_.lane);
  if (lane == shared_.lanes.end()) return nullptr;
  const bool rewind_waits = lane->second->rewinding && lane->second->letters.copying_through != 0;
  return lane->second->removing && !rewind_waits ? nullptr : lane->second;
}

// A replay needs the segment to see that the source is finished already.
void DeadLetters::pin(Position position) {
  move_.pin = position;
  topics_.at(move_.topic).retention.intents.add(position);
}

std::string DeadLetters::path_of(const std::string& file) const { return shared_.paths.outbox() + "/" + file; }

void DeadLetters::begin_script() {
  script_ = std::make_unique<storage::Script>(shared_.host, this, &DeadLetters::on_script, &shared_.retries);
}

void DeadLetters::on_script(void* self, storage::Script& script) {
  DeadLetters& letters = *static_cast<DeadLetters*>(self);
  letters.finished_ = std::move(letters.script_);
  if (script.failed()) return letters.shared_.set_fault(script.fault());
  letters.arrived_ = true;
}

}  // namespace rq::queue
