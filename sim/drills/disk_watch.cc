#include "sim/drills/disk_watch.h"

#include <algorithm>

namespace rq::sim::drills {

DiskWatch::DiskWatch(World& world, SimDisk& disk) : disk_(dynamic_cast<MachineDisk&>(disk)) {
  disk_.tracer = [this, &world](const MachineDisk::TracedCall& call) {
    if (call.file) files_.insert(call.file);
    calls_.push_back({call.name, (call.path.starts_with('/') ? "" : "/") + std::string(call.path),
                      static_cast<Number>(call.bytes), world.now().ns / kMicrosecond});
    if (call.bytes == 0 && (call.name == "append" || call.name == "rewrite")) ++empty_writes_;
    return interfere ? interfere(calls_.back()) : io::Error{};
  };
}

std::vector<DiskWatch::Call> DiskWatch::calls(Text name, Text part) const {
  std::vector<Call> found;
  for (const Call& call : calls_)
    if ((name.empty() || call.name == name) && call.path.find(part) != Text::npos) found.push_back(call);
  return found;
}

Number DiskWatch::bytes(Text name, Text part) const {
  Number sum = 0;
  for (const Call& call : calls(name, part)) sum += call.bytes;
  return sum;
}

Number DiskWatch::largest(Text name, Text part) const {
  Number most = 0;
  for (const Call& call : calls(name, part)) most = std::max(most, call.bytes);
  return most;
}

Number DiskWatch::deleted_but_open() const {
  return std::ranges::count_if(files_, [](const InodePtr& file) { return file->names_now == 0 && file->handles > 0; });
}

bool DiskWatch::names_are_durable() const {
  return std::ranges::all_of(disk_.files(), [this](const std::string& path) {
    const InodePtr folder = disk_.tree.find(path).dir;
    return !path.starts_with("/data/topics/") || folder->names == folder->durable_names;
  });
}

}  // namespace rq::sim::drills
