// What of the configuration the engine runs with.
#pragma once

#include <cstdint>

#include "core/broker/node/loop_load.h"
#include "core/config/config.h"
#include "core/declared/document.h"
#include "core/queue/api/engine.h"
#include "core/users/users.h"

namespace rq::broker {

// What the engine has to know of the process that it runs in.
struct Process {
  std::int64_t id = 0;                           // stands in the lock file
  std::uint64_t file_limit = 1024;               // descriptors that it may have open
  declared::FileParser topics_parser = nullptr;  // for queue.topics_file
  // Runs on a worker before the Broker serves, with storage.data_path as a std::string. A recovery leaves the metadata of every
  // Topic in the file system's journal, and the kernel would later write it to its place in one burst, ahead of the commits.
  void (*write_back)(void* data_path) noexcept = nullptr;
  LoopTime (*loop_time)() = nullptr;         // It is called on the loop.
  std::uint64_t cores = 1;                   // that it may keep busy
  users::FileParser users_parser = nullptr;  // for security.users_file
};

// At most half of the descriptors are logs being written, and no more than this: the rest is for connections and reads.
inline constexpr std::uint64_t kWriteHandlesMax = 16'384;

bool serves_kodo(const Config& config);
queue::EngineOptions engine_options(const Config& config, const Process& process, WallTime now = {});

}  // namespace rq::broker
