// Which message each of the Broker's latest dead letters was, why it moved, and what a redrive has made of it.
//
//  I1 It keeps kLettersMax letters, and its file has at most twice as many records.
//  I2 A change is recorded once the copy is durable. It is saved when idle() holds again, unless the disk fails, which only
//     warns.
//  I3 Nothing is appended to a file whose content is in doubt. It is replaced instead.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "core/io/file_read.h"
#include "core/queue/jobs/job.h"
#include "core/storage/format/origin_records.h"

namespace rq::queue {

class LetterOrigins final : public Job {
 public:
  using Origin = storage::LetterOrigin;
  static constexpr std::size_t kLettersMax = 65'536;
  static constexpr std::int64_t kRetryNs = 10 * kSecond;

  explicit LetterOrigins(Shared& shared);

  void load();
  bool loaded() const { return !op_.in_flight; }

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
  static std::uint32_t key_of(std::string_view target);

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override { return shared_.fault || (!busy() && (!unsaved_ || retry_at_ || lacks_space())); }
  bool asked() const override { return false; }

 private:
  bool busy() const { return !loaded() || (script_ && script_->running()); }
  // The last blocks of a volume are for consuming it.
  bool lacks_space() const { return shared_.reserve.free() / 4 < origins_.size() * storage::kOriginBytes; }
  void keep(const Origin& origin);
  void record(const Origin& origin);
  void on_read(io::Op& op);
  static void on_written(void* self, storage::Script& script);
  void fail(std::string_view reason);
  void warn(std::string_view reason);

  Shared& shared_;
  std::deque<Origin> origins_;    // by the letter's id
  std::string appendix_;          // the records that the file lacks
  std::size_t appends_left_ = 0;  // records; at 0 the next write replaces the file
  bool unsaved_ = false;
  std::optional<Instant> retry_at_;  // after a failure
  io::Op op_;
  io::FileRead file_;
  std::unique_ptr<storage::Script> script_;
};

}  // namespace rq::queue
