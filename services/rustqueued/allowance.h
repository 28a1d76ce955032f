// How much memory and disk space this process may use.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

namespace rq::service {

// The lowest limit of its cgroup and of those above it, in version 1 or 2.
std::optional<std::uint64_t> memory_limit();

// The free space at `path`, which need not exist yet, plus what the files below it take. Counting stops at `enough`.
std::optional<std::uint64_t> space_for(const std::string& path, std::uint64_t enough);

// The size of the volume that holds `path`, which need not exist yet.
std::optional<std::uint64_t> volume_bytes(const std::string& path);

}  // namespace rq::service
