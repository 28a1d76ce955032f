// nsqd runs in very little memory and space, and has no flags for the Broker's caches, budgets and journal. So these follow what
// the process is given.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/config/config.h"

namespace rq::flags {

inline constexpr std::uint64_t kMemoryBytesMin = 30 << 20, kSpaceBytesMin = 24 << 20;
inline constexpr std::uint64_t kAmpleSpaceBytes = 2ull << 30;  // More changes nothing.

struct Resources {
  std::optional<std::uint64_t> memory_bytes;  // the cgroup's limit
  std::optional<std::uint64_t> space_bytes;   // what is free on the volume, and what the Broker's data takes of it
  std::uint64_t descriptors = 0;
};

// The keys of `config` that have to change. Sizes only fall, and limits on connections only rise.
broker::ConfigFile fitted_keys(const broker::Config& config, const Resources& resources);

// Why the Broker cannot be expected to work with so little.
std::optional<std::string> shortage(const Resources& resources, const std::string& data_path);

}  // namespace rq::flags
