#include "core/queue/jobs/transfers.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/format/record.h"

namespace rq::queue {
namespace {

// Moving the unfinished messages of such a Channel releases more of the log than it copies.
bool keeps_mostly_finished(const Backlog& backlog) {
  return backlog.lane() != nullptr && backlog.lane()->channel().ack_gap() >= backlog.lane()->channel().depth(backlog.log());
}

}  // namespace

void Transfers::request(TransferRequest request, WaiterId waiter) {
  if (queue_.size() < kQueuedMax) return queue_.push_back({std::move(request), waiter});
  shared_.events.transferred.push_back({.waiter = waiter, .outcome = {Code::busy, "too many transfers wait"}});
}

void Transfers::advance(Now now) {
  while (!idle() && !shared_.fault) {
    if (!task_) {
      begin(std::move(queue_.front()));
      queue_.pop_front();
    }
    if (task_->origins == Origins::saving) release_copies();
    recording_.advance();
    if (task_->awaited > 0 || !step(now)) return;
  }
}

bool Transfers::holds(const LetterOrigins::Origin& letter) const {
  if (!task_ || task_->step == Step::selecting || is(TransferRequest::Kind::move)) return false;
  if (is(TransferRequest::Kind::purge)) return letter.target == letter_target_key(task_->done.dead_letter_topic);
  return std::ranges::binary_search(reader_.messages(), letter.letter_id, {}, &MessageMeta::id);
}

void Transfers::on_answer(const Outcome& outcome, bool) {
  RQ_CHECK(task_ && task_->awaited > 0);
  --task_->awaited;
  if (task_->done.outcome.ok()) task_->done.outcome = outcome;
}

void Transfers::begin(Queued queued) {
  Task& task = task_.emplace(Task{});
  task.request = std::move(queued.request);
  task.done.waiter = queued.waiter;
  task.done.dead_letter_topic = dead_letter_target(task.request.topic, task.request.channel, shared_.options.dead_letters.suffix);
  task.done.tail = task.request.tail.value_or(shared_.meta->newest_id());
  task.refused.over = task.request.strict || (!is(TransferRequest::Kind::redrive) && !task.request.with_refused);
  RQ_CHECK(!is(TransferRequest::Kind::move) || task.request.ids.size() == 1);
  if (!by_id()) task.search.emplace(task.done.tail);
}

bool Transfers::step(Now now) {
  Task& task = *task_;
  shared_.copies.end_copy(std::exchange(task.copying_bytes, 0));
  if (!task.done.outcome.ok()) return end(task.done.outcome);
  switch (task.step) {
    case Step::selecting:
      if (shared_.state == EngineState::stopping) return end({Code::exiting, "exiting"});
      if (!task.refused.over) return take_refused(now);
      return select(now);
    case Step::reading:
      return reader_.advance() && read_letters() && copy(now);
    case Step::copying:
      task.step = Step::syncing;
      return true;
    case Step::syncing:
      return sync(now);
    case Step::removing:
      return end_removal();
  }
  return false;
}

bool Transfers::end(Outcome outcome) {
  constexpr std::string_view kActions[] = {"redrive", "purge", "move"};
  const TransferRequest& request = task_->request;
  const bool changed = task_->done.count + task_->done.refused > 0;
  if (changed)
    shared_.host.log.log(io::Level::info, "dead_letters_transferred",
                         "action=" + std::string(kActions[static_cast<std::size_t>(request.kind)]) + " topic=" + request.topic +
                             " channel=" + request.channel + " messages=" + std::to_string(task_->done.count) +
                             (task_->done.refused > 0 ? " refused=" + std::to_string(task_->done.refused) : ""));
  task_->done.outcome = std::move(outcome);
  if (changed && !shared_.fault) std::swap(task_->done.outcome, task_->done.stopped_by);  // I6
  task_->done.remaining += task_->refused.left;
  remember_revival();
  recording_.end(false);
  origins_ = LetterOrigins(log_);
  shared_.events.transferred.push_back(std::move(task_->done));
  task_.reset();
  return true;
}

// --- selecting

bool Transfers::select(Now now) {
  Task& task = *task_;
  const bool move = is(TransferRequest::Kind::move);
  const std::expected<Backlog, Outcome> from = source(now);
  if (!from) return !move && from.error().code == Code::topic_not_found ? end_without_any() : end(from.error());
  if (move && task.request.disk_pressure && !keeps_mostly_finished(*from))
    return end({Code::busy, "disk pressure", Limit::disk_pressure});
  if (task.search) {
    const std::optional<Position> found = task.search->advance(from->log());
    if (!found) return false;
    task.last = *found;
    task.search.reset();
  }
  if (by_id() && !task.chosen) {
    if (!choose(*from, now)) return false;
    if (!task_) return true;
  }
  if (is(TransferRequest::Kind::redrive) && !by_id()) task.done.remaining = from->count_through(task.last);
  if (next_in(*from, 1) > std::min(task.last, from->log().deliverable())) return end_without_any();
  if (from->provisional()) return make_ordinary(from->topic(), move ? task.request.channel : task.request.via);
  if (Topic* target = topics_.live(task.request.topic);
      is(TransferRequest::Kind::redrive) && target != nullptr && target->provisional.contains(task.request.channel))
    return make_ordinary(*target, task.request.channel);
  if (Outcome refused = refusal(now); !refused.ok()) return end(std::move(refused));
  if (is(TransferRequest::Kind::purge) && !by_id()) return purge(*from);
  if (is(TransferRequest::Kind::purge)) {
    std::erase_if(*task.chosen, [&](const MessageMeta& letter) { return !from->contains(letter.position); });
    remove_from(*from, *task.chosen, now);
    return true;
  }
  const std::optional<std::uint64_t> bytes = room();
  if (!bytes || !fill_batch(*from, *bytes)) return false;
  if (task.batch.empty()) return end_without_any();
  if (move) task.deliveries = from->lane()->channel().standing(task.batch.front().position).attempts;
  if (task.batch_bytes > dead_letter_body_max(shared_.options.feature_level)) return end({Code::message_too_large, {}});
  reader_.start(from->topic(), std::exchange(task.batch, {}), UINT32_MAX);
  task.batch_bytes = 0;
  task.letters.clear();
  task.step = Step::reading;
  return true;
}

// A Channel needs its files before a message can be finished in it, or be meant for it alone.
bool Transfers::make_ordinary(Topic& topic, const std::string& channel) {
  ++task_->awaited;
  topic.operations.add({.action = Admin::create_channel, .channel = channel, .reply = this, .if_provisional = true});
  return true;
}

// A batch ends where a metadata page is missing, so it is always selected within one turn. False: it has no message yet.
bool Transfers::fill_batch(const Backlog& from, std::uint64_t room) {
  Task& task = *task_;
  const std::uint64_t most = std::min<std::uint64_t>(kBatchMessagesMax, task.request.limit - task.done.count - task.done.refused);
  const Position last = std::min(task.last, from.log().deliverable());
  for (task.position = next_in(from, task.position); task.position <= last && task.batch.size() < most;
       task.position = next_in(from, task.position + 1)) {
    MessageMeta message;
    const Lookup lookup = from.log().find(task.position, message);
    if (lookup == Lookup::loading) return !task.batch.empty();
    RQ_CHECK(lookup == Lookup::found);
    const std::uint64_t bytes = task.batch_bytes + message.body_bytes;
    if (!task.batch.empty() && (bytes > kBatchBytesMax || bytes + storage::batch_frame_bytes(task.batch.size() + 1) > room))
      break;
    task.batch_bytes += message.body_bytes;
    task.batch.push_back(message);
  }
  return true;
}

bool Transfers::purge(const Backlog& from) {
  Task& task = *task_;
  Operation operation{
      .action = from.lane() != nullptr ? Admin::empty_channel : Admin::empty_topic, .reply = this, .takes_letters = true};
  if (from.lane() != nullptr) operation.channel = task.request.via;
  operation.tail.emplace(task.done.tail, task.last);
  task.removing = from.count_through(task.last);
  task.step = Step::removing;
  ++task.awaited;
  from.topic().operations.add(std::move(operation));
  return true;
}

// --- copying

bool Transfers::read_letters() {
  if (!is(TransferRequest::Kind::redrive)) return true;
  std::vector<LetterRecord>& letters = task_->letters;
  while (letters.size() < reader_.messages().size()) {
    std::optional<LetterRecord> letter = origins_.of_letter(reader_.messages()[letters.size()].id);
    if (!letter) return false;
    letters.push_back(std::move(*letter));
  }
  origins_ = LetterOrigins(log_);
  return true;
}

bool Transfers::copy(Now now) {
  Task& task = *task_;
  Publish publish{.reply = this, .bodies = reader_.take_bodies(), .since = now.mono, .more_may_follow = false};
  if (Outcome refused = refusal(now); !refused.ok()) return end(std::move(refused));
  publish.bytes = storage::TopicLog::encoded_bytes(publish.bodies);
  publish.returns = is(TransferRequest::Kind::redrive);
  if (publish.returns && publish.bytes > shared_.copies.for_redrives())
    return end({Code::busy, "disk pressure", Limit::disk_pressure});
  if (!shared_.copies.fits(publish.bytes))
    return end({Code::busy, "the volume has no room for the copies", Limit::room_for_copies});
  Code why = Code::ok;
  Topic* target = topics_.target(is(TransferRequest::Kind::move) ? task.done.dead_letter_topic : task.request.topic, why);
  if (why == Code::topic_limit) return end({why, "the dead-letter Topic would exceed queue.max_topics", Limit::topics});
  if (target == nullptr) return end({why, {}});
  task.copying_bytes = publish.bytes;
  shared_.copies.begin_copy(publish.bytes);
  task.copies.reset();
  task.origins = Origins::unknown;
  task.step = Step::copying;
  if (!publish.returns) recording_.begin(reader_.messages(), {{DeadLetterCause::administrator, task.deliveries}});
  ++task.awaited;
  target->publisher.add(std::move(publish));
  return true;
}

bool Transfers::may_append(Topic& topic, storage::Range positions, MessageId first_id) {
  Task& task = *task_;
  if (is(TransferRequest::Kind::move)) return recording_.may_append(topic, first_id);
  if (task.origins == Origins::saved) return true;
  if (std::exchange(task.origins, Origins::saving) == Origins::saving) return false;
  topic.redriven.announce({task.request.channel, positions, first_id + (positions.last - positions.first)});
  for (std::size_t i = 0; i < task.letters.size(); ++i)
    if (task.letters[i].letter_id != 0) task.last_record = log_.add_copy(task.letters[i], first_id + i);
  return false;
}

void Transfers::release_copies() {
  Topic* topic = topics_.live(task_->request.topic);
  if (topic == nullptr || log_.saved() < task_->last_record || !topic->redriven.settled()) return;
  task_->origins = Origins::saved;
  topic->mark();
}

void Transfers::on_appended(Topic& topic, storage::Range positions, MessageId first_id) {
  task_->copies = {topic.id(), positions, first_id, is(TransferRequest::Kind::move)};
}

void Transfers::finish_in_other_channels(Now now) {
  if (!task_ || !task_->copies || task_->copies->addressed || shared_.fault) return;
  Copies& copies = *task_->copies;
  Topic* topic = topics_.live(task_->request.topic);
  if (topic == nullptr || topic->id() != copies.topic || topic->log()->deliverable() < copies.positions.last) return;
  topic->redriven.add(copies.positions);
  copies.addressed = true;
  std::vector<MessageMeta> messages;
  for (Position position = copies.positions.first; position <= copies.positions.last; ++position)
    messages.push_back({.position = position, .id = copies.first_id + (position - copies.positions.first)});
  for (const auto& [name, lane] : topic->lanes()) {
    if (name == task_->request.channel || lane->channel().is_finished(copies.positions.last)) continue;
    if (!lane->removing) {
      finish_in(*lane, messages, now);
    } else {
      copies.addressed = false;  // Its files are being written or removed, so it is visited again.
    }
  }
}

// In the relaxed ack modes a publish is answered before it is durable.
bool Transfers::sync(Now now) {
  Task& task = *task_;
  RQ_CHECK(task.copies.has_value());
  Topic* target = topics_.live(is(TransferRequest::Kind::move) ? task.done.dead_letter_topic : task.request.topic);
  if (target == nullptr || target->id() != task.copies->topic) return end({Code::topic_retiring, "the Topic was deleted"});
  if (target->log()->durable_position() < task.copies->positions.last) {
    shared_.committer.want_barrier(target->disk()->active_log());
    return false;
  }
  recording_.end(true);
  finish_in_other_channels(now);
  if (!task.copies->addressed) return false;
  if (task.awaited > 0) return true;
  const std::expected<Backlog, Outcome> from = source(now);
  Outcome refused = refusal(now);
  if (refused.ok() && !from) refused = from.error();
  RQ_SOMETIMES(refused.code == Code::busy, "transfer: a copied batch waits for a rewind");
  if (refused.code == Code::busy || refused.code == Code::management_unavailable) return false;  // I8
  const storage::Range copies = task.copies->positions;
  if (is(TransferRequest::Kind::redrive))
    target->redriven.save({task.request.channel, copies, task.copies->first_id + (copies.last - copies.first)});
  // If the Channel was deleted meanwhile, the letters stay.
  if (!refused.ok()) return end(std::move(refused));
  if (is(TransferRequest::Kind::move) && from->lane() != nullptr) ++from->lane()->outcomes.dead_letters;
  remove_from(*from, reader_.messages(), now);
  return true;
}

// --- removing

void Transfers::remove_from(const Backlog& from, std::span<const MessageMeta> messages, Now now) {
  Task& task = *task_;
  task.removing = messages.size();
  task.step = Step::removing;
  if (from.lane() != nullptr) return finish_in(*from.lane(), messages, now);
  std::size_t oldest = by_id() ? 0 : messages.size();
  while (oldest < messages.size() && messages[oldest].position <= from.next(oldest == 0 ? 1 : messages[oldest - 1].position + 1))
    ++oldest;
  task.saves_chosen = oldest < messages.size();
  from.topic().redriven.save_chosen(messages.subspan(oldest));  // I5
  if (oldest == 0) return;
  // The letters right behind them that were chosen earlier go too.
  Operation operation{.action = Admin::empty_topic, .reply = this, .takes_letters = true};
  const MessageMeta& last = messages[oldest - 1];
  const Position through = from.topic().redriven.positions().next_clear(last.position + 1) - 1;
  operation.tail = through == last.position ? IdSearch(last.id, through) : IdSearch(UINT64_MAX, storage::Range{through, through});
  ++task.awaited;
  from.topic().operations.add(std::move(operation));
}

bool Transfers::end_removal() {
  Task& task = *task_;
  const auto saves = [](const Topic* topic) { return topic != nullptr && topic->live() && !topic->redriven.settled(); };
  const Topic* source = task.saves_chosen ? topics_.find(task.source) : nullptr;
  if (saves(topics_.find(task.request.topic)) || saves(source)) return false;
  const bool unsaved = source != nullptr && source->redriven.failed();
  if (unsaved && is(TransferRequest::Kind::purge)) return end({Code::busy, kChoiceUnsaved});
  task.done.count += task.removing;
  task.done.remaining -= std::min(task.done.remaining, task.removing);
  if (is(TransferRequest::Kind::move)) ++shared_.metrics.dead_letter_messages;
  if (!is(TransferRequest::Kind::redrive)) return end({});
  shared_.metrics.redriven_messages += task.removing;
  if (unsaved) return end({Code::busy, kChoiceUnsaved});
  if (by_id() && task.done.remaining == 0) return end({});
  task.step = Step::selecting;
  return true;
}

void Transfers::finish_in(ChannelLane& lane, std::span<const MessageMeta> messages, Now now) {
  ++task_->awaited;
  lane.finish_messages(messages, this, now);
}

void Transfers::fail_all(const Outcome& outcome) {
  if (task_) end(outcome);
  for (const Queued& queued : queue_) shared_.events.transferred.push_back({.waiter = queued.waiter, .outcome = outcome});
  queue_.clear();
}

}  // namespace rq::queue
