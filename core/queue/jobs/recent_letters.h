// The two files in which versions before 0.18.0 keep the origins and the errors of their latest dead letters. The Broker still
// writes them, so that a rollback finds them current, and a start moves into the LetterLog what such a version has added.
//
//  I1 Each keeps only its newest records, and never outgrows what those versions read.
//  I2 No command and no move waits for them.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/queue/jobs/record_file.h"
#include "core/storage/format/error_records.h"
#include "core/storage/format/origin_records.h"

namespace rq::queue {

class RecentOrigins final : public RecordFile {
 public:
  static constexpr std::size_t kRecordsMax = 65'536;

  explicit RecentOrigins(Shared& shared);

  void keep(const storage::LetterOrigin& origin);
  std::vector<storage::LetterOrigin> take_loaded() { return std::exchange(loaded_, {}); }  // all that the start has found

 private:
  bool take_stored(ConstBuf content) override;
  std::size_t kept_bytes() const override { return origins_.size() * storage::kOriginBytes; }
  void put_kept(std::string& out) const override;
  void add(const storage::LetterOrigin& origin);

  std::deque<storage::LetterOrigin> origins_;  // the oldest first
  std::vector<storage::LetterOrigin> loaded_;
};

class RecentErrors final : public RecordFile {
 public:
  static constexpr std::size_t kBytesMax = 4 << 20;

  explicit RecentErrors(Shared& shared);

  void keep(storage::LetterError error);
  std::string_view of(MessageId id, std::uint32_t target) const;  // empty if there is none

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
