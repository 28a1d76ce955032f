// Sorts the records of a Topic's queues without their bodies, in bounded memory. Full runs go into one temporary file, and the
// last run stays in memory. The merged sequence can be read any number of times.
#pragma once

#include <compare>
#include <cstdint>
#include <vector>

#include "core/migration/job.h"

namespace rq::migration {

// One copy of a message. The order puts all copies of a message next to each other, queue by queue.
struct Entry {
  static constexpr unsigned kAttemptsBits = 16;
  std::int64_t timestamp_ns = 0;
  std::uint64_t id = 0;
  std::uint32_t body_bytes = 0;
  std::uint32_t file = 0;   // index into SourceTopic::files
  std::uint64_t place = 0;  // the offset of the body, and below it the attempts

  std::uint64_t body_offset() const { return place >> kAttemptsBits; }
  std::uint16_t attempts() const { return static_cast<std::uint16_t>(place); }
  // Ids repeat if nsqd was restarted with the clock set back. A copy with another length is damaged, and must not replace others.
  bool same_message(const Entry& other) const {
    return timestamp_ns == other.timestamp_ns && id == other.id && body_bytes == other.body_bytes;
  }
  auto operator<=>(const Entry&) const = default;
};
static_assert(sizeof(Entry) == 32);

class EntrySort {
 public:
  explicit EntrySort(Job& job) : job_(job) {}

  void add(const Entry& entry) { last_.push_back(entry); }
  bool full() const { return last_.size() >= job_.options.bounds.run_entries; }
  std::uint64_t pending_bytes() const { return last_.size() * sizeof(Entry); }
  void write_run();  // starts a step
  bool has_file() const { return written_ > 0; }

  void finish();  // after the last add()
  void rewind();  // before each pass
  Pull next(Entry& out);

 private:
  struct Run {
    std::uint64_t first = 0, next = 0, end = 0;  // in the file, counted in entries
    std::vector<Entry> entries;
    std::size_t at = 0;
  };
  struct Head {
    Entry entry;
    std::size_t run;
  };

  Job& job_;
  std::vector<Entry> last_;
  std::uint64_t written_ = 0;
  std::vector<Run> runs_;
  std::vector<Head> heap_;
  std::vector<std::size_t> without_head_;  // runs whose next entry is not in the heap
};

}  // namespace rq::migration
