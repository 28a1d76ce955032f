#include "services/rustqueued/allowance.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

namespace rq::service {
namespace {

// The volume on which `path` is, or will be.
std::optional<std::filesystem::space_info> volume_of(const std::string& path) {
  std::error_code error;
  std::filesystem::path existing = std::filesystem::absolute(path, error);
  while (!std::filesystem::exists(existing, error) && existing.has_relative_path()) existing = existing.parent_path();
  const std::filesystem::space_info volume = std::filesystem::space(existing, error);
  return error || volume.capacity == 0 ? std::nullopt : std::optional(volume);
}

}  // namespace

// A container may see its own cgroup at the top of the mount, under a longer name. The walk upwards ends there too.
std::optional<std::uint64_t> memory_limit() {
  constexpr std::uint64_t kNoLimit = 1ull << 62;  // Version 1 writes a number near 2^63, and version 2 "max".
  std::uint64_t lowest = kNoLimit;
  std::ifstream groups("/proc/self/cgroup");
  std::string number, controllers, name;
  while (std::getline(groups, number, ':') && std::getline(groups, controllers, ':') && std::getline(groups, name)) {
    if (!controllers.empty() && controllers != "memory") continue;
    const std::filesystem::path top = std::filesystem::path("/sys/fs/cgroup") / controllers;
    for (std::filesystem::path group = std::filesystem::path(name).relative_path();; group = group.parent_path()) {
      std::ifstream file(top / group / (controllers.empty() ? "memory.max" : "memory.limit_in_bytes"));
      if (std::uint64_t limit = 0; file >> limit) lowest = std::min(lowest, limit);
      if (group.empty()) break;
    }
  }
  return lowest < kNoLimit ? std::optional(lowest) : std::nullopt;
}

std::optional<std::uint64_t> volume_bytes(const std::string& path) {
  const auto volume = volume_of(path);
  return volume ? std::optional<std::uint64_t>(volume->capacity) : std::nullopt;
}

std::optional<std::uint64_t> space_for(const std::string& path, std::uint64_t enough) {
  const auto volume = volume_of(path);
  if (!volume) return std::nullopt;
  std::uint64_t bytes = volume->available;
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(path, std::filesystem::directory_options::skip_permission_denied, error);
  for (; !error && entry != end(entry) && bytes < enough; entry.increment(error)) {
    struct stat status = {};
    if (::lstat(entry->path().c_str(), &status) == 0) bytes += 512 * static_cast<std::uint64_t>(status.st_blocks);
  }
  return bytes;
}

}  // namespace rq::service
