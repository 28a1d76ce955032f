#include "core/migration/first_import.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "core/migration/import_record.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/new_data.h"
#include "core/storage/write/journal.h"

namespace rq::migration {
namespace {
constexpr std::string_view kImportingMarker = "FORMAT.importing";
constexpr std::array<std::string_view, 6> kImportedRootFiles = {"COMPATIBILITY",         "broker.meta", "rustqueue.journal",
                                                                "rustqueue.journal.tmp", kRecordFile,   kRunsFile};
}  // namespace

FirstImport::FirstImport(Job& job, const Source& source, std::optional<std::span<const io::DirEntry>> present)
    : job_(job), source_(source), in_place_(present.has_value()), ours_(!in_place_) {
  if (!present) {
    job.target = storage::DataPaths(job.target.root() + kImportingSuffix);
    return;
  }
  for (const io::DirEntry& entry : *present) {
    ours_ = ours_ || entry.name == kImportingMarker;
    if (entry.name == "topics" || std::ranges::count(kImportedRootFiles, entry.name) > 0) in_the_way_ = entry.name;
  }
}

bool FirstImport::poll() {
  switch (state_) {
    case State::check:
      if (!accepts()) return false;
      state_ = State::clear;
      [[fallthrough]];
    case State::clear:
      if (!clear()) return false;
      state_ = State::topics;
      begin();
      return false;
    case State::topics:
      for (; job_.tally.topics_done < source_.topics.size(); ++job_.tally.topics_done) {
        if (!topic_) topic_.emplace(job_, source_.topics[job_.tally.topics_done]);
        if (!topic_->poll()) return false;
        topic_.reset();
      }
      state_ = State::files;
      write_root_files();
      return false;
    case State::files:
      state_ = State::commit;
      commit();
      return false;
    case State::commit:
      state_ = State::done;
      warn();
      break;
    case State::done:
      break;
  }
  return true;
}

bool FirstImport::accepts() {
  const auto crowded = std::ranges::find_if(
      source_.topics, [](const SourceTopic& topic) { return topic.channels.size() > storage::kChannelsMax; });
  if (in_the_way_ && !ours_) {
    job_.refusal = fmt::format("{} exists without FORMAT. Import into an empty directory", job_.target.in_root(*in_the_way_));
  } else if (source_.names_defect) {
    job_.refusal = fmt::format(
        "{}: {}. Repair the file, or move it away: the import then has no pauses, and only the Topics and Channels with messages",
        job_.nsqd_file(source_.names_file), *source_.names_defect);
  } else if (source_.topics.size() > job_.options.max_topics) {
    job_.refusal = fmt::format("nsqd has {} Topics, but queue.max_topics is {}. Raise it, or delete Topics in nsqd first",
                               source_.topics.size(), job_.options.max_topics);
  } else if (crowded != source_.topics.end()) {
    job_.refusal = fmt::format("Topic {} has {} Channels, but the limit is {}. Delete Channels in nsqd first", crowded->name,
                               crowded->channels.size(), storage::kChannelsMax);
  }
  return !job_.refusal;
}

// The marker goes last, so that an interrupted removal is finished by the next import.
bool FirstImport::clear() {
  if (!ours_) return true;
  if (job_.disk.close()) return false;
  if (cleared_ == (in_place_ ? 2 : 1)) return true;
  if (cleared_++ == 0) {
    job_.disk.remove_tree(in_place_ ? job_.target.topics() : job_.target.root());
    return false;
  }
  storage::Script& script = job_.disk.new_script();
  script.unlink(job_.target.in_root(storage::kNewDataMarker));
  script.unlink(job_.target.in_root(storage::kNewInstallationMarker));
  for (const std::string_view name : kImportedRootFiles) script.unlink(job_.target.in_root(name));
  script.sync_dir(job_.target.root());
  script.unlink(job_.target.in_root(kImportingMarker));
  script.start();
  return false;
}

// A commit that has failed may still have renamed something. The next start finds a complete directory or a leftover.
bool FirstImport::undo() { return (state_ != State::topics && state_ != State::files) || clear(); }

void FirstImport::begin() {
  ours_ = true;
  cleared_ = 0;
  storage::Script& script = job_.disk.new_script();
  if (!in_place_) script.make_dir(job_.target.root());
  script.write_new(job_.target.in_root(kImportingMarker), storage::encode_format());
  script.sync_dir(job_.target.root());
  script.make_dir(job_.target.topics());
  script.start();
}

// The Broker gives the journal its size. There is no marker of a clean stop, so it also syncs the names above the directory,
// which a kill during the commit may have left unsynced.
void FirstImport::write_root_files() {
  const std::uint32_t level = job_.options.feature_level;
  storage::Script& script = job_.disk.new_script();
  if (level >= storage::kJournalLevel)
    storage::add_journal_creation(script, job_.target.journal(), storage::JournalHeader::of_new_file(storage::kJournalBytesMin));
  script.write_new(job_.target.in_root(storage::kNewDataMarker), {});
  if (job_.options.new_installation) script.write_new(job_.target.in_root(storage::kNewInstallationMarker), {});
  script.write_new(job_.target.compatibility(), storage::encode_compatibility(storage::raise_level({}, level).value()));
  script.write_new(job_.target.broker_meta(), storage::encode_broker_meta({job_.options.node_id, job_.next_sequence(), 1, 0, 1}));
  script.write_new(job_.target.in_root(kRecordFile), encode_import_record(record_of(source_, job_.tally.newest_ns)));
  script.sync_dir(job_.target.topics());
  script.sync_dir(job_.target.root());
  script.start();
}

void FirstImport::commit() {
  storage::Script& script = job_.disk.new_script();
  script.rename(job_.target.in_root(kImportingMarker), job_.target.format());
  script.sync_dir(job_.target.root());
  if (!in_place_) {
    const storage::DataPaths data(job_.options.data_path);
    script.rename(job_.target.root(), data.root());
    script.sync_dir(storage::parent_of(data.root()));
  }
  script.start();
}

void FirstImport::warn() {
  const Tally& tally = job_.tally;
  if (tally.attempts_dropped > 0)
    job_.warn(
        fmt::format("{} messages keep their attempts, and {} start again at 1", tally.attempts_kept, tally.attempts_dropped));
  if (tally.too_old > 0)
    job_.warn(fmt::format("{} messages are older than queue.message_retention_seconds, and become dead letters", tally.too_old));
  if (tally.from_the_future > 0)
    job_.warn(fmt::format("{} messages had a timestamp in the future, and got the current time", tally.from_the_future));
}

}  // namespace rq::migration
