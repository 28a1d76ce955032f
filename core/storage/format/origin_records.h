// The file of the dead letters' origins, which a Broker can do without and versions before 0.11.0 ignore. It is a sequence of
// big-endian records, one for a letter's move and one for each of its copies. Versions before 0.16.0 keep only a letter's last.
//
//   0  u64  the letter's id
//   8  u64  the id that the message had in its Channel
//  16  u64  the id that a redrive has given it, or 0
//  24  u32  CRC-32C of the dead-letter Topic's name
//  28  u16  deliveries
//  30  u16  cause: 0 unknown, 1 attempts, 2 age, 3 an administrator
//  32  u32  CRC-32C of the bytes before
//
// The cause 4, rejected, is stored as 0 with at least one delivery, because versions before 0.13.0 drop a record with a higher
// cause. An unknown cause has no deliveries.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/storage/format/types.h"

namespace rq::storage {

inline constexpr std::size_t kOriginBytes = 36;
inline constexpr std::uint16_t kRejectedCause = 4;

struct LetterOrigin {
  MessageId letter_id = 0, first_id = 0, redriven_id = 0;
  std::uint32_t target = 0;
  std::uint16_t deliveries = 0, cause = 0;
  bool operator==(const LetterOrigin&) const = default;
};

void put_origin(std::string& out, const LetterOrigin& origin);
std::vector<LetterOrigin> decode_origins(ConstBuf file);  // It leaves out damaged records.

}  // namespace rq::storage
