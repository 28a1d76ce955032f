#include "core/queue/jobs/letter_errors.h"

#include "core/nsq/last_error.h"

namespace rq::queue {
namespace {
constexpr std::int64_t kPauseNs = 100 * kMillisecond;  // A storm of rejections must not keep the disk busy with this file.
}  // namespace

LetterErrors::LetterErrors(Shared& shared) : RecordFile(shared, shared.paths.letter_errors(), kBytesMax, kPauseNs) {}

void LetterErrors::keep(ChannelLane& lane, MessageId id, std::string_view said) {
  const std::string target = dead_letter_target(lane.topic().name(), lane.channel().name(), shared_.options.dead_letters.suffix);
  add({id, LetterOrigins::key_of(target), nsq::last_error_text(said)});
  std::string record;
  storage::put_error(record, errors_.back());
  append(record);
}

void LetterErrors::add(storage::LetterError error) {
  const storage::LetterError& added = errors_.emplace_back(std::move(error));
  newest_[{added.first_id, added.target}] = &added;
  for (bytes_ += added.stored_bytes(); bytes_ > kBytesMax; errors_.pop_front()) {
    const storage::LetterError& oldest = errors_.front();
    bytes_ -= oldest.stored_bytes();
    if (const auto at = newest_.find({oldest.first_id, oldest.target}); at->second == &oldest) newest_.erase(at);
  }
  RQ_CHECK(newest_.size() <= errors_.size());
}

std::string_view LetterErrors::of(const LetterOrigins::Origin& letter) const {
  const auto at = newest_.find({letter.first_id, letter.target});
  return at == newest_.end() ? std::string_view() : at->second->text;
}

bool LetterErrors::take_stored(ConstBuf content) {
  storage::StoredErrors stored = storage::decode_errors(content);
  for (storage::LetterError& error : stored.records)
    if (check_stored(error.first_id)) add(std::move(error));
  return !stored.damaged;
}

void LetterErrors::put_kept(std::string& out) const {
  for (const storage::LetterError& error : errors_) storage::put_error(out, error);
}

}  // namespace rq::queue
