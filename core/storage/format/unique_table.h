// The unique IDs and request IDs of one Topic in memory, by their hashes.
//
//  I1 The entries lie side by side, and the last one fills the place of one that is erased. So a walk from the last index down
//     meets every entry that was there at its start and has stayed, whatever changes between its steps.
//  I2 Of two entries with one hash, the one of the later publish stays, in whichever order they come.
#pragma once

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstdint>

#include "core/base/chunked_vector.h"
#include "core/storage/format/unique_records.h"

namespace rq::storage {

class UniqueTable {
 public:
  static constexpr std::uint64_t kEntryCharge = 64;  // bytes of memory, with its slot at the lowest load

  std::size_t size() const { return entries_.size(); }
  const UniqueEntry& operator[](std::size_t index) const { return entries_[index]; }
  const UniqueEntry* find(const UniqueHash& hash) const;  // valid until the next change

  void apply(const UniqueEntry& entry);  // One that says `replaced` changes nothing.
  void erase_at(std::size_t index);

 private:
  // A slot has enough of the hash for the set to grow without looking at the entries.
  struct Slot {
    std::uint32_t tag, index;
  };
  struct Probe {
    std::uint32_t tag;
    const UniqueHash& hash;
    const UniqueTable& table;
  };
  struct ByTag {
    using is_transparent = void;
    std::size_t operator()(const auto& key) const { return key.tag; }
  };
  struct Matches {
    using is_transparent = void;
    bool operator()(const Slot& one, const Slot& other) const { return one.index == other.index; }
    bool operator()(const Probe& probe, const Slot& slot) const {
      return probe.tag == slot.tag && probe.hash == probe.table[slot.index].hash;
    }
  };
  static std::uint32_t tag_of(const UniqueHash& hash) { return static_cast<std::uint32_t>(hash.low); }
  Slot slot_at(std::size_t index) const { return {tag_of(entries_[index].hash), static_cast<std::uint32_t>(index)}; }

  ChunkedVector<UniqueEntry> entries_;
  boost::unordered_flat_set<Slot, ByTag, Matches> slots_;
};

}  // namespace rq::storage
