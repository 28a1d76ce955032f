#include "core/storage/log/arena.h"

namespace rq::storage {

Slice Arena::take(std::uint32_t bytes, std::byte*& at) {
  if (bytes > chunk_bytes_ / 4) {
    Chunk* chunk = new_chunk(bytes);
    at = chunk->data();
    return Slice(chunk, at, bytes);
  }
  if (current_.empty() || chunk_bytes_ - used_ < bytes) {
    Chunk* chunk = new_chunk(chunk_bytes_);
    current_ = Slice(chunk, chunk->data(), chunk_bytes_);
    used_ = 0;
  }
  Slice slice = current_.sub(used_, bytes);
  // The arena is the only writer, and it writes a part of a chunk once, before sharing it.
  at = const_cast<std::byte*>(slice.data());
  used_ += bytes;
  return slice;
}

}  // namespace rq::storage
