// Every path below a data directory, and what a file name says.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "core/storage/format/types.h"

namespace rq::storage {

inline constexpr const char* kRedrivenFile = "redriven.json";

class DataPaths {
 public:
  explicit DataPaths(std::string_view root);  // a trailing "/" is dropped

  const std::string& root() const { return root_; }
  std::string in_root(std::string_view relative) const;
  // The part below the root, for Faults; the path itself when it is not below it.
  std::string relative(std::string_view path) const;

  std::string lock() const { return in_root(".rustqueue.lock"); }
  std::string reserve() const { return in_root(".rustqueue.reserve"); }
  std::string journal() const { return in_root("rustqueue.journal"); }
  std::string format() const { return in_root("FORMAT"); }
  std::string compatibility() const { return in_root("COMPATIBILITY"); }
  std::string format_temporary() const { return in_root(".FORMAT.tmp"); }  // of FORMAT and of COMPATIBILITY
  std::string broker_meta() const { return in_root("broker.meta"); }
  std::string fences() const { return in_root("management-fences.json"); }
  std::string operations() const { return in_root("management-operations.json"); }
  std::string histories() const { return in_root("histories.json"); }
  std::string schedules() const { return in_root("schedules.json"); }
  std::string owners() const { return in_root("owners.json"); }
  std::string following_marker() const { return in_root("follows-discovery"); }
  std::string letter_log() const { return in_root("dead-letters"); }
  std::string letter_origins() const { return in_root("dead-letters.origins"); }
  std::string letter_errors() const { return in_root("dead-letters.errors"); }
  std::string leases() const { return in_root("http-workers.leases"); }
  std::string topics() const { return in_root("topics"); }
  std::string outbox() const { return in_root("dlq-outbox"); }
  std::string audit() const { return in_root("audit"); }

  std::string topic(std::string_view topic) const;
  std::string manifest(std::string_view topic) const;
  std::string redriven(std::string_view name) const { return topic(name) + "/" + kRedrivenFile; }
  std::string segments(std::string_view topic) const;
  std::string channels(std::string_view topic) const;
  std::string segment(std::string_view topic, LogIndex base) const;
  std::string sidecar(std::string_view topic, LogIndex base) const;
  std::string checkpoint(std::string_view topic, std::string_view channel) const;
  std::string first_checkpoint(std::string_view topic, std::string_view channel) const;  // until its Channel is created
  std::string wal(std::string_view topic, std::string_view channel) const;

 private:
  std::string root_;
};

// The temporary beside a file that is replaced by rename. FORMAT and COMPATIBILITY have one of their own.
std::string temporary_of(std::string_view path);
std::string parent_of(std::string_view path);
std::string last_part(std::string_view path);

// Under what name a damaged file is kept as a whole, or what is cut of it at an offset: one that is not in `taken`, in which
// names are full like `path` or not at all.
std::string salvage_name(const std::string& path, const std::set<std::string>& taken);
std::string salvage_name(const std::string& path, std::uint64_t offset, const std::set<std::string>& taken);

constexpr std::string_view kCheckpointSuffix = ".checkpoint";               // behind a Channel's name in hex
constexpr std::string_view kFirstCheckpointSuffix = ".new.checkpoint.tmp";  // Every release removes such a leftover.

std::string segment_file_name(LogIndex base);  // segment-<20 digits>.rqlog
std::string sidecar_file_name(LogIndex base);  // segment-<20 digits>.rqidx

enum class SegmentName { segment, other, malformed };  // malformed: opening fails
SegmentName parse_segment_name(std::string_view file_name, LogIndex& base);
// The base of a "segment-<20 digits>.rqidx".
std::optional<LogIndex> parse_sidecar_name(std::string_view file_name);
// It is the path of a segment or a WAL, relative to the data directory.
bool is_log_path(std::string_view path);

}  // namespace rq::storage
