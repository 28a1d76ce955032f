// A copy of the files of a simulated disk whose process is down.
#pragma once

#include <map>
#include <string>

#include "io/sim/world.h"

namespace rq::sim {

class Backup {
 public:
  explicit Backup(SimDisk& disk) : disk_(disk) {
    for (const std::string& path : disk.files()) files_[path] = disk.content(path);
  }
  void restore() const {
    for (const std::string& path : disk_.files()) disk_.remove(path);
    for (const auto& [path, content] : files_) disk_.put(path, content);
  }

 private:
  SimDisk& disk_;
  std::map<std::string, std::string> files_;
};

}  // namespace rq::sim
