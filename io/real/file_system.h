// What the type of a file system says about its promises.
#pragma once

#include <cstdint>
#include <string>

namespace rq::real {

struct FileSystem {
  std::string name = "unknown";
  // syncfs makes its files durable. Elsewhere the call can succeed without a word to the storage, as on FUSE and SMB.
  bool honours_syncfs = false;
  // An overwrite needs a new block, even in preallocated space. So nothing can be held in reserve for a full volume.
  bool copies_on_write = false;
};

FileSystem file_system_of_type(std::uint32_t magic);  // f_type of statfs(2)
FileSystem file_system_at(const std::string& path);   // of a path that does not exist yet: the one in which it would be made

}  // namespace rq::real
