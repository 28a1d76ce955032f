// Damage to one file of a data directory, as a failing disk, a file system check or a person causes it.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "core/base/random.h"
#include "io/sim/world.h"

namespace rq::sim {

using DataFiles = std::map<std::string, std::string>;  // the content of each file, by its path below the data directory

DataFiles data_files(const SimDisk& disk);
void put_data_files(SimDisk& disk, const DataFiles& files);

struct Damage {
  enum class Kind : std::uint8_t { deleted, truncated, zeroed, overwritten, bit_flipped, replaced };
  Kind kind = Kind::deleted;
  std::string path;
  std::size_t at = 0, bytes = 0;
  std::string source{};  // the sidecar that replaces this one

  // Every type of file is equally likely, however many files of that type there are.
  static Damage draw(const DataFiles& files, Random& draws);
  DataFiles applied_to(DataFiles files) const;
  std::string text() const;

  bool hits_segment() const { return path.ends_with(".rqlog"); }
  bool changes_plain_json() const;  // These files have no checksum, so another digit or letter can be as valid as the right one.
  // The cases that docs/operations/repair.md lists as undetectable, given the files before the damage.
  bool may_lose_silently(const DataFiles& files) const;
  bool may_redeliver_silently(const DataFiles& files) const;
};

}  // namespace rq::sim
