#include "core/queue/jobs/recent_letters.h"

#include <algorithm>

namespace rq::queue {
namespace {
constexpr std::int64_t kPauseNs = 100 * kMillisecond;  // A storm of dead letters must not keep the disk busy with these files.
}  // namespace

RecentOrigins::RecentOrigins(Shared& shared)
    : RecordFile(shared, shared.paths.letter_origins(), kRecordsMax * storage::kOriginBytes, kPauseNs) {}

void RecentOrigins::keep(const storage::LetterOrigin& origin) {
  add(origin);
  std::string record;
  storage::put_origin(record, origin);
  append(record);
}

void RecentOrigins::add(const storage::LetterOrigin& origin) {
  origins_.push_back(origin);
  if (origins_.size() > kRecordsMax) origins_.pop_front();
}

bool RecentOrigins::take_stored(ConstBuf content) {
  const std::vector<storage::LetterOrigin> stored = storage::decode_origins(content);
  for (const storage::LetterOrigin& origin : stored) {
    const bool in_order =
        origin.first_id < origin.letter_id && (origin.redriven_id == 0 || origin.letter_id < origin.redriven_id);
    if (check_stored(std::max(origin.letter_id, origin.redriven_id)) && in_order) add(loaded_.emplace_back(origin));
  }
  return stored.size() == content.size() / storage::kOriginBytes;
}

void RecentOrigins::put_kept(std::string& out) const {
  for (const storage::LetterOrigin& origin : origins_) storage::put_origin(out, origin);
}

RecentErrors::RecentErrors(Shared& shared) : RecordFile(shared, shared.paths.letter_errors(), kBytesMax, kPauseNs) {}

void RecentErrors::keep(storage::LetterError error) {
  std::string record;
  storage::put_error(record, error);
  add(std::move(error));
  append(record);
}

void RecentErrors::add(storage::LetterError error) {
  const storage::LetterError& added = errors_.emplace_back(std::move(error));
  newest_[{added.first_id, added.target}] = &added;
  for (bytes_ += added.stored_bytes(); bytes_ > kBytesMax; errors_.pop_front()) {
    const storage::LetterError& oldest = errors_.front();
    bytes_ -= oldest.stored_bytes();
    if (const auto at = newest_.find({oldest.first_id, oldest.target}); at->second == &oldest) newest_.erase(at);
  }
  RQ_CHECK(newest_.size() <= errors_.size());
}

std::string_view RecentErrors::of(MessageId id, std::uint32_t target) const {
  const auto at = newest_.find({id, target});
  return at == newest_.end() ? std::string_view() : at->second->text;
}

bool RecentErrors::take_stored(ConstBuf content) {
  storage::StoredErrors stored = storage::decode_errors(content);
  for (storage::LetterError& error : stored.records)
    if (check_stored(error.first_id)) add(std::move(error));
  return !stored.damaged;
}

void RecentErrors::put_kept(std::string& out) const {
  for (const storage::LetterError& error : errors_) storage::put_error(out, error);
}

}  // namespace rq::queue
