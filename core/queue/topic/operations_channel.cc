// The operations that concern one Channel.
#include <algorithm>

#include "core/nsq/names.h"
#include "core/nsq/tail_channel.h"
#include "core/queue/topic/operations.h"
#include "core/queue/topic/topic.h"
#include "core/storage/format/checkpoint.h"

namespace rq::queue {

Operations::Progress Operations::begin_create_channel(const Operation& operation, Now now) {
  const std::string& name = operation.channel;
  if (ChannelLane* existing = topic_.lane(name)) return enter_channel(operation, *existing);
  if (operation.if_provisional && !topic_.provisional.contains(name)) return answer(operation, {Code::channel_not_found, {}});
  if (!room_for_channel(name))
    return answer(operation, {Code::channel_limit, nsq::ephemeral_name(name) ? "the Topic has 65536 ephemeral Channels"
                                                                             : "the Topic has 1024 Channels"});
  const Position start = topic_.retention.channel_start(nsq::ephemeral_name(name), now);
  if (!nsq::ephemeral_name(name) && !topic_.memory.in_use()) return create_durable({name}, start, now);
  ChannelLane& lane = topic_.add_lane(new_channel(name, start), true);
  lane.watches = operation.options.live_feed || nsq::is_tail_channel(name);
  topic_.memory.hold_for(lane);
  if (topic_.memory.in_use()) topic_.cancelled.finish_in(lane, now);  // It lets go of what it has just been given.
  shared_.meta->bump_revision();
  return enter_channel(operation, lane);
}

bool Operations::room_for_channel(const std::string& name) const {
  if (nsq::ephemeral_name(name)) return topic_.ephemeral_channels() < Topic::kEphemeralChannelsMax;
  return topic_.provisional.contains(name) || topic_.other_channels() < storage::kChannelsMax;
}

Operations::Progress Operations::create_durable(const std::vector<std::string>& names, Position start, Now now) {
  const auto wanted_by = [&](const std::string& name) {
    return topic_.declared.is_lost(name) ? std::min(start, topic_.retention.lost_start()) : start;
  };
  const Position wanted = wanted_by(std::ranges::min(names, {}, wanted_by));
  const std::optional<Position> earliest = topic_.limit.fit_start(wanted, now);
  if (!earliest) return Progress::waits;
  // A provisional Channel keeps what it held, so it misses nothing.
  if (!std::ranges::all_of(names, [this](const std::string& name) { return topic_.provisional.contains(name); }))
    topic_.limit.note_shortened(wanted, *earliest, now);
  std::vector<storage::ChannelImage> images;
  for (const std::string& name : names) images.push_back(new_channel(name, std::max(wanted_by(name), *earliest)));
  return write_channels(images);
}

// Only its checkpoint makes a Channel exist, and its WAL is empty and durable before that. The draft of the checkpoint comes
// first, so a start can tell an interrupted creation from a lost checkpoint. One that was lost stays lost until the rename.
Operations::Progress Operations::write_channels(const std::vector<storage::ChannelImage>& images) {
  const auto draft_of = [this](const std::string& name) {
    return topic_.declared.is_lost(name) ? storage::temporary_of(shared_.paths.checkpoint(topic_.name(), name))
                                         : shared_.paths.first_checkpoint(topic_.name(), name);
  };
  const std::string directory = shared_.paths.channels(topic_.name());
  storage::Script& script = topic_.work.new_script(Work::operation);
  for (const storage::ChannelImage& image : images) script.write_new(draft_of(image.name), storage::encode_checkpoint(image));
  script.sync_dir(directory);
  for (const storage::ChannelImage& image : images) script.write_new(shared_.paths.wal(topic_.name(), image.name), {});
  script.sync_dir(directory);
  for (const storage::ChannelImage& image : images) {
    script.rename(draft_of(image.name), shared_.paths.checkpoint(topic_.name(), image.name));
    script.sync_dir(directory);
    std::erase(topic_.declared.without_checkpoint, image.name);
    topic_.add_lane(image, false).removing = true;  // not usable before it is durable
  }
  if (topic_.manifest->unrouted_from) topic_.manifest.write_then_apply(script, {.routed = true});
  return start(script);
}

// False if there is none to create now.
bool Operations::begin_declared_channels(Now now) {
  creating_ = topic_.declared.take_missing(now);
  if (creating_.empty()) return false;
  const Position usual = topic_.retention.channel_start(false, now);
  const Position start = std::min(usual, topic_.declared.interrupted_start().value_or(usual));
  if (create_durable(creating_, start, now) == Progress::waits) {
    topic_.declared.put_back();
  } else {
    running_ = Operation{.action = Admin::create_channel, .declared = true};
  }
  return true;
}

Operations::Progress Operations::finish_declared_channels() {
  for (std::string& name : std::exchange(creating_, {})) finish_create_channel({.channel = std::move(name)});
  topic_.declared.created();
  return Progress::done;
}

Operations::Progress Operations::finish_create_channel(const Operation& operation) {
  topic_.manifest.confirm();
  ChannelLane& lane = *topic_.lane(operation.channel);
  lane.removing = false;
  shared_.meta->bump_revision();
  topic_.dispatcher.mark(lane);
  return enter_channel(operation, lane);
}

// It replaces the provisional Channel of that name, and gets what that one held.
storage::ChannelImage Operations::new_channel(const std::string& name, Position start) {
  if (shared_.inherits_pauses() && !nsq::ephemeral_name(name) && !topic_.memory.in_use())
    topic_.inheritance.add_channel(name, topic_.provisional.contains(name));
  storage::ChannelImage image;
  image.name = name;
  image.barrier = start;
  if (const std::optional<Position> held = topic_.provisional.start_of(name)) {
    image.barrier = std::min(image.barrier, topic_.retention.view_floor(*held));
    topic_.provisional.remove(name);
    ++shared_.owners_changes;
  }
  image.ack_floor = image.message_count_origin = image.barrier;
  topic_.redriven.finish_in(image);
  if (topic_.declared.is_lost(name)) topic_.declared.finish_holes_in(image);
  if (topic_.cancelled.finish_in(image)) topic_.recount_delays();
  return image;
}

Operations::Progress Operations::enter_channel(const Operation& operation, ChannelLane& lane) {
  if (!operation.subscribe) return answer(operation);
  const std::uint64_t limit = shared_.options.max_channel_consumers;
  if (limit > 0 && lane.consumers.size() - lane.pulls.leases >= limit)
    return answer(operation, {Code::consumer_limit, std::to_string(limit), Limit::consumers});
  const Consumer& consumer = topic_.dispatcher.attach(lane, operation.options);
  shared_.events.subscribed.push_back({operation.reply.waiter(), {}, consumer.id});
  return Progress::done;
}

Operations::Progress Operations::begin_delete_channel(const Operation& operation, Now now) {
  note_deletion(operation, now);
  ChannelLane* lane = topic_.lane(operation.channel);
  if (lane == nullptr)
    return answer(operation, {topic_.provisional.remove(operation.channel) ? Code::ok : Code::channel_not_found, {}});
  if (!std::exchange(lane->removing, true)) log_discard("delete", operation, lane->channel().depth(*topic_.log()));
  topic_.dispatcher.close_consumers(*lane);
  if (lane->in_memory()) return finish_delete_channel(operation, now);
  if (!lane->idle()) lane->pump(now);
  if (!lane->idle()) return Progress::waits;  // for its last commands, whose barrier marks the Topic
  storage::Script& script = topic_.work.new_script(Work::operation);
  lane->add_retirement(script);
  // The Channel takes with it what it has finished. When it returns, an extended bootstrap window could reach into the history.
  if (operation.handed_over && topic_.history.replay_only_count(now) > 0)
    topic_.manifest.apply_and_write(script, {.handed_over_through = topic_.retention.needed_from(now) - 1});
  if (topic_.durable_lanes() == 1) {
    const Position boundary = new_boundary(now);
    topic_.provisional.start_at(boundary);
    topic_.manifest.apply_and_write(script, {.unrouted_from = boundary, .routed_through = topic_.log()->written()});
  }
  // A checkpoint before the WAL goes, so that a crash in between brings the Channel back exactly as it was.
  lane->add_checkpoint(script);
  const std::string wal = shared_.paths.wal(topic_.name(), operation.channel);
  script.unlink(wal);
  script.sync_dir(storage::parent_of(wal));  // A WAL that stayed alone would look like a lost checkpoint.
  script.unlink(shared_.paths.checkpoint(topic_.name(), operation.channel));
  script.sync_dir(storage::parent_of(wal));
  return start(script);
}

Operations::Progress Operations::finish_delete_channel(const Operation& operation, Now now) {
  note_deletion(operation, now);
  topic_.remove_lane(operation.channel);
  shared_.meta->bump_revision();
  return answer(operation);
}

// Neither a stale answer nor the memory of an absent owner may bring the Channel back as a provisional one.
void Operations::note_deletion(const Operation& operation, Now now) {
  const bool knows_owners = shared_.window.extends() || topic_.provisional.contains(operation.channel);
  if (!knows_owners || nsq::ephemeral_name(operation.channel) || topic_.memory.in_use() || operation.handed_over) return;
  topic_.provisional.note_deleted(operation.channel, now.mono);
  shared_.channels_elsewhere.note_deleted(topic_.name(), operation.channel, now.mono);
  ++shared_.owners_changes;
}

// When the last ordinary Channel goes, only the unrouted boundary keeps the messages of the other Channels across a restart.
Position Operations::new_boundary(Now now) {
  ProvisionalChannels& provisional = topic_.provisional;
  Position boundary = topic_.log()->next_position();
  if (!provisional.empty())
    boundary = topic_.redriven.positions().next_clear(topic_.retention.view_floor(provisional.lowest_start()) + 1);
  provisional.kept_for_unknown.reset();
  if (!shared_.window.awaits_answer(now) || nsq::ephemeral_name(topic_.name())) return boundary;
  provisional.kept_for_unknown = shared_.meta->newest_id();
  return std::min(boundary, topic_.retention.channel_start(false, now) + 1);
}

Operations::Progress Operations::empty_channel(Operation& operation, Now now) {
  ChannelLane* lane = topic_.lane(operation.channel);
  if (lane == nullptr) return answer(operation, {Code::channel_not_found, {}});
  const std::optional<Position> through = emptied_through(operation);
  if (!through) return Progress::waits;
  std::vector<Channel::Released> released;
  log_discard("empty", operation, lane->channel().unfinished_through(*topic_.log(), *through));
  topic_.memory.let_go(*lane, *through);
  const std::optional<storage::WalCommand> command = lane->channel().empty_through(*through, released);
  if (command) topic_.limit.on_changed({1, *through});
  topic_.dispatcher.take_back(released);
  return commit(operation, *lane, command, now);
}

Operations::Progress Operations::pause_channel(const Operation& operation, Now now) {
  ChannelLane* lane = topic_.lane(operation.channel);
  if (lane == nullptr) return answer(operation, {Code::channel_not_found, {}});
  if (!decide_pause(operation)) return Progress::done;
  const std::optional<storage::WalCommand> command = lane->channel().set_paused(operation.action == Admin::pause_channel);
  if (command) bump_revision(operation);
  return commit(operation, *lane, command, now);
}

// The Channel answers once the command is durable.
Operations::Progress Operations::commit(const Operation& operation, ChannelLane& lane,
                                        const std::optional<storage::WalCommand>& command, Now now) {
  lane.commit(command, {.reply = operation.reply}, now);
  topic_.dispatcher.mark(lane);
  return Progress::done;
}

}  // namespace rq::queue
