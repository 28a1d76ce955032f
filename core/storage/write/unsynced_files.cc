#include "core/storage/write/unsynced_files.h"

#include <algorithm>

namespace rq::storage {

void UnsyncedFiles::add(const File& entry) {
  if (order_.empty()) {
    last_head_ = entry.since;
    last_at_ = entry.at;
  }
  if (entry.id >= files_.size()) files_.resize(entry.id + 1);
  File& file = files_[entry.id];
  if (file.since == 0 || entry.since < file.since) {
    order_.erase({file.since, entry.id});
    order_.insert({entry.since, entry.id});
    file = {entry.id, entry.since, entry.at, file.bytes};
  }
  file.bytes += entry.bytes;
  bytes_ += entry.bytes;
  if (file.bytes >= kBatchBytes) large_.insert(entry.id);
}

UnsyncedFiles::File UnsyncedFiles::take(FileId id) {
  if (!contains(id)) return {};
  order_.erase({files_[id].since, id});
  large_.erase(id);
  bytes_ -= files_[id].bytes;
  return std::exchange(files_[id], {});
}

std::vector<UnsyncedFiles::FileId> UnsyncedFiles::due(Sequence head, std::uint64_t room, Instant now) {
  if (order_.empty()) return {};
  const std::uint64_t left = room - std::min(room, head - *oldest());
  if (left > 0 && (head - last_head_) * size() < std::min(size(), kBatchFiles) * left && now < next_due())
    return large_.empty() ? std::vector<FileId>{} : std::vector{*large_.begin()};
  std::vector<FileId> batch;
  std::uint64_t bytes = 0;
  for (const auto& [since, id] : order_) {
    if (left == 0 ? batch.size() == kHurriedBatchFiles : batch.size() == kBatchFiles || bytes >= kBatchBytes) break;
    batch.push_back(id);
    bytes += files_[id].bytes;
  }
  last_head_ = head;
  last_at_ = now;
  return batch;
}

// The time at which (now - last_at_) / (time that the oldest file has left) reaches (files of a batch) / (all files).
Instant UnsyncedFiles::next_due() const {
  if (order_.empty()) return Instant::never();
  const auto batch = static_cast<std::int64_t>(std::min(size(), kBatchFiles)), all = static_cast<std::int64_t>(size());
  return last_at_ + (files_[order_.begin()->second].at + kAgeMaxNs - last_at_) * batch / (all + batch);
}

}  // namespace rq::storage
