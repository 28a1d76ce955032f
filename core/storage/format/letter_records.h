// The files of dead-letters/, which say where each dead letter came from and why. Versions before 0.18.0 ignore them. A file is
// named <20 digits>.rqdl, and is a sequence of big-endian records:
//
//        0  u8   kind: 1 error, 2 letter, 3 copy, 4 mark
//        1  u8   cause: 0 unknown, 1 attempts, 2 age, 3 an administrator, 4 rejected
//        2  u16  deliveries
//        4  u32  CRC-32C of the dead-letter Topic's name
//        8  u16  n, the size of the error
//       10  u64  k ids. error: message; letter: message, original, letter; copy: those three and the copy; mark: newest
//    10+8k       the error
//  10+8k+n  u32  CRC-32C of the bytes before
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/nsq/last_error.h"
#include "core/storage/format/types.h"

namespace rq::storage {

struct LetterRecord {
  enum class Kind : std::uint8_t {
    error = 1,  // A message is dead, and waits for its move. With `deliveries`, it has only failed, and blocks its key.
    letter,     // It is about to become this dead letter.
    copy,       // A redrive is about to make this copy of the letter.
    mark,       // Every letter of the records before this one was stored.
  };
  Kind kind = Kind::error;
  std::uint8_t cause = 0;
  std::uint16_t deliveries = 0;
  std::uint32_t target = 0;
  MessageId message_id = 0;   // in its Channel. A mark has the newest id of a letter or copy here.
  MessageId original_id = 0;  // from before any redrive
  MessageId letter_id = 0, copy_id = 0;
  std::string error{};  // as nsq::last_error_text() makes it

  std::size_t stored_bytes() const;
  bool operator==(const LetterRecord&) const = default;
};

inline constexpr std::size_t kLetterRecordBytesMax = 46 + nsq::kLastErrorBytesMax;

void put_letter_record(std::string& out, const LetterRecord& record);

struct LetterRecords {
  std::vector<LetterRecord> records;
  bool damaged = false;  // Some bytes before the last record are no record. A crash can only spoil the end.
};
LetterRecords decode_letter_records(ConstBuf file);  // Behind damage, it goes on at the next whole record.

std::string letter_file_name(std::uint64_t number);
std::optional<std::uint64_t> parse_letter_file_name(std::string_view name);

}  // namespace rq::storage
