// One request's searches in the LetterLog: which message a dead letter was, why it moved, and what redrives have made of it.
//
//  I1 An answer is empty while a file is being read. It is then asked for again in a later turn.
//  I2 What a search has found in closed files is kept, so a request makes progress however few files the cache holds. Each
//     answer still includes the newest records.
//  I3 A search by id reads only files that have the id, so a past storm of dead letters costs other jobs next to nothing.
#pragma once

#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/queue/jobs/letter_log.h"

namespace rq::queue {

class LetterOrigins {
 public:
  using Origin = storage::LetterOrigin;  // a letter with its newest copy

  explicit LetterOrigins(LetterLog& log) : log_(&log) {}

  // The record of a letter. Its ids are 0 if there is none.
  std::optional<LetterRecord> of_letter(MessageId letter_id);
  // The record of the letter that this message is about to become, with its original id and its error.
  std::optional<LetterRecord> draft_for(MessageId id, std::uint32_t target);

  // What has become of a message and of its copies, in all Channels. Both lists ascend.
  struct Lineage {
    std::vector<Origin> letters;
    std::vector<MessageId> copies;

    std::vector<Origin> letters_in(std::uint32_t target) const;
  };
  std::optional<Lineage> lineage_of(MessageId id);
  // `id` itself is one of them, because it may be a letter's.
  std::optional<std::vector<MessageId>> letter_ids(MessageId id, std::string_view target);
  std::optional<std::uint64_t> count_from(MessageId letter_id, std::uint32_t target);
  std::optional<bool> knows_copy(MessageId id);

 private:
  template <class Found>
  struct Search {
    std::uint64_t next_file = 0;
    Found found{};
  };

  std::optional<std::vector<LetterRecord>> records(IdRole role, MessageId id);  // the oldest first
  void forget_if_outdated();

  LetterLog* log_;
  std::uint64_t generation_ = 0;
  std::map<std::pair<IdRole, MessageId>, Search<std::vector<LetterRecord>>> searches_;
  std::map<std::pair<std::uint32_t, MessageId>, Search<std::uint64_t>> counts_;
};

}  // namespace rq::queue
