// The file of the dead letters' last errors, which a Broker can do without and versions before 0.14.0 ignore. It is a sequence of
// big-endian records, and a later one replaces an earlier one of the same message and dead-letter Topic.
//
//     0  u64  the id that the message had in its Channel
//     8  u32  CRC-32C of the dead-letter Topic's name
//    12  u16  n, the size of the text
//    14       the text
//  14+n  u32  CRC-32C of the bytes before
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/storage/format/types.h"

namespace rq::storage {

struct LetterError {
  MessageId first_id = 0;
  std::uint32_t target = 0;
  std::string text{};  // as nsq::last_error_text() makes it
  std::size_t stored_bytes() const { return 18 + text.size(); }
  bool operator==(const LetterError&) const = default;
};

void put_error(std::string& out, const LetterError& error);

struct StoredErrors {
  std::vector<LetterError> records;
  bool damaged = false;  // Some bytes are no record, and are not just a last one that is cut off.
};
StoredErrors decode_errors(ConstBuf file);  // Behind damage, it goes on at the next whole record.

}  // namespace rq::storage
