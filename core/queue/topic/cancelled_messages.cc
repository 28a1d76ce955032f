#include "core/queue/topic/cancelled_messages.h"

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/topic.h"
#include "core/storage/format/cancel_records.h"

namespace rq::queue {

using storage::CancelledRun;
using storage::CancelledSet;

void CancelledMessages::load(storage::TopicImage& image) {
  sets_ = std::move(image.cancellations);
  unapplied_ = !sets_.empty();
  if (image.cancel_log_bytes) add_log(*image.cancel_log_bytes);
  charge();
}

void CancelledMessages::close() {
  if (log_ != kNoLog) shared_.committer.close(std::exchange(log_, kNoLog));
  sets_.clear();
  charge();
}

void CancelledMessages::add_log(std::uint64_t bytes) {
  log_ = shared_.committer.add(shared_.paths.wal(topic_.name(), storage::kCancelLogChannel), bytes, storage::Committer::Role::wal,
                               static_cast<std::uint64_t>(topic_.id()), 0);
}

void CancelledMessages::for_each_set(auto f) {
  for (auto& [channel, sets] : sets_) {
    f(sets.cancelled);
    f(sets.too_late);
  }
}

void CancelledMessages::charge() {
  constexpr std::uint64_t kChannelBytes = 320;
  std::uint64_t bytes = sets_.size() * kChannelBytes;
  runs_ = 0;
  for_each_set([&](const CancelledSet& set) {
    bytes += set.memory_bytes();
    runs_ += set.run_count();
  });
  shared_.metrics.cancellation_bytes += bytes - std::exchange(charged_bytes_, bytes);
}

// --- questions

const CancelledSet& CancelledMessages::only_for(std::string_view channel) const {
  static const CancelledSet kNone;
  const auto found = sets_.find(channel);
  return found == sets_.end() ? kNone : found->second.cancelled;
}

bool CancelledMessages::contains(std::string_view channel, Position position) const {
  return only_for({}).contains(position) || (!channel.empty() && only_for(channel).contains(position));
}

bool CancelledMessages::in_time(std::string_view channel, Position position) const {
  const auto own = sets_.find(channel);
  return contains(channel, position) && (own == sets_.end() || !own->second.too_late.contains(position));
}

bool CancelledMessages::any_behind(std::string_view channel, Position after) const {
  return only_for({}).run_from(after + 1) || only_for(channel).run_from(after + 1);
}

// It knows of collected messages until the next review.
void CancelledMessages::add_positions(std::string_view channel, Position after, storage::PositionSet& out) const {
  const Position from = std::max(after + 1, topic_.disk()->earliest_position());
  for (const std::string_view name : {std::string_view(), channel})
    only_for(name).for_each_run(from, [&out](const CancelledRun& run) { out.insert(run.positions); });
}

bool CancelledMessages::finish_in(storage::ChannelImage& image) const {
  if (topic_.disk() == nullptr || !any_behind(image.name, image.ack_floor)) return false;
  RQ_SOMETIMES(true, "cancel: a new Channel leaves a message out");
  add_positions(image.name, image.ack_floor, image.acknowledged);
  image.ack_floor = image.acknowledged.next_clear(image.ack_floor + 1) - 1;
  image.acknowledged.erase_through(image.ack_floor);
  return true;
}

void CancelledMessages::finish_in(ChannelLane& lane, Now now) const {
  const Channel& channel = lane.channel();
  for (const std::string_view name : {std::string_view(), std::string_view(channel.name())})
    only_for(name).for_each_run(channel.ack_floor() + 1,
                                [&](const CancelledRun& run) { lane.finish_run(run.positions, run.first_id, now); });
}

// --- recording

Outcome CancelledMessages::refusal(std::uint64_t messages) const {
  const std::uint64_t node_bytes_max = std::max(shared_.options.node_gap_bytes / 2, kNodeBytesMin);
  if (shared_.metrics.cancellation_bytes + messages * CancelledSet::kRunBytes > node_bytes_max)
    return {Code::busy,
            "the Broker remembers too many cancellations; try again when their messages are no longer stored, or raise "
            "limits.node_gap_bytes"};
  const std::uint64_t file_bytes = log_ == kNoLog ? 0 : shared_.committer.appended(log_) + appendix_.size();
  if (runs_ + messages > kRunsMax ||
      file_bytes + messages * (storage::kCancelFrameFixedBytesMax + storage::kCancelRunBytes) > storage::kCancelLogBytesMax)
    return {Code::busy, "the Topic remembers too many cancellations; try again when their messages are no longer stored"};
  // A checkpoint frees what FINs take of the reserve, but nothing frees these records soon.
  const storage::SpaceReserve& reserve = shared_.reserve;
  if (topic_.disk() != nullptr && reserve.free() < storage::SpaceReserve::kForOpening && reserve.held() < reserve.missing())
    return {Code::busy, "the volume is full, and the rest of its reserve is for consumers", Limit::disk_pressure};
  return {};
}

bool CancelledMessages::open() {
  if (topic_.disk() != nullptr && log_ == kNoLog && rewrite_ == Rewrite::none) {
    rewrite_ = Rewrite::creation;
    topic_.mark();
  }
  return rewrite_ == Rewrite::none;
}

void CancelledMessages::record(std::string_view channel, bool too_late, std::span<const MessageMeta> messages) {
  if (messages.empty()) return;
  RQ_CHECK(rewrite_ != Rewrite::running && (log_ != kNoLog) == (topic_.disk() != nullptr));
  storage::CancelFrame frame{std::string(channel), too_late};
  storage::ChannelCancellations& sets = sets_[frame.channel];
  CancelledSet& set = too_late ? sets.too_late : sets.cancelled;
  for (const MessageMeta& message : messages) {
    set.insert(message.position, message.id);
    CancelledRun* run = frame.runs.empty() ? nullptr : &frame.runs.back();
    if (run != nullptr && run->positions.last + 1 == message.position && run->id_at(message.position) == message.id) {
      ++run->positions.last;
    } else {
      frame.runs.push_back({{message.position, message.position}, message.id});
    }
  }
  if (!too_late) charge();  // A request records those that came too late first, and there may be some for every Channel.
  if (log_ == kNoLog) return;
  const std::size_t before = appendix_.size();
  storage::put_cancel_frames(appendix_, frame);
  recorded_bytes_ += appendix_.size() - before;
  topic_.mark();
}

std::uint64_t CancelledMessages::durable() const {
  const storage::Committer& committer = shared_.committer;
  return recorded_bytes_ - appendix_.size() - (log_ == kNoLog ? 0 : committer.appended(log_) - committer.durable(log_));
}

// --- forgetting

void CancelledMessages::forget_holes(storage::Range segment, const storage::PositionSet& live) {
  for_each_set([&](CancelledSet& set) {
    for (std::optional<CancelledRun> run = set.run_from(segment.first); run && run->positions.first <= segment.last;) {
      const Position first = live.next_clear(run->positions.first);
      const Position last = std::min(live.next_set(first).value_or(segment.last + 1) - 1, segment.last);
      set.erase({first, last});
      run = set.run_from(std::max(first, last + 1));
    }
  });
  charge();
}

std::uint64_t CancelledMessages::needed_bytes() const {
  const std::uint64_t frames = 2 * sets_.size() + runs_ / storage::kCancelFrameRunsMax;
  return frames * storage::kCancelFrameFixedBytesMax + runs_ * storage::kCancelRunBytes;
}

void CancelledMessages::review() {
  constexpr std::uint64_t kSlackBytes = 64 << 10;
  if (!topic_.live() || (sets_.empty() && log_ == kNoLog)) return;
  for_each_set([this](CancelledSet& set) {
    if (topic_.disk() != nullptr) return set.erase({1, topic_.disk()->earliest_position() - 1});
    // A log in memory lets go of messages in any order.
    for (std::optional<CancelledRun> run = set.run_from(1); run;) {
      const Position stored = topic_.log()->next_present(run->positions.first);
      set.erase({run->positions.first, stored - 1});
      run = set.run_from(stored + 1);
    }
  });
  std::erase_if(sets_, [](const auto& entry) { return entry.second.cancelled.empty() && entry.second.too_late.empty(); });
  charge();
  if (log_ == kNoLog || rewrite_ != Rewrite::none || !shared_.reserve.room_for(needed_bytes())) return;
  const bool wastes = shared_.committer.appended(log_) > 2 * needed_bytes() + kSlackBytes;
  if (!sets_.empty() && !wastes && !io::buggify(shared_.host, "cancel: an early rewrite of the log")) return;
  rewrite_ = Rewrite::shrinking;
  topic_.mark();
}

// --- the file

void CancelledMessages::pump(Now now) {
  if (std::exchange(unapplied_, false))
    for (const auto& [name, lane] : topic_.lanes()) finish_in(*lane, now);
  if (!appendix_.empty()) {
    shared_.committer.append(log_, Slice::copy_of(bytes_of(std::exchange(appendix_, {}))));
    shared_.committer.want_barrier(log_);
  }
  if (rewrite_ == Rewrite::none || rewrite_ == Rewrite::running) return;
  if (shared_.frozen) {
    rewrite_ = Rewrite::none;
  } else if (idle() && topic_.work.may_start(Work::cancellations) && (log_ == kNoLog || topic_.replacements.all_recorded())) {
    begin_rewrite();
  }
}

void CancelledMessages::begin_rewrite() {
  const std::string path = shared_.paths.wal(topic_.name(), storage::kCancelLogChannel);
  const bool removes = std::exchange(rewrite_, Rewrite::running) == Rewrite::shrinking && sets_.empty();
  RQ_SOMETIMES(removes, "cancel: the log goes with its last message");
  RQ_SOMETIMES(!sets_.empty(), "cancel: the log is rewritten");
  storage::Script& script = topic_.work.new_script(Work::cancellations);
  add_retirement(script);
  if (removes) {
    rewritten_bytes_.reset();
    script.unlink(path);
    script.sync_dir(storage::parent_of(path));
  } else {
    std::string content = storage::encode_cancellations(sets_);
    rewritten_bytes_ = content.size();
    script.replace_file(path, std::move(content));
  }
  script.start();
}

void CancelledMessages::on_written() {
  if (log_ != kNoLog) shared_.committer.close(std::exchange(log_, kNoLog));
  if (rewritten_bytes_) add_log(*rewritten_bytes_);
  rewrite_ = Rewrite::none;
}

bool CancelledMessages::idle() const { return appendix_.empty() && (log_ == kNoLog || shared_.committer.idle(log_)); }

void CancelledMessages::add_retirement(storage::Script& script) const {
  if (log_ != kNoLog) script.retire(shared_.committer, log_);
}

void CancelledMessages::check_invariants() const {
  for (const auto& [channel, sets] : sets_) {
    sets.cancelled.check_invariants();
    sets.too_late.check_invariants();
  }
  RQ_CHECK(sets_.empty() || (log_ != kNoLog) == (topic_.disk() != nullptr));
  RQ_CHECK(appendix_.empty() || rewrite_ != Rewrite::running);
}

}  // namespace rq::queue
