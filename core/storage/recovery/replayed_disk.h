// Shows a data directory as it will be after the journal's replay, without changing it. So a start can still be refused before
// its first write, and --verify sees what a start would see. It serves one reader, who has one call in flight and one file open.
#pragma once

#include <array>
#include <string>
#include <utility>

#include "core/io/ports.h"
#include "core/storage/format/journal_format.h"

namespace rq::storage {

class ReplayedDisk final : public io::Disk {
 public:
  // `runs` are by full path, and `journal` is the path of the file that has their bytes.
  ReplayedDisk(io::Disk& disk, std::string journal, const JournalRuns& runs)
      : disk_(disk), journal_path_(std::move(journal)), runs_(runs) {}

  void open(io::Op& op, std::string_view path, io::OpenMode mode) override;
  void close(io::Op& op, io::FileId file) override { disk_.close(op, file); }
  void read(io::Op& op, io::FileId file, std::uint64_t at, MutBuf into) override;
  void stat(io::Op& op, std::string_view path, bool follow, io::Stat& out) override;
  void list(io::Op& op, std::string_view dir, std::vector<io::DirEntry>& out) override;

 private:
  // A reader has no use for these.
  void append(io::Op&, io::FileId, std::span<const ConstBuf>) override { RQ_CHECK(false); }
  void rewrite(io::Op&, io::FileId, std::uint64_t, ConstBuf) override { RQ_CHECK(false); }
  void truncate(io::Op&, io::FileId, std::uint64_t) override { RQ_CHECK(false); }
  void barrier(io::Op&, std::span<const io::BarrierFile>) override { RQ_CHECK(false); }
  void rename(io::Op&, std::string_view, std::string_view) override { RQ_CHECK(false); }
  void unlink(io::Op&, std::string_view) override { RQ_CHECK(false); }
  void make_dir(io::Op&, std::string_view) override { RQ_CHECK(false); }
  void remove_dir(io::Op&, std::string_view) override { RQ_CHECK(false); }
  void sync_dir(io::Op&, std::string_view) override { RQ_CHECK(false); }
  void lock(io::Op&, std::string_view, io::LockKind) override { RQ_CHECK(false); }
  void reserve(io::Op&, io::FileId, std::uint64_t) override { RQ_CHECK(false); }
  void hand_over(io::Op&, io::FileId, io::FileId, std::uint64_t) override { RQ_CHECK(false); }
  void usage(io::Op&, std::string_view, io::DiskUsage&) override { RQ_CHECK(false); }

  // A correction may submit a further call with the same Op. The reader hears only of the last one.
  using Correction = void (ReplayedDisk::*)(io::Op&);
  const JournalRun* run_of(std::string_view path) const;
  void intercept(io::Op& op, Correction correction);
  void on_done(io::Op& op);
  void correct_read(io::Op& op);
  void open_journal(io::Op& op);
  void on_journal_open(io::Op& op);
  void read_extent(io::Op& op);
  void on_extent(io::Op& op);
  void end_read(io::Op& op);
  void correct_stat(io::Op& op);
  void correct_list(io::Op& op);

  io::Disk& disk_;
  const std::string journal_path_;
  const JournalRuns& runs_;
  const JournalRun* open_ = nullptr;  // of the open file

  // The call in flight, and whom its Op belongs to.
  Correction correction_ = nullptr;
  void (*done_)(io::Op&) noexcept = nullptr;
  void* self_ = nullptr;
  std::string path_;
  std::uint64_t at_ = 0;
  MutBuf into_;
  io::Stat* stat_ = nullptr;
  std::vector<io::DirEntry>* entries_ = nullptr;

  // A read that needs the journal for the bytes from next_ to end_, and its result.
  std::uint64_t next_ = 0, end_ = 0, bytes_read_ = 0;
  io::Error error_;
  io::FileId journal_ = io::FileId::none;
  JournalRun::Extent extent_{};
  std::array<std::byte, kJournalBlockBytes> block_{};
};

}  // namespace rq::storage
