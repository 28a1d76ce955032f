// Structural operations on a Topic, one after the other: create, delete, empty, pause, and the Channel side of SUB.
#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/nsq/names.h"
#include "core/queue/fetch.h"
#include "core/queue/topic.h"
#include "core/storage/checkpoint.h"

namespace rq::queue {

void Topic::operate(Operation operation) {
  const Admin action = operation.action;
  if (action == Admin::configure_topic && std::exchange(inheritance.policy_pending, false))
    shared_.meta->bump_revision();  // the registry says what is pending
  // These must survive a restart, so the Channel needs its files.
  if (action == Admin::empty_channel || action == Admin::pause_channel || action == Admin::unpause_channel)
    make_ordinary(operation.channel);
  operations_.push_back(std::move(operation));
  mark();
}

void Topic::make_ordinary(const std::string& channel) {
  if (provisional.contains(channel)) operate({.action = Admin::create_channel, .channel = channel, .if_provisional = true});
}

void Topic::pump_operations(Now now) {
  while (!operations_.empty() && !script_ && !discard_first() && phase_ != Phase::creating && phase_ != Phase::gone) {
    if (rotation_due_ && phase_ == Phase::live && !operation_running_) return;
    if (!run_operation(operations_.front(), now)) return;
    operations_.pop_front();
  }
  if (open_wanted_ && operations_.empty()) end_opening();
}

void Topic::answer(Operation& operation, Code code, std::string detail) {
  if (operation.waiter == WaiterId::none) return;
  if (operation.subscribe) {
    shared_.events.subscribed.push_back({operation.waiter, {code, std::move(detail)}, ConsumerId::none});
  } else {
    shared_.events.admin.push_back({operation.waiter, {code, std::move(detail)}});
  }
}

void Topic::answer_early(Operation& operation) {
  answer(operation, Code::ok);
  operation.waiter = WaiterId::none;
}

bool Topic::run_operation(Operation& operation, Now now) {
  if (refuse_operation(operation, now)) return true;
  switch (operation.action) {
    case Admin::create_topic:
      answer(operation, Code::ok);
      return true;
    case Admin::delete_topic:
      return delete_topic(operation, now);
    case Admin::empty_topic:
      return empty_topic(operation);
    case Admin::pause_topic:
      return set_topic_paused(operation, true);
    case Admin::unpause_topic:
      return set_topic_paused(operation, false);
    case Admin::configure_topic:
      return configure(operation, now);
    case Admin::create_channel:
      return create_channel(operation, now);
    case Admin::delete_channel:
      return delete_channel(operation, now);
    case Admin::empty_channel:
      return empty_channel(operation, now);
    case Admin::pause_channel:
      return pause_channel(operation, true, now);
    case Admin::unpause_channel:
      return pause_channel(operation, false, now);
  }
  return true;
}

// The script of the operation at the front has ended.
void Topic::on_operated(void* self, storage::Script& script) {
  Topic& topic = *static_cast<Topic*>(self);
  topic.finished_ = std::move(topic.script_);
  topic.mark();
  if (script.failed()) topic.shared_.set_fault(script.fault());
}

storage::Position Topic::channel_start(bool ephemeral, Now now) const {
  Position start = log_->written();
  if (memory_ != nullptr) return opening_ ? 0 : manifest_.unrouted_from ? *manifest_.unrouted_from - 1 : start;
  if (!ephemeral) {
    if (manifest_.unrouted_from) {
      start = *manifest_.unrouted_from - 1;
    } else if (!io::planted(shared_.host, "late_channel_starts_empty")) {
      start = disk_->first_not_older(shared_.window.for_new_channel(now)) - 1;
    }
  }
  return std::max(start, manifest_.expired_through);
}

storage::Position Topic::provisional_floor(Position start) const {
  return std::max({start, manifest_.expired_through, disk_->earliest_position() - 1});
}

bool Topic::create_channel(Operation& operation, Now now) {
  ChannelLane* existing = lane(operation.channel);
  if (existing != nullptr) {
    if (operation_running_) {  // just created: its files are durable
      operation_running_ = false;
      manifest_.unrouted_from.reset();
      stored_next_position_ = std::max(stored_next_position_, manifest_.next_position);
      existing->removing = false;
      shared_.meta->bump_revision();
      mark_dispatch(*existing);
    }
    if (operation.subscribe) {
      attach(operation, *existing);
    } else {
      answer(operation, Code::ok);
    }
    return true;
  }
  const std::optional<Position> held = provisional.start_of(operation.channel);
  if (operation.if_provisional && !held) {
    answer(operation, Code::channel_not_found);
    return true;
  }
  if (!held && lanes_.size() + provisional.entries().size() >= storage::kChannelsMax) {
    answer(operation, Code::channel_limit, "the Topic has 1024 Channels");
    return true;
  }
  const bool ephemeral = nsq::ephemeral_name(operation.channel);
  const bool in_memory = ephemeral || memory_ != nullptr;
  if (!in_memory && shared_.options.follows_owners)
    inheritance.add_channel(operation.channel, provisional.contains(operation.channel));
  storage::ChannelImage image;
  image.name = operation.channel;
  image.barrier = channel_start(ephemeral, now);
  if (held) {
    image.barrier = std::min(image.barrier, provisional_floor(*held));
    provisional.remove(operation.channel);
  }
  image.ack_floor = image.message_count_origin = image.barrier;
  if (!io::planted(shared_.host, "new_channel_gets_redriven_copies")) redriven.finish_in(image);
  if (!in_memory) {
    // WAL first, empty and durable; only the checkpoint makes the Channel exist.
    begin_script(&Topic::on_operated);
    const std::string wal = shared_.paths.wal(name_, operation.channel);
    script_->write_new(wal, {});
    script_->sync_dir(storage::parent_of(wal));
    script_->replace_file(shared_.paths.checkpoint(name_, operation.channel), storage::encode_checkpoint(image));
    if (manifest_.unrouted_from) {
      storage::Manifest manifest = manifest_;
      manifest.unrouted_from.reset();
      manifest.next_position = manifest_.next_position = log_->next_position();
      script_->replace_file(shared_.paths.manifest(name_), storage::encode_manifest(manifest));
    }
  }
  auto created = std::make_unique<ChannelLane>(shared_, *this, image, in_memory);
  ChannelLane& lane_ref = *created;
  lanes_.emplace(operation.channel, std::move(created));
  readers_look_ = {};
  operation_running_ = !in_memory;
  if (in_memory) {
    if (memory_ != nullptr) hold_all(lane_ref);
    shared_.meta->bump_revision();
    return create_channel(operation, now);
  }
  lane_ref.removing = true;  // not usable before it is durable
  script_->start();
  return false;
}

void Topic::attach(Operation& operation, ChannelLane& lane_ref) {
  const std::uint64_t limit = shared_.options.max_channel_consumers;
  if (limit > 0 && lane_ref.consumers.size() >= limit) return answer(operation, Code::consumer_limit, std::to_string(limit));
  Consumer& consumer = shared_.consumers.add();
  consumer.topic = this;
  consumer.lane = &lane_ref;
  consumer.options = operation.options;
  lane_ref.consumers.push_back(consumer.id);
  shared_.events.subscribed.push_back({operation.waiter, {}, consumer.id});
}

bool Topic::delete_channel(Operation& operation, Now now) {
  if (shared_.options.follows_owners && !nsq::ephemeral_name(operation.channel) && !operation.handed_over)
    provisional.note_deleted(operation.channel, now.mono);
  ChannelLane* found = lane(operation.channel);
  if (found == nullptr) {
    answer(operation, provisional.remove(operation.channel) ? Code::ok : Code::channel_not_found);
    return true;
  }
  if (operation_running_) {  // its files are gone
    operation_running_ = false;
    remove_lane(operation.channel, {});
    shared_.meta->bump_revision();
    answer(operation, Code::ok);
    return true;
  }
  found->removing = true;
  close_consumers(*found, {});
  if (found->in_memory()) {
    remove_lane(operation.channel, {});
    shared_.meta->bump_revision();
    answer(operation, Code::ok);
    return true;
  }
  if (!found->idle()) {
    found->pump(now);
    if (!found->idle()) return false;  // its last commands first; their barrier marks the Topic
  }
  begin_script(&Topic::on_operated);
  if (durable_lanes() == 1) {
    set_boundary(now);
    store_manifest(manifest_with(false));
    stored_next_position_ = log_->next_position();
  }
  // A checkpoint before the WAL goes, so that a crash in between brings the Channel back exactly as it was.
  found->add_checkpoint(*script_);
  const std::string wal = shared_.paths.wal(name_, operation.channel);
  script_->unlink(wal);
  script_->unlink(shared_.paths.checkpoint(name_, operation.channel));
  script_->sync_dir(storage::parent_of(wal));
  operation_running_ = true;
  script_->start();
  return false;
}

// When the last ordinary Channel goes, only the unrouted boundary keeps the messages of the other Channels across a restart.
void Topic::set_boundary(Now now) {
  Position boundary = log_->next_position();
  if (!provisional.empty() && !io::planted(shared_.host, "boundary_ignores_provisional_channels"))
    boundary = redriven.positions().next_clear(provisional_floor(provisional.lowest_start()) + 1);
  provisional.kept_for_unknown.reset();
  if (shared_.window.awaits_answer(now) && !nsq::ephemeral_name(name_)) {
    boundary = std::min(boundary, channel_start(false, now) + 1);
    provisional.kept_for_unknown = shared_.meta->newest_id();
  }
  manifest_.unrouted_from = boundary;
  provisional.start_at(boundary);
}

bool Topic::delete_topic(Operation& operation, Now now) {
  if (operation_running_) {
    operation_running_ = false;
    phase_ = Phase::gone;
    dispatch_.clear();
    lanes_.clear();
    log_.reset();
    disk_ = nullptr;
    memory_ = nullptr;
    note_tail();
    shared_.meta->bump_revision();
    answer(operation, Code::ok);
    return true;
  }
  if (operation.if_unused && !lanes_.empty()) return true;
  if (phase_ == Phase::live) {
    if (operation.if_unused && memory_ != nullptr) {
      pump_publishes(now);  // they go with the Topic, as those before them
      if (!queue_.empty()) return false;
    }
    phase_ = Phase::deleting;
    end_opening();
    for (const Publish& request : queue_) refuse_publish(request, {Code::exiting, "exiting"});
    queue_.clear();
    shared_.metadata.leave(*this);
    for (const auto& [name, entry] : lanes_) {
      entry->removing = true;
      close_consumers(*entry, {});
      drop_fetches(*entry);
      mark_dispatch(*entry);
    }
  }
  if (!unanswered_.empty()) shared_.committer.want_barrier(disk_->active_log());
  if (!idle_on_disk() || (disk_ != nullptr && disk_->leased() != nullptr)) return false;
  RQ_SOMETIMES(true, "topic: deleted");
  if (memory_ != nullptr) {
    operation_running_ = true;
    return delete_topic(operation, now);
  }
  begin_script(&Topic::on_operated);
  const std::string segments = shared_.paths.segments(name_);
  const std::string channels = shared_.paths.channels(name_);
  const std::string manifest = shared_.paths.manifest(name_);
  script_->replace_file(manifest, manifest_with(true));
  script_->remove_files(segments);
  script_->remove_files(channels);
  script_->remove_dir(segments);
  script_->remove_dir(channels);
  script_->sync_dir(shared_.paths.topic(name_));
  script_->remove_files(shared_.paths.topic(name_));  // the manifest, and what --salvage has set aside beside it
  script_->remove_dir(shared_.paths.topic(name_));
  script_->sync_dir(shared_.paths.topics());
  operation_running_ = true;
  script_->start();
  return false;
}

bool Topic::set_topic_paused(Operation& operation, bool paused) {
  if (operation_running_) {
    operation_running_ = false;
    if (!paused) mark_all_lanes();
    if (operation.waiter != kManagedWaiter) shared_.meta->bump_revision();  // a managed operation has its own
    answer(operation, Code::ok);
    return true;
  }
  if (!decide_pause(operation) || manifest_.paused == paused) {
    answer(operation, Code::ok);
    return true;
  }
  manifest_.paused = paused;
  paused_at_ = log_->written();
  begin_script(&Topic::on_operated);
  store_manifest(manifest_with(false));
  stored_next_position_ = log_->next_position();
  operation_running_ = true;
  script_->start();
  return false;
}

// Empty while a metadata page is being read; its arrival marks the Topic.
std::optional<storage::Position> Topic::emptied_through(Operation& operation) {
  if (!operation.tail || io::planted(shared_.host, "empty_ignores_its_tail")) return log_->written();
  return operation.tail->advance(*log_);
}

bool Topic::empty_topic(Operation& operation) {
  const bool spared =
      !provisional.empty() && !operation.takes_letters && !io::planted(shared_.host, "topic_empty_takes_provisional_channels");
  if (operation_running_ || !manifest_.unrouted_from || spared) {  // with a durable Channel nothing changes
    operation_running_ = false;
    answer(operation, Code::ok);
    return true;
  }
  const std::optional<Position> through = emptied_through(operation);
  if (!through) return false;
  manifest_.unrouted_from = std::max(*manifest_.unrouted_from, *through + 1);
  if (!io::planted(shared_.host, "purge_spares_provisional_channels")) provisional.start_at(*manifest_.unrouted_from);
  if (memory_ != nullptr) {
    end_opening();
    memory_->drop_unheld(*through);
  }
  begin_script(&Topic::on_operated);
  store_manifest(manifest_with(false));
  stored_next_position_ = log_->next_position();
  operation_running_ = true;
  script_->start();
  return false;
}

bool Topic::empty_channel(Operation& operation, Now now) {
  ChannelLane* found = lane(operation.channel);
  if (found == nullptr) {
    answer(operation, Code::channel_not_found);
    return true;
  }
  const std::optional<Position> through = emptied_through(operation);
  if (!through) return false;
  std::vector<Channel::Released> released;
  if (memory_ != nullptr) let_go(*found, *through);
  const std::optional<storage::WalCommand> command =
      found->channel().empty_through(*through + (io::planted(shared_.host, "empty_takes_the_next") ? 1 : 0), released);
  for (const Channel::Released& entry : released) {
    Consumer* consumer = shared_.consumers.find(entry.owner);
    if (consumer == nullptr) continue;
    shared_.give_back_slot(*consumer);
    shared_.events.timed_out.push_back({entry.owner, entry.id});
  }
  if (io::planted(shared_.host, "answer_empty_early")) answer_early(operation);
  found->commit(command, {.waiter = operation.waiter}, now);
  mark_dispatch(*found);
  return true;
}

bool Topic::pause_channel(Operation& operation, bool paused, Now now) {
  ChannelLane* found = lane(operation.channel);
  if (found == nullptr) {
    answer(operation, Code::channel_not_found);
    return true;
  }
  if (!decide_pause(operation)) return true;
  const std::optional<storage::WalCommand> command = found->channel().set_paused(paused);
  if (command && operation.waiter != kManagedWaiter) shared_.meta->bump_revision();  // a managed operation has its own
  if (io::planted(shared_.host, "answer_pause_early")) answer_early(operation);
  found->commit(command, {.waiter = operation.waiter}, now);
  mark_dispatch(*found);
  return true;
}

}  // namespace rq::queue
