#include "core/storage/format/error_records.h"

#include "core/base/crc32c.h"
#include "core/nsq/last_error.h"

namespace rq::storage {
namespace {
constexpr std::size_t kHeadBytes = 14, kChecksumBytes = 4;
}  // namespace

void put_error(std::string& out, const LetterError& error) {
  const std::size_t start = out.size();
  put64(out, error.first_id);
  put32(out, error.target);
  put16(out, static_cast<std::uint16_t>(error.text.size()));
  out += error.text;
  put32(out, crc32c(bytes_of(out).subspan(start)));
}

StoredErrors decode_errors(ConstBuf file) {
  StoredErrors errors;
  for (std::size_t skipped = 0; file.size() > kHeadBytes + kChecksumBytes;) {
    const std::size_t size = load16(file.data() + 12), end = kHeadBytes + size;
    const bool whole = size > 0 && size <= nsq::kLastErrorBytesMax && end + kChecksumBytes <= file.size();
    if (!whole || load32(file.data() + end) != crc32c(file.first(end))) {
      errors.damaged = errors.damaged || ++skipped > nsq::kLastErrorBytesMax;
      file = file.subspan(1);
      continue;
    }
    errors.damaged = errors.damaged || skipped > 0;
    errors.records.push_back(
        {load64(file.data()), load32(file.data() + 8), nsq::last_error_text(text_of(file.subspan(kHeadBytes, size)))});
    file = file.subspan(end + kChecksumBytes);
  }
  return errors;
}

}  // namespace rq::storage
