#include "core/migration/survey.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/fingerprint.h"
#include "core/nsq/names.h"

namespace rq::migration {
namespace {
constexpr std::uint64_t kQueueMetadataBytesMax = 4096;
}  // namespace

bool Survey::poll() {
  for (;;) {
    switch (state_) {
      case State::start:
        state_ = State::listed;
        job_.disk.list(job_.nsqd.root(), entries_);
        return false;
      case State::listed:
        choose_names_file();
        state_ = State::entry;
        break;
      case State::entry:
        for (; entry_ < entries_.size(); ++entry_) {
          const io::DirEntry& entry = entries_[entry_];
          if (entry.name != source_.names_file && !parse_queue_file_name(entry.name)) continue;
          if (entry.kind == io::FileKind::symlink) {
            state_ = State::link;
            job_.disk.stat(job_.nsqd_file(entry.name), stat_);
            return false;
          }
          take_entry(entry);
        }
        state_ = names_bytes_ ? State::names : State::queue;
        if (!names_bytes_) break;
        read_start(source_.names_file, 0, std::min(*names_bytes_, storage::kJsonBytesMax));
        return false;
      case State::link:
        if (job_.disk.missing()) stat_ = {io::FileKind::other, 0};
        take_entry({entries_[entry_++].name, stat_.kind, stat_.bytes});
        state_ = State::entry;
        break;
      case State::names:
        take_names();
        state_ = State::queue;
        break;
      case State::queue: {
        if (queues_.empty()) {
          finish();
          return true;
        }
        const Queue& queue = queues_.begin()->second;
        if (queue.metadata) {
          state_ = State::metadata;
          read_start(queue.metadata->name, 0, std::min(queue.metadata->bytes, kQueueMetadataBytesMax));
          return false;
        }
        for (const auto& [number, file] : queue.files)
          leave_out(file.name, "its queue has no metadata, so nsqd would not read it");
        queues_.erase(queues_.begin());
        break;
      }
      case State::metadata: {
        const auto queue = queues_.extract(queues_.begin());
        traits_ += content_;
        std::vector<UnreadFile> files = unread_files(queue.mapped());
        state_ = State::queue;
        if (files.empty() || !accepts(queue.key(), files.front().name)) break;
        named_.try_emplace({queue.key().first, std::nullopt});
        const UnreadFile& first = (named_[queue.key()].files = std::move(files)).front();
        // A queue that was deleted and filled again may have the same sizes and metadata, but not the same first record.
        state_ = State::first_record;
        read_start(first.name, first.from, std::min<std::uint64_t>(first.bytes - first.from, kNsqdHeaderBytes));
        return false;
      }
      case State::first_record:
        traits_ += content_;
        state_ = State::queue;
        break;
    }
  }
}

void Survey::read_start(const std::string& name, std::uint64_t at, std::uint64_t bytes) {
  content_.assign(bytes, '\0');
  job_.disk.read(job_.nsqd_file(name), at, writable(content_));
}

void Survey::leave_out(const std::string& file, std::string reason) {
  source_.omissions.push_back({file, std::nullopt, std::move(reason)});
}

void Survey::choose_names_file() {
  std::vector<std::string> old;
  for (const io::DirEntry& entry : entries_) {
    if (entry.name == kNamesFile) return;
    if (is_old_names_file(entry.name)) old.push_back(entry.name);
  }
  if (old.size() == 1) {
    source_.names_file = old.front();
    return;
  }
  for (const std::string& name : old)
    leave_out(name, "there are several such files. Copy the right one to nsqd.dat to get its pauses and empty Channels");
}

void Survey::take_entry(const io::DirEntry& entry) {
  if (entry.kind != io::FileKind::file) return leave_out(entry.name, "it is not a regular file");
  ++source_.files;
  source_.bytes += entry.bytes;
  const std::optional<QueueFileName> name = parse_queue_file_name(entry.name);
  if (name && name->kind == QueueFileName::Kind::bad)
    return leave_out(entry.name, "nsqd has set it aside and would not read it. Most such files hold only finished messages");
  traits_ += fmt::format("{}/{}/", entry.name, entry.bytes);
  if (!name) {
    names_bytes_ = entry.bytes;
  } else if (name->kind == QueueFileName::Kind::metadata) {
    queues_[{name->topic, name->channel}].metadata = entry;
  } else {
    queues_[{name->topic, name->channel}].files[name->number] = entry;
  }
}

bool Survey::accepts(const QueueName& name, const std::string& file) {
  const std::string& topic = name.first;
  const std::string channel = name.second.value_or(topic);
  const bool valid = nsq::valid_name(topic) && nsq::valid_name(channel);
  if (valid && !nsq::ephemeral_name(topic) && !nsq::ephemeral_name(channel)) return true;
  leave_out(file, fmt::format("the name {}{} is {}", topic, name.second ? ":" + channel : "", valid ? "ephemeral" : "invalid"));
  return false;
}

void Survey::take_names() {
  traits_ += content_;
  const auto topics = decode_names(bytes_of(content_));
  if (!topics) {
    source_.names_defect = topics.error();
    return;
  }
  const std::string& file = source_.names_file;
  for (const NsqdTopic& topic : *topics) {
    if (!accepts({topic.name, std::nullopt}, file)) continue;
    named_[{topic.name, std::nullopt}].paused |= topic.paused;
    for (const NsqdChannel& channel : topic.channels)
      if (accepts({topic.name, channel.name}, file)) named_[{topic.name, channel.name}].paused |= channel.paused;
  }
}

std::vector<UnreadFile> Survey::unread_files(const Queue& queue) {
  const auto decoded = decode_queue_metadata(content_);
  if (decoded) {
    note_missing_data(queue, *decoded);
  } else {
    source_.omissions.push_back({queue.metadata->name, decoded.error(),
                                 "the read position is unknown, so finished messages in the queue's files are imported too"});
  }
  const QueueMetadata metadata = decoded.value_or(QueueMetadata{0, 0, UINT64_MAX, 0});
  std::vector<UnreadFile> files;
  for (const auto& [number, file] : queue.files) {
    const std::uint64_t from = number == metadata.read_file ? metadata.read_offset : 0;
    if (number < metadata.read_file || number > metadata.write_file) {
      leave_out(file.name, "it lies outside its queue's read and write positions, so nsqd would not read it");
    } else if (from < file.bytes) {
      files.push_back({file.name, from, file.bytes});
    }
  }
  return files;
}

// nsqd creates the write file with its first record.
void Survey::note_missing_data(const Queue& queue, const QueueMetadata& metadata) {
  const auto written = queue.files.find(metadata.write_file);
  const bool unread = metadata.write_offset > (metadata.read_file == metadata.write_file ? metadata.read_offset : 0);
  if (written != queue.files.end() && unread && written->second.bytes < metadata.write_offset)
    source_.omissions.push_back({written->second.name, written->second.bytes,
                                 fmt::format("the file ends here, but nsqd had written {} bytes", metadata.write_offset)});
  const auto present = std::distance(queue.files.lower_bound(metadata.read_file), queue.files.lower_bound(metadata.write_file));
  const std::uint64_t missing = metadata.write_file - metadata.read_file - static_cast<std::uint64_t>(present) +
                                (written == queue.files.end() && unread ? 1 : 0);
  if (missing > 0)
    leave_out(queue.metadata->name,
              fmt::format("{} of the queue's files {} to {} are missing", missing, metadata.read_file, metadata.write_file));
}

void Survey::finish() {
  for (auto& [name, named] : named_) {
    if (!name.second) source_.topics.push_back({{name.first, named.paused, {}}, {}});
    SourceTopic& topic = source_.topics.back();
    for (UnreadFile& file : named.files) {
      if (name.second) file.queue = static_cast<std::uint32_t>(topic.channels.size());
      topic.files.push_back(std::move(file));
    }
    if (name.second) topic.channels.push_back({*name.second, named.paused});
  }
  source_.fingerprint = fingerprint(traits_);
}

}  // namespace rq::migration
