#include "core/migration/topic_import.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/storage/format/checkpoint.h"
#include "core/storage/format/envelope.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/manifest.h"

namespace rq::migration {

TopicImport::TopicImport(Job& job, const SourceTopic& topic)
    : job_(job), topic_(topic), messages_(job, topic), marks_(job, topic), log_(job, topic.name, plan_) {}

bool TopicImport::poll() {
  switch (state_) {
    case State::sort:
      if (!messages_.sort()) return false;
      state_ = State::plan;
      [[fallthrough]];
    case State::plan:
      if (!plan() || !marks_.finish()) return false;
      state_ = State::begin;
      job_.disk.usage(job_.target.root(), usage_);
      return false;
    case State::begin:
      if (!accepts_plan()) return false;
      state_ = State::copy;
      messages_.rewind();
      make_directories();
      return false;
    case State::copy:
      if (!copy()) return false;
      state_ = State::clean_up;
      [[fallthrough]];
    case State::clean_up:
      if (!messages_.clean_up()) return false;
      state_ = State::channels;
      [[fallthrough]];
    case State::channels:
      if (channel_ < topic_.channels.size()) {
        write_channel();
      } else {
        state_ = State::done;
        write_manifest();
      }
      return false;
    case State::done:
      break;
  }
  return true;
}

bool TopicImport::plan() {
  const std::uint64_t retention = job_.options.message_retention_seconds;
  Pull pulled = messages_.next();
  for (; pulled == Pull::item; pulled = messages_.next()) {
    const Entry& entry = messages_.message().first;
    const std::int64_t timestamp_ns = job_.clamped(entry.timestamp_ns);
    plan_.add(entry.body_bytes, job_.options.max_segment_bytes);
    marks_.add(messages_.message());
    job_.tally.newest_ns = std::max(job_.tally.newest_ns, timestamp_ns);
    if (entry.timestamp_ns > timestamp_ns) ++job_.tally.from_the_future;
    if (retention > 0 && static_cast<std::uint64_t>((job_.begun.ns - timestamp_ns) / kSecond) >= retention) ++job_.tally.too_old;
  }
  return pulled == Pull::end;
}

bool TopicImport::accepts_plan() {
  constexpr std::uint32_t kFrameBytes = 4 + storage::kBatchItemBytes;
  const std::uint32_t level = job_.options.feature_level;
  const std::uint32_t body_max = (level >= 2 ? storage::kPayloadBytesMax : storage::kPayloadBytesMaxLevel1) - kFrameBytes;
  if (plan_.largest_body <= body_max)
    return plan_.messages == 0 ||
           job_.fits(plan_.bytes, usage_, fmt::format("Topic {} with {} messages", topic_.name, plan_.messages));
  job_.refusal = fmt::format("Topic {} has a message of {} bytes, but feature level {} stores at most {}. {}", topic_.name,
                             plan_.largest_body, level, body_max,
                             plan_.largest_body + kFrameBytes <= storage::kPayloadBytesMax ? "Set storage.feature_level to 3"
                                                                                           : "Let consumers drain nsqd first");
  return false;
}

void TopicImport::make_directories() {
  storage::Script& script = job_.disk.new_script();
  script.make_dir(job_.target.topic(topic_.name));
  script.make_dir(job_.target.segments(topic_.name));
  script.make_dir(job_.target.channels(topic_.name));
  script.start();
}

bool TopicImport::copy() {
  for (Slice body; !log_.due(); body = {}) {
    const Pull pulled = messages_.next_with_body(body);
    if (pulled != Pull::item) return pulled == Pull::end;
    if (job_.options.feature_level >= storage::kKeyLevel) storage::add_envelopes({&body, 1}, {});
    log_.add(job_.clamped(messages_.message().first.timestamp_ns), body);
  }
  log_.write();
  return false;
}

void TopicImport::write_channel() {
  const storage::ChannelImage channel = marks_.take(channel_++);
  storage::Script& script = job_.disk.new_script();
  script.write_new(job_.target.checkpoint(topic_.name, channel.name), storage::encode_checkpoint(channel));
  script.write_new(job_.target.wal(topic_.name, channel.name), {});
  script.start();
}

void TopicImport::write_manifest() {
  storage::Manifest manifest;
  manifest.name = topic_.name;
  manifest.paused = topic_.paused;
  manifest.next_position = plan_.messages + 1;
  if (topic_.channels.empty()) manifest.unrouted_from = 1;
  storage::Script& script = job_.disk.new_script();
  script.write_new(job_.target.segment(topic_.name, plan_.messages + 1), {});
  script.write_new(job_.target.manifest(topic_.name), storage::encode_manifest(manifest));
  script.sync_dir(job_.target.segments(topic_.name));
  script.sync_dir(job_.target.channels(topic_.name));
  script.sync_dir(job_.target.topic(topic_.name));
  script.start();
}

}  // namespace rq::migration
