// The part of the opener that handles Topics: they are read side by side, and then repaired.
#include <algorithm>
#include <iterator>

#include "core/base/hex.h"
#include "core/base/probe.h"
#include "core/storage/opener/opener_impl.h"
#include "core/storage/recovery/recovery.h"

namespace rq::storage {
namespace {
bool opens(const TopicPlan& plan) { return plan.kind == TopicPlan::Kind::open; }

// The clock keeps a restored directory from repeating ids only while the stored sequence isn't far ahead of it, as it is after
// one start with a fast clock. A random jump then makes a repeat unlikely. The last quarter of the sequence is kept from jumps.
std::uint64_t jump_from(std::uint64_t sequence, std::uint64_t of_clock, Random random) {
  constexpr std::uint64_t kFarAhead = 64 * kSequenceBlock;  // 17 minutes of the clock
  constexpr std::uint64_t kJumpMax = 1ull << 32;
  return sequence > of_clock + kFarAhead && sequence < kSequenceEnd / 4 * 3 ? random.below(kJumpMax) : 0;
}
}  // namespace

Progress Opener::Impl::take_topic_list() {
  if (op_.error && op_.error.code != io::Errc::not_found) return refuse(fault_of(paths_.topics(), op_.error));
  // The directory is made before broker.meta, and never removed.
  if (op_.error && options_.read_only && meta_.next_sequence > 1)
    add_fault({paths_.topics(), std::nullopt, "missing, although a Broker has run here: the copy is incomplete"});
  for (const io::DirEntry& entry : scratch_.entries)
    if (entry.kind == io::FileKind::directory) topic_dirs_.push_back(paths_.topics() + "/" + entry.name);
  topics_total_ = topic_dirs_.size();
  empty_ = topic_dirs_.empty();  // An import of nsqd's empty directory has written FORMAT already.
  plans_.resize(topic_dirs_.size());
  readable_.resize(topic_dirs_.size());
  return Progress::next;
}

Progress Opener::Impl::measure_volume() {
  host_.disk.usage(op_, paths_.root(), usage_);
  return Progress::wait;
}

Progress Opener::Impl::recover_topics() { return spread(kLanes, &Impl::give_recovery); }
Progress Opener::Impl::sync_tails() { return spread(std::min(kLanes, 1 + tails_.size() / 64), &Impl::give_tail); }
Progress Opener::Impl::rewrite_tails() { return spread(1, &Impl::give_rewrite); }
Progress Opener::Impl::repair_topics() { return spread(repair_lanes(plans_.size()), &Impl::give_repair); }

// Repairs that run side by side share the file system's commits.
std::size_t Opener::Impl::repair_lanes(std::size_t repairs) const {
  constexpr std::uint64_t kLanesMax = 128, kHandlesOfALane = 4;
  if (usage_.available < SpaceReserve::kAmpleBytes) return kLanes;
  return std::clamp<std::uint64_t>(std::min<std::uint64_t>(repairs, options_.handles_max / kHandlesOfALane), kLanes, kLanesMax);
}

Progress Opener::Impl::spread(std::size_t lanes, Give give) {
  scratch_.give = give;
  // This runs in the callback of a lane, which must outlive it.
  std::ranges::move(lanes_, std::back_inserter(used_lanes_));
  lanes_.clear();
  for (std::size_t i = 0; i < lanes; ++i) {
    auto lane = std::make_unique<Lane>(*this);
    lane->op.tag = i;
    io::bind<&Impl::on_lane>(lane->op, this);
    lanes_.push_back(std::move(lane));
  }
  return pump();
}

// Gives every idle lane its next piece of work. The step is complete when there is none and all are idle.
Progress Opener::Impl::pump() {
  if (faults_.empty() || options_.read_only)
    for (const auto& lane : lanes_) lane->busy = lane->busy || (this->*scratch_.give)(*lane);
  return std::ranges::any_of(lanes_, &Lane::busy) ? Progress::wait : Progress::next;
}

TopicRecovery::Circumstances Opener::Impl::circumstances() {
  unclean_.has_journal = compatibility_.has_journal();
  return {.unclean = clean_ ? nullptr : &unclean_, .compacts = wants_journal(), .lost_is_complete = meta_.journal_epoch != 0};
}

bool Opener::Impl::give_look_up(Lane& lane) { return !journal_->look_up({host_.disk, lane.op}, lane.look_up); }

bool Opener::Impl::give_recovery(Lane& lane) {
  if (scratch_.at == topic_dirs_.size()) return false;
  lane.plan = scratch_.at++;
  lane.recovery = std::make_unique<TopicRecovery>(topic_dirs_[lane.plan], circumstances());
  RQ_CHECK(!lane.recovery->poll({lane.replayed, lane.op}));
  return true;
}

bool Opener::Impl::give_rewrite(Lane& lane) {
  constexpr std::uint64_t kSmallRewriteBytes = 32 << 10;
  if (rewrites_.empty() || (lane.is_extra() && rewrites_.front().end - rewrites_.front().from > kSmallRewriteBytes)) return false;
  lane.rewrite.start(std::move(rewrites_.front()));
  rewrites_.pop_front();
  return true;
}

bool Opener::Impl::give_tail(Lane& lane) {
  if (scratch_.at == tails_.size() || lane.retired) return false;
  lane.tail = std::make_unique<TailSync>(tails_, scratch_.at);
  RQ_CHECK(!lane.tail->poll({host_.disk, lane.op}));
  return true;
}

bool Opener::Impl::give_repair(Lane& lane) {
  std::size_t& at = scratch_.at;
  while (at < plans_.size() && !(opens(plans_[at]) && (!clean_ || needs_repair(plans_[at])))) ++at;
  if (at == plans_.size() || (lane.is_extra() && !plans_[at].sidecars.empty())) return false;
  const bool has_keys = options_.feature_level >= kKeyLevel && compatibility_.has_journal();
  lane.repair = std::make_unique<TopicRepair>(host_, retries_, plans_[at++], !clean_, has_keys, &lane, &Impl::on_repair);
  lane.repair->start();
  return true;
}

void Opener::Impl::on_lane(io::Op& op) {
  Lane& lane = *lanes_[op.tag];
  if (lane.look_up.run) {
    if (!journal_->look_up({host_.disk, op}, lane.look_up)) return;
  } else if (lane.recovery) {
    if (!lane.recovery->poll({lane.replayed, op})) return;
    end_recovery(lane);
    if (begin_check(lane)) return;
  } else if (lane.check) {
    if (!lane.check->poll({lane.replayed, op})) return;
    end_check(lane);
    if (begin_check(lane)) return;
  } else {
    if (!lane.tail->poll({host_.disk, op})) return;
    if (lane.tail->fault()) add_fault(*lane.tail->fault());
    if (lane.tail->starved()) retire(lane);
    for (const LogTail& tail : lane.tail->without_space())
      rewrites_.push_back({.path = tail.path, .from = tail.rewrite_from, .end = tail.bytes, .cut = tail.cut});
    lane.tail.reset();
  }
  lane.busy = false;
  resume();
}

void Opener::Impl::on_rewritten(void* self) {
  Lane& lane = *static_cast<Lane*>(self);
  if (lane.rewrite.fault()) lane.impl->add_fault(*lane.rewrite.fault());
  lane.busy = false;
  lane.impl->resume();
}

// The lanes that hold the file handles go on with its share.
void Opener::Impl::retire(Lane& lane) {
  lane.retired = true;
  const auto others = std::count_if(lanes_.begin(), lanes_.end(), [](const auto& each) { return each->busy; }) - 1;
  if (others == 0) add_fault(*lane.tail->starved());
}

void Opener::Impl::end_recovery(Lane& lane) {
  if (lane.recovery->fault()) {
    add_fault(*lane.recovery->fault());
  } else {
    plans_[lane.plan] = std::move(lane.recovery->plan());
    readable_[lane.plan] = true;
  }
  lane.recovery.reset();
  lane.next_sealed = 0;
  ++topics_done_;
}

// A recovery takes a sealed segment's summary from its sidecar. It has read only the segments whose sidecar must be written.
bool Opener::Impl::begin_check(Lane& lane) {
  const TopicPlan& plan = plans_[lane.plan];
  if (!options_.reads_sealed || plan.kind != TopicPlan::Kind::open) return false;
  while (lane.next_sealed < plan.image.sealed.size()) {
    const SegmentInfo& segment = plan.image.sealed[lane.next_sealed++];
    if (std::ranges::find(plan.sidecars, segment.base) != plan.sidecars.end()) continue;
    const std::string folder = plan.dir + "/segments/";
    lane.check = std::make_unique<SegmentCheck>();
    lane.check->begin(folder + segment_file_name(segment.base), folder + sidecar_file_name(segment.base), segment);
    RQ_CHECK(!lane.check->poll({lane.replayed, lane.op}));
    return true;
  }
  return false;
}

void Opener::Impl::end_check(Lane& lane) {
  if (lane.check->fault()) add_fault(*lane.check->fault());
  if (lane.check->out_of_handles()) {
    advise("Raise the limit on open files");
    add_fault({plans_[lane.plan].dir, std::nullopt, "a sealed segment was not checked, because no file descriptor was free"});
  }
  lane.check.reset();
}

void Opener::Impl::on_repair(void* self) {
  Lane& lane = *static_cast<Lane*>(self);
  Impl& impl = *lane.impl;
  if (lane.repair->fault()) impl.add_fault(*lane.repair->fault());
  lane.busy = false;  // the repair goes away with the next one, not inside its own callback
  impl.resume();
}

Progress Opener::Impl::check_topics() {
  std::uint64_t topics = 0;
  for (std::size_t i = 0; i < plans_.size(); ++i) {
    if (!readable_[i]) plans_[i].kind = TopicPlan::Kind::ignore;
    if (plans_[i].kind == TopicPlan::Kind::open) ++topics;
    if (plans_[i].kind == TopicPlan::Kind::ignore) continue;
    for (const RepairLine& line : repair_lines(plans_[i])) {
      std::string path = paths_.relative(plans_[i].dir);
      if (!line.what.empty()) path += "/" + line.what;
      repairs_.push_back(path + ": " + line.why);
    }
  }
  if (topics > options_.max_topics && !options_.read_only) {
    advise("Raise queue.max_topics");
    add_fault({paths_.topics(), std::nullopt,
               std::to_string(topics) + " Topics, configured are at most " + std::to_string(options_.max_topics)});
  }
  check_ids();
  note_damage();
  return Progress::next;
}

Progress Opener::Impl::log_findings() {
  RQ_SOMETIMES(clean_, "opener: the last stop was clean");
  RQ_SOMETIMES(!clean_ && std::ranges::any_of(plans_, opens), "opener: the last stop was not clean");
  for (const std::string& line : repairs_) host_.log.log(io::Level::info, "storage_repair", line);
  for (const std::string& line : damage_) host_.log.log(io::Level::error, "storage_damage", line);
  return Progress::next;
}

void Opener::Impl::note_damage() {
  if (meta_missing_ && std::any_of(plans_.begin(), plans_.end(), opens))
    damage_.push_back(paths_.relative(paths_.broker_meta()) +
                      ": missing, so ids of messages that are no longer stored may be used again");
  for (const TopicPlan& plan : plans_)
    for (const std::string& line : plan.damage) damage_.push_back(paths_.relative(plan.dir) + "/" + line);
}

// Ids rise within a Topic: behind those of a higher node, which a lost broker.meta or a copied Topic leaves, no id of this one
// can follow, and the next start would refuse what was written.
void Opener::Impl::check_ids() {
  if (meta_missing_ && options_.read_only) return;
  for (const TopicPlan& plan : plans_) {
    if (plan.kind != TopicPlan::Kind::open) continue;
    const SegmentInfo& active = plan.image.active.info;
    const bool in_active = active.message_count > 0;
    if (!in_active && plan.image.sealed.empty()) continue;
    const SegmentInfo& last = in_active ? active : plan.image.sealed.back();
    if (last.last_id >> 48 <= meta_.node_id) continue;
    advise("Open this Topic with the node.id that wrote it, or move its directory away");
    add_fault({plan.dir + "/segments/" + segment_file_name(last.base), std::nullopt,
               "holds messages of node " + std::to_string(last.last_id >> 48) + ", this is node " +
                   std::to_string(meta_.node_id) + ": its ids cannot follow"});
  }
}

Progress Opener::Impl::remove_topics() {
  std::optional<TreeRemoval>& removal = scratch_.removal;
  for (; scratch_.at < plans_.size(); ++scratch_.at) {
    if (plans_[scratch_.at].kind != TopicPlan::Kind::remove) continue;
    if (!removal) removal.emplace().begin(plans_[scratch_.at].dir);
    if (!removal->poll(call())) return Progress::wait;
    if (removal->error()) return refuse(fault_of(removal->error_path(), removal->error()));
    removal.reset();
  }
  return Progress::next;
}

Progress Opener::Impl::save_ends() {
  for (const TopicPlan& plan : plans_) rewrites_.insert(rewrites_.end(), plan.copies.begin(), plan.copies.end());
  return spread(kLanes, &Impl::give_rewrite);
}

// An empty log needs its sync too. The last process may have died between its truncation and the fsync, and a power loss would
// then bring the old bytes back behind the new ones. Without a journal, the new bytes' own fsync covers the truncation, so the
// many empty WALs of idle Channels wait for the start that raises the level.
void Opener::Impl::make_tails() {
  const bool syncs_empty_wals = compatibility_.has_journal() ? !clean_ : wants_journal();
  for (const TopicPlan& plan : plans_) {
    if (plan.kind != TopicPlan::Kind::open) continue;
    const bool cut = plan.cut_active.has_value();
    if (plan.tail_base != 0 && (cut || !clean_)) {
      LogTail tail{plan.dir + "/segments/" + segment_file_name(plan.tail_base), plan.tail_bytes, cut, plan.tail_bytes};
      if (!clean_) tail.rewrite_from = plan.tail_synced_bytes;
      tails_.push_back(std::move(tail));
    }
    const auto add_log = [&](const std::string& name, std::optional<std::uint64_t> bytes, bool is_cut) {
      if (bytes && (is_cut || !clean_))
        tails_.push_back(
            {plan.dir + "/channels/" + name, *bytes, is_cut, clean_ ? *bytes : *bytes - std::min(*bytes, kTailBytes)});
    };
    add_log(cancel_log_name(), plan.image.cancel_log_bytes, plan.cut_cancel_log);
    add_log(unique_log_name(), plan.unique_log_bytes, plan.cut_unique_log);
    for (const TopicPlan::ChannelRepair& channel : plan.channels) {
      if (channel.remove || channel.create_wal) continue;
      if (!channel.cut_wal && (channel.wal_bytes == 0 ? !syncs_empty_wals : clean_)) continue;
      tails_.push_back(
          {plan.dir + "/channels/" + channel.stem + ".wal", channel.wal_bytes, channel.cut_wal, clean_ ? channel.wal_bytes : 0});
    }
  }
}

// Directories after an unclean stop, then broker.meta, which makes the opening count.
Progress Opener::Impl::finish_directory() {
  new_script();
  const auto removed = [](const TopicPlan& plan) { return plan.kind == TopicPlan::Kind::remove; };
  if (!clean_ || std::any_of(plans_.begin(), plans_.end(), removed)) script_->sync_dir(paths_.topics());
  if (!clean_) {
    for (const std::string& dir : {paths_.root(), paths_.outbox(), paths_.audit()}) script_->sync_dir(dir);
  }
  // No id that a stored message carries is ever issued again, also when broker.meta was lost.
  for (const TopicPlan& plan : plans_) {
    if (plan.kind != TopicPlan::Kind::open) continue;
    const auto reserve = [this](const SegmentInfo& segment) {
      if (segment.message_count > 0 && segment.last_id >> 48 == meta_.node_id)
        meta_.next_sequence = std::max(meta_.next_sequence, (segment.last_id & (kSequenceEnd - 1)) + 1);
    };
    for (const SegmentInfo& segment : plan.image.sealed) reserve(segment);
    reserve(plan.image.active.info);
  }
  RQ_SOMETIMES(meta_missing_ && meta_.next_sequence > 1, "opener: broker.meta was lost beside messages");
  // A restored directory has lost the ids that were given out after its backup, and callers may still hold them.
  found_sequence_ = meta_missing_ && plans_.empty() ? options_.first_sequence : meta_.next_sequence;
  meta_.next_sequence = std::max(found_sequence_, options_.first_sequence);
  meta_.next_sequence += jump_from(meta_.next_sequence, options_.first_sequence, host_.random.split("sequence jump"));
  if (meta_.registry_revision != UINT64_MAX) ++meta_.registry_revision;
  meta_.journal_epoch = journal_header_ ? journal_header_->epoch : 0;
  script_->replace_file(paths_.broker_meta(), encode_broker_meta(meta_));
  return run_script();
}

void Opener::Impl::make_image(BrokerImage& image) {
  image.node_id = meta_.node_id;
  image.next_sequence = meta_.next_sequence;
  image.found_sequence = found_sequence_;
  image.tracked_sequence = meta_.tracked_sequence;
  image.registry_revision = meta_.registry_revision;
  image.outbox = std::move(outbox_);
  image.active_writer_level = compatibility_.active_writer_level;
  image.minimum_reader_level = compatibility_.minimum_reader_level;
  image.generation = compatibility_.generation;
  image.journal = journal_header_;
  image.fences = std::move(fences_);
  image.operations = std::move(operations_);
  image.topics.clear();
  for (TopicPlan& plan : plans_) {
    if (plan.kind == TopicPlan::Kind::open) image.topics.push_back(std::move(plan.image));
    if (plan.kind == TopicPlan::Kind::ignore && !plan.damage.empty())
      image.without_manifest.push_back(from_hex(last_part(plan.dir)).value());
  }
}

}  // namespace rq::storage
