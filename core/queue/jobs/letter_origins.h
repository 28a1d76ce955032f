// Which message each of the Broker's latest dead letters was, why it moved, and what a redrive has made of it.
//
//  I1 It keeps kLettersMax letters, and its file has at most twice as many records.
//  I2 A change is recorded once the copy is durable.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/queue/jobs/record_file.h"
#include "core/storage/format/origin_records.h"

namespace rq::queue {

class LetterOrigins final : public RecordFile {
 public:
  using Origin = storage::LetterOrigin;
  static constexpr std::size_t kLettersMax = 65'536;

  explicit LetterOrigins(Shared& shared);

  // `target` is the name of the dead-letter Topic.
  void moved(MessageId first_id, std::string_view target, MessageId letter_id, LetterCause why);
  void redriven(MessageId letter_id, MessageId new_id);

  const Origin* of_letter(MessageId letter_id) const;
  MessageId letter_id(std::string_view target, MessageId either_id) const;
  struct Trace {
    const Origin* letter = nullptr;   // the message's newest one
    std::uint64_t newer_letters = 0;  // of any message
  };
  std::map<std::uint32_t, Trace> traces_of(MessageId first_id) const;  // by key_of()
  // The newest letters of these messages, by the first id and key_of(). It takes one pass, however many there are.
  using Newest = std::map<std::pair<MessageId, std::uint32_t>, Origin>;
  Newest newest_of(std::vector<MessageId> first_ids) const;
  // The ids of the letters that are newer than a message, in ascending order, by key_of().
  std::map<std::uint32_t, std::vector<MessageId>> letters_after(MessageId id) const;
  static std::uint32_t key_of(std::string_view target);

 private:
  bool take_stored(ConstBuf content) override;
  std::size_t kept_bytes() const override { return origins_.size() * storage::kOriginBytes; }
  void put_kept(std::string& out) const override;
  void keep(const Origin& origin);
  void record(const Origin& origin);

  std::deque<Origin> origins_;  // by the letter's id
};

}  // namespace rq::queue
