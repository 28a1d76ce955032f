#include "core/queue/jobs/body_reader.h"

#include <utility>

#include "core/base/crc32c.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

BodyReader::BodyReader(Shared& shared) : shared_(shared) {
  read_.done = &BodyReader::on_read;
  read_.self = this;
}

void BodyReader::start(Topic& topic, std::vector<MessageMeta> messages, std::uint32_t bytes_max) {
  RQ_CHECK(topic_ == nullptr && bodies_.empty());
  messages_ = std::move(messages);
  bytes_max_ = bytes_max;
  reading_end_ = 0;
  if (messages_.empty()) return;
  topic_ = &topic;
  topic.retention.reads.add(messages_.front().position);
}

bool BodyReader::advance() {
  if (topic_ == nullptr) return true;
  if (bodies_.size() < reading_end_) return false;
  while (bodies_.size() < messages_.size()) {
    const MessageMeta& message = messages_[bodies_.size()];
    const Slice cached = topic_->log()->cached_body(message.position);
    if (cached.empty() && size_of(message) > 0) {
      read_next();
      return false;
    }
    bodies_.push_back(cached.sub(0, size_of(message)));
  }
  topic_->retention.reads.remove(messages_.front().position);
  std::exchange(topic_, nullptr)->mark();  // a deletion or an eviction may wait for the hold
  return true;
}

std::vector<Slice> BodyReader::take_bodies() {
  RQ_CHECK(topic_ == nullptr);
  return std::exchange(bodies_, {});
}

void BodyReader::read_next() {
  RQ_CHECK(topic_->disk() != nullptr);  // a log in memory has every body, and the first advance() follows start() at once
  const storage::TopicLog& log = *topic_->disk();
  const MessageMeta& first = messages_[bodies_.size()];
  const storage::LogIndex segment = log.segment_of(first.position);
  std::uint64_t end = first.body_offset + size_of(first);
  for (reading_end_ = bodies_.size() + 1; reading_end_ < messages_.size(); ++reading_end_) {
    const MessageMeta& next = messages_[reading_end_];
    if (log.segment_of(next.position) != segment || next.body_offset < end || next.body_offset > end + kGapBytesMax) break;
    end = next.body_offset + size_of(next);
  }
  const auto size = static_cast<std::uint32_t>(end - first.body_offset);
  Chunk* chunk = new_chunk(size);
  buffer_ = Slice(chunk, chunk->data(), size);
  read_.path = log.segment_path(first.position);
  read_.at = first.body_offset;
  read_.into = {chunk->data(), size};
  shared_.reads.start(read_);
}

void BodyReader::on_read(storage::ReadPool::Read& read) {
  BodyReader& reader = *static_cast<BodyReader*>(read.self);
  Shared& shared = reader.shared_;
  const Slice buffer = std::exchange(reader.buffer_, {});
  const std::string file = shared.paths.relative(read.path);
  if (read.error) return shared.set_fault({file, read.at, storage::describe(read.error)});
  if (read.got != buffer.size()) return shared.set_fault({file, read.at + read.got, "a message body ends early"});
  while (reader.bodies_.size() < reader.reading_end_) {
    const MessageMeta& message = reader.messages_[reader.bodies_.size()];
    Slice body = buffer.sub(static_cast<std::uint32_t>(message.body_offset - read.at), reader.size_of(message));
    if (body.size() == message.body_bytes && crc32c(body.bytes()) != message.body_crc)
      return shared.set_fault(
          {file, message.body_offset,
           "checksum of the message body at position " + std::to_string(message.position) + " does not match"});
    reader.bodies_.push_back(std::move(body));
  }
}

}  // namespace rq::queue
