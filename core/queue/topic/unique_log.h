// The file in which a Topic's unique IDs outlive their segments (storage/format/unique_records.h).
//
//  I1 The frames of a publish are appended only once that publish is durable, so the log never names a job that a crash takes.
//  I2 A start finds the IDs of the active segment without the log. So frames wait in memory until there are enough of them, and
//     nobody waits for their fsync, except a rotation and whoever frees an ID.
//  I3 The file is rewritten at twice its needed size, one slice of the table at a time. What is appended meanwhile goes into both
//     files. The new one takes over only when every publish that a slice may have seen is durable.
//  I4 It is never removed, because it says which noop records are out of date.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/queue/node/shared.h"
#include "core/storage/write/script.h"

namespace rq::queue {

class UniqueLog {
 public:
  UniqueLog(Shared& shared, Topic& topic) : shared_(shared), topic_(topic) {}
  ~UniqueLog() { close(); }
  UniqueLog(const UniqueLog&) = delete;
  UniqueLog& operator=(const UniqueLog&) = delete;

  void load(const storage::UniqueImage& image);
  void close();  // The Topic is gone.

  void on_appended(std::string frames, MessageId first_id, Position last);
  void on_durable();                                            // The Topic's durable position has risen.
  std::uint64_t save_freed(const storage::UniqueEntry& entry);  // It is durable once durable() reaches the result.
  std::uint64_t durable() const;
  bool frees_are_durable() const { return durable() >= freed_through_; }
  bool save();  // True if it has the IDs of every durable publish for good. Otherwise the Topic is marked when it has.

  void review();  // It decides about a rewrite.
  void pump(Now now);
  bool rewriting() const { return rewrite_.has_value(); }
  bool idle() const;
  void add_retirement(storage::Script& script) const;
  void check_invariants() const;

 private:
  static constexpr storage::Committer::LogId kNoLog = storage::Committer::kNoLog;
  struct Unsynced {
    std::string frames;
    MessageId first_id;
    Position last;
  };
  struct Rewrite {
    enum class Step : std::uint8_t {
      copying,
      closing,  // Appends wait, until the old file is idle and the new one has its name.
      renaming,
      giving_up,  // The new file is being removed.
    };
    Step step = Step::copying;
    std::size_t entries_left = 0;  // those with the lowest indexes
    std::string pending{};         // goes into the new file before the next slice
    std::uint64_t bytes = 0;       // of the new file, with what is being written
    Position seen_through = 0;
  };

  std::string path() const;
  void add_log(std::uint64_t bytes);
  void add(std::string_view frames);
  void append(Now now);
  void advance_rewrite();
  void copy_slice();
  void write_pending(storage::Script& script);
  storage::Script& new_script();
  static void on_script(void* self, storage::Script& script);

  Shared& shared_;
  Topic& topic_;
  storage::Committer::LogId log_ = kNoLog;
  std::vector<Unsynced> unsynced_;  // I1
  std::string appendix_;            // I2
  MessageId through_ = 0;           // of the latest publish whose frames were added
  // These count the bytes that have come into the appendix since the start.
  std::uint64_t added_ = 0, wanted_ = 0, freed_through_ = 0;
  std::optional<Rewrite> rewrite_;
  std::unique_ptr<storage::Script> script_;
  std::unique_ptr<storage::Script> finished_;  // A script cannot be destroyed from its own callback.
};

}  // namespace rq::queue
