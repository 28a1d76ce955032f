// Reads the headers of the unread records in a Topic's queues. A damaged record is logged and ends its file, as it does in nsqd.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/migration/entry_sort.h"
#include "core/migration/survey.h"

namespace rq::migration {

class QueueScan {
 public:
  QueueScan(Job& job, const SourceTopic& topic) : job_(job), topic_(topic) {}
  Pull next(Entry& out);

 private:
  Pull next_in(const UnreadFile& file, Entry& out);
  void give_up(const UnreadFile& file, const char* defect);
  void advance_to(std::uint64_t at);

  Job& job_;
  const SourceTopic& topic_;
  std::uint32_t file_ = 0;
  bool begun_ = false;  // with that file
  std::uint64_t at_ = 0, buffer_at_ = 0;
  std::string buffer_;
  // A record above the limit for publishes is either from an nsqd with a higher limit, or its length is damaged. It counts once
  // another record or the end of the file has followed it.
  std::optional<Entry> doubtful_;
};

}  // namespace rq::migration
