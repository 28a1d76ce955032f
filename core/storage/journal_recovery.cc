#include "core/storage/journal_recovery.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/probe.h"
#include "core/storage/script.h"

namespace rq::storage {

bool JournalRecovery::poll(io::DiskCall call) {
  if (state_ == State::start) {
    state_ = State::read;
    file_.begin(paths_.journal(), clean_ ? kJournalHeaderCopies * kJournalBlockBytes : kJournalBytesMax, true);
  }
  if (state_ == State::stat) {
    take_stat(call.op.error);
  } else if (!file_.poll(call)) {
    return false;
  } else if (!take_file()) {
    return true;
  }
  if (content_.runs.empty()) return true;
  state_ = State::stat;
  call.disk.stat(call.op, paths_.in_root(content_.runs.begin()->first), true, stat_);
  return false;
}

// False if there is nothing to replay.
bool JournalRecovery::take_file() {
  const std::string file = std::move(file_.content());
  missing_ = file_.result() == io::FileRead::Result::missing;
  if (missing_) return false;
  const bool read = file_.result() == io::FileRead::Result::ok;
  if (read) header_ = decode_journal_header(bytes_of(file), file_.file_bytes());
  if (!header_ || (!clean_ && file.size() != header_->file_bytes())) {
    header_.reset();
    damage_ = Fault{paths_.journal(), std::nullopt,
                    read ? "no copy of its header is valid and fits its length" : describe(file_.error())};
  }
  if (!header_ || clean_) return false;
  content_ = read_journal(bytes_of(file), *header_, io::planted(host_, "replay_an_older_lap"));
  RQ_SOMETIMES(!content_.runs.empty(), "journal: a start has entries to replay");
  damage_ = std::move(content_.fault);
  if (damage_) damage_->file = paths_.journal();
  return true;
}

void JournalRecovery::take_stat(const io::Error& error) {
  auto entry = content_.runs.extract(content_.runs.begin());
  const std::string path = paths_.in_root(entry.key());
  if (error || stat_.kind != io::FileKind::file) {
    misfits_.push_back({path, std::nullopt,
                        fmt::format("{}, but the journal has {} bytes for it", error ? describe(error) : "not a file",
                                    entry.mapped().bytes.size())});
    return;
  }
  std::uint64_t bytes = stat_.bytes;
  if (auto earlier = content_.interrupted.extract(entry.key())) fit(path, std::move(earlier.mapped()), bytes);
  fit(path, std::move(entry.mapped()), bytes);
}

// `bytes` is the length of the file with the runs that were accepted for it.
void JournalRecovery::fit(const std::string& path, JournalRun run, std::uint64_t& bytes) {
  if (run.offset > bytes) {
    misfits_.push_back(
        {path, bytes,
         fmt::format("the file ends here, but the journal has {} bytes for offset {}", run.bytes.size(), run.offset)});
  } else if (!damage_) {
    runs_.emplace(path, std::move(run));
  } else if (run.end() > bytes) {
    runs_.try_emplace(path, JournalRun{bytes, {}}).first->second.bytes.append(run.bytes, bytes - run.offset);
    bytes = run.end();
  }
}

}  // namespace rq::storage
