#include "io/real/barrier.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <iterator>

namespace rq::real {
namespace {

// What Linux 5.8 added to statx(2). A program that is built with older headers may still run on such a kernel.
constexpr unsigned kStatxMountId = 0x1000, kStatxMountRoot = 0x2000;
constexpr std::size_t kStatxMountIdOffset = 0x90;
#ifdef STATX_MNT_ID
static_assert(kStatxMountId == STATX_MNT_ID && kStatxMountRoot == STATX_ATTR_MOUNT_ROOT &&
              kStatxMountIdOffset == offsetof(struct statx, stx_mnt_id));
#endif

// The next word of a line, which loses it.
std::string_view take_word(std::string_view& line) {
  const std::size_t end = std::min(line.find(' '), line.size());
  const std::string_view word = line.substr(0, end);
  line.remove_prefix(std::min(end + 1, line.size()));
  return word;
}

}  // namespace

// A line is "<mount id> <parent> <major:minor> <root> <mount point> ...", where <root> is the directory of the file system that
// is seen at the mount point (proc(5)).
bool shows_file_system_root(std::string_view mountinfo, std::uint64_t mount_id) {
  const std::string wanted = std::to_string(mount_id);
  while (!mountinfo.empty()) {
    const std::size_t end = std::min(mountinfo.find('\n'), mountinfo.size());
    std::string_view line = mountinfo.substr(0, end);
    mountinfo.remove_prefix(std::min(end + 1, mountinfo.size()));
    if (take_word(line) != wanted) continue;
    take_word(line);
    take_word(line);
    return take_word(line) == "/";
  }
  return false;
}

bool is_file_system_root(const std::string& directory) {
  struct statx facts {};
  if (::statx(AT_FDCWD, directory.c_str(), 0, kStatxMountId, &facts) != 0) return false;
  if ((facts.stx_mask & kStatxMountId) == 0 || (facts.stx_attributes & kStatxMountRoot) == 0) return false;
  std::uint64_t mount_id = 0;
  std::memcpy(&mount_id, reinterpret_cast<const char*>(&facts) + kStatxMountIdOffset, sizeof mount_id);
  std::ifstream file("/proc/self/mountinfo");
  const std::string mounts((std::istreambuf_iterator<char>(file)), std::istreambuf_iterator<char>());
  return shows_file_system_root(mounts, mount_id);
}

void write_back_own_volume(const std::string& directory) {
  SyncfsGate gate(BarrierStrategy::automatic, directory);
  gate.arm();
  if (gate.fd() >= 0) ::syncfs(gate.fd());
}

bool kernel_reports_syncfs_errors(const char* release) {
  unsigned major = 0, minor = 0;
  if (std::sscanf(release, "%u.%u", &major, &minor) != 2) return false;
  return major > 5 || (major == 5 && minor >= 17);
}

std::string kernel_release() {
  utsname system{};
  return ::uname(&system) == 0 ? system.release : "";
}

std::string syncfs_refusal(BarrierStrategy asked, const std::string& release, const FileSystem& volume) {
  if (asked != BarrierStrategy::syncfs) return {};
  if (!volume.honours_syncfs)
    return "storage.barrier is syncfs, and file system type " + volume.name + " is not known to honour it";
  if (kernel_reports_syncfs_errors(release.c_str())) return {};
  return "storage.barrier is syncfs, and kernel " + (release.empty() ? "(unknown)" : release) + " does not report its errors";
}

SyncfsGate::~SyncfsGate() {
  if (fd_ >= 0) ::close(fd_);
}

void SyncfsGate::arm() {
  if (decided_) return;
  const bool possible =
      strategy_ != BarrierStrategy::fdatasync && !data_path_.empty() && kernel_reports_syncfs_errors(kernel_release().c_str());
  if (!possible) {
    decided_ = true;
    return;
  }
  const int fd = ::open(data_path_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0) return;  // not made yet: asked again at the next open
  decided_ = true;
  struct stat facts {};
  if (::fstat(fd, &facts) != 0 || !file_system_at(data_path_).honours_syncfs ||
      (strategy_ == BarrierStrategy::automatic && !is_file_system_root(data_path_))) {
    ::close(fd);
    return;
  }
  fd_ = fd;
  device_ = facts.st_dev;
}

}  // namespace rq::real
