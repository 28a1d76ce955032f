#include "io/real/file_system.h"

#include <fmt/format.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <cerrno>

namespace rq::real {

FileSystem file_system_of_type(std::uint32_t magic) {
  constexpr std::uint32_t kZfs = 0x2fc12fc1, kBcachefs = 0xca451a4e, kFuse = 0x65735546;
  switch (magic) {
    case EXT4_SUPER_MAGIC:
      return {.name = "ext4", .honours_syncfs = true};
    case XFS_SUPER_MAGIC:
      return {.name = "XFS", .honours_syncfs = true};
    case BTRFS_SUPER_MAGIC:
      return {.name = "btrfs", .honours_syncfs = true, .copies_on_write = true};
    case TMPFS_MAGIC:  // It has no storage, so fdatasync does no more.
      return {.name = "tmpfs", .honours_syncfs = true};
    case kZfs:
      return {.name = "ZFS", .copies_on_write = true};
    case kBcachefs:
      return {.name = "bcachefs", .copies_on_write = true};
    case kFuse:
      return {.name = "FUSE"};
    default:
      return {.name = fmt::format("{:#x}", magic)};
  }
}

FileSystem file_system_at(const std::string& path) {
  struct statfs facts {};
  for (std::string at = path; ::statfs(at.c_str(), &facts) != 0;) {
    if (errno != ENOENT || at == "." || at == "/") return {};
    const std::size_t slash = at.rfind('/');
    at = slash == std::string::npos ? "." : slash == 0 ? "/" : at.substr(0, slash);
  }
  return file_system_of_type(static_cast<std::uint32_t>(facts.f_type));
}

}  // namespace rq::real
