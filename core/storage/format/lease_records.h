// The file in which a clean stop saves the leases of HTTP workers. A Broker can do without it.
// Numbers are big-endian, a text is a u8 size and its bytes, and times are signed milliseconds.
//
//   file   "RQL1", u64 registry revision of the stop, the leases, u32 CRC-32C of the bytes before
//   lease  the texts topic, channel, address and user_agent; u64 start_id, number, began_unix, age_ms; u16 n; n jobs
//   job    u64 position, id; u16 attempts; u64 lease_ms, used_ms, remaining_ms
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "core/storage/format/types.h"

namespace rq::storage {

inline constexpr std::uint64_t kLeaseFileBytesMax = 256ull << 20;

struct SavedJob {
  Position position = 0;
  MessageId id = 0;
  std::uint16_t attempts = 0;
  std::int64_t lease_ms = 0;  // what an extension renews it by
  std::int64_t used_ms = 0;   // of the longest lease; negative after a restart has raised that limit
  std::int64_t remaining_ms = 0;
  bool operator==(const SavedJob&) const = default;
};

// The jobs of one receive that are not answered yet.
struct SavedLease {
  std::string topic{}, channel{};
  std::string address{}, user_agent{};     // of the worker
  std::uint64_t start_id = 0, number = 0;  // With a job's id, these make its receipt.
  std::int64_t began_unix = 0, age_ms = 0;
  std::vector<SavedJob> jobs{};  // by id
  bool operator==(const SavedLease&) const = default;
};

struct LeaseFile {
  std::uint64_t revision = 0;
  std::vector<SavedLease> leases{};
  bool operator==(const LeaseFile&) const = default;
};

std::string encode_leases(const LeaseFile& file);
std::expected<LeaseFile, std::string> decode_leases(ConstBuf file);  // The error says what is wrong.

}  // namespace rq::storage
