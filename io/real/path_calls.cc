#include "io/real/path_calls.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <memory>

#include "io/real/crash_points.h"
#include "io/real/errors.h"

namespace rq::real {
namespace {

constexpr int kFlags = O_CLOEXEC | O_NOCTTY | O_NONBLOCK;  // a FIFO in the data directory must not hang the open
// Other users must not read messages. The group is left to the umask, because a Pod's fsGroup needs it.
constexpr mode_t kFileMode = 0660, kDirectoryMode = 0770, kPrivateDirectoryMode = 0700;

int flags_of(io::OpenMode mode) {
  switch (mode) {
    case io::OpenMode::read:
      return O_RDONLY;
    case io::OpenMode::append:
      return O_WRONLY | O_APPEND | O_CREAT;
    case io::OpenMode::append_new:
      return O_WRONLY | O_APPEND | O_CREAT | O_EXCL;
    case io::OpenMode::rewrite:
    case io::OpenMode::rewrite_allocated:
      return O_RDWR;
    case io::OpenMode::create:
      return O_WRONLY | O_APPEND | O_CREAT | O_TRUNC;
  }
  return O_RDONLY;
}

int open_retried(const char* path, int flags) {
  int fd = 0;
  do fd = ::open(path, flags | kFlags, kFileMode);
  while (fd < 0 && errno == EINTR);
  return fd;
}

// An access time is a write to the file system's journal, for which even a read from the page cache can wait. Only a file's owner
// may turn it off, so a refusal is no error.
void keep_access_time(int fd) { ::fcntl(fd, F_SETFL, O_NONBLOCK | O_NOATIME); }

io::FileKind kind_of(mode_t mode) {
  if (S_ISREG(mode)) return io::FileKind::file;
  if (S_ISDIR(mode)) return io::FileKind::directory;
  if (S_ISLNK(mode)) return io::FileKind::symlink;
  return io::FileKind::other;
}

// btrfs copies each block that is overwritten, unless the file got this attribute while it was empty. Others refuse it.
void forbid_copy_on_write(int fd) {
  int attributes = 0;
  if (::ioctl(fd, FS_IOC_GETFLAGS, &attributes) != 0) return;
  attributes = (attributes | FS_NOCOW_FL) & ~FS_COMPR_FL;
  ::ioctl(fd, FS_IOC_SETFLAGS, &attributes);
}

// Overwriting takes space where `cp` has left holes, or blocks that are shared with the copy. False only for lack of that space:
// most file systems cannot unshare, and some cannot allocate.
bool allocate_own_blocks(int fd, const struct stat& facts) {
  constexpr off_t kBytesOfStatBlock = 512;
  if (facts.st_size == 0) {
    forbid_copy_on_write(fd);
    return true;
  }
  if (::fallocate(fd, FALLOC_FL_UNSHARE_RANGE, 0, facts.st_size) == 0) return true;
  if (errno != ENOSPC && facts.st_blocks * kBytesOfStatBlock < facts.st_size && ::fallocate(fd, 0, 0, facts.st_size) == 0)
    return true;
  return errno != ENOSPC;
}

void open_file(PathCall& call, int flags) {
  const int fd = open_retried(call.path.c_str(), flags);
  struct stat facts {};
  if (fd < 0 || ::fstat(fd, &facts) != 0 || (call.mode == io::OpenMode::rewrite_allocated && !allocate_own_blocks(fd, facts))) {
    call.error = error_from(errno, "open");
  } else if (S_ISDIR(facts.st_mode) && (flags & O_DIRECTORY) == 0) {
    call.error = error_from(EISDIR, "open");
  } else if (call.kind == PathKind::lock && ::flock(fd, (call.mode == io::OpenMode::read ? LOCK_SH : LOCK_EX) | LOCK_NB) != 0) {
    call.error = error_from(errno, "lock");
    if (call.error.os == EWOULDBLOCK) call.error.code = io::Errc::locked;
  }
  if (!call.error) {
    if (call.mode == io::OpenMode::read) keep_access_time(fd);
    call.opened.fd = fd;
    call.opened.end = static_cast<std::uint64_t>(facts.st_size);
    if (S_ISREG(facts.st_mode)) call.device = facts.st_dev;
    return;
  }
  if (fd >= 0) ::close(fd);
}

void stat_path(PathCall& call) {
  struct stat facts {};
  const int result = call.follow ? ::stat(call.path.c_str(), &facts) : ::lstat(call.path.c_str(), &facts);
  if (result != 0) {
    call.error = error_from(errno, "stat");
    return;
  }
  call.stat->kind = kind_of(facts.st_mode);
  call.stat->bytes = call.stat->kind == io::FileKind::file ? static_cast<std::uint64_t>(facts.st_size) : 0;
}

void list_directory(PathCall& call) {
  call.entries->clear();
  const std::unique_ptr<DIR, int (*)(DIR*)> directory(::opendir(call.path.c_str()), &::closedir);
  if (!directory) {
    call.error = error_from(errno, "list");
    return;
  }
  keep_access_time(::dirfd(directory.get()));
  for (;;) {
    errno = 0;
    const dirent* entry = ::readdir(directory.get());
    if (entry == nullptr) break;
    const std::string_view name = entry->d_name;
    if (name == "." || name == "..") continue;
    struct stat facts {};
    if (::fstatat(::dirfd(directory.get()), entry->d_name, &facts, AT_SYMLINK_NOFOLLOW) != 0) {
      if (errno == ENOENT) continue;  // unlinked meanwhile
      break;
    }
    const io::FileKind kind = kind_of(facts.st_mode);
    call.entries->push_back(
        {std::string(name), kind, kind == io::FileKind::file ? static_cast<std::uint64_t>(facts.st_size) : 0});
  }
  if (errno != 0) {
    call.error = error_from(errno, "list");
    call.entries->clear();
    return;
  }
  std::sort(call.entries->begin(), call.entries->end(),
            [](const io::DirEntry& a, const io::DirEntry& b) { return a.name < b.name; });
}

void sync_directory(PathCall& call) {
  const int fd = open_retried(call.path.c_str(), O_RDONLY | O_DIRECTORY);
  if (fd < 0) {
    call.error = error_from(errno, "sync_dir");
    return;
  }
  int result = 0;
  do result = ::fsync(fd);
  while (result != 0 && errno == EINTR);
  if (result != 0) call.error = error_from(errno, "sync_dir");
  ::close(fd);
}

void make_directory(PathCall& call) {
  if (::mkdir(call.path.c_str(), call.is_private ? kPrivateDirectoryMode : kDirectoryMode) == 0) return;
  const int os = errno;
  struct stat facts {};
  if (os == EEXIST && ::stat(call.path.c_str(), &facts) == 0 && S_ISDIR(facts.st_mode)) return;
  call.error = error_from(os, "make_dir");
}

void measure_usage(PathCall& call) {
  struct statvfs facts {};
  if (::statvfs(call.path.c_str(), &facts) != 0) {
    call.error = error_from(errno, "usage");
    return;
  }
  call.usage->total = std::uint64_t{facts.f_frsize} * facts.f_blocks;
  call.usage->available = std::uint64_t{facts.f_frsize} * facts.f_bavail;
}

}  // namespace

void execute_path(PathCall& call) noexcept {
  switch (call.kind) {
    case PathKind::open:
      return open_file(call, flags_of(call.mode));
    case PathKind::lock:
      if (call.path.ends_with('/')) return open_file(call, O_RDONLY | O_DIRECTORY);  // It locks the directory itself.
      return open_file(call, call.mode == io::OpenMode::read ? O_RDONLY : O_RDWR | O_CREAT);
    case PathKind::rename:
      if (::rename(call.path.c_str(), call.to.c_str()) != 0) call.error = error_from(errno, "rename");
      return;
    case PathKind::unlink:
      RQ_CRASH_PATH("collect", call.path.c_str());
      if (::unlink(call.path.c_str()) != 0) call.error = error_from(errno, "unlink");
      RQ_CRASH_PATH("collected", call.path.c_str());
      return;
    case PathKind::make_dir:
      return make_directory(call);
    case PathKind::remove_dir:
      if (::rmdir(call.path.c_str()) != 0) call.error = error_from(errno, "remove_dir");
      return;
    case PathKind::stat:
      return stat_path(call);
    case PathKind::list:
      return list_directory(call);
    case PathKind::sync_dir:
      return sync_directory(call);
    case PathKind::usage:
      return measure_usage(call);
  }
}

}  // namespace rq::real
