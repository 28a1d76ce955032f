// The journal of feature level 3. A commit appends to segments and WALs without an fsync, copies the same bytes into one group
// of this ring, and syncs only the ring. Device writes therefore follow the traffic and not the number of files.
//
// This class writes the ring (I1 to I3). The Committer decides what goes into it (I4 to I7, committer_journal.cc).
//
//  I1 start <= durable <= head <= start + blocks. A group counts as durable only when all groups before it are.
//  I2 The start moves only after both copies of the header have it. So either copy is enough for a replay.
//  I3 Every failed write or fsync is a fault, after which nothing becomes durable.
//  I4 Bytes enter a group only after their append has succeeded, and only if every earlier byte of their file is durable or in an
//     earlier group. Otherwise the commit syncs the file itself, which is always allowed.
//  I5 The start passes an entry only after the entry's file was synced. Until then that file's handle stays open, because the
//     kernel may report a failed write-back to nobody else.
//  I6 Paths are reused. Before a file is sealed, truncated or removed it is synced, and then either the start has passed its
//     entries or a retirement for it is durable.
//  I7 Syncing files and moving the start never wait for space in the ring.
#pragma once

#include <array>
#include <memory>
#include <optional>
#include <string>

#include "core/io/ports.h"
#include "core/storage/format/journal_format.h"
#include "core/storage/write/script.h"

namespace rq::storage {

// These add their steps to a script. The new file is zero-filled, so that writing a group changes no metadata.
void add_journal_creation(Script& script, const std::string& path, const JournalHeader& header);
void add_journal_header(Script& script, const std::string& path, const JournalHeader& header);

class Journal {
 public:
  static constexpr std::size_t kWritersMax = 2;  // groups on their way; each has a handle, since calls on one handle queue

  // The file has this header and no group of its epoch. `changed` runs at depth 0 when durable() has moved or fault() is set.
  Journal(io::Host& host, ScriptRetries& retries, std::string path, const JournalHeader& header, void* self,
          void (*changed)(void*));
  Journal(const Journal&) = delete;

  void open(Instant now);  // opens the handles that are missing; after a lack of handles or space it waits a second
  bool is_open() const;

  Sequence start() const { return header_.start; }
  Sequence durable() const { return durable_; }
  Sequence head() const { return head_; }
  std::uint64_t blocks() const { return header_.blocks; }
  std::uint64_t free_blocks() const { return blocks() - (head_ - start()); }
  bool empty() const;  // nothing is left to replay, and no call is in flight

  // One group at a time is built and written. It needs an open journal, an idle writer and enough free blocks.
  JournalGroup& begin_group();
  void write_group();

  // Nothing below `start` is needed any more. Does nothing while an earlier call is not durable yet.
  void move_start(Sequence start);

  const std::optional<Fault>& fault() const { return fault_; }

 private:
  struct Writer {
    io::FileId file = io::FileId::none;
    JournalGroup group;
    std::array<io::Op, 3> ops;  // the open; or the write up to the end of the ring, the write of the rest, and the barrier
    Sequence end = 0;           // of its group
    bool busy() const { return ops[0].in_flight || ops[1].in_flight || ops[2].in_flight; }
  };
  void on_opened(io::Op& op);
  void on_written(io::Op& op);
  static void on_header(void* self, Script& script);
  void fail(Fault fault);

  io::Host& host_;
  ScriptRetries& retries_;
  const std::string path_;
  void* self_;
  void (*changed_)(void*);
  JournalHeader header_;
  Sequence durable_, head_, next_start_;
  std::array<Writer, kWritersMax> writers_;  // They take turns.
  std::uint64_t groups_written_ = 0, groups_durable_ = 0;
  Instant open_at_{};
  std::unique_ptr<Script> script_, finished_;
  std::optional<Fault> fault_;
};

}  // namespace rq::storage
