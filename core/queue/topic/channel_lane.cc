#include "core/queue/topic/channel_lane.h"

#include <algorithm>
#include <utility>

#include "core/base/prefetch.h"
#include "core/base/probe.h"
#include "core/nsq/names.h"
#include "core/queue/topic/topic.h"
#include "core/storage/format/checkpoint.h"
#include "core/storage/format/paths.h"

namespace rq::queue {
namespace {
std::uint64_t microseconds_since(Instant since, Now now) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(0, now.mono - since)) / 1'000;
}

// The second half of the unsynced finishes is for the time that the barrier takes.
bool short_of_credit(const Consumer& consumer) {
  return consumer.outstanding >= consumer.rdy && 2 * consumer.finishing >= consumer.unsynced_max;
}
}  // namespace

ChannelLane::ChannelLane(Shared& shared, Topic& topic, const storage::ChannelImage& image, bool in_memory)
    : shared_(shared),
      topic_(topic),
      serial_(shared.next_serial++),
      channel_(image, in_memory, shared.channel_settings, shared.tokens),
      ephemeral_(nsq::ephemeral_name(image.name)),
      checkpoint_is_packed_(image.was_packed) {
  frames_ = image.wal_commands;
  changes_ = image.wal_commands;
  kept_ = now_kept();
  pulls.asked_at = shared_.host.clock.now();
  if (!in_memory) add_wal(image.wal_bytes);
  shared_.lanes[serial_] = this;
  if (in_memory) return;
  const storage::TopicLog& log = *topic.disk();
  if ((log.sealed().empty() ? log.active() : log.sealed().front()).first_id >= shared.meta->first_tracked_id()) return;
  finished_at_start = image.acknowledged;
  if (image.ack_floor > 0) finished_at_start.insert(storage::Range{1, image.ack_floor});
}

void ChannelLane::add_wal(std::uint64_t bytes) {
  wal_ = shared_.committer.add(shared_.paths.wal(topic_.name(), channel_.name()), bytes, storage::Committer::Role::wal,
                               static_cast<std::uint64_t>(topic_.id()), serial_);
}

ChannelLane::~ChannelLane() {
  if (wal_ != storage::Committer::kNoLog) shared_.committer.close(wal_);
  if (is_scheduled_) shared_.deadlines.erase({scheduled_, serial_});
  shared_.slot_turns.forget(*this);
  shared_.read_turns.forget(*this);
  shared_.allowance_turns.forget(*this);
  shared_.lanes.erase(serial_);
}

void ChannelLane::Kept::raise(const Kept& other) {
  floor = std::max(floor, other.floor);
  requeues = std::max(requeues, other.requeues);
  timeouts = std::max(timeouts, other.timeouts);
  starts = std::max(starts, other.starts);
}

ChannelLane::Kept ChannelLane::now_kept() const {
  return {channel_.ack_floor(), channel_.requeue_count(), channel_.timeout_count(), channel_.starts()};
}

bool ChannelLane::idle() const {
  if (script_ || !pending_.empty()) return false;
  return wal_ == storage::Committer::kNoLog || shared_.committer.idle(wal_);
}

void ChannelLane::commit(const std::optional<storage::WalCommand>& command, const Done& done, Now now) {
  ++changes_;
  if (command) tell_limit(*command, done.count);
  if (wal_ == storage::Committer::kNoLog || (!command && pending_.empty())) return report(done, now.mono, now);
  RQ_SOMETIMES(!command, "channel: an answer without a command waits for those before it");
  RQ_SOMETIMES(checkpoint_ == Checkpoint::holding, "channel: commands wait for a checkpoint");
  if (pending_.size() == group_) mark();  // what holds back earlier ones does so when it ends
  pending_.push_back({command, done, now.mono, command ? now_kept() : Kept{}});
  pending_.back().awaited_error = awaited_error;
  Consumer* consumer = finishing(done);
  if (consumer == nullptr) return;
  if (consumer->finishing < consumer->unsynced_max) mark();
  consumer->finishing += done.count;
  consumer->committed_at = now.mono;
}

void ChannelLane::finish_messages(std::span<const MessageMeta> messages, Requester* requester, Now now) {
  std::optional<storage::WalCommand> run;  // the first of `count` finishes whose positions and ids follow each other
  std::uint32_t count = 1;
  for (const MessageMeta& message : messages) {
    if (channel_.is_finished(message.position)) continue;
    // The lane takes the Channel's floor at each commit as durable with it, so a run is committed before the next finish.
    if (run && (message.position != run->position + count || message.id != run->id + count))
      commit(std::exchange(run, std::nullopt), {.count = std::exchange(count, 1)}, now);
    if (Consumer* holder = shared_.consumers.find(channel_.holder(message.id))) {
      shared_.give_back_slot(*holder);
      holder->library.note_taken_back();
      shared_.events.timed_out.push_back({holder->id, message.id});
    }
    if (!in_memory() && !topic_.deferred.is_unread(message.position))
      if (const MessageView::Due due = topic_.log()->due(message); !due.reached(now))
        finished_early.add({message.position, message.position}, due, now);
    std::optional<storage::WalCommand> command;
    channel_.finish_position(message.position, message.id, command);
    if (run) {
      ++count;
    } else {
      run = command;
    }
  }
  commit(run, {.count = count, .reply = requester}, now);
  mark();
}

void ChannelLane::finish_run(storage::Range positions, MessageId first_id, Now now) {
  for (Position at = channel_.next_unfinished(positions.first); at <= positions.last;) {
    std::vector<MessageMeta> messages;
    for (; at <= positions.last && messages.size() < kGroupMax; at = channel_.next_unfinished(at + 1))
      messages.push_back({.position = at, .id = first_id + (at - positions.first)});
    finish_messages(messages, nullptr, now);
  }
}

// A message opens a gap unless a neighbour is finished. A Channel in memory is bounded by its depth instead.
std::uint64_t ChannelLane::gaps_opened_by(std::span<const MessageMeta> messages) const {
  std::uint64_t opened = 0, closed = 0;
  Position previous = 0;
  for (const MessageMeta& message : messages) {
    const Position position = message.position;
    if (in_memory() || channel_.is_finished(position)) continue;
    const bool follows = std::exchange(previous, position) + 1 == position || channel_.is_finished(position - 1);
    if (!follows) ++opened;
    if (channel_.is_finished(position + 1)) ++closed;
  }
  return opened - std::min(opened, closed);
}

bool ChannelLane::is_moving(Position position) const {
  return position <= letters.copying_through && !channel_.is_finished(position) &&
         channel_.standing(position).dead != DeadLetterCause::none;
}

void ChannelLane::tell_limit(const storage::WalCommand& command, std::uint32_t count) {
  using Kind = storage::WalCommand::Kind;
  if (command.kind == Kind::finish) topic_.limit.on_changed({command.position, command.position + count - 1});
}

bool ChannelLane::is_saved(std::uint64_t error) const { return error == 0 || error <= topic_.listeners().errors->saved(); }

void ChannelLane::append_group(Now now) {
  const std::uint32_t most = std::min(kGroupMax, group_commands_ + kFramesMax - std::min(kFramesMax, frames_));
  auto run = pending_.cbegin() + group_, end = run;
  for (; end != pending_.cend() && group_commands_ + end->done.count <= most && is_saved(end->awaited_error); ++end, ++group_)
    group_commands_ += end->done.count;
  bool urgent = group_commands_ == kGroupMax || end != pending_.cend();  // the group is full
  if (group_ == 0 || (run == end && !urgent)) return;
  for (auto at = run; at != end; ++at) {
    shared_.metrics.channel_wait_us.add_us(microseconds_since(at->since, now), at->done.count);
    urgent = urgent || holds_up(at->done);
    if (at->finishes()) continue;
    append_finishes(std::exchange(run, std::next(at)), at);
    if (at->command) append_frames(*at->command);
  }
  append_finishes(run, end);
  if (urgent) return shared_.committer.want_barrier(wal_);
  if (shared_.committer.journaled_files() == 0)
    return shared_.committer.want_barrier(wal_, answered_ + kHoldNs, std::max(answered_ + kHoldNs, now.mono));
  const Instant first = pending_.front().since;
  const std::int64_t delay_max_ns = shared_.options.max_finish_delay_ms * kMillisecond;
  const std::int64_t rest_ns =
      std::min(static_cast<std::int64_t>(shared_.committer.journaled_files()) * kRestPerFileNs, delay_max_ns);
  if (rest_ns > kHoldNs) {
    // With many Channels, some rest ends all the time. Each of them would start an fsync that the next publish has anyway.
    const Instant latest = std::min(std::max(answered_ + rest_ns, now.mono) + kPatienceNs, first + delay_max_ns);
    return shared_.committer.want_barrier(wal_, std::min(answered_ + rest_ns, latest), latest);
  }
  // The commands join a group that starts within their kHoldNs. Among few files one is unlikely, so a lone FIN does not wait.
  // After its last commit the lane rests for half that time, or on a fast disk every group would write every busy WAL.
  const Instant latest = (among_many_files() ? first : std::min(first, answered_)) + kHoldNs;
  shared_.committer.want_barrier(wal_, std::min(answered_ + kHoldNs / 2, latest), latest);
}

bool ChannelLane::among_many_files() const { return shared_.committer.journaled_files() > kFewFiles; }

void ChannelLane::on_delivery(const Consumer& consumer) {
  if (consumer.finishing == 0 || group_ == 0 || !among_many_files() || shared_.committer.in_barrier(wal_)) return;
  if (short_of_credit(consumer) || !shared_.slot_left()) shared_.committer.want_barrier(wal_);
}

// Everything up to the floor is finished, by these commands or by those before, so an Empty through one of them replays to the
// same state in every reader of the format. A crash between the frames leaves some of FINs that nobody was answered for.
void ChannelLane::append_finishes(Queue::const_iterator first, Queue::const_iterator end) {
  if (first == end) return;
  const Position floor = std::prev(end)->kept.floor;
  const bool has_ranges = shared_.options.feature_level >= storage::kJournalLevel;
  std::optional<storage::WalCommand> below;
  std::optional<storage::Range> above;
  for (; first != end; ++first) {
    const storage::WalCommand& finish = *first->command;
    const Position last = finish.position + first->done.count - 1;
    if (last > floor && has_ranges) {
      if (above && above->last + 1 != finish.position) append_range(*std::exchange(above, std::nullopt));
      above = storage::Range{above ? above->first : finish.position, last};
    } else if (last > floor) {
      append_frames(finish, static_cast<std::uint32_t>(last - finish.position + 1));
    } else if (!below && last == finish.position) {
      below = finish;
    } else {
      below = {.kind = storage::WalCommand::Kind::empty, .position = std::max(last, below ? below->position : 0)};
    }
  }
  RQ_SOMETIMES(below && below->kind == storage::WalCommand::Kind::empty, "channel: several FINs are one frame");
  if (above) append_range(*above);
  if (below) append_frames(*below);
}

void ChannelLane::append_range(storage::Range range) {
  append_frames(
      {.kind = storage::WalCommand::Kind::finish_range, .position = range.first, .count = range.last - range.first + 1});
}

// More than one: the same command for the positions and ids that follow.
void ChannelLane::append_frames(storage::WalCommand command, std::uint32_t count) {
  const std::size_t frame_bytes = storage::wal_frame_bytes(command);
  std::byte* at = nullptr;
  Slice bytes = shared_.arena.take(frame_bytes * count, at);
  for (std::uint32_t i = 0; i < count; ++i, ++command.position, ++command.id)
    storage::encode_wal_frame(at + i * frame_bytes, command);
  if (checkpoint_ == Checkpoint::beside) {
    tail_->bytes.append(text_of(bytes.bytes()));
    tail_->frames += count;
  }
  shared_.committer.append(wal_, std::move(bytes));
  frames_ += count;
}

Consumer* ChannelLane::finishing(const Done& done) const {
  return done.id == 0 ? nullptr : shared_.consumers.find(done.consumer);
}

// Right after a barrier the next one is held for as long as it holds nobody up: a FIN or REQ does so to its consumer only where
// RDY does. A short hold even lasts until half of what the consumer has is on the way to the disk. An HTTP worker always waits.
bool ChannelLane::holds_up(const Done& done) const {
  if (done.id == 0) return true;
  const Consumer* consumer = finishing(done);
  if (consumer == nullptr || !short_of_credit(*consumer)) return false;
  return consumer->is_lease() || 2 * consumer->finishing >= consumer->outstanding || among_many_files();
}

bool ChannelLane::checkpoint_due(Now now) const {
  if (script_ || removing) return false;
  return frames_ >= storage::kWalCheckpointCommands ||
         (frames_ > 0 && io::buggify(shared_.host, "channel: an early checkpoint")) ||
         (channel_.counters_dirty() && now.mono >= last_checkpoint_ + kCounterCheckpointNs);
}

void ChannelLane::pump(Now now) {
  finished_.reset();
  if (shared_.fault || wal_ == storage::Committer::kNoLog) return;
  if (checkpoint_ != Checkpoint::holding && !shared_.committer.in_barrier(wal_)) append_group(now);
  if (checkpoint_due(now)) prepare_checkpoint(now);
  if (script_) continue_checkpoint();
}

void ChannelLane::continue_checkpoint() {
  // Not beside a barrier: what came meanwhile would need another one before the file counts, with the Channel at a stand.
  if (script_->held() && checkpoint_ == Checkpoint::none && !shared_.committer.in_barrier(wal_)) begin_checkpoint();
  if (encoder_ && encoder_->done()) {
    script_->supply(std::exchange(encoder_, nullptr)->take_file());
    script_->release(1);
  }
  if (encoder_ || !is_saved(checkpoint_error_)) return;
  if (checkpoint_ == Checkpoint::beside && shared_.committer.durable(wal_) >= tail_->from) script_->release(2);
  if (checkpoint_ == Checkpoint::holding && shared_.committer.idle(wal_) && group_ == 0) script_->release(2);
}

void ChannelLane::prepare_checkpoint(Now now) {
  RQ_SOMETIMES(true, "channel: a checkpoint is due");
  last_checkpoint_ = now.mono;
  const std::string wal = shared_.committer.path(wal_);
  const std::string path = shared_.paths.checkpoint(topic_.name(), channel_.name());
  if (CheckpointEncoder::is_large(channel_.gap_load()) ||
      io::buggify(shared_.host, "channel: commands go on beside a checkpoint"))
    tail_ = std::make_unique<Tail>();
  script_ = std::make_unique<storage::Script>(shared_.host, this, &ChannelLane::on_checkpoint, &shared_.retries);
  script_->write_new_later(storage::temporary_of(path));
  // The temporary file is written beside the last barrier of the WAL, and becomes the checkpoint only after it (I2).
  script_->hold();
  if (!tail_) add_retirement(*script_);
  script_->rename(storage::temporary_of(path), path);
  script_->sync_dir(storage::parent_of(path));
  if (!tail_) script_->truncate(wal, 0);  // its name was durable before and stays
  script_->when_held(&ChannelLane::on_held);
  script_->start();
}

void ChannelLane::on_held(void* self, storage::Script&) {
  ChannelLane& lane = *static_cast<ChannelLane*>(self);
  lane.mark();
}

void ChannelLane::begin_checkpoint() {
  // Everything applied so far is appended, or waits and will be appended again over the new checkpoint, which
  // is idempotent (R21).
  image_changes_ = changes_;
  checkpoint_error_ = awaited_error;
  checkpoint_kept_ = now_kept();
  checkpoint_ = tail_ ? Checkpoint::beside : Checkpoint::holding;
  if (tail_) tail_->from = shared_.committer.appended(wal_);
  if (!shared_.committer.idle(wal_)) shared_.committer.want_barrier(wal_);
  encoder_ = std::make_unique<CheckpointEncoder>(shared_.host, channel_, this, &ChannelLane::on_encoded);
  checkpoint_is_packed_ = encoder_->packs();
}

void ChannelLane::on_encoded(void* self) {
  ChannelLane& lane = *static_cast<ChannelLane*>(self);
  lane.mark();
}

void ChannelLane::on_checkpoint(void* self, storage::Script& script) {
  ChannelLane& lane = *static_cast<ChannelLane*>(self);
  lane.finished_ = std::move(lane.script_);
  lane.mark();  // what waited behind the checkpoint goes on
  if (script.failed()) lane.shared_.set_fault(script.fault());
  if (lane.shared_.fault) return;
  lane.checkpoint_ == Checkpoint::beside ? lane.replace_wal() : lane.end_checkpoint();
}

// The tail borrows the name of the checkpoint's temporary file, which every release removes at its start.
void ChannelLane::replace_wal() {
  checkpoint_ = Checkpoint::holding;
  if (!shared_.committer.idle(wal_)) shared_.committer.want_barrier(wal_);
  const std::string wal = shared_.committer.path(wal_);
  const std::string draft = storage::temporary_of(shared_.paths.checkpoint(topic_.name(), channel_.name()));
  script_ = std::make_unique<storage::Script>(shared_.host, this, &ChannelLane::on_checkpoint, &shared_.retries);
  script_->write_new(draft, tail_->bytes);
  script_->hold();  // until the old WAL is idle
  add_retirement(*script_);
  script_->rename(draft, wal);
  script_->sync_dir(storage::parent_of(wal));
  script_->start();
}

void ChannelLane::end_checkpoint() {
  RQ_CHECK(!tail_ || shared_.committer.appended(wal_) == tail_->from + tail_->bytes.size());
  shared_.committer.reset(wal_);
  if (tail_) {  // The name belongs to another file now.
    shared_.committer.close(wal_);
    add_wal(tail_->bytes.size());
  }
  frames_ = tail_ ? tail_->frames : 0;
  tail_.reset();
  checkpoint_ = Checkpoint::none;
  channel_.counters_stored(checkpoint_kept_.timeouts);
  channel_.gaps_stored();
  checkpointed_changes_ = image_changes_;
  kept_.raise(checkpoint_kept_);
}

// Nothing is appended beside a barrier, so one that ends covers the whole group.
void ChannelLane::on_durable(Now now) {
  RQ_CHECK(shared_.committer.durable(wal_) == shared_.committer.appended(wal_));
  answered_ = now.mono;
  ++shared_.metrics.channel_commits;
  shared_.metrics.channel_requests += group_commands_;
  shared_.metrics.channel_group_max = std::max<std::uint64_t>(shared_.metrics.channel_group_max, group_commands_);
  group_commands_ = 0;
  for (; group_ > 0; --group_) answer_first(now);
  while (!pending_.empty() && !pending_.front().command) answer_first(now);
  mark();
}

void ChannelLane::answer_first(Now now) {
  const Pending& first = pending_.front();
  kept_.raise(first.kept);
  if (Consumer* consumer = finishing(first.done)) {
    if (consumer->waits_for_fsync() && !consumers.empty())
      fsync_wait_ns += (now.mono - std::exchange(consumer->committed_at, now.mono)) / std::ssize(consumers);
    consumer->finishing -= first.done.count;
  }
  report(first.done, first.since, now);
  pending_.pop_front();
  ++answered_commands_;
}

void ChannelLane::report(const Done& done, Instant since, Now now) {
  if (done.reply) done.reply.answer(shared_.events.admin);
  if (done.id == 0) return;
  if (!done.silent) (done.requeue ? outcomes.requeued : outcomes.finished) += done.count;
  if (!done.silent && !done.requeue) finished_at = now.mono;
  Consumer* consumer = shared_.consumers.find(done.consumer);
  if (consumer == nullptr) return;
  shared_.give_back_slot(*consumer, done.count);
  consumer->answered_at = now.mono;
  consumer->silence_resumes_until = {};
  if (!dispatch_marked) mark();
  if (done.silent) return;
  shared_.metrics.channel_ack_us.add_us(microseconds_since(since, now), done.count);
  (done.requeue ? shared_.metrics.requeued_messages : shared_.metrics.finished_messages) += done.count;
  if (!done.requeue) {
    timeouts_since_finish = requeues_since_finish.count = 0;
    consumer->finished_at = now.wall;
  } else if (!done.blameless) {
    if (requeues_since_finish.count++ == 0) requeues_since_finish.first = now.mono;
    requeues_since_finish.last = now.mono;
  }
  shared_.events.commands.push_back({done.consumer, done.id, done.requeue, {}, done.count});
}

void ChannelLane::fail_waiting(const Outcome& outcome) {
  const auto fail = [&](const Done& done) {
    done.reply.answer(shared_.events.admin, outcome);
    if (done.id == 0) return;
    Consumer* consumer = shared_.consumers.find(done.consumer);
    if (consumer == nullptr) return;
    shared_.give_back_slot(*consumer, done.count);
    if (done.silent) return;
    for (std::uint32_t i = 0; i < done.count; ++i)
      shared_.events.commands.push_back({done.consumer, done.id + i, done.requeue, outcome});
  };
  for (const Pending& pending : pending_) {
    if (Consumer* consumer = finishing(pending.done)) consumer->finishing -= pending.done.count;
    fail(pending.done);
  }
  pending_.clear();
  group_ = group_commands_ = 0;
}

void ChannelLane::add_checkpoint(storage::Script& script) {
  if (in_memory() || (!changed() && !channel_.counters_dirty() && !has_started_keys())) return;
  RQ_CHECK(idle());
  const std::string wal = shared_.committer.path(wal_);
  storage::ChannelImage image = channel_.image_for_stop({shared_.host.clock.now(), shared_.host.clock.wall()});
  script.replace_file(shared_.paths.checkpoint(topic_.name(), channel_.name()), storage::encode_checkpoint(image));
  script.truncate(wal, 0);
  script.sync_dir(storage::parent_of(wal));
}

// Only a checkpoint has the attempts of every message, and at feature level 1 the exact counters.
bool ChannelLane::wal_is_enough() const {
  constexpr std::uint32_t kShortFrames = 2'048;  // A start reads them in the time that a checkpoint takes.
  if (in_memory() || frames_ > kShortFrames || channel_.counters_dirty() || checkpoint_is_packed_ || has_started_keys())
    return false;
  return (shared_.options.feature_level >= 2 || channel_.requeue_count() == 0) && channel_.image().attempts.empty();
}

void ChannelLane::add_retirement(storage::Script& script) {
  if (!in_memory()) script.retire(shared_.committer, wal_);
}

void ChannelLane::prefetch() const {
  prefetch_object(this);
  prefetch_object(consumers.data());
  if (wal_ != storage::Committer::kNoLog) shared_.committer.prefetch(wal_);
  if (!pending_.empty()) {
    prefetch_object(&pending_.front());
    prefetch_object(&pending_.back());
  }
  channel_.prefetch();
  if (!consumers.empty()) shared_.consumers.prefetch(consumers[next_consumer < consumers.size() ? next_consumer : 0]);
}

std::vector<ConsumerId> ChannelLane::all_consumers() const {
  std::vector<ConsumerId> all = consumers;
  all.insert(all.end(), pulls.open_leases.begin(), pulls.open_leases.end());
  return all;
}

void ChannelLane::mark() { topic_.dispatcher.mark(*this); }

void ChannelLane::unschedule() {
  if (is_scheduled_) shared_.deadlines.erase({scheduled_, serial_});
  is_scheduled_ = false;
}

void ChannelLane::reschedule(Now now) {
  channel_.charge_gaps();
  if (removing) return unschedule();
  Instant next = channel_.next_deadline(now);
  if (channel_.counters_dirty() && !script_ && !shared_.committer.in_barrier(wal_))
    next = std::min(next, last_checkpoint_ + kCounterCheckpointNs);
  if (delivers_from > now.mono) next = std::min(next, delivers_from);
  if (start_limit) next = std::min(next, start_limit->next_deadline(now.mono));
  // Each delivery and each FIN moves the deadline. One look that comes too early costs less than following that.
  if (next == Instant::never() || (is_scheduled_ && scheduled_ <= next.ns)) return;
  unschedule();
  is_scheduled_ = true;
  scheduled_ = next.ns;
  shared_.deadlines.insert({next.ns, serial_});
}

}  // namespace rq::queue
