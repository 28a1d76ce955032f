// What a consumer has said of the delivery that made a message a dead letter, or that its lease expired. A text may quote the
// body, so it is shown only where bodies are, and is never logged.
//
//  I1 It keeps the newest kBytesMax of records, however many messages fail and whether or not they can move.
//  I2 No command and no move waits for its file.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/queue/jobs/letter_origins.h"
#include "core/storage/format/error_records.h"

namespace rq::queue {

class LetterErrors final : public RecordFile, public ErrorKeeper {
 public:
  static constexpr std::size_t kBytesMax = 4 << 20;

  explicit LetterErrors(Shared& shared);

  void keep(ChannelLane& lane, MessageId id, std::string_view said) override;
  std::string_view of(const LetterOrigins::Origin& letter) const;  // empty if there is none

 private:
  bool take_stored(ConstBuf content) override;
  std::size_t kept_bytes() const override { return bytes_; }
  void put_kept(std::string& out) const override;
  void add(storage::LetterError error);

  std::deque<storage::LetterError> errors_;  // the oldest first, also those that were replaced
  std::map<std::pair<MessageId, std::uint32_t>, const storage::LetterError*> newest_;
  std::size_t bytes_ = 0;
};

}  // namespace rq::queue
