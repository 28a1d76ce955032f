#include "core/storage/salvage/salvage_topic.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/nsq/names.h"
#include "core/storage/format/checkpoint.h"
#include "core/storage/format/paths.h"
#include "core/storage/recovery/damage.h"
#include "core/storage/recovery/segment_gaps.h"

namespace rq::storage {

Fault unreadable(Fault fault) {
  fault.what = "cannot be read: " + fault.what + ": left alone";
  return fault;
}

TopicSalvage::TopicSalvage(std::string dir, bool compacts) : dir_(std::move(dir)), compacts_(compacts) {}

Progress TopicSalvage::list(io::DiskCall call, State state, const std::string& dir) {
  state_ = state;
  listed_ = dir;
  entries_.clear();
  call.disk.list(call.op, dir, entries_);
  return Progress::wait;
}

Progress TopicSalvage::leave_alone(Fault fault) {
  complaints_.push_back(unreadable(std::move(fault)));
  return Progress::refuse;
}

void TopicSalvage::note_taken(const std::string& dir) {
  for (const io::DirEntry& entry : entries_)
    if (entry.name.find(".salvage") != std::string::npos) taken_.insert(dir + "/" + entry.name);
}

Progress TopicSalvage::poll(io::DiskCall call) {
  // A failed listing must not pass for an empty one, or what it hides would be replaced as missing.
  if (const std::string dir = std::exchange(listed_, {});
      !dir.empty() && call.op.error && call.op.error.code != io::Errc::not_found)
    return leave_alone(fault_of(dir, call.op.error));
  switch (state_) {
    case State::start:
      return list(call, State::list_topic, dir_);
    case State::list_topic: {
      note_taken(dir_);
      bool manifest = false;
      for (const io::DirEntry& entry : entries_) manifest = manifest || entry.name == "manifest";
      if (!manifest) return list(call, State::segments_without_manifest, dir_ + "/segments");
      state_ = State::manifest;
      file_.begin(dir_ + "/manifest", kJsonBytesMax);
      [[fallthrough]];
    }
    case State::manifest:
      if (!file_.poll(call)) return Progress::wait;
      if (take_manifest() == Progress::refuse) return Progress::refuse;
      return list(call, State::list_channels, dir_ + "/channels");
    case State::list_channels:
      take_channels();
      state_ = State::cancellations;
      [[fallthrough]];
    case State::cancellations:
      if (cancellations_ && !cancellations_->poll(call)) return Progress::wait;
      if (cancellations_)
        cut_damaged_log(cancellations_->fault(), "a rewind or a new Channel delivers what was cancelled behind it");
      state_ = State::unique_ids;
      [[fallthrough]];
    case State::unique_ids:
      if (!unique_.poll(call)) return Progress::wait;
      cut_damaged_log(std::exchange(unique_, {}).fault(),
                      "the unique IDs behind it may be forgotten, so a repeat is stored again");
      state_ = State::channel;
      if (!stems_.empty()) load_.begin(dir_ + "/channels", stems_[0]);
      [[fallthrough]];
    case State::channel:
      while (channel_ < stems_.size()) {
        if (!load_.poll(call)) return Progress::wait;
        take_channel();
        if (++channel_ < stems_.size()) load_.begin(dir_ + "/channels", stems_[channel_]);
      }
      return list(call, State::list_segments, dir_ + "/segments");
    case State::list_segments:
      take_segments();
      [[fallthrough]];
    case State::scan:
    case State::sidecar:
    case State::behind_fault:
      return next_segment(call);
    case State::segments_without_manifest:
    case State::channels_without_manifest:
      return look_for_data(call);
  }
  return Progress::next;
}

// Without data, a directory that has no manifest is the remains of a deletion or of an unfinished creation.
Progress TopicSalvage::look_for_data(io::DiskCall call) {
  const std::optional<std::string> name = from_hex(last_part(dir_));
  if (!name || !nsq::valid_name(*name)) return Progress::next;
  if (!holds_topic_data(entries_)) {
    if (state_ == State::channels_without_manifest) return Progress::next;
    return list(call, State::channels_without_manifest, dir_ + "/channels");
  }
  manifest_ = Manifest{};
  manifest_->name = *name;
  replace_manifest_ = true;
  lines_.emplace_back("manifest: missing, written again; lost: pause, delivery policy and the unrouted boundary");
  return Progress::next;
}

Progress TopicSalvage::take_manifest() {
  const std::optional<std::string> name = from_hex(last_part(dir_));
  if (!may_be_damage(file_.error().code)) return leave_alone(fault_of(dir_ + "/manifest", file_.error()));
  std::string defect;
  if (file_.result() == io::FileRead::Result::ok) {
    Decoded<Manifest> decoded = decode_manifest(bytes_of(file_.content()));
    if (decoded) {
      manifest_ = std::move(*decoded);
      if (manifest_->deleted) return Progress::refuse;
      if (!name || manifest_->name != *name) defect = "names another Topic than its directory";
    } else {
      defect = decoded.error();
    }
  } else {
    defect = file_.result() == io::FileRead::Result::too_large ? "above 64 MiB" : describe(file_.error());
  }
  if (defect.empty()) return Progress::next;
  if (!name || !nsq::valid_name(*name)) {
    complaints_.push_back(
        {dir_ + "/manifest", std::nullopt, defect + "; the directory's name is no Topic's: cannot be repaired"});
    return Progress::refuse;
  }
  manifest_ = Manifest{};
  manifest_->name = *name;
  replace_manifest_ = true;
  copies_.push_back({dir_ + "/manifest", 0, salvage_name(dir_ + "/manifest", taken_)});
  lines_.push_back("manifest: replaced, the old one is in " + last_part(copies_.back().to) + ": " + defect +
                   "; lost: pause, delivery policy, and what only it knew of positions and of the unrouted boundary");
  return Progress::next;
}

void TopicSalvage::take_channels() {
  note_taken(dir_ + "/channels");
  for (const io::DirEntry& entry : entries_)
    if (entry.name.ends_with(kCheckpointSuffix))
      stems_.push_back(entry.name.substr(0, entry.name.size() - kCheckpointSuffix.size()));
  if (std::ranges::count(entries_, cancel_log_name(), &io::DirEntry::name) > 0)
    cancellations_.emplace().begin(dir_ + "/channels");
  if (const auto log = std::ranges::find(entries_, unique_log_name(), &io::DirEntry::name); log != entries_.end())
    unique_.begin(dir_ + "/channels", log->bytes);
  for (const std::string& stem : wals_without_checkpoint(entries_).lost) restore_channel(stem, "missing, written again");
}

void TopicSalvage::restore_channel(const std::string& stem, const std::string& why) {
  ChannelImage fresh;
  fresh.name = from_hex(stem).value_or("");
  fresh.discards.doubtful_through = UINT64_MAX;  // The WAL may finish messages that the lost checkpoint called discarded.
  const std::string name = "channels/" + stem + std::string(kCheckpointSuffix);
  new_checkpoints_[dir_ + "/" + name] = encode_checkpoint(fresh);
  lines_.push_back(
      fmt::format("{}: {}; Channel {} gets every stored message again but for what its WAL says; lost: pause, "
                  "requeue targets, attempts, counters",
                  name, why, fresh.name));
}

void TopicSalvage::cut_damaged_log(const std::optional<Fault>& fault, std::string_view effect) {
  if (!fault) return;
  if (!fault->offset || fault->errc != io::Errc::ok) return complaints_.push_back(unreadable(*fault));
  wal_cuts_.push_back({fault->file, *fault->offset});
  copies_.push_back({fault->file, *fault->offset, salvage_name(fault->file, *fault->offset, taken_)});
  lines_.push_back(fmt::format("channels/{}: cut at offset {}: {}; {}; what was cut is in {}", last_part(fault->file),
                               *fault->offset, fault->what, effect, last_part(copies_.back().to)));
}

void TopicSalvage::take_channel() {
  const std::optional<Fault>& fault = load_.fault();
  if (!fault && !load_.found().ephemeral) channels_.push_back(std::move(load_.found().image));
  if (!fault) return;
  const std::string name = "channels/" + last_part(fault->file);
  if (load_.unreadable()) return complaints_.push_back(unreadable(*fault));
  if (fault->file.ends_with(".wal") && fault->offset) {
    wal_cuts_.push_back({fault->file, *fault->offset});
    copies_.push_back({fault->file, *fault->offset, salvage_name(fault->file, *fault->offset, taken_)});
    lines_.push_back(
        fmt::format("{}: cut at offset {}: {}; what was finished or requeued behind it is delivered again; what was cut "
                    "is in {}",
                    name, *fault->offset, fault->what, last_part(copies_.back().to)));
    return;
  }
  const std::optional<std::string> channel = from_hex(stems_[channel_]);
  if (!channel || !nsq::valid_name(*channel)) {
    checkpoints_aside_.push_back(fault->file);
    lines_.push_back(name + ": set aside: " + fault->what + "; its name is no Channel's");
    return;
  }
  copies_.push_back({fault->file, 0, salvage_name(fault->file, taken_)});
  restore_channel(stems_[channel_], fmt::format("replaced, the old one is in {}: {}", last_part(copies_.back().to), fault->what));
}

void TopicSalvage::take_segments() {
  note_taken(dir_ + "/segments");
  for (const io::DirEntry& entry : entries_) {
    taken_segments_.insert(entry.name);
    LogIndex base = 0;
    switch (parse_segment_name(entry.name, base)) {
      case SegmentName::segment:
        segments_.emplace_back();
        segments_.back().base = base;
        segments_.back().bytes = entry.bytes;
        break;
      case SegmentName::malformed:
        segments_aside_.push_back(dir_ + "/segments/" + entry.name);
        lines_.push_back("segments/" + entry.name + ": set aside: a segment's name has exactly 20 digits below 2^64");
        break;
      case SegmentName::other:
        if (const auto sidecar = parse_sidecar_name(entry.name)) sidecars_[*sidecar] = entry.bytes;
        break;
    }
  }
  for (ScannedSegment& segment : segments_) segment.sidecar_exists = sidecars_.contains(segment.base);
}

Progress TopicSalvage::next_segment(io::DiskCall call) {
  for (;;) {
    if (state_ == State::scan) {
      if (!scan_.poll(call)) return Progress::wait;
      take_scan();
      const ScannedSegment& segment = segments_[segment_];
      if (segment.fault && !may_be_damage(segment.fault->errc))
        return leave_alone({dir_ + "/segments/" + segment_file_name(segment.base), std::nullopt, segment.fault->what});
      if (segment.fault && segment_ + 1 == segments_.size()) {
        end_.emplace(dir_ + "/segments/" + segment_file_name(segment.base), segment.good_bytes, segment.bytes,
                     scan_.next_index());
        state_ = State::behind_fault;
        continue;
      }
      if (segment.fault || segment_ + 1 == segments_.size() || !segment.sidecar_exists) {
        ++segment_;
        state_ = State::list_segments;
        continue;
      }
      state_ = State::sidecar;
      sidecar_.begin(dir_ + "/segments/" + sidecar_file_name(segment.base), sidecars_[segment.base], segment.bytes, segment.base,
                     nullptr);
    }
    if (state_ == State::sidecar) {
      if (!sidecar_.poll(call)) return Progress::wait;
      segments_[segment_].sidecar_bad = sidecar_.defect() != nullptr || !(sidecar_.info() == scan_.info());
      ++segment_;
      state_ = State::list_segments;
      continue;
    }
    if (state_ == State::behind_fault) {
      if (!end_->poll(call)) return Progress::wait;
      ScannedSegment& segment = segments_[segment_++];
      segment.last_cut_position = end_->found().last_position;
      if (!end_->found().zeroed) segment.bad_messages = end_->found().messages;
    }
    if (segment_ == segments_.size()) {
      decide();
      return Progress::next;
    }
    const ScannedSegment& segment = segments_[segment_];
    pending_first_ = 0;
    state_ = State::scan;
    scan_.begin(dir_ + "/segments/" + segment_file_name(segment.base), segment.bytes, segment.base,
                segment_ + 1 == segments_.size(), this);
  }
}

void TopicSalvage::on_message(const MessageMeta& message) {
  if (pending_first_ == 0) pending_first_ = message.position;
  pending_last_ = message.position;
  pending_timestamp_ns_ = message.timestamp_ns;
}

// The record is complete and right: what it held counts.
void TopicSalvage::on_record(const RecordIndex& record) {
  ScannedSegment& segment = segments_[segment_];
  if (segment.records++ == 0) segment.first_index = record.index;
  segment.good_bytes = record.offset + record.encoded_bytes;
  if (pending_first_ == 0) return;
  if (segment.first_position == 0) segment.first_position = pending_first_;
  segment.last_position = pending_last_;
  segment.last_timestamp_ns = pending_timestamp_ns_;
  pending_first_ = 0;
}

void TopicSalvage::take_scan() {
  summaries_.push_back(scan_.info());
  segments_[segment_].compacted = compacts_ && scan_.compacted();
  if (scan_.fault()) segments_[segment_].fault = scan_.fault();
}

void TopicSalvage::decide() {
  log_ = plan_log_remedy(segments_, taken_segments_, {manifest_->holes_through, compacts_, !stems_.empty()});
  if (manifest_->holes_through < log_.holes_through) {
    manifest_->holes_through = log_.holes_through;
    log_.next_position_min = std::max(log_.next_position_min, log_.holes_through + 1);
    replace_manifest_ = true;
    lines_.push_back(
        fmt::format("manifest: now allows holes up to position {}; no new Channel starts below that", log_.holes_through));
  }
  for (const std::string& line : log_.lines) lines_.push_back("segments/" + line);
  for (const SegmentRemedy& remedy : log_.segments) {
    if (!remedy.cut) continue;
    const std::string path = dir_ + "/segments/" + segment_file_name(remedy.base);
    copies_.push_back({path, *remedy.cut, dir_ + "/segments/" + remedy.saved_as});
  }
  if (manifest_->next_position < log_.next_position_min) {
    manifest_->next_position = log_.next_position_min;
    replace_manifest_ = true;
  }
  if (clean()) give_up_gaps();
}

// This comes last, because the other repairs make gaps and take back FINs.
void TopicSalvage::give_up_gaps() {
  for (const UnfinishedGap& gap : unfinished_gaps(*manifest_, summaries_, channels_)) {
    manifest_->lost.push_back(gap.positions);
    replace_manifest_ = true;
    lines_.push_back(fmt::format("manifest: no segment has positions {} to {}, so they now count as finished in every Channel",
                                 gap.positions.first, gap.positions.last));
  }
}

void TopicSalvage::add_steps(Script& script) const {
  const std::string segments = dir_ + "/segments", channels = dir_ + "/channels", manifest = dir_ + "/manifest";
  for (const Copy& copy : copies_) script.sync_dir(parent_of(copy.to));
  if (replace_manifest_) script.replace_file(manifest, encode_manifest(*manifest_));
  for (const WalCut& cut : wal_cuts_) script.truncate(cut.path, cut.bytes);
  for (const std::string& path : checkpoints_aside_) script.rename(path, salvage_name(path, taken_));
  for (const auto& [path, content] : new_checkpoints_) script.replace_file(path, content);
  if (!checkpoints_aside_.empty()) script.sync_dir(channels);
  for (const std::string& path : segments_aside_) script.rename(path, salvage_name(path, taken_));
  if (!segments_aside_.empty()) script.sync_dir(segments);
  add_log_steps(script, segments, log_);
}

}  // namespace rq::storage
