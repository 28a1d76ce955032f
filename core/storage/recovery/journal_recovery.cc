#include "core/storage/recovery/journal_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/write/script.h"

namespace rq::storage {

bool JournalRecovery::read(io::DiskCall call) {
  switch (state_) {
    case State::start:
      state_ = State::header;
      file_.begin(paths_.journal(), kJournalHeaderCopies * kJournalBlockBytes, true);
      [[fallthrough]];
    case State::header:
      if (!file_.poll(call)) return false;
      if (take_header()) return true;
      state_ = State::open;
      call.disk.open(call.op, paths_.journal(), io::OpenMode::read);
      return false;
    case State::open:
      if (call.op.error) return fail(call.op.error);
      ring_ = call.op.file();
      return read_piece(call);
    case State::read:
      if (call.op.error || call.op.value != piece_.size())
        call.op.error ? fail(call.op.error) : fail("file became shorter while it was read");
      else
        reader_->take(piece_);
      return read_piece(call);
    case State::close:
      take_content();
      state_ = State::done;
      break;
    case State::done:
      break;
  }
  return true;
}

bool JournalRecovery::look_up(io::DiskCall call, LookUp& current) {
  if (current.run) take_stat(call.op.error, std::exchange(current, {}));
  if (content_.runs.empty()) return true;
  current.run = content_.runs.extract(content_.runs.begin());
  call.disk.stat(call.op, paths_.in_root(current.run.key()), true, current.stat);
  return false;
}

bool JournalRecovery::fail(std::string what) {
  damage_ = Fault{paths_.journal(), std::nullopt, std::move(what)};
  return true;
}

bool JournalRecovery::fail(const io::Error& error) {
  damage_ = fault_of(paths_.journal(), error);
  return true;
}

// True if there is nothing to replay.
bool JournalRecovery::take_header() {
  missing_ = file_.result() == io::FileRead::Result::missing;
  if (missing_) return true;
  if (file_.result() != io::FileRead::Result::ok) return fail(file_.error());
  header_ = decode_journal_header(bytes_of(file_.content()), file_.file_bytes());
  if (!header_) return fail("no copy of its header is valid and fits its length");
  reader_.emplace(*header_);
  return clean_;
}

bool JournalRecovery::read_piece(io::DiskCall call) {
  if (damage_ || reader_->wanted_bytes() == 0) {
    state_ = State::close;
    call.disk.close(call.op, ring_);
    return false;
  }
  state_ = State::read;
  piece_.resize(std::min(reader_->wanted_bytes(), kJournalGroupBlocksMax * kJournalBlockBytes));
  call.disk.read(call.op, ring_, reader_->wanted_offset(), piece_);
  return false;
}

void JournalRecovery::take_content() {
  if (damage_) return;
  // Paths are reused, so its entries would overwrite newer files.
  if (!reader_->content().runs.empty() && header_->epoch < last_epoch_) {
    fail(fmt::format("it is older than the other files: it has epoch {}, and broker.meta has {}", header_->epoch, last_epoch_));
    return;
  }
  content_ = std::move(reader_->content());
  RQ_SOMETIMES(!content_.runs.empty(), "journal: a start has entries to replay");
  damage_ = std::move(content_.fault);
  if (damage_) damage_->file = paths_.journal();
}

// By path, in whatever order the look-ups end.
void JournalRecovery::add_misfit(Fault fault) {
  const auto at = std::ranges::upper_bound(misfits_, fault.file, {}, &Fault::file);
  misfits_.insert(at, std::move(fault));
}

void JournalRecovery::take_stat(const io::Error& error, const LookUp& found) {
  const auto& [entry, stat] = found;
  const std::string path = paths_.in_root(entry.key());
  if (error || stat.kind != io::FileKind::file) {
    Fault fault = error ? fault_of(path, error) : Fault{path, std::nullopt, "not a file"};
    fault.what += fmt::format(", but the journal has {} bytes for it", entry.mapped().bytes());
    return add_misfit(std::move(fault));
  }
  std::uint64_t bytes = stat.bytes;
  if (auto earlier = content_.interrupted.extract(entry.key())) fit(path, std::move(earlier.mapped()), bytes);
  fit(path, std::move(entry.mapped()), bytes);
}

// `bytes` is the length of the file with the runs that were accepted for it.
void JournalRecovery::fit(const std::string& path, JournalRun run, std::uint64_t& bytes) {
  if (run.offset > bytes) {
    add_misfit(
        {path, bytes, fmt::format("the file ends here, but the journal has {} bytes for offset {}", run.bytes(), run.offset)});
  } else if (!damage_) {
    runs_.emplace(path, std::move(run));
  } else if (run.end() > bytes) {
    runs_.try_emplace(path, JournalRun{bytes, {}}).first->second.extend(run);
    bytes = run.end();
  }
}

}  // namespace rq::storage
