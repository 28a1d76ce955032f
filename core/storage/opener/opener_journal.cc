// The part of the opener that handles the journal: reading it, replaying it, a new epoch or a new file, and feature level 3.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/storage/opener/opener_impl.h"
#include "core/storage/write/journal.h"

namespace rq::storage {

void Opener::Impl::read_journal() {
  if (!compatibility_.has_journal() && (!compatibility_changes_ || fresh_)) return settle_level();
  if (!journal_) journal_ = std::make_unique<JournalRecovery>(paths_, clean_, meta_.journal_epoch);
  if (journal_->read(call())) enter(Phase::journaled_files);
}

void Opener::Impl::take_journal() {
  if (!compatibility_.has_journal()) {  // COMPATIBILITY is lost, and only the journal tells the level.
    if (journal_->missing()) return settle_level();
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
  if (!faults_.empty() && !options_.read_only) return go_on(Phase::done);
  journal_header_ = journal_->header();
  runs_ = std::move(journal_->runs());
  journal_.reset();
  std::uint64_t bytes = 0;
  for (const auto& [path, run] : runs_) bytes += run.bytes();
  if (bytes > 0)
    repairs_.push_back(fmt::format("{}: replay {} bytes into {} files", paths_.relative(paths_.journal()), bytes, runs_.size()));
  settle_level();
}

// Every byte is written, also where the file seems to have it: a failed fsync leaves pages that are readable and not on disk.
// The end of a log is rewritten for the same reason, so a run takes along the end that it touches. Only a cut is left for later,
// because what it removes may have to be saved first.
void Opener::Impl::replay() {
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
  make_lanes(repair_lanes(rewrites_.size()));
  pump();
}

// Epochs also rise from one file to the next, so that an older copy of the journal is recognised.
JournalHeader Opener::Impl::next_header(std::uint64_t bytes) const {
  JournalHeader header = JournalHeader::of_new_file(bytes);
  header.epoch = std::max(meta_.journal_epoch, journal_header_ ? journal_header_->epoch : 0) + 1;
  return header;
}

// Until this is durable, nothing but the replay has changed a Topic's files.
void Opener::Impl::start_epoch() {
  runs_.clear();
  if (!journal_header_) return enter(Phase::journal_room);
  script_ = std::make_unique<Script>(host_, this, &Impl::on_script, &retries_);
  journal_header_ = next_header(journal_header_->file_bytes());
  add_journal_header(*script_, paths_.journal(), *journal_header_);
  run_script();
}

// The file is made if it is missing or has another size. It may take half of what is free, and nothing of the reserve.
void Opener::Impl::make_journal() {
  if (op_.error) return refuse(fault_of(paths_.root(), op_.error));
  const JournalHeader wanted = next_header(options_.journal_bytes);
  if (journal_header_ && journal_header_->blocks == wanted.blocks) return enter(Phase::level);
  if (usage_.available / 2 < wanted.file_bytes()) return go_without_room();
  phase_ = Phase::journal_file;
  script_ = std::make_unique<Script>(host_, this, &Impl::on_script);
  add_journal_creation(*script_, paths_.journal(), wanted);
  run_script();
}

void Opener::Impl::take_journal_file(const Script& script) {
  if (script.error().code == io::Errc::no_space) return go_without_room();
  if (script.failed()) return refuse(script.fault());
  journal_header_ = next_header(options_.journal_bytes);
  enter(Phase::level);
}

// A directory at level 3 cannot be without a journal, so it keeps the one that it has, or gets the smallest.
void Opener::Impl::go_without_room() {
  RQ_SOMETIMES(true, "opener: there is no room for the journal");
  phase_ = Phase::level;
  script_ = std::make_unique<Script>(host_, this, &Impl::on_script, &retries_);
  script_->unlink(temporary_of(paths_.journal()));
  if (compatibility_.has_journal() && !journal_header_) {
    journal_header_ = next_header(kJournalBytesMin);
    add_journal_creation(*script_, paths_.journal(), *journal_header_);
  }
  host_.log.log(
      io::Level::warn, "journal_without_room",
      fmt::format("needed={} available={} feature_level={} journal_bytes={}", 2 * options_.journal_bytes, usage_.available,
                  compatibility_.active_writer_level, journal_header_ ? journal_header_->file_bytes() : 0));
  run_script();
}

void Opener::Impl::raise_to_journal_level() {
  if (compatibility_.active_writer_level >= kJournalLevel) return enter(Phase::layout);
  script_ = std::make_unique<Script>(host_, this, &Impl::on_script, &retries_);
  add_level(*script_);
  run_script();
}

void Opener::Impl::add_level(Script& script) {
  compatibility_ = raise_level(compatibility_, kJournalLevel).value();
  add_marker(script, paths_.compatibility(), encode_compatibility(compatibility_));
}

}  // namespace rq::storage
