// Append-only logs (active segments, Channel WALs) and the barriers over them. One settle() a turn: one barrier over every
// segment that waits for durability (core/README.md, the turn), one over every such WAL, and with them one append of all that
// came for a log since its last one. Publishers and consumers have rhythms of their own: in one barrier each would wait for the
// other's. Appends go ahead of their barrier only where somebody waits for the write (the relaxed modes) or from 1 MiB on.
//
//  I1 durable <= barrier_started <= appended, per log; all three only grow until reset() or close(), but for I5.
//  I2 A log is in at most one running barrier. Up to kBarriersMax run: another one of a role only when each of that role has
//     lasted 2 ms or a set holds more than 8 MiB, which goes alone. So nobody waits for somebody's 64 MiB, and barriers stay
//     shared on a slow disk.
//  I3 Once fault() is set nothing is submitted any more and nothing becomes durable.
//  I4 Open write handles stay below `handles_max`, unless more logs are busy: idle clean logs are closed, the longest idle first.
//  I5 A WAL whose append finds no space is cut back to what was written before, gets some of the reserve, and has the append
//     repeated with all that came behind it; barriers that failed for that are started anew. So a FIN on a full volume waits, at
//     worst, until there is space. A segment does so only for what may not be refused any more (keep_room()).
//
// At feature level 3 most barriers are groups of the journal instead, which both roles share (journal.h).
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <queue>
#include <string>
#include <vector>

#include "core/base/histogram.h"
#include "core/base/prefetch.h"
#include "core/io/ports.h"
#include "core/storage/format/journal_format.h"
#include "core/storage/format/paths.h"
#include "core/storage/format/types.h"
#include "core/storage/write/journal_metrics.h"
#include "core/storage/write/script.h"
#include "core/storage/write/space_reserve.h"
#include "core/storage/write/write_handles.h"

namespace rq::storage {

class Committer {
 public:
  static constexpr std::size_t kBarriersMax = 4;
  static constexpr std::int64_t kNextBarrierAfterNs = 2 * kMillisecond;
  static constexpr std::uint64_t kLargeSetBytes = 8ull << 20;
  static constexpr std::uint64_t kEarlyAppendBytes = 1ull << 20;  // so much is written while its barrier has to wait
  // A barrier on a cloud volume with bandwidth to spare takes 1 to 3 ms. A longer one has probably waited in the device's queue.
  static constexpr std::uint64_t kSlowBarrierUs = 5'000;
  // How long a barrier waits for publishers that were just answered: their way there and back, and what it takes to send to each
  // and to read from it.
  static constexpr std::int64_t hold_ns(std::uint32_t answered) {
    return std::min((300 + 15 * std::int64_t{answered}) * kMicrosecond, kMillisecond);
  }

  using LogId = std::uint32_t;
  static constexpr LogId kNoLog = ~0u;

  enum class Role : std::uint8_t { segment, wal };

  Committer(io::Host& host, std::size_t handles_max, SpaceReserve* reserve = nullptr);
  ~Committer();

  // A log whose `bytes` are durable already. `owner` and `sub` come back in advances(). No handle is opened before the first
  // append.
  LogId add(std::string path, std::uint64_t bytes, Role role, std::uint64_t owner, std::uint64_t sub);
  // Stops using the log; its handle is closed once nothing is in flight. What is not durable yet will never be reported.
  void close(LogId log);
  void append(LogId log, Slice bytes);  // queued until settle()
  // Everything appended so far is to become durable. A barrier that holds nobody up may start later, so that more comes along; of
  // several wishes the earliest counts. Until `patient_until`, the log joins a group of the journal but does not start one.
  void want_barrier(LogId log, Instant not_before = {}, Instant patient_until = {});
  void keep_room(LogId log);      // what was appended so far may draw on the reserve (I5)
  void report_writes(LogId log);  // advances() also tells when an append has reached the file, before any barrier
  void reset(LogId log);          // the file was truncated to nothing; requires idle()

  std::uint64_t appended(LogId log) const { return logs_[log].appended; }
  std::uint64_t barrier_started(LogId log) const { return logs_[log].covered; }
  std::uint64_t durable(LogId log) const { return logs_[log].durable; }
  std::uint64_t written(LogId log) const { return logs_[log].written; }  // in the file: durable or not, readable
  bool in_barrier(LogId log) const { return logs_[log].in_barrier; }
  void prefetch(LogId log) const { prefetch_object(&logs_[log]); }
  bool idle(LogId log) const;  // everything appended is durable, nothing in flight
  bool all_idle() const;
  // None unless open. It stays open while the log is not idle, and for a call that is submitted at once.
  io::FileId handle(LogId log) const { return logs_[log].handle.file(); }
  bool lacks_handles() const { return retry_opens_; }  // An open has found the process out of handles in this turn.
  void yield_handle();  // for another user of handles: closes an idle one, and hurries the syncs that keep others busy
  const std::string& path(LogId log) const { return logs_[log].path; }

  // Publish requests that were appended since the last call: they let a held barrier start early.
  void note_publishers(std::uint32_t arrived) { arrived_ += arrived; }
  // Publishers answered by barriers that completed in this turn: the next barrier may be held for them.
  void note_answered(std::uint32_t answered, Now now);

  // --- feature level 3. use_journal() comes before the first add(), with the header that the opener has left.
  void use_journal(ScriptRetries& retries, const DataPaths& paths, const JournalHeader& header);
  bool has_journal() const { return journaling_ != nullptr; }
  // While on, commits sync their own files, and the journal is emptied as fast as the disk allows.
  void sync_own_files(bool on) { own_files_ = on; }
  bool journal_empty() const;                                    // The files hold everything by themselves.
  std::size_t journaled_files() const;                           // that are being written by way of the journal
  bool fits_journal(LogId log, std::uint64_t more_bytes) const;  // With these, its next commit still goes through the journal.
  // True if no replay can reach the log's file. Otherwise `waiter` is told when that is so. Requires everything to be durable.
  bool retire(LogId log, Retirement& waiter);
  JournalMetrics journal_metrics() const;

  void settle(Now now);
  Instant next_deadline() const;

  // Logs whose durable (or, where asked for, written) watermark moved, in the order of completion; the caller clears it.
  struct Advance {
    LogId log;
    std::uint64_t owner;
    std::uint64_t sub;
    Role role;
  };
  std::vector<Advance>& advances() { return advances_; }
  const std::optional<Fault>& fault() const { return fault_; }

  std::uint64_t barriers() const { return barriers_; }
  std::uint64_t appends() const { return appends_; }
  std::uint64_t appended_bytes() const { return appended_bytes_; }
  // What slow barriers have made durable. The bytes of a journal's group count twice, because they are written twice.
  std::uint64_t slow_bytes() const { return slow_bytes_; }
  // Most of the latest barriers were slow, and the last one has ended a moment ago.
  bool slow(Instant now) const { return std::popcount(were_slow_) > 4 && now < last_end_ + 100 * kMillisecond; }
  const Histogram& segment_barrier_us() const { return segment_barrier_us_; }
  const Histogram& wal_barrier_us() const { return wal_barrier_us_; }

  void check_invariants() const;

 private:
  struct AppendJob;
  struct BarrierJob;
  struct Group;
  struct Journaling;
  static constexpr std::uint64_t kNoCopy = UINT64_MAX;
  enum class Life : std::uint8_t {
    free,    // Its id is in `free_`.
    active,  // from add() to close()
    ending,  // It is freed once nothing is in flight and no list names it.
  };
  // Whether somebody wants a barrier that has not started.
  enum class Wish : std::uint8_t {
    none,
    waiting,  // It is in `waiting_`.
    parked,   // Its barrier is not due, so it is in `parked_` instead of `waiting_` and `dirty_`.
  };
  // I5: a failed append leads through `lacking`, `cutting_back` and `asking` back to `enough`.
  enum class Space : std::uint8_t {
    enough,
    lacking,       // The calls that are in flight must end first.
    cutting_back,  // The file is being truncated to `written`.
    asking,        // The reserve has not answered yet.
  };
  struct Log {
    bool lacks_space() const { return space != Space::enough; }

    std::string path;
    Role role = Role::segment;
    Life life = Life::free;
    Wish wish = Wish::none;
    Space space = Space::enough;
    bool reports_writes = false;
    // These three are independent: a log can take appends during a barrier and during a background sync.
    bool dirty = false;  // It has queued pieces.
    bool in_barrier = false;
    bool syncing = false;
    std::uint32_t in_flight = 0;  // appends
    std::uint64_t appended = 0;   // queued and submitted
    std::uint64_t submitted = 0;
    std::uint64_t written = 0;
    std::uint64_t covered = 0;  // by a started or completed barrier
    std::uint64_t durable = 0;
    std::uint64_t wanted = 0;   // highest offset somebody waits for
    Instant not_before;         // of the next barrier, while there is a wish
    Instant patient_until;      // likewise
    std::vector<Slice> pieces;  // queued
    // I5: from the first failed append until it is repeated.
    std::vector<Slice> again;
    std::uint64_t room_until = 0;  // of a segment
    SpaceReserve::Request space_request;
    io::Op cut_op;
    // For the journal: what was appended from `copy_from` on, which is of use only while that equals `covered`.
    std::vector<Slice> copy;
    std::uint64_t copy_from = 0;
    Sequence last_entry = 0;  // the newest group that has bytes of it; 0 once it is retired
    Retirement* retirement = nullptr;
    std::uint64_t owner = 0;
    std::uint64_t sub = 0;
    WriteHandles::Handle handle;
    Committer* committer = nullptr;
    LogId id = 0;
  };

  void submit_appends();
  bool waits_for_its_barrier(const Log& log) const;
  void submit(Log& log);
  bool may_start(const Log& log, Now now) const;
  void enter_barrier(Log& log);
  void leave_barrier(Log& log, std::optional<std::uint64_t> durable);  // without an offset it has to be repeated
  void start_barriers(Role role, Now now);
  void start_barrier(const std::vector<LogId>& logs, bool with_large, Now now);
  std::optional<Instant> last_start(Role role) const;  // of the barriers that run
  Instant earliest_start(Role role) const;             // of a barrier over a small set
  std::uint64_t note_end(Instant started);             // of a barrier; returns its microseconds
  void park_held_logs();
  void unpark_due_logs();
  void unpark(Log& log);
  void wait_for_barrier(Log& log);
  void release_if_idle(Log& log);  // Its handle may then be closed to make room.
  void drop_if_done(Log& log);
  void fail(const std::string& path, const io::Error& error);
  void locate_fault(const std::string& path, std::uint64_t offset);  // one of that file concerns what stands from there on
  bool may_wait_for_space(const Log& log) const;
  void set_aside(Log& log, AppendJob& job);
  void cut_back(Log& log);
  void repeat_appends(Log& log);
  static void on_space(void* self, bool given);
  static void on_cut_back(io::Op& op) noexcept;
  static void on_handle(io::Op& op) noexcept;
  static void on_appended(io::Op& op) noexcept;
  static void on_barrier(io::Op& op) noexcept;

  // committer_journal.cc
  void copy_for_journal(Log& log, const Slice& bytes);
  bool takes_journal(const Log& log) const;
  bool has_unsynced_entries(const Log& log) const;
  void note_synced(const Log& log);  // The file has everything that its entries say.
  void assess_journal(Now now);
  Instant earliest_group() const;
  void start_group(Now now);
  void write_group(Now now);
  static void on_journal(void* self);
  void end_retirements();
  void sync_in_background(Now now);
  void on_synced(io::Op& op);
  void move_journal_start();
  Instant next_background_sync() const;

  // committer_invariants.cc
  void check_log(const Log& log) const;
  void check_lists() const;
  void check_barriers() const;
  void check_journal() const;

  io::Host& host_;
  std::unique_ptr<Journaling> journaling_;
  bool own_files_ = false;
  SpaceReserve* reserve_;
  WriteHandles handles_;
  std::deque<Log> logs_;
  std::vector<LogId> free_;
  std::vector<LogId> dirty_;    // have queued pieces
  std::vector<LogId> waiting_;  // want a barrier
  struct Parked {
    Instant until;
    LogId log;
    auto operator<=>(const Parked&) const = default;
  };
  std::priority_queue<Parked, std::vector<Parked>, std::greater<>> parked_;  // It may name logs that have left early.
  std::vector<std::unique_ptr<AppendJob>> append_jobs_;
  std::vector<AppendJob*> free_append_jobs_;
  std::vector<std::unique_ptr<BarrierJob>> barrier_jobs_;
  std::size_t running_barriers_ = 0;
  Role last_role_ = Role::wal;  // of the latest barrier
  std::uint32_t arrived_ = 0;
  std::uint32_t expected_ = 0;
  Instant hold_until_{};
  Instant now_{}, last_end_{};
  std::uint8_t were_slow_ = 0;  // one bit for each of the last barriers
  bool retry_opens_ = false;
  std::vector<Advance> advances_;
  std::optional<Fault> fault_;
  std::uint64_t barriers_ = 0, appends_ = 0, appended_bytes_ = 0, slow_bytes_ = 0;
  Histogram segment_barrier_us_, wal_barrier_us_;
};

}  // namespace rq::storage
