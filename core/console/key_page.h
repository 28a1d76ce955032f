// One Broker's list of the jobs that block their keys.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/bytes.h"

namespace rq::console {

struct BlockingJob {
  std::string id, state, key, error;
  std::uint64_t attempts = 0, waiting = 0, timestamp_ns = 0;
  std::optional<std::uint64_t> due_at_ms;
};

struct KeyPage {
  std::uint64_t blocked = 0;
  bool complete = true, shows_errors = false;
  std::vector<BlockingJob> jobs;
};

std::optional<KeyPage> read_key_page(ConstBuf json);

}  // namespace rq::console
