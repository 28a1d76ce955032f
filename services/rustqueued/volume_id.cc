#include "services/rustqueued/volume_id.h"

#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "core/base/hash.h"
#include "core/base/hex.h"

namespace rq::service {

// A file system's own id will not do: volumes that were cloned from one snapshot share it, and some types have none.
std::string volume_id_of(const std::string& path) {
  std::string boot;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot;
  std::error_code error;
  std::filesystem::path at = std::filesystem::absolute(path, error);
  if (boot.empty() || error) return {};
  struct stat facts {};
  while (::stat(at.c_str(), &facts) != 0) {  // The Broker may not have created its directory yet.
    if (!at.has_relative_path()) return {};
    at = at.parent_path();
  }
  return hex16(hash64(boot, facts.st_dev));
}

}  // namespace rq::service
