#include "core/storage/format/origin_records.h"

#include "core/base/crc32c.h"

namespace rq::storage {

void put_origin(std::string& out, const LetterOrigin& origin) {
  const std::size_t start = out.size();
  put64(out, origin.letter_id);
  put64(out, origin.first_id);
  put64(out, origin.redriven_id);
  put32(out, origin.target);
  put16(out, origin.deliveries);
  put16(out, origin.cause == kRejectedCause ? 0 : origin.cause);
  put32(out, crc32c(bytes_of(out).subspan(start)));
}

std::vector<LetterOrigin> decode_origins(ConstBuf file) {
  constexpr std::uint16_t kCauseMax = 3;
  std::vector<LetterOrigin> origins;
  for (; file.size() >= kOriginBytes; file = file.subspan(kOriginBytes)) {
    const std::byte* at = file.data();
    if (load32(at + 32) != crc32c(file.first(32)) || load16(at + 30) > kCauseMax) continue;
    origins.push_back({load64(at), load64(at + 8), load64(at + 16), load32(at + 24), load16(at + 28), load16(at + 30)});
    if (LetterOrigin& origin = origins.back(); origin.cause == 0 && origin.deliveries > 0) origin.cause = kRejectedCause;
  }
  return origins;
}

}  // namespace rq::storage
