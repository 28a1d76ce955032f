// broker.meta at run time: message ids in reserved blocks and the registry revision.
//
//  I1 No id is given out before a broker.meta that covers it is durable (R07); a restart skips the rest of the block.
//  I2 revision() is what is stored; it never goes down.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "core/storage/format/format_files.h"
#include "core/storage/write/script.h"

namespace rq::storage {

class MetaStore {
 public:
  // `found_sequence` is the next one before the start has raised it to that of `stored`.
  MetaStore(io::Host& host, ScriptRetries& retries, std::string path, const BrokerMeta& stored, std::uint64_t found_sequence);

  enum class Ids { ok, wait, exhausted };
  // Takes `count` consecutive ids; `first` is the first one. wait: a block is being reserved, try again when moved().
  Ids take(std::uint64_t count, MessageId& first);
  MessageId newest_id() const { return node_id_ << 48 | (next_ - 1); }  // every later id is higher
  MessageId newest_id_at_start() const { return node_id_ << 48 | (first_ - 1); }
  MessageId newest_id_found() const { return node_id_ << 48 | (found_ - 1); }  // The start has skipped the ids behind it.
  MessageId first_tracked_id() const { return node_id_ << 48 | tracked_; }     // BrokerMeta::tracked_sequence
  void bump_revision() { ++revision_wanted_; }
  std::uint64_t revision() const { return revision_stored_; }
  std::uint64_t revision_wanted() const { return revision_wanted_; }  // above revision() while a change is not stored

  void settle();  // starts a write when something changed and none is running
  bool moved();   // a write completed since the last call
  bool idle() const { return !script_; }
  const std::optional<Fault>& fault() const { return fault_; }

 private:
  static void on_done(void* self, Script& script);

  io::Host& host_;
  ScriptRetries& retries_;
  std::string path_;
  std::uint64_t node_id_, journal_epoch_, tracked_;
  std::uint64_t found_, first_;   // before and after the start has raised the next sequence
  std::uint64_t next_;            // next sequence to give out
  std::uint64_t reserved_;        // durable exclusive end
  std::uint64_t reserve_wanted_;  // exclusive end to store
  std::uint64_t reserve_writing_ = 0;
  std::uint64_t revision_stored_;
  std::uint64_t revision_wanted_;
  std::uint64_t revision_writing_ = 0;
  std::unique_ptr<Script> script_;
  std::unique_ptr<Script> finished_;  // destroyed at the next settle, not inside its own callback
  bool moved_ = false;
  std::optional<Fault> fault_;
};

}  // namespace rq::storage
