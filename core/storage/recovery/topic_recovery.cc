#include "core/storage/recovery/topic_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/base/probe.h"
#include "core/storage/format/paths.h"
#include "core/storage/format/retention_files.h"
#include "core/storage/recovery/damage.h"
#include "core/storage/recovery/recovery.h"
#include "core/storage/recovery/segment_gaps.h"
#include "core/storage/write/script.h"

namespace rq::storage {
namespace {

bool is_salvaged_segment(const std::string& path) { return path.find(".rqlog.salvage") != std::string::npos; }

}  // namespace

TopicRecovery::TopicRecovery(std::string dir, const Circumstances& circumstances)
    : circumstances_(circumstances), segments_dir_(dir + "/segments"), channels_dir_(dir + "/channels") {
  plan_.dir = std::move(dir);
}

bool TopicRecovery::fail(Fault fault) {
  if (!fault_) fault_ = std::move(fault);
  return true;
}

bool TopicRecovery::list(io::DiskCall call, State state, const std::string& dir) {
  state_ = state;
  entries_.clear();
  call.disk.list(call.op, dir, entries_);
  return false;
}

// Each step ends in a submitted call (false) or in the end of the recovery (true).
bool TopicRecovery::poll(io::DiskCall call) {
  switch (state_) {
    case State::start:
      return list(call, State::list_topic, plan_.dir);
    case State::list_topic:
      if (call.op.error) return fail(fault_of(plan_.dir, call.op.error));
      if (take_topic_list())
        return !from_hex(last_part(plan_.dir)) || list(call, State::segments_without_manifest, segments_dir_);
      state_ = State::manifest;
      file_.begin(plan_.dir + "/manifest", kJsonBytesMax);
      [[fallthrough]];
    case State::manifest:
      if (!file_.poll(call)) return false;
      if (take_manifest()) return true;
      if (!plan_.image.redriven) return list(call, State::list_segments, segments_dir_);
      state_ = State::redriven;
      file_.begin(plan_.dir + "/" + kRedrivenFile, kRedrivenBytesMax);
      [[fallthrough]];
    case State::redriven:
      if (!file_.poll(call)) return false;
      if (file_.result() == io::FileRead::Result::ok) plan_.image.redriven = std::move(file_.content());
      return list(call, State::list_segments, segments_dir_);
    case State::list_segments:
      error_ = call.op.error;
      if (take_segment_list()) return true;
      return list(call, State::list_channels, channels_dir_);
    case State::list_channels:
      error_ = call.op.error;
      if (take_channel_list()) return true;
      state_ = State::cancellations;
      [[fallthrough]];
    case State::cancellations:
      if (cancellations_ && !cancellations_->poll(call)) return false;
      if (cancellations_ && take_cancellations()) return true;
      state_ = State::unique_ids;
      [[fallthrough]];
    case State::unique_ids:
      if (!unique_.poll(call)) return false;
      if (unique_.fault()) return fail(*unique_.fault());
      plan_.unique_log_bytes = unique_.good_bytes();
      plan_.cut_unique_log = unique_.needs_cut();
      if (stems_.empty()) return next_segment(call);
      state_ = State::channel;
      load_.begin(channels_dir_, stems_[0], circumstances_.unclean);
      [[fallthrough]];
    case State::channel:
      while (load_.poll(call)) {
        if (take_channel()) return true;
        if (channel_ == stems_.size()) {
          add_candidates();
          return next_segment(call);
        }
        load_.begin(channels_dir_, stems_[channel_], circumstances_.unclean);
      }
      return false;
    case State::segments_without_manifest:
    case State::channels_without_manifest:
      return look_for_data(call);
    case State::sidecar:
    case State::scan:
    case State::unwritten:
      return next_segment(call);
    case State::settle:
      return true;
  }
  return true;
}

bool TopicRecovery::take_topic_list() {
  bool manifest = false, segments = false, channels = false;
  for (const io::DirEntry& entry : entries_) {
    manifest = manifest || entry.name == "manifest";
    segments = segments || entry.name == "segments";
    channels = channels || entry.name == "channels";
    if (entry.name == kRedrivenFile) plan_.image.redriven.emplace();
    if (entry.name == "manifest.tmp" || entry.name == temporary_of(kRedrivenFile))
      plan_.leftovers.push_back(plan_.dir + "/" + entry.name);
  }
  if (!segments) plan_.missing_dirs.push_back(segments_dir_);
  if (!channels) plan_.missing_dirs.push_back(channels_dir_);
  if (!manifest) plan_.kind = TopicPlan::Kind::ignore;
  return !manifest;
}

bool TopicRecovery::look_for_data(io::DiskCall call) {
  const std::string& dir = state_ == State::channels_without_manifest ? channels_dir_ : segments_dir_;
  if (call.op.error && call.op.error.code != io::Errc::not_found) return fail(fault_of(dir, call.op.error));
  if (holds_topic_data(entries_)) {
    plan_.damage.emplace_back(
        "manifest: missing, so the Topic does not exist. Run --salvage to restore it, unless it was being deleted");
    return true;
  }
  return state_ == State::channels_without_manifest || list(call, State::channels_without_manifest, channels_dir_);
}

bool TopicRecovery::take_manifest() {
  const std::string path = plan_.dir + "/manifest";
  if (file_.result() == io::FileRead::Result::too_large) return fail({path, std::nullopt, "manifest above 64 MiB"});
  if (file_.result() != io::FileRead::Result::ok) return fail(fault_of(path, file_.error()));
  Decoded<Manifest> manifest = decode_manifest(bytes_of(file_.content()));
  if (!manifest) return fail({path, std::nullopt, "manifest: " + manifest.error()});
  if (to_hex(manifest->name) != last_part(plan_.dir))
    return fail({path, std::nullopt, "manifest names another Topic than its directory"});
  plan_.stored = std::move(*manifest);
  static_cast<Manifest&>(plan_.image) = plan_.stored;
  plan_.image.next_position = std::max<Position>(plan_.stored.next_position, 1);
  if (plan_.stored.deleted) plan_.kind = TopicPlan::Kind::remove;
  return plan_.stored.deleted;
}

bool TopicRecovery::take_segment_list() {
  if (error_ && error_.code != io::Errc::not_found) return fail(fault_of(segments_dir_, error_));
  for (const io::DirEntry& entry : entries_) {
    const std::string path = segments_dir_ + "/" + entry.name;
    LogIndex base = 0;
    switch (parse_segment_name(entry.name, base)) {
      case SegmentName::malformed:
        return fail({path, std::nullopt, "segment name without exactly 20 digits below 2^64"});
      case SegmentName::segment:
        if (entry.kind != io::FileKind::file) return fail({path, std::nullopt, "segment is not a regular file"});
        files_.push_back({base, entry.bytes, Source::unknown, {}});
        break;
      case SegmentName::other:
        if (const auto sidecar = parse_sidecar_name(entry.name)) sidecar_bytes_[*sidecar] = entry.bytes;
        if (entry.name.find(".salvage") != std::string::npos) saved_.insert(path);
        if (entry.name.ends_with(".rqidx.tmp") || entry.name.ends_with(".rqlog.tmp")) plan_.leftovers.push_back(path);
        break;
    }
  }
  // A sidecar without its segment is what an interrupted purge leaves.
  const auto below = [](const File& file, LogIndex base) { return file.base < base; };
  for (const auto& [base, bytes] : sidecar_bytes_) {
    const auto file = std::lower_bound(files_.begin(), files_.end(), base, below);
    if (file == files_.end() || file->base != base) plan_.leftovers.push_back(segments_dir_ + "/" + sidecar_file_name(base));
  }
  return false;
}

bool TopicRecovery::take_channel_list() {
  if (error_ && error_.code != io::Errc::not_found) return fail(fault_of(channels_dir_, error_));
  for (const io::DirEntry& entry : entries_) {
    if (entry.name.ends_with(kCheckpointSuffix))
      stems_.push_back(entry.name.substr(0, entry.name.size() - kCheckpointSuffix.size()));
    else if (entry.name.find(".salvage") != std::string::npos)
      saved_.insert(channels_dir_ + "/" + entry.name);
    else if (entry.name.ends_with(".checkpoint.tmp") || entry.name == temporary_of(cancel_log_name()) ||
             entry.name == temporary_of(unique_log_name()))
      plan_.leftovers.push_back(channels_dir_ + "/" + entry.name);
    else if (entry.name == cancel_log_name())
      cancellations_.emplace().begin(channels_dir_);
    else if (entry.name == unique_log_name())
      unique_.begin(channels_dir_, entry.bytes);
  }
  const auto [orphans, being_created] = wals_without_checkpoint(entries_);
  for (const std::string& stem : being_created)
    plan_.leftovers.insert(plan_.leftovers.begin(), channels_dir_ + "/" + stem + ".wal");
  // No crash leaves a Topic with neither a Channel nor a boundary. A new boundary would lie above what compaction has kept.
  if (!orphans.empty() && stems_.empty() && !plan_.stored.unrouted_from && plan_.stored.holes_through > 0)
    return fail({channels_dir_ + "/" + orphans.front() + std::string(kCheckpointSuffix), std::nullopt,
                 "missing beside its WAL, and the compacted log has no other Channel to keep its unfinished messages"});
  for (const std::string& stem : orphans) {
    const std::string& name = plan_.image.without_checkpoint.emplace_back(from_hex(stem).value_or(stem));
    plan_.damage.push_back("channels/" + stem + ".checkpoint: missing beside its WAL, so a start creates Channel " + name +
                           " again, and it repeats the finished messages that are still stored. Delete it if it is not wanted");
  }
  return false;
}

bool TopicRecovery::take_cancellations() {
  const CancelLoad& load = *cancellations_;
  if (load.fault()) return fail(*load.fault());
  plan_.image.cancel_log_bytes = load.good_bytes();
  plan_.cut_cancel_log = load.good_bytes() < load.file_bytes();
  if (load.end_may_have_frames()) save_end(load.path(), load.good_bytes(), load.file_bytes());
  return false;
}

bool TopicRecovery::take_channel() {
  if (load_.fault()) {
    fault_ = load_.fault();
    return true;
  }
  ChannelFound& found = load_.found();
  TopicPlan::ChannelRepair repair;
  repair.stem = stems_[channel_++];
  repair.remove = found.ephemeral;
  repair.create_wal = found.wal_missing;
  repair.cut_wal = found.wal_torn;
  repair.wal_bytes = found.image.wal_bytes;
  if (found.wal_bytes_to_save > 0)
    save_end(channels_dir_ + "/" + repair.stem + ".wal", repair.wal_bytes, repair.wal_bytes + found.wal_bytes_to_save);
  plan_.channels.push_back(std::move(repair));
  if (found.ephemeral) return false;
  plan_.image.channels.push_back(std::move(found.image));
  if (plan_.image.channels.size() <= kChannelsMax) return false;
  return fail({channels_dir_, std::nullopt, "Topic " + plan_.image.name + " has more than 1024 Channels"});
}

void TopicRecovery::add_candidates() {
  for (std::size_t i = 0; i < plan_.image.channels.size(); ++i) {
    const ChannelImage& channel = plan_.image.channels[i];
    for (const auto& [position, until_ms] : channel.requeued_until_ms)
      if (position > channel.ack_floor && !channel.attempts.contains(position))
        candidates_.push_back({position, until_ms, i, SIZE_MAX});
  }
  std::stable_sort(candidates_.begin(), candidates_.end(),
                   [](const Candidate& a, const Candidate& b) { return a.position < b.position; });
}

void TopicRecovery::begin_scan(std::size_t file) {
  const bool last = file + 1 == files_.size();
  for (Candidate& candidate : candidates_)
    if (candidate.file == file) candidate.file = SIZE_MAX;
  candidate_ = SIZE_MAX;
  last_position_ = 0;
  files_[file].holes.clear();
  if (last) {
    active_ = ActiveSegment();
    first_id_ = 0;
    unique_.begin_active_segment();
  }
  state_ = State::scan;
  scan_.begin(segments_dir_ + "/" + segment_file_name(files_[file].base), files_[file].bytes, files_[file].base, last, this);
}

// Goes through the files that have no summary yet; when all have, joins them.
bool TopicRecovery::next_segment(io::DiskCall call) {
  for (;;) {
    if (state_ == State::sidecar) {
      if (!sidecar_.poll(call)) return false;
      File& file = files_[file_at_];
      if (sidecar_.defect() == nullptr) {
        file.info = sidecar_.info();
        file.source = Source::sidecar;
        state_ = State::settle;
      } else {
        RQ_SOMETIMES(true, "recovery: a sidecar is defective");
        begin_scan(file_at_);
      }
      continue;
    }
    if (state_ == State::unwritten) {
      if (!end_->poll(call)) return false;
      if (take_end()) return true;
      begin_scan(file_at_);  // The first one has collected a part of that record.
    }
    if (state_ == State::scan) {
      if (!scan_.poll(call)) return false;
      if (doubts_scan()) continue;
      if (take_scan()) return true;
      state_ = State::settle;
      continue;
    }
    const auto unknown = [](const File& file) { return file.source == Source::unknown; };
    const auto from = files_.begin() + static_cast<std::ptrdiff_t>(file_at_);
    file_at_ = static_cast<std::size_t>(std::find_if(from, files_.end(), unknown) - files_.begin());
    if (file_at_ == files_.size()) {
      if (join()) return true;
      continue;  // files are to be scanned again
    }
    const File& file = files_[file_at_];
    const auto sidecar = sidecar_bytes_.find(file.base);
    if (file_at_ + 1 < files_.size() && !rescanned_ && sidecar != sidecar_bytes_.end()) {
      candidate_ = SIZE_MAX;
      last_position_ = 0;
      state_ = State::sidecar;
      sidecar_.begin(segments_dir_ + "/" + sidecar_file_name(file.base), sidecar->second, file.bytes, file.base, this);
    } else {
      begin_scan(file_at_);
    }
  }
}

// True if the scan ended at a record that may never have been written.
bool TopicRecovery::doubts_scan() {
  const File& file = files_[file_at_];
  const std::string path = segments_dir_ + "/" + segment_file_name(file.base);
  if (!scan_.fault() || scan_.fault()->offset != scan_.info().bytes || file_at_ + 1 < files_.size() || plan_.cut_active ||
      circumstances_.unclean == nullptr || !circumstances_.unclean->may_be_unsynced(path, scan_.info().bytes, file.bytes))
    return false;
  end_.emplace(path, scan_.info().bytes, file.bytes, scan_.next_index());
  state_ = State::unwritten;
  return true;
}

// True if the record is damaged.
bool TopicRecovery::take_end() {
  File& file = files_.back();
  const std::string path = segments_dir_ + "/" + segment_file_name(file.base);
  if (end_->error()) return fail(fault_of(path, end_->error(), scan_.info().bytes));
  if (!circumstances_.unclean->explains(end_->found())) return take_scan();
  RQ_SOMETIMES(true, "recovery: a segment has an unwritten end");
  // A flipped bit in a last record that is padded with zeros looks the same, so that is saved too if any reserve can pay for it.
  constexpr std::uint64_t kDoubtfulBytesMax = 8 << 20;
  const bool doubtful = end_->found().messages > 0 && file.bytes - scan_.info().bytes <= kDoubtfulBytesMax;
  if (end_->found().intact_records > 0 || doubtful) save_end(path, scan_.info().bytes, file.bytes);
  plan_.cut_active = file.bytes = scan_.info().bytes;
  end_.reset();
  return false;
}

void TopicRecovery::save_end(const std::string& path, std::uint64_t from, std::uint64_t end) {
  RQ_SOMETIMES(true, "recovery: an unwritten end is saved");
  plan_.copies.push_back({.path = path, .from = from, .end = end, .save_as = salvage_name(path + ".end", from, saved_)});
}

// The last record of the active segment says so. If it does not, this assumes all but the last kTailBytes and the last two
// records.
std::uint64_t TopicRecovery::synced_bytes() const {
  const std::vector<RecordIndex>& records = active_.records;
  if (const std::optional<std::uint64_t> unsynced = unsynced_before(scan_.last_flags()))
    return *unsynced < records.size() ? records[records.size() - 1 - *unsynced].offset : 0;
  return std::min(scan_.info().bytes - std::min(scan_.info().bytes, kTailBytes), scan_.last_records_offset());
}

bool TopicRecovery::take_scan() {
  File& file = files_[file_at_];
  const bool last = file_at_ + 1 == files_.size();
  if (scan_.fault()) {
    fault_ = scan_.fault();
    fault_->file = segments_dir_ + "/" + segment_file_name(file.base);
    return true;
  }
  const bool same_as_sidecar = rescanned_ && file.info == scan_.info();
  file.info = scan_.info();
  file.source = Source::scan;
  if (!last && !same_as_sidecar) plan_.sidecars.push_back(file.base);
  if (!last) return false;
  RQ_SOMETIMES(scan_.torn(), "recovery: the log has a torn tail");
  if (scan_.torn()) plan_.cut_active = file.info.bytes;
  plan_.tail_base = file.base;
  plan_.tail_bytes = file.info.bytes;
  plan_.tail_synced_bytes = synced_bytes();
  active_.info = file.info;
  return false;
}

std::optional<Fault> TopicRecovery::build_log() {
  TopicImage& topic = plan_.image;
  topic.sealed.clear();
  topic.active = ActiveSegment();
  topic.next_index = 1;
  if (files_.empty()) {
    topic.active.info.base = 1;
    plan_.create_active = true;
    return std::nullopt;
  }
  for (std::size_t i = 0; i + 1 < files_.size(); ++i) topic.sealed.push_back(files_[i].info);
  topic.active.info = active_.info;
  if (std::optional<Fault> fault = check_segments(topic, segments_dir_)) return fault;
  if (files_.back().base == UINT64_MAX) return Fault{segments_dir_, std::nullopt, "no segment name is left"};
  topic.next_index = std::max<LogIndex>(1, files_.back().base);
  for (const File& file : files_) {
    if (file.info.record_count == 0) continue;
    const LogIndex last = file.info.first_index + (file.info.record_count - 1);
    if (last == UINT64_MAX) return Fault{segments_dir_, std::nullopt, "no record index is left"};
    topic.next_index = last + 1;
  }
  topic.active = std::move(active_);
  return std::nullopt;
}

// False when files have to be scanned again.
bool TopicRecovery::join() {
  if (std::optional<Fault> fault = build_log()) {
    // A sidecar may be a good one of another segment: only what the segments themselves say counts against them.
    const auto from_sidecar = [](const File& file) { return file.source == Source::sidecar; };
    if (rescanned_ || std::none_of(files_.begin(), files_.end(), from_sidecar)) {
      fault_ = std::move(fault);
      return true;
    }
    RQ_SOMETIMES(true, "recovery: a sidecar belongs to another segment");
    rescanned_ = true;
    file_at_ = 0;
    for (File& file : files_)
      if (file.source == Source::sidecar) file.source = Source::unknown;
    return false;
  }
  drop_residue();
  for (const File& file : files_) plan_.holes.insert(plan_.holes.end(), file.holes.begin(), file.holes.end());
  // A file that salvage has saved explains the gap.
  if (const auto line = missing_last_records(plan_.image);
      line && std::none_of(saved_.lower_bound(segments_dir_ + "/" + segment_file_name(plan_.image.sealed.back().base)),
                           saved_.end(), is_salvaged_segment))
    plan_.damage.push_back("segments: " + *line);
  fault_ = check_gaps();
  if (!fault_) fault_ = settle_topic(plan_, circumstances_.compacts);
  if (!fault_ && cancellations_) plan_.image.cancellations = cancellations_->take(plan_.image.absent, plan_.image.next_position);
  if (!fault_) plan_.unique_frames = unique_.take(plan_.image, std::exchange(plan_.lost, {}));
  if (!fault_ && circumstances_.unclean != nullptr && circumstances_.unclean->has_journal) let_manifest_lag(plan_);
  return true;
}

// Versions before 0.11.0 did not list lost positions. In their data, only the index file that stays behind shows a lost segment,
// and a file that their salvage has saved explains a gap.
std::optional<Fault> TopicRecovery::check_gaps() const {
  if (plan_.stored.holes_through == 0) return std::nullopt;  // check_segments() has permitted no gap.
  std::vector<SegmentInfo> segments = plan_.image.sealed;
  segments.push_back(plan_.image.active.info);
  const auto path_of = [this](LogIndex base) { return segments_dir_ + "/" + segment_file_name(base); };
  for (const UnfinishedGap& gap : unfinished_gaps(plan_.stored, segments, plan_.image.channels)) {
    const bool has_sidecar = sidecar_bytes_.upper_bound(gap.before) != sidecar_bytes_.lower_bound(gap.after);
    if (!circumstances_.lost_is_complete && !has_sidecar) continue;
    if (std::any_of(saved_.lower_bound(path_of(gap.before)), saved_.lower_bound(path_of(gap.after)), is_salvaged_segment))
      continue;
    return Fault{
        path_of(gap.after), 0,
        fmt::format(
            "positions {} to {} are missing before it, and Channel {} has not finished all of them: either a segment is lost or "
            "cut, or topics/{}/channels/{}.wal is",
            gap.positions.first, gap.positions.last, gap.channel->name, last_part(plan_.dir), to_hex(gap.channel->name))};
  }
  return std::nullopt;
}

// Releases up to 0.10.0 kept deadlines of deferred messages that a consumer had looked past among the requeue targets.
void TopicRecovery::drop_residue() {
  for (const Candidate& candidate : candidates_) {
    RQ_SOMETIMES(candidate.file != SIZE_MAX, "recovery: old deferred-scan residue is dropped");
    if (candidate.file != SIZE_MAX) plan_.image.channels[candidate.channel].requeued_until_ms.erase(candidate.position);
  }
}

void TopicRecovery::on_record(const RecordIndex& record) {
  if (file_at_ + 1 < files_.size()) return;
  active_.records.push_back(record);
  unique_.on_record(std::exchange(first_id_, 0));
}

void TopicRecovery::on_noop(ConstBuf piece) {
  if (file_at_ + 1 == files_.size()) unique_.on_noop(piece);
}

void TopicRecovery::on_message(const MessageMeta& message) {
  if (file_at_ + 1 == files_.size()) {
    active_.messages.push_back(message);
    if (first_id_ == 0) first_id_ = message.id;
  }
  unique_.on_message(message);
  if (const Position before = std::exchange(last_position_, message.position); before != 0 && before + 1 < message.position)
    files_[file_at_].holes.push_back({before + 1, message.position - 1});
  if (cancellations_) cancellations_->on_message(message);
  if (candidates_.empty()) return;
  if (candidate_ == SIZE_MAX) {
    const auto below = [](const Candidate& candidate, Position position) { return candidate.position < position; };
    candidate_ = static_cast<std::size_t>(std::lower_bound(candidates_.begin(), candidates_.end(), message.position, below) -
                                          candidates_.begin());
  }
  while (candidate_ < candidates_.size() && candidates_[candidate_].position < message.position) ++candidate_;
  for (; candidate_ < candidates_.size() && candidates_[candidate_].position == message.position; ++candidate_)
    if (candidates_[candidate_].until_ms == message.available_at_ms) candidates_[candidate_].file = file_at_;
}

}  // namespace rq::storage
