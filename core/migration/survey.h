// Finds out what nsqd would deliver from its directory: the Topics and Channels, and the unread part of each queue.
//
// A queue reaches from its read position through every file up to its write file, each to its end. The write offset does not
// count, because a kill leaves it behind the data. A queue without metadata is empty. A queue that nsqd.dat lacks comes back when
// a client names it, so it is taken if it has unread bytes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/migration/job.h"
#include "core/migration/nsqd_files.h"

namespace rq::migration {

inline constexpr std::uint32_t kTopicQueue = UINT32_MAX;

struct UnreadFile {
  std::string name;
  std::uint64_t from = 0, bytes = 0;  // from < bytes
  std::uint32_t queue = kTopicQueue;  // or the index of a Channel
};

struct SourceTopic : NsqdTopic {
  std::vector<UnreadFile> files;  // those of one queue are neighbours
};

struct Source {
  std::vector<SourceTopic> topics;  // by name
  std::vector<Omission> omissions;
  std::string names_file{kNamesFile};
  std::optional<std::string> names_defect;  // that file could not be decoded
  std::string fingerprint;                  // changes when nsqd has changed its files
  std::uint64_t files = 0, bytes = 0;       // of nsqd, read or not
};

class Survey {
 public:
  explicit Survey(Job& job) : job_(job) {}
  bool poll();  // true when source() is complete
  Source& source() { return source_; }

 private:
  enum class State : std::uint8_t { start, listed, entry, link, names, queue, metadata, first_record };
  struct Queue {
    std::optional<io::DirEntry> metadata;
    std::map<std::uint64_t, io::DirEntry> files;
  };
  struct Named {
    bool paused = false;
    std::vector<UnreadFile> files;
  };
  using QueueName = std::pair<std::string, std::optional<std::string>>;

  void choose_names_file();
  void take_entry(const io::DirEntry& entry);
  void take_names();
  std::vector<UnreadFile> unread_files(const Queue& queue);
  void note_missing_data(const Queue& queue, const QueueMetadata& metadata);
  bool accepts(const QueueName& name, const std::string& file);
  void read_start(const std::string& name, std::uint64_t at, std::uint64_t bytes);
  void leave_out(const std::string& file, std::string reason);
  void finish();

  Job& job_;
  State state_ = State::start;
  std::vector<io::DirEntry> entries_;
  std::size_t entry_ = 0;
  io::Stat stat_;
  std::optional<std::uint64_t> names_bytes_;
  std::map<QueueName, Queue> queues_;  // that are still to be looked at
  std::map<QueueName, Named> named_;   // a Topic stands before its Channels
  std::string content_, traits_;
  Source source_;
};

}  // namespace rq::migration
