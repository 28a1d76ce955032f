#include "core/storage/format/unique_table.h"

namespace rq::storage {

const UniqueEntry* UniqueTable::find(const UniqueHash& hash) const {
  const auto slot = slots_.find(Probe{tag_of(hash), hash, *this});
  return slot == slots_.end() ? nullptr : &entries_[slot->index];
}

void UniqueTable::apply(const UniqueEntry& entry) {
  if (entry.kind == UniqueEntry::Kind::replaced) return;
  const auto slot = slots_.find(Probe{tag_of(entry.hash), entry.hash, *this});
  if (entry.kind == UniqueEntry::Kind::freed) {
    if (slot != slots_.end() && entries_[slot->index].id == entry.id) erase_at(slot->index);
  } else if (slot == slots_.end()) {
    RQ_CHECK(size() < UINT32_MAX);
    entries_.push_back(entry);
    slots_.insert(slot_at(size() - 1));
  } else if (entries_[slot->index].position <= entry.position) {  // I2
    entries_[slot->index] = entry;
  }
}

void UniqueTable::erase_at(std::size_t index) {
  const std::size_t last = size() - 1;
  slots_.erase(slot_at(index));
  if (index < last) {
    slots_.erase(slot_at(last));
    entries_[index] = entries_[last];
    slots_.insert(slot_at(index));
  }
  entries_.pop_back();
  constexpr std::size_t kSlotsPerEntryMax = 3, kSpareSlots = 64;
  if (slots_.bucket_count() > kSlotsPerEntryMax * size() + kSpareSlots) slots_.rehash(0);
}

}  // namespace rq::storage
