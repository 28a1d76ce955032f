// The calls that reach a disk, as an operator would see them with a tracer.
#pragma once

#include <set>

#include "io/sim/machine_disk.h"
#include "sim/drills/scene.h"

namespace rq::sim::drills {

class DiskWatch {
 public:
  struct Call {
    Text name;
    std::string path;  // from "/", as in SimDisk::files()
    Number bytes = 0, at_us = 0;
  };

  static constexpr io::Error kBroken{io::Errc::io, 5, "call"};

  DiskWatch(World& world, SimDisk& disk);
  DiskWatch(const DiskWatch&) = delete;
  ~DiskWatch() { disk_.tracer = nullptr; }

  // These select the calls since clear() by name, unless that is empty, and by a part of the path.
  std::vector<Call> calls(Text name, Text part = "") const;
  Number count(Text name, Text part = "") const { return std::ssize(calls(name, part)); }
  Number bytes(Text name, Text part) const;
  Number largest(Text name, Text part) const;
  void clear() { calls_.clear(); }

  Number empty_writes() const { return empty_writes_; }
  Number deleted_but_open() const;  // Such files still take their space.
  bool names_are_durable() const;   // of the Topics' files

  std::function<io::Error(const Call&)> interfere;

 private:
  MachineDisk& disk_;
  std::vector<Call> calls_;
  std::set<InodePtr> files_;
  Number empty_writes_ = 0;
};

}  // namespace rq::sim::drills
