// The body of an MPUB: int32 count, then count times (int32 size, bytes). The count and the sizes say where it ends. Several
// client libraries leave them out of the size that they announce, which may therefore be short by up to 4 + 4 x count.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/slice.h"

namespace rq::nsq {

inline constexpr std::uint32_t kMpubMessagesMax = 65'536;

struct MpubLimits {
  std::uint32_t messages_max = kMpubMessagesMax;
  std::uint64_t message_bytes_max = INT32_MAX;
  std::uint64_t body_bytes_max = INT32_MAX;  // of the true size
};

// min(kMpubMessagesMax, (body_bytes_max - 4) / 5).
std::uint32_t mpub_messages_max(std::uint64_t body_bytes_max);

// Follows a body while it arrives, so that a defect is answered without waiting for the rest.
//
//  I1 Any split of a stream gives the same end and the same error.
//  I2 It takes at most bytes_max() bytes, and nothing behind the last message.
class MpubScanner {
 public:
  enum class Defect : std::uint8_t { none, count, message_size, message_too_big, overrun, trailing_bytes, too_big };

  MpubScanner() = default;
  MpubScanner(std::uint32_t announced, const MpubLimits& limits);  // 0 < announced <= limits.body_bytes_max

  // Returns how many of these next bytes it has taken. It stops at the end of the body and at a defect.
  std::uint32_t scan(ConstBuf piece);
  bool done() const { return count_ > 0 && index_ == count_ && taken_ == field_at_ && !failed(); }
  bool failed() const { return defect_ != Defect::none; }
  Defect defect() const { return defect_; }
  std::string error() const;  // the frame's text for the defect; without one, for a stream that ends here

  std::uint32_t count() const { return count_; }  // 0 until it has arrived
  std::uint32_t taken() const { return taken_; }
  std::uint32_t bytes_min() const;  // of the true size; it never falls, and exceeds taken() until done()
  std::uint32_t bytes_max() const;  // of the true size, once the count is known

 private:
  Defect take_field();
  std::uint64_t tolerated() const { return announced_ + 4 + 4 * std::uint64_t{count_}; }
  std::uint64_t needed() const { return field_at_ + (count_ == 0 || index_ < count_ ? 4 : 0); }

  MpubLimits limits_;
  std::uint32_t announced_ = 0, taken_ = 0;
  std::uint32_t count_ = 0;
  std::uint32_t index_ = 0;     // messages whose size was accepted
  std::uint32_t field_ = 0;     // the count or size that is being read
  std::uint64_t field_at_ = 0;  // where it begins; after the last one, where the body ends
  Defect defect_ = Defect::none;
};

// The messages of a body that the scanner accepted, as parts of it. `body` begins behind the count.
std::vector<Slice> mpub_messages(const Slice& body, std::uint32_t count);

}  // namespace rq::nsq
