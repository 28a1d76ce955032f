#include "core/queue/jobs/letter_recording.h"

#include <utility>

namespace rq::queue {

void LetterRecording::begin(const std::vector<MessageMeta>& messages, std::vector<LetterCause> causes) {
  RQ_CHECK(!batch_ && messages.size() == causes.size());
  batch_ = Batch{.origins = LetterOrigins(log_), .causes = std::move(causes)};
  for (const MessageMeta& message : messages) batch_->ids.push_back(message.id);
}

bool LetterRecording::may_append(const Topic& target, MessageId first_id) {
  Batch& batch = batch_.value();
  batch.target = target.id();
  batch.first_id = first_id;
  advance();
  return batch.saved;
}

void LetterRecording::advance() {
  Topic* target = batch_ && !batch_->saved ? topics_.find(batch_->target) : nullptr;
  if (target == nullptr) return;
  Batch& batch = *batch_;
  for (std::size_t i = batch.records.size(); i < batch.ids.size(); ++i) {
    std::optional<LetterRecord> record = batch.origins.draft_for(batch.ids[i], letter_target_key(target->name()));
    if (!record) return;
    record->cause = static_cast<std::uint8_t>(batch.causes[i].cause);
    record->deliveries = batch.causes[i].deliveries;
    record->letter_id = batch.first_id + i;
    batch.records.push_back(std::move(*record));
  }
  if (batch.last_record == 0)
    for (const LetterRecord& record : batch.records) batch.last_record = log_.add_letter(record);
  batch.saved = log_.saved() >= batch.last_record;
  if (batch.saved) target->mark();
}

void LetterRecording::end(bool stored) {
  const std::optional<Batch> batch = std::exchange(batch_, std::nullopt);
  if (!batch || batch->last_record == 0) return;
  for (const LetterRecord& record : batch->records) log_.settle(record, stored);
}

}  // namespace rq::queue
