// Opens a data directory: lock, FORMAT, COMPATIBILITY, the journal, broker.meta, every Topic with its segments and Channels,
// self-heal or refusal. An asynchronous machine over io::Disk: it only runs in turns.
//
//  I1 A start refused for what it read has at most created the lock file; its Fault names the file and any known offset.
//  I2 When it succeeded, everything in the image is durable, and every leftover of a crash is gone. Only Topic directories
//     without a manifest stay as they are: whoever creates the Topic sets their files aside first.
#pragma once

#include <memory>
#include <string>

#include "core/io/ports.h"
#include "core/storage/format/image.h"
#include "core/storage/write/space_reserve.h"

namespace rq::storage {

struct OpenOptions {
  std::string data_path;
  std::uint64_t node_id = 1;
  std::uint32_t feature_level = 1;
  std::uint64_t max_topics = 10'000;
  std::int64_t pid = 0;             // written into the lock file
  bool read_only = false;           // --verify: shares the lock, changes nothing, goes on after a Topic's fault
  bool reads_sealed = false;        // --verify: also reads every byte of the sealed segments, as a scrub does
  bool locked = false;              // The caller holds the lock. This needs `read_only`.
  SpaceReserve* reserve = nullptr;  // for a volume without a free byte
  std::uint64_t journal_bytes = 64ull << 20;
  bool new_installation = false;     // A directory that this start creates gets kNewInstallationMarker.
  std::uint64_t first_sequence = 1;  // The next id is raised to at least this one.
  std::uint64_t handles_max = 0;     // With more file descriptors, more repairs share their fsyncs.
};

class Opener {
 public:
  Opener(io::Host& host, OpenOptions options);
  ~Opener();

  void start();       // once
  bool done() const;  // true once nothing is in flight any more
  // After done(): the image, or why not. In read-only mode the first fault; all of them are in faults().
  Result<BrokerImage>& result();
  const std::vector<Fault>& faults() const;
  std::string next_step() const;  // what a user does about them, as a sentence
  // What was found: in read-only mode also beside faults, without the Topics that have one. Empty once result() was taken from.
  const BrokerImage& image() const;
  // What opening changes, or in read-only mode would change: one line each, file first.
  const std::vector<std::string>& repairs() const;
  const std::vector<std::string>& damage() const;  // signs of lost data that do not stop a start (damage.h), in the same form
  io::FileId lock_file() const;  // held until the process ends; none in read-only mode, which lets go of it at its end
  bool in_use() const;           // refused since another process holds the lock: nothing was looked at
  bool was_clean() const;        // the last stop left the clean marker

  // Progress, for /v1/health while recovering.
  std::uint64_t topics_done() const;
  std::uint64_t topics_total() const;
  bool is_empty() const;  // It has found that the directory has no Topic.

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace rq::storage
