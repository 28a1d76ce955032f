// The space that moves and redrives may fill with copies between two readings of the volume.
//
//  I1 A reading may lack the copies that were being written, and the batch before them. They count against it too.
//  I2 Copies leave half of the reserve, because finishing, purging and deleting need it to free the volume again.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/check.h"
#include "core/queue/api/requests.h"
#include "core/storage/write/space_reserve.h"

namespace rq::queue {

class CopyBudget {
 public:
  explicit CopyBudget(const storage::SpaceReserve& reserve) : reserve_(reserve) {}

  void on_reading(const VolumeRoom& room) {
    room_ = room;
    copied_ = 0;
    unseen_ = writing_ + std::exchange(written_last_, 0);
  }
  void begin_copy(std::uint64_t bytes) {
    copied_ += bytes;
    writing_ += bytes;
  }
  void end_copy(std::uint64_t bytes) {
    RQ_CHECK(bytes <= writing_);
    writing_ -= bytes;
    if (bytes > 0) written_last_ = bytes;
  }

  bool known() const { return room_.known; }
  std::uint64_t for_moves() const { return left_of(room_.move_bytes); }
  std::uint64_t for_redrives() const { return left_of(room_.redrive_bytes); }
  // Every copy has to pass this.
  bool fits(std::uint64_t bytes) const {
    const std::uint64_t wanted = copied_ + bytes;
    return bytes <= left_of(room_.utmost_bytes) && reserve_.room_for(wanted) &&
           wanted + spared() <= reserve_.free() + reserve_.held();
  }
  // Whether fits() will say so once `earlier` bytes have been copied, if nothing else changes the volume.
  bool fits_after(std::uint64_t earlier, std::uint64_t bytes) const {
    const std::uint64_t taken = copied_ + unseen_ + earlier, space = reserve_.free() + reserve_.held();
    if (earlier + bytes > left_of(room_.utmost_bytes) || taken + bytes + spared() > space) return false;
    const std::uint64_t held = std::min(reserve_.held(), space - taken);
    return bytes <= std::max(held, space - taken - held) / 2;
  }

 private:
  std::uint64_t spared() const { return (reserve_.held() + reserve_.missing()) / 2; }  // I2
  std::uint64_t left_of(std::uint64_t bytes) const { return bytes - std::min(bytes, copied_ + unseen_); }

  const storage::SpaceReserve& reserve_;
  VolumeRoom room_;
  std::uint64_t copied_ = 0;                                   // since the reading
  std::uint64_t writing_ = 0, written_last_ = 0, unseen_ = 0;  // I1
};

}  // namespace rq::queue
