// Where encoded records are built: bytes appended by reference stay alive through their slices, and neighbours in one chunk
// become one piece of a gathered write. Any slice keeps its whole chunk, so one arena is for bytes that go together.
#pragma once

#include <cstdint>

#include "core/base/slice.h"

namespace rq::storage {

class Arena {
 public:
  explicit Arena(std::uint32_t chunk_bytes = 64 * 1024) : chunk_bytes_(chunk_bytes) {}
  // Room for `bytes`, to be filled by the caller before the slice is shared. Larger than a chunk: a chunk of its own.
  Slice take(std::uint32_t bytes, std::byte*& at);

 private:
  std::uint32_t chunk_bytes_;
  Slice current_;  // the whole chunk
  std::uint32_t used_ = 0;
};

}  // namespace rq::storage
