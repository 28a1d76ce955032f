// FORMAT, COMPATIBILITY and broker.meta, and the content of the lock file.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include "core/base/bytes.h"
#include "core/storage/format/types.h"

namespace rq::storage {

// What is wrong with the content of a small file; the caller knows which file.
template <class T>
using Decoded = std::expected<T, std::string>;

inline constexpr std::uint64_t kFormatBytesMax = 65'536;  // FORMAT and COMPATIBILITY, on read
inline constexpr std::uint32_t kFeatureLevelMin = 1;
inline constexpr std::uint32_t kJournalLevel = 3;  // It adds the journal, compaction, and ranges in WALs.
inline constexpr std::uint32_t kKeyLevel = 4;      // It adds envelopes, and key hashes in sidecars.

std::string encode_format();                                // {"version":7}, pretty-printed
std::optional<std::string> check_format(ConstBuf content);  // null, or what is wrong

struct Compatibility {
  std::uint32_t active_writer_level = 1;
  std::uint32_t minimum_reader_level = 1;
  std::uint64_t generation = 1;
  bool has_journal() const { return active_writer_level >= kJournalLevel || minimum_reader_level >= kJournalLevel; }
  bool operator==(const Compatibility&) const = default;
};
std::string encode_compatibility(const Compatibility& compatibility);
Decoded<Compatibility> decode_compatibility(ConstBuf content);
// The fence against readers that are too old, and the configured level.
std::optional<std::string> check_reader_level(const Compatibility& stored);
Decoded<Compatibility> raise_level(const Compatibility& stored, std::uint32_t configured);

struct BrokerMeta {
  std::uint64_t node_id = 0;
  std::uint64_t next_sequence = 1;
  std::uint64_t registry_revision = 0;
  std::uint64_t journal_epoch = 0;  // of the last start; 0 if that had no journal, or a version before 0.11.0
  // No version before 0.18.0 has seen the ids from this sequence on, so their discards are all recorded. Those versions drop the
  // key, and 0 stands for that.
  std::uint64_t tracked_sequence = 0;
  bool operator==(const BrokerMeta&) const = default;
};
std::string encode_broker_meta(const BrokerMeta& meta);
Decoded<BrokerMeta> decode_broker_meta(ConstBuf content);

std::string lock_content(std::int64_t pid, bool clean);  // "<pid>\n", and "clean\n" after a clean stop
bool is_clean_lock(std::string_view content);

}  // namespace rq::storage
