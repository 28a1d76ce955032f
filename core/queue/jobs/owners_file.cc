#include "core/queue/jobs/owners_file.h"

#include <algorithm>
#include <utility>

namespace rq::queue {

// --- the start

void OwnersFile::on_looked_up(bool exists) { exists ? void(++shared_.owners_changes) : void(saved_.emplace()); }

std::optional<std::string> OwnersFile::take(ConstBuf content) {
  auto topics = storage::decode_owners(content);
  if (!topics) return topics.error();
  saved_ = std::move(*topics);
  return std::nullopt;
}

void OwnersFile::restore(Now now) {
  restored_ = true;
  if (!saved_) return;
  for (const auto& [name, saved] : *saved_) {
    for (const auto& [channel_name, channel] : saved.channels) restore_channel(name, channel_name, channel, now);
    if (Topic* topic = topics_.live(name)) topic->permits.restore(saved.moves);
    if (!saved.paused || !shared_.inherits_pauses()) continue;
    shared_.pauses_elsewhere.restore(name, {});
    if (Topic* topic = topics_.live(name)) topic->inheritance.pause_pending = !topic->paused();
  }
}

void OwnersFile::restore_channel(const std::string& topic_name, const std::string& name, const storage::ChannelElsewhere& channel,
                                 Now now) {
  const bool paused = channel.paused && shared_.inherits_pauses();
  if (paused) shared_.pauses_elsewhere.restore(topic_name, name);
  Topic* topic = topics_.live(topic_name);
  if (ChannelLane* lane = topic != nullptr ? topic->lane(name) : nullptr) {
    if (paused && !lane->channel().paused()) topic->inheritance.add_channel(name, false);
    return;
  }
  if (channel.deleted) return shared_.channels_elsewhere.note_deleted(topic_name, name, now.mono);
  shared_.channels_elsewhere.restore(topic_name, name);
  if (topic != nullptr) topic->provisional_keeper.keep(name, now.mono, now, channel.start);
}

// --- writing

storage::TopicsElsewhere OwnersFile::image() const {
  storage::TopicsElsewhere image;
  for (const ChannelsElsewhere::Entry& entry : shared_.channels_elsewhere.entries()) {
    Topic* topic = topics_.live(entry.topic);
    if (topic != nullptr && topic->lane(entry.channel) != nullptr) continue;  // I1
    // A deletion has to be remembered only against an absent owner. One that is present deletes its Channel, or brings it back.
    if (!entry.deleted_at || entry.owner_absent)
      image[entry.topic].channels[entry.channel].deleted = entry.deleted_at.has_value();
  }
  for (const auto& [name, topic] : topics_) {
    for (const auto& [channel, entry] : topic->provisional.entries()) image[name].channels[channel] = {.start = entry.start};
    if (const storage::Moves& moves = topic->permits.moves(); moves != storage::Moves{}) image[name].moves = moves;
  }
  for (const auto& [name, channels] : shared_.pauses_elsewhere.names()) {
    Topic* topic = topics_.live(name);
    for (const std::string& channel : channels) {
      const bool exists = topic != nullptr && (channel.empty() || topic->lane(channel) != nullptr);
      if (exists && !topic->inheritance.awaits_pause(channel)) continue;
      if (channel.empty()) {
        image[name].paused = true;
      } else if (exists || shared_.channels_elsewhere.find(name, channel) != nullptr) {
        image[name].channels[channel].paused = true;
      }
    }
  }
  return image;
}

Instant OwnersFile::next_deadline(Now now) const {
  const bool runs = shared_.serving() || (shared_.state == EngineState::stopping && !shared_.fault);
  if (!runs || !restored_ || !idle() || shared_.owners_saved == shared_.owners_changes) return Instant::never();
  if (!shared_.waiting_for_owners_file.empty()) return now.mono;
  // A stop doesn't wait for the next write, and doesn't repeat a failed one.
  if (!shared_.serving()) return saved_ ? now.mono : Instant::never();
  return std::max(write_at_, now.mono);
}

void OwnersFile::advance(Now now) {
  if (next_deadline(now) > now.mono) return;
  saving_ = shared_.owners_changes;
  write_at_ = now.mono + kWriteEveryNs;
  storage::TopicsElsewhere topics = image();
  if (topics == saved_) return end_waits();
  write(storage::encode_owners(saved_.emplace(std::move(topics))));
}

void OwnersFile::on_written(bool succeeded) {
  end_waits();  // A full disk must not prevent an unpause.
  if (succeeded) return;
  saved_.reset();
  ++shared_.owners_changes;
  write_at_ = shared_.host.clock.now() + kRetryNs;
}

void OwnersFile::end_waits() {
  shared_.owners_saved = saving_;
  for (const TopicId id : std::exchange(shared_.waiting_for_owners_file, {}))
    if (Topic* topic = topics_.find(id)) topic->mark();
}

}  // namespace rq::queue
