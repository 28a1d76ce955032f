// Decides which changes of several sources take effect, so that one team's mistake affects no other team.
//
//  I1 The result is always the merge of whole versions: for each source, the offered one or the one that was in force.
//  I2 A source leaves only when it is no longer offered. Its homes stay for as long as other sources need them.
//  I3 Changes are judged together first, so that two sources which state the same home can move it.
//  I4 A limit refuses only what makes things worse, so lowering one removes nothing.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/declared/sources.h"

namespace rq::declared {

// Files that change together.
struct Source {
  std::vector<SourceFile> files{};
  std::uint64_t bytes = 0;  // that it takes to remember them
};
using Sources = std::map<std::string, Source>;  // Of two changes that exclude each other, the first one wins.

struct Room {
  std::uint64_t topics_max = UINT64_MAX;
  std::uint64_t bytes_max = UINT64_MAX;  // for the merged file and all Source::bytes
  std::uint64_t home_max = kHomeMax;
  std::string dead_letter_suffix;
};

struct Agreement {
  Sources sources{};  // in force
  Merged merged{};
  std::map<std::string, std::string> refusals{};  // why each of these sources keeps its earlier version
};

// `in_force` and `kept_homes` come from the last agreement. A source whose text can't be read is offered as it is in force.
Agreement agree(const Sources& in_force, const HomesByEntry& kept_homes, const Sources& offered, const Room& room);

}  // namespace rq::declared
