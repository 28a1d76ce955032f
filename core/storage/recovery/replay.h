// Replay of one Channel WAL command over a Channel's recovered state. Pure: no files, no gaps; the opener drops positions that
// no stored message covers afterwards.
//
//  I1 Replaying a prefix of a WAL twice, or a WAL over a checkpoint that contains it, changes nothing but the level 1 requeue
//     count.
//  I2 A finished position stays finished: a Requeue of one changes nothing.
#pragma once

#include <set>

#include "core/storage/format/image.h"
#include "core/storage/format/wal.h"

namespace rq::storage {

// Applies `command` to the queue state of `image`; wal_commands and wal_bytes are the caller's.
void apply(ChannelImage& image, const WalCommand& command);

// Applies a whole WAL over its checkpoint. A requeue of level 1 has no count, and two give-backs in one millisecond look the
// same. Only a position's first requeue can repeat the checkpoint, so every later one counts.
class WalReplay {
 public:
  explicit WalReplay(ChannelImage& image) : image_(image) {}
  void apply(const WalCommand& command);

 private:
  ChannelImage& image_;
  std::set<Position> requeued_;
};

// Raises the floor over consecutive acknowledged positions. True if it moved.
bool advance_floor(ChannelImage& image);

}  // namespace rq::storage
