// Which message each of the Broker's latest dead letters was, why it moved, and what redrives have made of it.
//
//  I1 It keeps kLettersMax letters, each with its newest copy, and kEarlierCopiesMax other copies. Its file has at most twice as
//     many records as kLettersMax, because older releases read no more.
//  I2 A move is recorded once its letter is durable, and a redrive before its copy is appended. So a copy may never have
//     been stored.
//  I3 No query looks at the letters of other messages, so a past storm of dead letters costs later requests nothing.
#pragma once

#include <deque>
#include <map>
#include <set>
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
  static constexpr std::size_t kLettersMax = 65'536, kEarlierCopiesMax = kLettersMax / 2;

  explicit LetterOrigins(Shared& shared);

  // `target` is the name of the dead-letter Topic.
  void moved(MessageId first_id, std::string_view target, MessageId letter_id, LetterCause why);
  void redriven(MessageId letter_id, MessageId new_id);

  const Origin* of_letter(MessageId letter_id) const;
  // What has become of a message and of its copies, in all Channels. Both lists ascend.
  struct Lineage {
    std::vector<Origin> letters;
    std::vector<MessageId> copies;

    std::vector<Origin> letters_in(std::uint32_t target) const;
  };
  Lineage lineage_of(MessageId id) const;
  std::vector<MessageId> letter_ids(MessageId id, std::string_view target) const;  // `id` itself too, which may be a letter's
  MessageId original_id(const Origin& letter) const;                               // from before any redrive
  std::uint64_t count_from(MessageId letter_id, std::uint32_t target) const;
  bool knows_copy(MessageId id) const;
  bool may_have_forgotten_after(MessageId id) const;     // a letter or a copy that is newer than this message
  static std::uint32_t key_of(std::string_view target);  // what an Origin has as its `target`

 private:
  bool take_stored(ConstBuf content) override;
  std::size_t kept_bytes() const override { return (origins_.size() + earlier_copies_.size()) * storage::kOriginBytes; }
  void put_kept(std::string& out) const override;
  void keep(const Origin& origin);
  void add_copy(Origin& letter, MessageId copy);
  void forget_oldest();
  void forget_first_earlier_copy();
  std::vector<MessageId> copies_of(const Origin& letter) const;  // ascending
  void record(const Origin& origin);

  MessageId forgotten_copy_ = 0;  // the newest of the earlier copies that were too many
  std::deque<Origin> origins_;    // by the letter's id
  // Pairs of a letter and a copy that is not its newest. A letter is redriven again if several Channels hold it, or if a redrive
  // has ended between the copy and the removal.
  std::set<std::pair<MessageId, MessageId>> earlier_copies_;
  // Pairs of a message and a letter, where the message became that letter or was redriven from it. A letter is newer than the
  // message that it was, and older than its copy.
  std::set<std::pair<MessageId, MessageId>> links_;
  std::map<std::uint32_t, std::deque<MessageId>> ids_by_target_;  // ascending
};

}  // namespace rq::queue
