#include "core/queue/jobs/owners_file.h"

#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"

namespace rq::queue {

OwnersFile::OwnersFile(Shared& shared, const TopicTable& topics) : shared_(shared), topics_(topics) {
  io::bind<&OwnersFile::on_read>(op_, this);
}

// --- the start

void OwnersFile::load() {
  if (!shared_.options.follows_owners && !shared_.options.may_follow_pollers) return;
  file_.begin(shared_.paths.owners(), storage::kJsonBytesMax);
  RQ_CHECK(!file_.poll({shared_.host.disk, op_}));
}

void OwnersFile::on_read(io::Op&) {
  using Result = io::FileRead::Result;
  if (!file_.poll({shared_.host.disk, op_})) return;
  if (file_.result() == Result::missing) return void(saved_.emplace());
  ++shared_.owners_changes;
  if (file_.result() != Result::ok)
    return warn(file_.result() == Result::failed ? storage::describe(file_.error()) : "it is too large");
  auto topics = storage::decode_owners(bytes_of(std::exchange(file_.content(), {})));
  if (!topics) return warn(topics.error());
  saved_ = std::move(*topics);
}

void OwnersFile::restore(Now now) {
  restored_ = true;
  if (!saved_) return;
  for (const auto& [name, saved] : *saved_) {
    for (const auto& [channel_name, channel] : saved.channels) restore_channel(name, channel_name, channel, now);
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
  for (const auto& [name, topic] : topics_)
    for (const auto& [channel, entry] : topic->provisional.entries()) image[name].channels[channel] = {.start = entry.start};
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
  script_ = std::make_unique<storage::Script>(shared_.host, this, &OwnersFile::on_written);
  script_->replace_file(shared_.paths.owners(), storage::encode_owners(saved_.emplace(std::move(topics))));
  script_->start();
}

void OwnersFile::on_written(void* self, storage::Script& script) {
  OwnersFile& file = *static_cast<OwnersFile*>(self);
  file.end_waits();  // A full disk must not prevent an unpause.
  if (!script.failed()) return;
  file.warn(storage::describe(script.error()));
  file.saved_.reset();
  ++file.shared_.owners_changes;
  file.write_at_ = file.shared_.host.clock.now() + kRetryNs;
}

void OwnersFile::end_waits() {
  shared_.owners_saved = saving_;
  for (const TopicId id : std::exchange(shared_.waiting_for_owners_file, {}))
    if (Topic* topic = topics_.find(id)) topic->mark();
}

void OwnersFile::warn(std::string_view reason) {
  shared_.host.log.log(io::Level::warn, "retention_file_failed",
                       "file=" + shared_.paths.relative(shared_.paths.owners()) + " reason=" + json_quoted(reason));
}

}  // namespace rq::queue
