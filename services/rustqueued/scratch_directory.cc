#include "services/rustqueued/scratch_directory.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <vector>

#include "io/real/process.h"

namespace rq::service {
namespace {

constexpr std::string_view kScratchPrefix = "rustqueue-dev-";

std::filesystem::path marker_of(const std::filesystem::path& directory) { return directory / directory.filename(); }

// The descriptor that holds the lock, or -1.
int lock_own_directory(const std::string& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0) return -1;
  struct stat facts {};
  if (::fstat(fd, &facts) == 0 && facts.st_uid == ::geteuid() && ::flock(fd, LOCK_EX | LOCK_NB) == 0) return fd;
  ::close(fd);
  return -1;
}

// The marker is written after the lock is taken, so a directory that is just being made is left alone.
void remove_abandoned(const std::string& parent) {
  std::error_code error;
  for (std::filesystem::directory_iterator at(parent, error), end; !error && at != end; at.increment(error)) {
    const std::filesystem::path& path = at->path();
    if (!path.filename().string().starts_with(kScratchPrefix) || ::access(marker_of(path).c_str(), F_OK) != 0) continue;
    const int lock = lock_own_directory(path);
    if (lock < 0) continue;
    remove_scratch_directory(path);
    ::close(lock);
  }
}

// Where the file system has no locks, it gets no marker either.
void claim(const std::string& path) {
  if (lock_own_directory(path) < 0) return;
  const int marker = ::open(marker_of(path).c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (marker >= 0) ::close(marker);
}

}  // namespace

std::expected<std::string, std::string> make_scratch_directory() {
  const std::string chosen = real::environment_value("TMPDIR");
  std::string failures;
  for (const std::string& parent : chosen.empty() ? std::vector<std::string>{"/tmp", "/dev/shm"} : std::vector{chosen}) {
    remove_abandoned(parent);
    std::string path = std::filesystem::path(parent) / fmt::format("{}XXXXXX", kScratchPrefix);
    if (::mkdtemp(path.data()) != nullptr) {
      claim(path);
      return path;
    }
    failures += fmt::format("{}: {}; ", parent, std::strerror(errno));
  }
  return std::unexpected(fmt::format("--dev cannot make its directory in {}set TMPDIR to a writable directory", failures));
}

// A thread of the stopped Broker may still create a file meanwhile.
bool remove_scratch_directory(const std::string& path) {
  constexpr int kRemovalsMax = 100;
  for (int attempt = 0; attempt < kRemovalsMax; ++attempt) {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    if (!std::filesystem::exists(path, error)) return true;
  }
  return false;
}

}  // namespace rq::service
