// The part of the opener that handles the journal: reading it, replaying it, a new epoch or a new file, and the levels that need
// it.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/opener/opener_impl.h"
#include "core/storage/write/journal.h"

namespace rq::storage {

Progress Opener::Impl::read_journal() {
  if (!compatibility_.has_journal() && (!compatibility_changes_ || fresh_)) return Progress::next;
  if (!journal_) journal_ = std::make_unique<JournalRecovery>(paths_, clean_, meta_.journal_epoch);
  return journal_->read(call()) ? Progress::next : Progress::wait;
}

Progress Opener::Impl::find_journaled_files() { return journal_ ? spread(kLanes, &Impl::give_look_up) : Progress::next; }

Progress Opener::Impl::check_journal() {
  if (!journal_) return Progress::next;
  if (!compatibility_.has_journal()) {  // COMPATIBILITY is lost, and only the journal tells the level.
    if (journal_->missing()) return Progress::next;
    compatibility_ = {kJournalLevel, kJournalLevel};
  }
  if ((journal_->missing() && !clean_) || (journal_->damage() && journal_->damage()->errc == io::Errc::ok))
    advise("Run rustqueued --salvage on the directory, or restore all of it. Never restore the journal alone");
  if (journal_->missing() && !clean_)
    add_fault({paths_.journal(), std::nullopt,
               "missing, and the last stop was not clean: acknowledged messages may have been in it, because COMPATIBILITY has a "
               "feature level with a journal"});
  if (journal_->damage()) add_fault(*journal_->damage());
  for (const Fault& fault : journal_->misfits()) add_fault(fault);
  if (!faults_.empty() && !options_.read_only) return Progress::refuse;
  journal_header_ = journal_->header();
  runs_ = std::move(journal_->runs());
  journal_.reset();
  std::uint64_t bytes = 0;
  for (const auto& [path, run] : runs_) bytes += run.bytes();
  if (bytes > 0)
    repairs_.push_back(fmt::format("{}: replay {} bytes into {} files", paths_.relative(paths_.journal()), bytes, runs_.size()));
  return Progress::next;
}

// Every byte is written, also where the file seems to have it: a failed fsync leaves pages that are readable and not on disk.
// The end of a log is rewritten for the same reason, so a run takes along the end that it touches. Only a cut is left for later,
// because what it removes may have to be saved first.
Progress Opener::Impl::replay() {
  make_tails();
  if (!wants_journal()) return Progress::next;
  for (const auto& [path, run] : runs_) rewrites_.push_back({.path = path, .from = run.offset, .end = run.end()});
  for (LogTail& tail : std::exchange(tails_, {})) {
    const auto job = std::ranges::lower_bound(rewrites_, tail.path, {}, &LogRewrite::Job::path);
    const bool joins = job != rewrites_.end() && job->path == tail.path && tail.rewrite_from <= job->end;
    if (joins) {
      job->from = std::min(job->from, tail.rewrite_from);
      job->end = std::max(job->end, tail.bytes);
      tail.rewrite_from = tail.bytes;
    }
    if (!joins || tail.cut) tails_.push_back(std::move(tail));
  }
  return spread(repair_lanes(rewrites_.size()), &Impl::give_rewrite);
}

// Epochs also rise from one file to the next, so that an older copy of the journal is recognised.
JournalHeader Opener::Impl::next_header(std::uint64_t bytes) const {
  JournalHeader header = JournalHeader::of_new_file(bytes);
  header.epoch = std::max(meta_.journal_epoch, journal_header_ ? journal_header_->epoch : 0) + 1;
  return header;
}

Progress Opener::Impl::start_epoch() {
  runs_.clear();
  if (!journal_header_) return Progress::next;
  journal_header_ = next_header(journal_header_->file_bytes());
  add_journal_header(new_script(), paths_.journal(), *journal_header_);
  return run_script();
}

Progress Opener::Impl::measure_room() { return wants_journal() ? measure_volume() : Progress::next; }
Progress Opener::Impl::take_room() { return op_.error ? refuse(fault_of(paths_.root(), op_.error)) : Progress::next; }

// The file is made if it is missing or has another size. It may take half of what is free, and nothing of the reserve.
Progress Opener::Impl::make_journal() {
  if (!wants_journal()) return Progress::next;
  const JournalHeader wanted = next_header(options_.journal_bytes);
  if (journal_header_ && journal_header_->blocks == wanted.blocks) return Progress::next;
  lacks_room_ = usage_.available / 2 < wanted.file_bytes();
  if (lacks_room_) return Progress::next;
  script_ = std::make_unique<Script>(host_, this, &Impl::on_script);
  add_journal_creation(*script_, paths_.journal(), wanted);
  return run_script();
}

Progress Opener::Impl::take_journal_file() {
  lacks_room_ = finished_->error().code == io::Errc::no_space;
  if (!finished_->failed()) journal_header_ = next_header(options_.journal_bytes);
  return lacks_room_ ? Progress::next : take_script();
}

// A directory at level 3 cannot be without a journal, so it keeps the one that it has, or gets the smallest.
Progress Opener::Impl::go_without_room() {
  if (!lacks_room_) return Progress::next;
  RQ_SOMETIMES(true, "opener: there is no room for the journal");
  new_script().unlink(temporary_of(paths_.journal()));
  if (compatibility_.has_journal() && !journal_header_) {
    journal_header_ = next_header(kJournalBytesMin);
    add_journal_creation(*script_, paths_.journal(), *journal_header_);
  }
  host_.log.log(
      io::Level::warn, "journal_without_room",
      fmt::format("needed={} available={} feature_level={} journal_bytes={}", 2 * options_.journal_bytes, usage_.available,
                  compatibility_.active_writer_level, journal_header_ ? journal_header_->file_bytes() : 0));
  return run_script();
}

Progress Opener::Impl::raise_to_journal_level() {
  if (!wants_journal() || lacks_room_ || compatibility_.active_writer_level >= options_.feature_level) return Progress::next;
  add_level(new_script());
  return run_script();
}

void Opener::Impl::add_level(Script& script) {
  compatibility_ = raise_level(compatibility_, options_.feature_level).value();
  add_marker(script, paths_.compatibility(), encode_compatibility(compatibility_));
}

}  // namespace rq::storage
