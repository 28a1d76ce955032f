#include "core/queue/jobs/dead_letters.h"

#include <algorithm>
#include <utility>

#include "core/base/crc32c.h"
#include "core/base/probe.h"

namespace rq::queue {

DeadLetters::DeadLetters(Shared& shared, TopicTable& topics, LetterOrigins& origins)
    : shared_(shared), topics_(topics), origins_(origins) {
  read_.done = &DeadLetters::on_read;
  read_.self = this;
  load_op_.done = &DeadLetters::on_load;
  load_op_.self = this;
}

// --- triggers

void DeadLetters::want(ChannelLane& lane, ConsumerId consumer, const Reservation& reservation, DeadLetterCause cause, Now now) {
  const auto deliveries = static_cast<std::uint16_t>(reservation.attempts - 1);  // This attempt reaches no consumer.
  const Wanted wanted{lane.serial(), consumer, reservation.message, reservation.token, cause, deliveries};
  if (lane.letter_backoff.target_refused && now.mono < lane.letter_backoff.until) return postpone(lane, wanted, now);
  wanted_[wanted.lane].push_back(wanted);
}

void DeadLetters::forget(ConsumerId consumer) {
  const auto found = wanted_.find(shared_.consumers.find(consumer)->lane->serial());
  if (found == wanted_.end()) return;
  std::erase_if(found->second, [consumer](const Wanted& wanted) { return wanted.consumer == consumer; });
  if (found->second.empty()) wanted_.erase(found);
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
  const std::vector<std::string> files = intents_of(topic);
  for (const std::string& file : files) {
    script.unlink(path_of(file));
    drop(file);
  }
  if (!files.empty()) script.sync_dir(shared_.paths.outbox());
}

// --- intents that are kept

void DeadLetters::keep(const std::string& file, TopicId topic, storage::Position position) {
  drop(file);
  intents_[file] = {topic, position};
  pins_.insert({topic, position, file});
  topics_.at(topic).retention.intents.add(position);
}

void DeadLetters::drop(const std::string& file) {
  const auto found = intents_.find(file);
  if (found == intents_.end()) return;
  pins_.erase({found->second.topic, found->second.position, file});
  topics_.at(found->second.topic).retention.intents.remove(found->second.position);
  intents_.erase(found);
}

std::vector<std::string> DeadLetters::intents_of(const Topic& topic) const {
  std::vector<std::string> files;
  for (auto at = pins_.lower_bound({topic.id(), 0, {}}); at != pins_.end() && std::get<0>(*at) == topic.id(); ++at)
    files.push_back(std::get<2>(*at));
  return files;
}

bool DeadLetters::has_offset_into(const Topic& topic, const storage::SegmentInfo& segment) const {
  const auto inside = [&](const Wanted& each) {
    return segment.first_position <= each.message.position && each.message.position <= segment.last_position;
  };
  if (moving() && move_.topic == topic.id() && inside(move_)) return true;
  return std::ranges::any_of(topic.lanes(), [&](const auto& entry) {
    const auto queued = wanted_.find(entry.second->serial());
    return queued != wanted_.end() && std::ranges::any_of(queued->second, inside);
  });
}

void DeadLetters::on_deleted(const Topic& topic) {
  for (const std::string& file : intents_of(topic)) drop(file);
}

std::string DeadLetters::path_of(const std::string& file) const { return shared_.paths.outbox() + "/" + file; }

// --- the move

void DeadLetters::advance(Now now) {
  finished_.reset();
  while (!shared_.fault && step(now)) {
  }
}

bool DeadLetters::step(Now now) {
  switch (step_) {
    case Step::idle:
      return files_.empty() ? begin_next(now) : load_next();
    case Step::loading:
      return std::exchange(arrived_, false) && take_file(now);
    case Step::locating:
      return locate(now);
    case Step::reading:
      return std::exchange(arrived_, false) && take_body();
    case Step::storing:
      return std::exchange(arrived_, false) && publish(now);
    case Step::publishing:
      return std::exchange(arrived_, false) && finish(now);
    case Step::finishing:
      return origins_.idle() && (std::exchange(arrived_, false) || !shared_.lanes.contains(move_.lane)) && clear();
    case Step::clearing:
      if (!std::exchange(arrived_, false)) return false;
      end_move();
      return true;
  }
  return false;
}

bool DeadLetters::begin_next(Now now) {
  std::erase_if(waiting_changes_, [this](TopicId topic) { return topics_.find(topic) == nullptr; });
  if (!waiting_changes_.empty()) {
    for (TopicId topic : std::exchange(waiting_changes_, {})) topics_.at(topic).mark();
    return false;
  }
  if (policy_changes_ > 0) return false;
  if ((std::exchange(spent_first_, false) || wanted_.empty()) && begin_spent(now)) return true;
  if (wanted_.empty()) return false;
  spent_first_ = true;
  auto turn = wanted_.upper_bound(last_lane_);
  if (turn == wanted_.end()) turn = wanted_.begin();
  last_lane_ = turn->first;
  const Wanted wanted = turn->second.front();
  turn->second.pop_front();
  if (turn->second.empty()) wanted_.erase(turn);
  return start(wanted, now);
}

// Step 0: only what is still in flight under its token moves; a message that was finished, emptied or timed out meanwhile has
// settled its slot on its own.
bool DeadLetters::start(const Wanted& wanted, Now now) {
  const auto lane = shared_.lanes.find(wanted.lane);
  if (lane == shared_.lanes.end() || lane->second->removing) return true;
  ChannelLane& from = *lane->second;
  if (!from.channel().take_over(wanted.message.id, wanted.token)) return true;
  RQ_SOMETIMES(wanted.cause == DeadLetterCause::attempts, "dead letters: attempts are used up");
  move_ = Move{};
  static_cast<Wanted&>(move_) = wanted;
  Topic& topic = from.topic();
  move_.topic = topic.id();
  move_.entry.source_topic = topic.name();
  move_.entry.source_channel = from.channel().name();
  move_.entry.target_topic = dead_letter_target(topic.name(), from.channel().name(), shared_.options.dead_letters.suffix);
  move_.entry.source_id = wanted.message.id;
  move_.file = storage::outbox_file_name(move_.entry);
  if (topic.policy().ttl_discard) {
    give_up();
    return true;
  }
  Code why = Code::message_too_large;
  const bool full = intents_.size() >= kIntentsMax && topics_.target(move_.entry.target_topic, why) == nullptr;
  if (full || wanted.message.body_bytes > dead_letter_body_max(shared_.options.feature_level)) {
    refuse(why, now);
    return true;
  }
  if (!shared_.reserve.room_for(2 * std::uint64_t{wanted.message.body_bytes})) {  // the intent, and the copy
    refuse(Code::storage, now);
    return true;
  }
  move_.body = topic.log()->cached_body(wanted.message.position);
  if (!move_.body.empty() || wanted.message.body_bytes == 0 || topic.disk() == nullptr) return store();
  Chunk* chunk = new_chunk(wanted.message.body_bytes);
  move_.body = Slice(chunk, chunk->data(), wanted.message.body_bytes);
  read_.path = topic.disk()->segment_path(wanted.message.position);
  read_.at = wanted.message.body_offset;
  read_.into = {chunk->data(), wanted.message.body_bytes};
  step_ = Step::reading;
  ++shared_.metrics.payload_reads;
  shared_.reads.start(read_);
  return true;
}

void DeadLetters::on_read(storage::ReadPool::Read& read) { static_cast<DeadLetters*>(read.self)->arrived_ = true; }

bool DeadLetters::take_body() {
  const ChannelLane* from = source();
  if (from == nullptr || from->channel().is_finished(move_.message.position)) {  // its file may be gone already
    give_up();
    return true;
  }
  const MessageMeta& message = move_.message;
  const std::string file = shared_.paths.relative(read_.path);
  if (read_.error) {
    shared_.set_fault({file, read_.at, storage::describe(read_.error)});
  } else if (read_.got != move_.body.size()) {
    shared_.set_fault({file, read_.at + read_.got, "a message body ends early"});
  } else if (crc32c(move_.body.bytes()) != message.body_crc) {
    shared_.set_fault({file, message.body_offset,
                       "checksum of the message body at position " + std::to_string(message.position) + " does not match"});
  } else {
    return store();
  }
  return false;
}

bool DeadLetters::store() {
  step_ = Step::storing;
  keep(move_.file, move_.topic, move_.message.position);
  begin_script();
  script_->replace_file(path_of(move_.file), storage::encode_outbox(move_.entry, text_of(move_.body.bytes())));
  script_->start();
  return true;
}

bool DeadLetters::publish(Now now) {
  Code why = Code::storage;
  const bool room = shared_.reserve.room_for(move_.body.size());  // a replay on a full volume; the intent stays
  Topic* target = room ? topics_.target(move_.entry.target_topic, why) : nullptr;
  if (target == nullptr) {
    refuse(why, now);
    return true;
  }
  step_ = Step::publishing;
  std::vector<Slice> bodies{std::move(move_.body)};
  const std::uint64_t encoded = storage::TopicLog::encoded_bytes(bodies);
  target->publisher.add({.reply = this, .bodies = std::move(bodies), .bytes = encoded, .since = now.mono, .always_sync = true});
  return true;
}

void DeadLetters::on_appended(Topic& topic, storage::Range positions, MessageId first_id) {
  move_.letter_id = first_id;
  topic.letter_causes.add(positions.first, {move_.cause, move_.deliveries});
}

void DeadLetters::on_answer(const Outcome& outcome, bool) {
  RQ_CHECK(step_ == Step::publishing || step_ == Step::finishing);  // A Channel waits for its commands before it goes.
  published_ = outcome;
  arrived_ = true;
}

bool DeadLetters::finish(Now now) {
  if (!published_.ok()) {
    refuse(published_.code, now);
    return true;
  }
  move_.copied = true;
  origins_.moved(move_.message.id, move_.entry.target_topic, move_.letter_id, {move_.cause, move_.deliveries});
  step_ = Step::finishing;
  ChannelLane* from = source();
  std::optional<storage::WalCommand> command;
  if (from == nullptr || move_.message.position == 0) {
    arrived_ = true;
    return true;
  }
  from->channel().finish_position(move_.message.position, move_.message.id, command);  // or it was emptied meanwhile
  from->commit(command, {.reply = this}, now);
  from->mark();
  return true;
}

bool DeadLetters::clear() {
  arrived_ = false;
  step_ = Step::clearing;
  begin_script();
  script_->unlink(path_of(move_.file));
  script_->sync_dir(shared_.paths.outbox());
  script_->start();
  return true;
}

void DeadLetters::end_move() {
  drop(move_.file);
  if (move_.copied) ++shared_.metrics.dead_letter_messages;
  if (ChannelLane* from = source(); from != nullptr && from->letter_backoff.target_refused) {
    from->letter_backoff = {};
    from->channel().postpone_spent({});
  }
  if (move_.cause == DeadLetterCause::age) ++shared_.metrics.retention_expired_messages;
  free_slot(move_);
  step_ = Step::idle;
}

void DeadLetters::free_slot(const Wanted& wanted) {
  Consumer* consumer = shared_.consumers.find(wanted.consumer);
  if (consumer == nullptr) return;
  shared_.give_back_slot(*consumer);
  shared_.events.timed_out.push_back({wanted.consumer, wanted.message.id});
  consumer->lane->mark();
}

void DeadLetters::give_up() {
  step_ = Step::idle;
  move_.body = {};
  ChannelLane* from = source();
  if (from != nullptr && from->channel().release(move_.message.id, move_.token)) {
    from->note_changed();
    from->mark();
  }
  free_slot(move_);
}

ChannelLane* DeadLetters::source() const {
  const auto lane = shared_.lanes.find(move_.lane);
  return lane == shared_.lanes.end() || lane->second->removing ? nullptr : lane->second;
}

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
