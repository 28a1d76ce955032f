// What an import of nsqd's data directory needs to know.
#pragma once

#include <cstdint>
#include <string>

namespace rq::migration {

// Small caches and a small reserve lower these.
struct Bounds {
  std::uint64_t run_entries = 1 << 19;    // sorted in memory at a time: 16 MiB, and as much again while they are written
  std::uint64_t merge_entries = 1 << 19;  // in the buffers of all runs together
  std::uint64_t read_bytes = 1 << 20;     // of nsqd's files in one call
  std::uint64_t write_bytes = 4 << 20;    // of a segment and its sidecar, or of one publish
  // A running Broker needs about 35 bytes of memory for a finished range and 320 for an attempt count. With 1,600,000 ranges, a
  // Channel reaches the limit of its checkpoint and pauses first deliveries.
  std::uint64_t channel_ranges = 1'000'000;
  std::uint64_t ranges = 4'000'000;
  std::uint64_t attempts = 100'000;
  std::uint64_t spare_bytes = 32 << 20;  // stay free, so that the Broker can open the directory and record FINs
};

// A first import into a directory that does not exist yet is written beside it, under this suffix.
inline constexpr const char* kImportingSuffix = ".importing";

struct Options {
  std::string nsqd_path;
  std::string data_path;
  std::uint64_t node_id = 1;
  std::uint32_t feature_level = 1;
  bool new_installation = false;  // A first import then writes storage::kNewInstallationMarker.
  std::uint64_t max_segment_bytes = 100 << 20;
  std::uint64_t max_message_bytes = 20 << 20;
  std::uint64_t max_topics = 10'000;
  std::uint64_t max_delivery_attempts = 0;      // 0: no limit
  std::uint64_t message_retention_seconds = 0;  // 0: no limit
  Bounds bounds;
};

}  // namespace rq::migration
