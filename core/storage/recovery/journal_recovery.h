// The read half of a replay: reads the journal in pieces, and checks that each of its runs continues a file. It changes nothing.
// Polled as in file_read.h.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/io/file_read.h"
#include "core/storage/format/journal_format.h"
#include "core/storage/format/paths.h"

namespace rq::storage {

class JournalRecovery {
 public:
  // After a `clean` stop there is nothing to replay, and only the header is read. `last_epoch` is that of broker.meta.
  JournalRecovery(const DataPaths& paths, bool clean, std::uint64_t last_epoch)
      : paths_(paths), clean_(clean), last_epoch_(last_epoch) {}
  bool poll(io::DiskCall call) { return read(call) && look_up(call, own_); }

  // The two halves of poll(). Several callers may share the second, each with a LookUp of its own.
  struct LookUp {
    JournalRuns::node_type run;
    io::Stat stat;
  };
  bool read(io::DiskCall call);
  bool look_up(io::DiskCall call, LookUp& current);

  // After the end.
  bool missing() const { return missing_; }
  const std::optional<JournalHeader>& header() const { return header_; }  // if the file has a valid one
  const std::optional<Fault>& damage() const { return damage_; }          // of the journal itself
  const std::vector<Fault>& misfits() const { return misfits_; }          // files that are missing, or end before their run
  // The runs that fit, by full path. Beside damage they only extend their files, since a lost retirement may have ended them.
  JournalRuns& runs() { return runs_; }

 private:
  bool take_header();
  bool read_piece(io::DiskCall call);
  void take_content();
  bool fail(std::string what);
  bool fail(const io::Error& error);
  void take_stat(const io::Error& error, const LookUp& found);
  void add_misfit(Fault fault);
  void fit(const std::string& path, JournalRun run, std::uint64_t& bytes);

  const DataPaths& paths_;
  const bool clean_;
  const std::uint64_t last_epoch_;
  enum class State : std::uint8_t { start, header, open, read, close, done } state_ = State::start;
  io::FileRead file_;
  io::FileId ring_ = io::FileId::none;
  std::optional<JournalReader> reader_;
  std::vector<std::byte> piece_;
  LookUp own_;
  JournalContent content_;  // what is left to check
  bool missing_ = false;
  std::optional<JournalHeader> header_;
  std::optional<Fault> damage_;
  std::vector<Fault> misfits_;
  JournalRuns runs_;
};

}  // namespace rq::storage
