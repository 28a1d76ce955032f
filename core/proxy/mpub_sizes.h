// Finds an oversized message in an MPUB body that streams through in pieces. Every other defect is left to the Broker.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/bytes.h"

namespace rq::proxy {

class MpubSizes {
 public:
  explicit MpubSizes(std::uint64_t message_bytes_max) : message_bytes_max_(message_bytes_max) {}

  // Returns the first size above the limit whose field ends in this piece.
  std::optional<std::uint32_t> scan(ConstBuf piece) {
    while (!piece.empty()) {
      const std::size_t skipped = std::min<std::size_t>(skip_, piece.size());
      skip_ -= static_cast<std::uint32_t>(skipped);
      piece = piece.subspan(skipped);
      if (piece.empty()) break;
      size_ = size_ << 8 | static_cast<std::uint8_t>(piece.front());
      piece = piece.subspan(1);
      if (++size_bytes_ < 4) continue;
      if (size_ > message_bytes_max_) return size_;
      skip_ = size_;
      size_bytes_ = 0;
    }
    return std::nullopt;
  }

 private:
  std::uint64_t message_bytes_max_;
  std::uint32_t skip_ = 4;  // until the next size field; the message count comes first
  std::uint32_t size_ = 0, size_bytes_ = 0;
};

}  // namespace rq::proxy
