// What the Broker reports about its journal. All of it is 0 below feature level 3.
#pragma once

#include <cstdint>

#include "core/base/histogram.h"

namespace rq::storage {

struct JournalMetrics {
  std::uint64_t size_bytes = 0, used_bytes = 0, unsynced_files = 0;
  std::uint64_t groups = 0, written_bytes = 0;
  std::uint64_t file_syncs = 0;      // in the background
  std::uint64_t own_file_syncs = 0;  // by commits that did not use the journal
  Histogram wait_us;                 // once for each file of each group, from its append until the group is durable
};

}  // namespace rq::storage
