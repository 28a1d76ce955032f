// Where each dead letter came from, why it failed, and what redrives have made of it: one log of records for the whole Broker,
// in small files (storage/format/letter_records.h). LetterOrigins searches it. An error may quote the body, so it is shown only
// where bodies are, and is never logged.
//
//   listing -> loading (the files, newest first) -> checking (the letters behind the last mark) -> open
//
//  I1 A record is durable before what it describes: an error before the command that makes its message dead, and a letter's or a
//     copy's before that message is appended. Only on a nearly full volume does an error stay in memory until the move.
//  I2 So a recorded letter may never be stored. It is unsettled, and no part of any lineage, until it is durable. If its publish
//     fails, or a start finds neither it nor its message finished, it is abandoned and its record is removed. A mark says
//     that none is unsettled.
//  I3 A record stays while the dead letter, its message or its copy is stored.
//  I4 Memory holds kPagesMax files, those that are being written, and a summary of three bytes for each record.
//  I5 A file is appended to only by the process that has made it, and is not read while it is replaced.
//  I6 A failed write or read is a storage fault. Damage that a start finds only costs the records that it hits.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/queue/jobs/letter_file.h"
#include "core/queue/jobs/recent_letters.h"
#include "core/queue/topic/id_lookup.h"

namespace rq::queue {

class LetterLog final : public Job, public ErrorKeeper {
 public:
  static constexpr std::size_t kFileBytes = 256 << 10, kPagesMax = 8;
  static constexpr std::size_t kUncollectedFiles = 16;  // The newest ones stay, so a few dead letters cause no such work.
  static constexpr std::int64_t kCollectEveryNs = 10 * kSecond, kBetweenFilesNs = 10 * kMillisecond;

  LetterLog(Shared& shared, const TopicTable& topics, RecentOrigins& origins, RecentErrors& errors);

  // `awaiting_salvage` names the Topics that have data and are not open.
  void load(const std::vector<std::string>& awaiting_salvage);
  bool loaded() const { return phase_ == Phase::open; }

  // --- writing. Records are numbered, and each is durable once saved() has reached its number.
  void keep(ChannelLane& lane, MessageId id, std::string_view said) override;
  void keep_of_retry(ChannelLane& lane, MessageId id, std::uint16_t attempts, std::string_view said) override;
  std::uint64_t add_letter(LetterRecord letter);
  void settle(const LetterRecord& letter, bool stored);
  std::uint64_t add_copy(LetterRecord letter, MessageId copy);
  std::uint64_t saved() const override { return saved_; }

  // --- reading
  struct OpenFile {
    LetterPage page;
    std::string unwritten{};
    std::uint64_t written = 0;
    bool full = false;
  };
  struct Unsettled {
    std::uint32_t target = 0;
    MessageId message = 0;
    bool abandoned = false;
  };
  const std::vector<LetterFile>& files() const { return files_; }   // ascending
  const std::deque<OpenFile>& open_files() const { return open_; }  // They come after those.
  const LetterPage* page(std::uint64_t number);                     // Null: ask again in a later turn.
  const std::map<MessageId, Unsettled>& unsettled() const { return unsettled_; }
  std::uint64_t generation() const { return generation_; }  // It changes when abandoned letters have left the files.
  const RecentErrors& recent_errors() const { return errors_; }

  void advance(Now now) override;
  Instant next_deadline(Now now) const override;
  bool idle() const override;

 private:
  enum class Phase : std::uint8_t { closed, listing, loading, checking, open };
  struct Holders {
    std::vector<const Topic*> targets, sources;
    bool awaits_salvage = false;
  };

  std::string path_of(std::uint64_t number) const;
  LetterRecord note_error(ChannelLane& lane, MessageId id, std::string_view said);
  std::uint64_t append(LetterRecord record);
  void mark();
  bool has_unwritten() const;
  void write();
  static void on_written(void* self, storage::Script& script);
  void close_full_files();
  void cache(LetterPage page);
  void read(std::uint64_t number);
  void on_read(io::Op& op);
  void warn(const std::string& path, std::string_view reason);

  // letter_log_start.cc
  void on_listed();
  void take_stored(const storage::LetterRecords& stored);
  bool check_unsettled();
  bool settle_moved(Topic& topic, const ChannelLane& lane);
  void import_recent();

  // letter_log_collect.cc
  bool may_collect() const;
  void collect(Now now);
  std::map<std::uint32_t, Holders> holders() const;
  bool is_abandoned(const LetterRecord& record) const;
  bool may_have_abandoned(const LetterFile& file) const;
  bool review(const LetterPage& page, std::map<std::uint32_t, Holders>& by_target);
  static void on_replaced(void* self, storage::Script& script);

  Shared& shared_;
  const TopicTable& topics_;
  RecentOrigins& origins_;
  RecentErrors& errors_;
  Phase phase_ = Phase::closed;
  bool just_opened_ = false;  // Those who wait for that have had their part of this turn.

  std::vector<LetterFile> files_;
  std::deque<OpenFile> open_;
  std::list<LetterPage> pages_;  // the most recently used first
  std::uint64_t next_file_ = 1;
  std::uint64_t marked_file_ = 0;  // It has the last mark.
  MessageId newest_id_ = 0;        // of a letter or a copy
  std::map<MessageId, Unsettled> unsettled_;
  std::uint64_t generation_ = 0;

  std::uint64_t appended_ = 0, saving_ = 0, saved_ = 0;
  bool has_directory_ = false;
  std::set<std::uint64_t> waiting_lanes_;
  std::unique_ptr<storage::Script> writer_;

  io::Op op_;
  io::FileRead reader_;
  std::uint64_t reading_ = 0;
  std::optional<Instant> read_again_at_;  // after a lack of file handles

  std::vector<io::DirEntry> unloaded_;
  std::vector<std::string> awaiting_salvage_;
  std::map<std::uint32_t, IdLookup> checks_;         // of the letters, by target
  std::map<std::uint64_t, IdLookup> source_checks_;  // of their messages, by lane

  Instant collect_at_{};
  std::optional<std::uint64_t> sweep_;     // the number of the file at which it goes on
  std::optional<LetterPage> replacement_;  // of the file that `replacer_` changes
  std::vector<MessageId> removed_;         // its abandoned letters
  std::unique_ptr<storage::Script> replacer_;
};

}  // namespace rq::queue
