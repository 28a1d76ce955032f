// Records one batch of dead letters in the LetterLog, between the moment when they get their ids and their append.
//
//   begin -> may_append (the ids are known) -> searching (errors and original ids) -> saving -> may_append says yes -> end
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "core/queue/jobs/letter_origins.h"

namespace rq::queue {

class LetterRecording {
 public:
  LetterRecording(LetterLog& log, const TopicTable& topics) : log_(log), topics_(topics) {}

  void begin(const std::vector<MessageMeta>& messages, std::vector<LetterCause> causes);
  bool may_append(const Topic& target, MessageId first_id);  // as Requester::may_append
  void advance();                                            // Call it in every turn until the publish is answered.
  void end(bool stored);                                     // It does nothing without a batch.

 private:
  struct Batch {
    LetterOrigins origins;
    std::vector<MessageId> ids{};
    std::vector<LetterCause> causes{};
    TopicId target = TopicId::none;
    MessageId first_id = 0;
    std::vector<LetterRecord> records{};
    std::uint64_t last_record = 0;  // its number in the log, once all are there
    bool saved = false;
  };

  LetterLog& log_;
  const TopicTable& topics_;
  std::optional<Batch> batch_;
};

}  // namespace rq::queue
