#include "core/queue/topic/unique_log.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/id_lookup.h"
#include "core/queue/topic/topic.h"
#include "core/storage/write/tail_sync.h"

namespace rq::queue {
namespace {

constexpr std::size_t kWorthAnAppendBytes = 16 << 10;
constexpr std::int64_t kLazyBarrierNs = 50 * kMillisecond;
constexpr std::size_t kSliceEntries = 16 * storage::kUniqueFrameEntriesMax;
constexpr std::uint64_t kRewriteSlackBytes = 64 << 10;

// The length of the longest run of whole frames that fits.
std::size_t frames_within(std::string_view frames, std::uint64_t bytes_max) {
  std::size_t bytes = 0;
  while (bytes < frames.size()) {
    const std::size_t next =
        bytes + storage::kFrameHeaderBytes + storage::read_frame_header(bytes_of(frames.substr(bytes))).body_bytes;
    if (next > bytes_max) break;
    bytes = next;
  }
  return bytes;
}

}  // namespace

std::string UniqueLog::path() const { return shared_.paths.wal(topic_.name(), storage::kUniqueLogChannel); }

void UniqueLog::load(const storage::UniqueImage& image) {
  through_ = image.through;
  if (image.log_bytes) add_log(*image.log_bytes);
}

void UniqueLog::add_log(std::uint64_t bytes) {
  log_ = shared_.committer.add(path(), bytes, storage::Committer::Role::wal, static_cast<std::uint64_t>(topic_.id()), 0);
}

void UniqueLog::close() {
  if (log_ != kNoLog) shared_.committer.close(std::exchange(log_, kNoLog));
}

// --- appending

void UniqueLog::on_appended(std::string frames, MessageId first_id, Position last) {
  unsynced_.push_back({std::move(frames), first_id, last});
}

void UniqueLog::on_durable() {
  auto publish = unsynced_.begin();
  for (; publish != unsynced_.end() && publish->last <= topic_.disk()->durable_position(); ++publish) {  // I1
    add(publish->frames);
    through_ = publish->first_id;
  }
  unsynced_.erase(unsynced_.begin(), publish);
}

void UniqueLog::add(std::string_view frames) {
  appendix_ += frames;
  added_ += frames.size();
}

std::uint64_t UniqueLog::save_freed(const storage::UniqueEntry& entry) {
  std::string frame;
  storage::put_unique_frames(frame, std::span(&entry, 1), 0);
  add(frame);
  save();
  return freed_through_ = added_;
}

std::uint64_t UniqueLog::durable() const {
  const storage::Committer& committer = shared_.committer;
  return added_ - appendix_.size() - (log_ == kNoLog ? 0 : committer.appended(log_) - committer.durable(log_));
}

bool UniqueLog::save() {
  if (std::exchange(wanted_, added_) != added_) topic_.mark();
  return durable() == added_;
}

void UniqueLog::pump(Now now) {
  if (added_ == 0 && !rewrite_ && !finished_) return;
  finished_.reset();
  if (!topic_.live()) {  // The deletion removes both files.
    if (!script_) rewrite_.reset();
    return;
  }
  // A stop saves the next start that work, and an older release may seal the segment meanwhile.
  if (shared_.state == EngineState::stopping && shared_.reserve.room_for(appendix_.size() + kWorthAnAppendBytes))
    wanted_ = added_;
  if (rewrite_ && !script_) advance_rewrite();
  const bool is_due = appendix_.size() >= kWorthAnAppendBytes || wanted_ > added_ - appendix_.size() ||
                      (!appendix_.empty() && io::buggify(shared_.host, "unique: an early append to the log"));
  if (is_due) append(now);
  if (log_ != kNoLog && wanted_ > durable()) shared_.committer.want_barrier(log_);
}

void UniqueLog::append(Now now) {
  if (log_ == kNoLog) {
    if (script_) return;
    storage::Script& script = new_script();
    script.write_new(path(), {});
    script.sync_dir(storage::parent_of(path()));
    return script.start();
  }
  if (rewrite_ && (rewrite_->step == Rewrite::Step::closing || rewrite_->step == Rewrite::Step::renaming)) return;
  // A start forgives an unwritten end only within kTailBytes.
  const std::uint64_t unsynced = shared_.committer.appended(log_) - shared_.committer.durable(log_);
  const std::string_view frames = std::string_view(appendix_).substr(0, frames_within(appendix_, storage::kTailBytes - unsynced));
  if (frames.empty()) return;
  if (rewrite_) rewrite_->pending += frames;
  shared_.committer.append(log_, Slice::copy_of(bytes_of(frames)));
  shared_.committer.want_barrier(log_, now.mono + kLazyBarrierNs);
  appendix_ = appendix_.substr(frames.size());
}

// --- rewriting

void UniqueLog::review() {
  const std::uint64_t needed = storage::unique_frames_bytes(topic_.unique.table().size());
  if (log_ == kNoLog || rewrite_ || shared_.frozen || !shared_.reserve.room_for(needed)) return;
  const bool wastes = shared_.committer.appended(log_) > 2 * needed + kRewriteSlackBytes;
  if (!wastes && !io::buggify(shared_.host, "unique: an early rewrite of the log")) return;
  rewrite_ = {.entries_left = topic_.unique.table().size(), .seen_through = topic_.log()->written()};
  storage::put_unique_frames(rewrite_->pending, topic_.replacements.unfinished(), through_);
  topic_.mark();
}

void UniqueLog::advance_rewrite() {
  using Step = Rewrite::Step;
  Rewrite& rewrite = *rewrite_;
  const std::string draft = storage::temporary_of(path());
  if (shared_.frozen || !shared_.reserve.room_for(rewrite.pending.size() + storage::unique_frames_bytes(rewrite.entries_left))) {
    rewrite.step = Step::giving_up;
    storage::Script& script = new_script();
    script.unlink(draft);
    return script.start();
  }
  if (rewrite.entries_left > 0) return copy_slice();
  if (awaits_fsync(shared_, topic_, rewrite.seen_through)) return;  // I3
  rewrite.step = Step::closing;
  if (!shared_.committer.idle(log_)) return shared_.committer.want_barrier(log_);
  rewrite.step = Step::renaming;
  storage::Script& script = new_script();
  write_pending(script);
  add_retirement(script);
  script.rename(draft, path());
  script.sync_dir(storage::parent_of(draft));
  script.start();
}

// It walks down, so it misses no entry that the sweep moves.
void UniqueLog::copy_slice() {
  const storage::UniqueTable& table = topic_.unique.table();
  Rewrite& rewrite = *rewrite_;
  const std::size_t most = io::buggify(shared_.host, "unique: a small slice of the rewrite") ? 2 : kSliceEntries;
  std::vector<storage::UniqueEntry> slice;
  for (rewrite.entries_left = std::min(rewrite.entries_left, table.size()); rewrite.entries_left > 0 && slice.size() < most;)
    slice.push_back(table[--rewrite.entries_left]);
  rewrite.seen_through = topic_.log()->written();
  storage::put_unique_frames(rewrite.pending, slice, 0);
  storage::Script& script = new_script();
  write_pending(script);
  script.start();
}

void UniqueLog::write_pending(storage::Script& script) {
  Rewrite& rewrite = *rewrite_;
  if (rewrite.pending.empty()) return;
  const std::uint64_t at = std::exchange(rewrite.bytes, rewrite.bytes + rewrite.pending.size());
  const std::string draft = storage::temporary_of(path());
  at == 0 ? script.write_new(draft, std::exchange(rewrite.pending, {}))
          : script.write_at(draft, at, std::exchange(rewrite.pending, {}));
}

storage::Script& UniqueLog::new_script() {
  RQ_CHECK(!script_);
  script_ = std::make_unique<storage::Script>(shared_.host, this, &UniqueLog::on_script, &shared_.retries);
  return *script_;
}

void UniqueLog::on_script(void* self, storage::Script& script) {
  UniqueLog& log = *static_cast<UniqueLog*>(self);
  log.finished_ = std::move(log.script_);
  log.topic_.mark();
  if (script.failed()) return log.shared_.set_fault(script.fault());
  if (!log.rewrite_) return log.add_log(0);
  if (log.rewrite_->step == Rewrite::Step::copying) return;
  if (log.rewrite_->step == Rewrite::Step::renaming) {
    RQ_SOMETIMES(true, "unique: the log is rewritten");
    log.close();
    log.add_log(log.rewrite_->bytes);
  }
  log.rewrite_.reset();
}

bool UniqueLog::idle() const {
  if (script_ || (log_ != kNoLog && !shared_.committer.idle(log_))) return false;
  return !topic_.live() || (!rewrite_ && wanted_ <= durable());
}

void UniqueLog::add_retirement(storage::Script& script) const {
  if (log_ != kNoLog) script.retire(shared_.committer, log_);
}

void UniqueLog::check_invariants() const {
  RQ_CHECK(freed_through_ <= wanted_ && wanted_ <= added_ && appendix_.size() <= added_);
  RQ_CHECK(!rewrite_ || log_ != kNoLog);
  RQ_CHECK(unsynced_.empty() || unsynced_.front().last > topic_.disk()->durable_position());  // I1
}

}  // namespace rq::queue
