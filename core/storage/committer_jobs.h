// What the Committer has at the disk. Included by its own files only.
#pragma once

#include <cstdint>
#include <vector>

#include "core/storage/committer.h"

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

}  // namespace rq::storage
