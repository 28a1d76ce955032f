// Writes a range of a segment or WAL again, as the journal's replay shows it: in place, or into a new file. It holds one piece in
// memory at a time, and on a full volume the reserve pays for the writes.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/storage/recovery/replayed_disk.h"
#include "core/storage/write/script.h"

namespace rq::storage {

class LogRewrite {
 public:
  struct Job {
    std::string path;
    std::uint64_t from = 0, end = 0;
    std::string save_as = {};  // Empty means in place. This file appears only when it is complete.
    bool cut = false;          // The log then ends at `end`.
  };
  using Done = void (*)(void* self);

  // `done` runs when a job is durable or has failed, and may start the next one.
  LogRewrite(io::Host& host, ReplayedDisk& source, ScriptRetries* retries, void* self, Done done);
  void start(Job job);
  const std::optional<Fault>& fault() const { return fault_; }

 private:
  enum class State : std::uint8_t { open, read, close };
  void read_piece();
  void on_call(io::Op& op);
  void write_piece();
  static void on_written(void* self, Script& script);

  io::Host& host_;
  ReplayedDisk& source_;
  ScriptRetries* retries_;
  void* self_;
  Done done_;
  Job job_;
  std::uint64_t at_ = 0;
  std::string piece_;
  State state_ = State::open;
  io::Op op_;
  io::FileId file_ = io::FileId::none;
  std::unique_ptr<Script> script_;
  std::optional<Fault> fault_;
};

}  // namespace rq::storage
