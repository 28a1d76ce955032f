// What the Committer has at the disk. Included by its own files only.
#pragma once

#include <cstdint>
#include <vector>

#include "core/storage/write/committer.h"
#include "core/storage/write/journal.h"
#include "core/storage/write/unsynced_files.h"

namespace rq::storage {

struct Committer::AppendJob {
  io::Op op;
  Committer* committer = nullptr;
  LogId log = kNoLog;
  std::vector<Slice> pieces;
  std::vector<ConstBuf> bufs;
  std::uint64_t bytes = 0;
};

struct Committer::BarrierJob {
  io::Op op;
  Committer* committer = nullptr;
  struct Part {
    LogId log;
    std::uint64_t covered;
  };
  std::vector<Part> parts;
  Role role = Role::segment;
  Instant started{};
  bool may_overlap = false;  // whatever else runs: a large set was, or started together with it
  bool running = false;
};

// A barrier by way of the journal.
struct Committer::Group {
  struct Part {
    LogId log;
    std::uint64_t from, covered;  // offsets in its file
    std::size_t first_piece, pieces;
  };
  std::vector<Part> parts;
  std::vector<Slice> pieces;
  std::vector<LogId> retirements;
  Instant started{};
  Sequence end = 0;  // 0 while it waits for its appends
};

struct Committer::Journaling {
  Journaling(io::Host& host, ScriptRetries& retries, const DataPaths& paths, const JournalHeader& header, Committer* committer)
      : journal(host, retries, paths.journal(), header, committer, &Committer::on_journal),
        root_bytes(paths.in_root("").size()) {}
  std::string_view relative(const Log& log) const { return std::string_view(log.path).substr(root_bytes); }

  Journal journal;
  const std::size_t root_bytes;
  std::uint64_t group_blocks_max = 0;
  std::uint64_t large_bytes = 0;  // A commit of more than this syncs its own file.

  // Decided once in each turn.
  bool has_room = false;  // for another group
  bool takes_commits = false, takes_new_files = false;
  std::uint64_t room = 0;  // for UnsyncedFiles::due()

  std::vector<Group> groups;  // on their way, oldest first
  Group next, spare;          // Their memory is used again.
  std::vector<LogId> retiring;
  UnsyncedFiles unsynced;
  std::vector<UnsyncedFiles::File> syncing;
  io::Op sync_op;
  JournalMetrics metrics;
};

}  // namespace rq::storage
