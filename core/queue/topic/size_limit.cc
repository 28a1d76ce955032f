#include "core/queue/topic/size_limit.h"

#include <algorithm>

#include "core/queue/topic/prefix_removal.h"
#include "core/queue/topic/topic.h"
#include "core/queue/topic/withheld.h"

namespace rq::queue {

void SizeLimit::adopt() {
  const declared::Entry* entry = topic_.declared.entry();
  std::uint64_t limit = 0;
  if (topic_.disk() != nullptr)
    limit = entry != nullptr ? entry->max_backlog_bytes : topic_.listeners().letters->limit_of_source(topic_);
  drops_ = limit > 0 && entry != nullptr && entry->overflow == declared::Overflow::drop_oldest;
  if (std::exchange(limit_, limit) != limit || !drops_) overflow_at_ = 0;
  if (limit == 0) meter_.reset();
  if (limit > 0 && !meter_) meter_ = std::make_unique<BacklogMeter>(shared_, topic_);
}

bool SizeLimit::counting() { return meter_ && !meter_->count() && meter_->waits() <= kWaitsMax; }

std::uint64_t SizeLimit::used_bytes() const {
  const std::uint64_t segments = topic_.disk()->segment_bytes_from(topic_.retention.backlog_from());
  return meter_ ? std::min(meter_->at_most(), segments) : segments;
}

std::uint64_t SizeLimit::bytes_for_returns() const { return drops_ ? limit_ / 4 * 3 : UINT64_MAX; }

// Small segments let the files follow the backlog closely.
bool SizeLimit::needs_rotation(std::uint64_t encoded) const {
  const storage::SegmentInfo& active = topic_.disk()->active();
  return limit_ > 0 && active.message_count > 0 && active.bytes + encoded > limit_ / kSegmentsPerLimit;
}

SizeLimit::Verdict SizeLimit::judge(const Publish& request) {
  const Verdict verdict = meter_ ? verdict_on(request) : Verdict::accept;
  holds_publishes_ = verdict == Verdict::wait;
  if (verdict == Verdict::refuse) ++refused_publishes_;
  return verdict;
}

bool SizeLimit::refuses_ahead() {
  const bool refuses = meter_ && verdict_on({}) == Verdict::refuse;
  if (refuses) ++refused_publishes_;
  return refuses;
}

SizeLimit::Verdict SizeLimit::verdict_on(const Publish& request) {
  if (!drops_) {
    if (request.returns) return Verdict::accept;  // The Topic may be full of messages that wait for room among the dead letters.
    if (meter_->at_most() < limit_) return Verdict::accept;
    if (counting()) return Verdict::wait;
    if (meter_->at_least() >= limit_ && topic_.provisional_keeper.give_way()) return Verdict::wait;
    return meter_->at_least() >= limit_ ? Verdict::refuse : Verdict::accept;
  }
  // Publishes would move the position that the drop searches for.
  if (!request.returns) return cutting_ && meter_->waits() <= kWaitsMax ? Verdict::wait : Verdict::accept;
  if (counting()) return Verdict::wait;
  const bool alone = meter_->at_most() == 0 && request.bodies.size() == 1;
  return alone || meter_->at_most() + request.bytes <= bytes_for_returns() ? Verdict::accept : Verdict::refuse;
}

void SizeLimit::on_appended(const Publish& request, storage::Range positions) {
  if (!meter_) return;
  meter_->on_appended(positions, request.bytes);
  uncounted_bytes_ += request.bytes;
  overflow_at_ = drops_ && !request.returns && meter_->at_most() > limit_ ? positions.first : 0;
}

void SizeLimit::pump(Now now) {
  cutting_ = false;
  if (topic_.live() && fit_provisional(now) && start_search_ && topic_.operations.idle()) start_search_.reset();
  if (!meter_ || !topic_.live() || !shared_.serving()) return;
  // Scattered FINs can outrun the count, which would then take a slice of every turn.
  if (meter_->waits() > 8 * kWaitsMax && meter_->at_most() < limit_) meter_->rest();
  if (uncounted_bytes_ >= kCountEveryBytes || meter_->waits() > 0) {
    uncounted_bytes_ = 0;
    meter_->count();
  }
  if (overflow_at_ == 0 || !topic_.work.may_start(Work::drop)) return;
  const std::optional<Position> through = choose_drop();
  cutting_ = !through || (*through > 0 && topic_.provisional_keeper.give_way());
  if (cutting_) return;
  if (*through <= topic_.log()->deliverable()) overflow_at_ = 0;  // Otherwise the rest follows after its fsync.
  drop(std::min(*through, topic_.log()->deliverable()), now);
}

std::optional<Position> SizeLimit::choose_drop() {
  if (!meter_->count()) return std::nullopt;
  if (meter_->at_least() <= limit_) return 0;
  const std::optional<Position> cut = meter_->cut_for(limit_ / 8 * 7);
  return cut ? std::optional(std::min(*cut, overflow_at_ - 1)) : std::nullopt;
}

void SizeLimit::drop(Position through, Now now) {
  const Retention& retention = topic_.retention;
  if (retention.backlog_from() > through) return;
  for (storage::Range run = retention.next_backlog_run(1); run.first <= through; run = retention.next_backlog_run(run.last + 1)) {
    run.last = std::min(run.last, through);
    dropped_messages_ += run.last - run.first + 1 - topic_.log()->absent_count(run.first, run.last);
  }
  dropped_through_ = std::max(dropped_through_, through);
  dropped_at_ = now.wall;
  PrefixRemoval(topic_, through).release(now);
  topic_.collection.hurry_through(std::min(through, topic_.history.first(now) - 1));
  log_drops(now);
  if (topic_.manifest->unrouted_from.value_or(through + 1) > through) return;
  storage::Script& script = topic_.work.new_script(Work::drop);
  topic_.manifest.apply_and_write(script, {.removed_through = through});
  script.start();
}

std::optional<Position> SizeLimit::fit_start(Position wanted, Now now) {
  return fit_provisional(now) ? search_start(wanted) : std::nullopt;
}

bool SizeLimit::fit_provisional(Now now) {
  const std::optional<Position> wanted = topic_.provisional.lowest_unfitted_start();
  if (!wanted) return true;
  const std::optional<Position> start = search_start(*wanted);
  if (!start) return false;
  topic_.provisional.fit(*start);
  note_shortened(*wanted, *start, now);
  return true;
}

std::optional<Position> SizeLimit::search_start(Position wanted) {
  if (!drops_ || topic_.manifest->unrouted_from) return wanted;
  if (!start_search_ || start_search_->wanted != wanted) {
    if (used_bytes() + topic_.disk()->segment_bytes_from(wanted + 1) <= limit_) return wanted;
    const std::optional<std::uint64_t> bytes = meter_->with_all_behind(wanted);
    if (!bytes) return std::nullopt;
    if (*bytes <= std::max(limit_, meter_->at_least())) return wanted;
    start_search_ = {wanted, wanted, topic_.log()->written()};
  }
  if (!meter_->find_start(limit_ / 8 * 7, start_search_->too_early, start_search_->late_enough)) return std::nullopt;
  return std::exchange(start_search_, std::nullopt).value().late_enough;
}

void SizeLimit::note_shortened(Position wanted, Position start, Now now) {
  if (start <= wanted) return;
  const std::uint64_t stored = topic_.log()->stored_after(wanted) - topic_.log()->stored_after(start);
  dropped_messages_ += stored - std::min(stored, Withheld(topic_, {}).count_between(wanted, start));
  shortened_through_ = start;
  dropped_at_ = now.wall;
  log_drops(now);
}

void SizeLimit::log_drops(Now now) {
  if (dropped_messages_ == logged_messages_ || now.mono < log_at_) return;
  log_at_ = now.mono + kLogEveryNs;
  shared_.host.log.log(io::Level::warn, "topic_overflow",
                       "topic=" + topic_.name() + " dropped=" + std::to_string(dropped_messages_ - logged_messages_) +
                           " through_position=" + std::to_string(std::max(dropped_through_, shortened_through_)));
  logged_messages_ = dropped_messages_;
}

}  // namespace rq::queue
