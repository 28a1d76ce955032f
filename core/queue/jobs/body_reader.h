// Reads the bodies of a list of messages for somebody who is no consumer. It takes no reservation and changes no counter.
//
//  I1 One read runs at a time, so deliveries keep the read queue. Bodies that follow each other in a file are one read.
//  I2 From start() until the last read has ended, the segments are neither collected nor evicted, and the Topic is not removed.
//  I3 A body that is read whole is checked against its checksum. A mismatch is a storage fault.
#pragma once

#include <cstdint>
#include <vector>

#include "core/queue/node/shared.h"

namespace rq::queue {

class BodyReader {
 public:
  explicit BodyReader(Shared& shared);
  BodyReader(const BodyReader&) = delete;

  // `messages` ascend by position and are stored in `topic`. Of each body at most `bytes_max` are read.
  void start(Topic& topic, std::vector<MessageMeta> messages, std::uint32_t bytes_max);
  // Starts the next read if there is one. True when every body is there.
  bool advance();
  const std::vector<MessageMeta>& messages() const { return messages_; }
  std::vector<Slice> take_bodies();  // in the order of messages()

 private:
  static constexpr std::uint64_t kGapBytesMax = 256;  // record headers between two bodies are read along

  std::uint32_t size_of(const MessageMeta& message) const { return std::min(message.body_bytes, bytes_max_); }
  void read_next();
  static void on_read(storage::ReadPool::Read& read);

  Shared& shared_;
  Topic* topic_ = nullptr;  // null while nothing is held
  std::vector<MessageMeta> messages_;
  std::vector<Slice> bodies_;  // of the first messages
  std::uint32_t bytes_max_ = 0;
  std::size_t reading_end_ = 0;  // the read covers the messages from bodies_.size() up to this index
  Slice buffer_;
  storage::ReadPool::Read read_;
};

}  // namespace rq::queue
