// The messages of one Topic of nsqd, each once and in the order of their timestamps, with the queues that hold a copy.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "core/migration/body_windows.h"
#include "core/migration/queue_scan.h"
#include "core/migration/topic_progress.h"

namespace rq::migration {

struct SourceMessage {
  struct Copy {
    std::uint32_t queue;
    std::uint16_t attempts;  // the highest in that queue
  };
  Entry first;
  std::vector<Copy> copies;  // at most one for each queue
};

class TopicMessages {
 public:
  // With `newer_than`, older messages are skipped. So are those that `progress` covers when they are sorted.
  TopicMessages(Job& job, const SourceTopic& topic, std::optional<std::int64_t> newer_than = {},
                const TopicProgress* progress = nullptr);

  bool sort();  // polled until it returns true; the first pass can then begin
  void rewind();
  // These two move through a pass. After Pull::item, message() is the next one.
  Pull next();
  Pull next_with_body(Slice& body);
  const SourceMessage& message() const { return message_; }
  bool clean_up();  // polled until it returns true

 private:
  void add_copy(const Entry& entry);

  Job& job_;
  const SourceTopic& topic_;
  const std::optional<std::int64_t> newer_than_;
  const TopicProgress* const progress_;
  QueueScan scan_;
  EntrySort sort_;
  BodyWindows bodies_;
  io::DiskUsage usage_;
  bool measured_ = false, removed_ = false;
  SourceMessage message_;
  bool complete_ = false, awaits_body_ = false;
  std::optional<Entry> ahead_;  // the first copy of the next message
};

}  // namespace rq::migration
