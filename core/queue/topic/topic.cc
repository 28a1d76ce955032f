#include "core/queue/topic/topic.h"

#include <algorithm>
#include <utility>

#include "core/base/prefetch.h"
#include "core/base/probe.h"
#include "core/nsq/names.h"
#include "core/storage/recovery/recovery.h"

namespace rq::queue {

Topic::Topic(Shared& shared, const Listeners& listeners, storage::TopicImage image)
    : shared_(shared),
      listeners_(listeners),
      name_(image.name),
      paused_at_(storage::next_position_of(image) - 1),
      manifest(*this, shared.paths, image, true),
      declared(shared, *this, true) {
  declared.lift_stored_ttl();
  inheritance.policy_pending = manifest->policy_pending && shared_.options.follows_owners;
  std::vector<storage::ChannelImage> channels = std::move(image.channels);
  use_disk(image);
  for (storage::ChannelImage& channel : channels) add_lane(std::exchange(channel, {}), false);
  if (image.redriven) redriven.load(*image.redriven);
  cancelled.load(image);
  unique.load(std::move(image.unique.table));
  unique_log.load(image.unique);
  replacements.load(image.unique.replaced);
  declared.without_checkpoint = std::move(image.without_checkpoint);
  declared.holes = std::move(image.holes);
  deferred.unread = {1, log_->written()};
  publisher.note_tail();
  expiry.schedule();
  declared.adopt();
  dispatcher.mark_all();
}

Topic::Topic(Shared& shared, const Listeners& listeners, std::string name)
    : shared_(shared),
      listeners_(listeners),
      name_(std::move(name)),
      manifest(
          *this, shared.paths,
          {.name = name_, .unrouted_from = 1, .policy_pending = shared.options.follows_owners && !nsq::ephemeral_name(name_)},
          !nsq::ephemeral_name(name_)),
      declared(shared, *this, false) {
  if (nsq::ephemeral_name(name_)) {
    log_ = memory.make_log();
    shared_.meta->bump_revision();
  } else {
    inheritance.policy_pending = manifest->policy_pending;
    inheritance.pause_pending = shared_.inherits_pauses();
    start_creation();
    declared.adopt();
    declared.want_channels();
    declared.want_policy();
  }
}

void Topic::start_creation() {
  phase_ = Phase::creating;
  storage::Script& script = work.new_script(Work::creation);
  const std::string segments = shared_.paths.segments(name_);
  script.make_dir(shared_.paths.topic(name_));
  script.make_dir(segments);
  script.make_dir(shared_.paths.channels(name_));
  // Files without a manifest must not come back, since they may be the remains of a deletion. They are kept, since the manifest
  // may have been lost instead.
  script.set_aside_files(segments);
  script.set_aside_files(shared_.paths.channels(name_));
  script.sync_dir(shared_.paths.channels(name_));
  script.sync_dir(shared_.paths.topic(name_));
  script.write_new(shared_.paths.segment(name_, 1), {});
  script.sync_dir(segments);
  manifest.write(script);
  script.sync_dir(shared_.paths.topics());
  script.start();
}

void Topic::on_created() {
  phase_ = Phase::live;
  storage::TopicImage image;
  image.name = name_;
  image.active.info.base = 1;
  use_disk(image);
  limit.adopt();
  const Now now{shared_.host.clock.now(), shared_.host.clock.wall()};
  provisional_keeper.keep_remembered(now.mono, now);
  ++shared_.topics_created;
  shared_.meta->bump_revision();
}

void Topic::use_disk(storage::TopicImage& image) {
  auto log = std::make_unique<storage::TopicLog>(shared_.logs, static_cast<std::uint64_t>(id_), image, this, &Topic::on_page);
  disk_ = log.get();
  log_ = std::move(log);
  disk_->set_visible_when_written(shared_.options.ack_mode == AckMode::nsq_relaxed);
  if (!shared_.durable_mode()) disk_->set_reports_writes();
}

// Pages that every Channel has passed make room for the next, so running through a backlog takes no more memory than standing
// before it, also behind a delayed message. A page that a redelivery reads again stays until it is finished or the cache is full.
void Topic::on_page(void* self) {
  Topic& topic = *static_cast<Topic*>(self);
  const Position passed = topic.passed_through();
  topic.disk_->forget_pages_through(topic.finished_through());
  if (passed > topic.pages_passed_) topic.disk_->forget_pages_through(passed, topic.pages_passed_ + 1);
  topic.pages_passed_ = passed;
  topic.dispatcher.mark_all();
  if (topic.replacements.holds_publishes()) topic.mark();
}

void Topic::prefetch() const {
  if (dirty_.is_linked()) return;  // It was visited in this turn.
  prefetch_object(this);
  if (disk_ != nullptr) disk_->prefetch();
}

void Topic::advance(Now now) {
  work.release_finished();
  if (shared_.fault) return;
  if (shared_.logs.fault) return shared_.set_fault(*shared_.logs.fault);
  replacements.pump(now);
  publisher.answer_replacements();
  dispatcher.finish_fetches(now);
  eviction.pump(now);
  expiry.pump(now);
  operations.pump(now);
  if (phase_ == Phase::gone) return;
  expiry.pump(now);  // an operation may have wanted a pass, or kept one waiting
  redriven.pump(now);
  replacements.pump(now);  // an operation may have brought a Channel
  cancelled.pump(now);
  readers.pump(now);
  collection.pump(now);
  limit.pump(now);
  publisher.pump(now);
  unique_log.pump(now);
  dispatcher.run(now);
}

ChannelLane* Topic::lane(std::string_view channel) {
  const auto found = lanes_.find(channel);
  return found == lanes_.end() ? nullptr : found->second.get();
}

ChannelLane& Topic::add_lane(const storage::ChannelImage& image, bool in_memory) {
  const auto [at, added] = lanes_.emplace(image.name, std::make_unique<ChannelLane>(shared_, *this, image, in_memory));
  RQ_CHECK(added);
  if (at->second->ephemeral()) ++ephemeral_lanes_;
  at->second->declare(declared.channel(image.name));
  publisher.on_new_channel();
  return *at->second;
}

ChannelLane& Topic::replace_lane(const storage::ChannelImage& image) {
  ChannelLane& old = *lane(image.name);
  dispatcher.drop_fetches(old);
  dispatcher.unmark(old);
  const Outcomes outcomes = old.outcomes;
  const std::vector<KeyPause> pauses = old.channel().key_pauses({shared_.host.clock.now(), shared_.host.clock.wall()});
  if (!old.finished_early.empty() || cancelled.any_behind(image.name, image.ack_floor)) recount_delays();
  lanes_.erase(image.name);
  ChannelLane& replacement = add_lane(image, false);
  replacement.outcomes = outcomes;
  replacement.channel().pause_keys(pauses);
  return replacement;
}

void Topic::remove_lane(std::string_view channel) {
  const auto found = lanes_.find(channel);
  RQ_CHECK(found != lanes_.end());
  ChannelLane& lane = *found->second;
  lane.removing = true;
  dispatcher.close_consumers(lane);
  dispatcher.drop_fetches(lane);
  memory.end_opening();
  memory.let_go(lane, log_->written());
  dispatcher.unmark(lane);
  inheritance.channels.erase(found->first);
  readers.on_leaving(lane);
  if (lane.ephemeral()) --ephemeral_lanes_;
  lanes_.erase(found);
  declared.note_removal();
  if (!live() || !nsq::ephemeral_name(name_) || !lanes_.empty()) return;
  RQ_SOMETIMES(true, "ephemeral: a Topic goes with its last Channel");
  if (memory.in_use()) manifest.apply_in_memory({.unrouted_from = log_->next_position(), .routed_through = log_->written()});
  operations.add({.action = Admin::delete_topic, .if_unused = true});  // a SUB that is queued already keeps the Topic
}

bool Topic::delivers(const ChannelLane& lane) const {
  return !paused() && !lane.channel().paused() && !held({}) && !held(lane.channel().name()) &&
         permits.allow(lane.channel().name());
}

void Topic::note_deferred(storage::Range positions, Now now) {
  MessageMeta meta;
  if (log_->find(positions.first, meta) != Lookup::found) return;
  const MessageView::Due due = log_->due(meta);
  deferred.add(positions, due, now);
  due_sample.add(positions.last, due.wall);
  delays.on_published(positions, due.wall, now);
}

void Topic::recount_delays() {
  deferred = {};
  deferred.unread = {1, log_->written()};
  delays.forget_all();
  for (const auto& [name, lane] : lanes_) lane->finished_early = {};
}

void Topic::forget_due(Now now) {
  deferred.forget_due(now);
  for (const auto& [name, lane] : lanes_) lane->finished_early.forget_due(now);
}

void Topic::begin_deletion() {
  phase_ = Phase::deleting;
  memory.end_opening();
  publisher.refuse_queued({Code::exiting, "exiting"});
  for (const auto& [name, lane] : lanes_) {
    lane->removing = true;
    dispatcher.close_consumers(*lane);
    dispatcher.drop_fetches(*lane);
    dispatcher.mark(*lane);
  }
}

void Topic::end_deletion() {
  phase_ = Phase::gone;
  if (history.applied().seconds > 0) shared_.histories_changed = true;
  if (!provisional.empty()) ++shared_.owners_changes;
  for (const auto& [name, lane] : lanes_) dispatcher.unmark(*lane);
  lanes_.clear();
  ephemeral_lanes_ = 0;
  cancelled.close();
  unique_log.close();
  log_.reset();
  disk_ = nullptr;
  memory.forget_log();
  publisher.note_tail();
}

void Topic::fail_all(const Outcome& outcome) {
  publisher.fail_all(outcome);
  operations.fail_all(outcome);
  for (const auto& [name, lane] : lanes_) lane->fail_waiting(outcome);
}

bool Topic::idle_on_disk() const {
  if (work.writing() || removes_prefix() || dispatcher.fetching() || !retention.reads.empty()) return false;
  if (!cancelled.idle() || !unique_log.idle()) return false;
  if (disk_ != nullptr && (disk_->pages_loading() || !shared_.committer.idle(disk_->active_log()))) return false;
  return std::all_of(lanes_.begin(), lanes_.end(), [](const auto& entry) { return entry.second->idle(); });
}

bool Topic::quiet() const { return publisher.queued() == 0 && !publisher.owes_answers() && operations.idle() && idle_on_disk(); }

void Topic::add_final_flush(storage::Script& script) {
  if (phase_ != Phase::live || disk_ == nullptr) return;
  // A checkpoint shortens the next start, but thousands of them would not fit into a Pod's grace period.
  constexpr std::size_t kManyChannels = 256;
  const bool hurried = shared_.lanes.size() > kManyChannels || io::buggify(shared_.host, "stop: as with many Channels");
  for (const auto& [name, lane] : lanes_)
    if (!hurried || !lane->wal_is_enough()) lane->add_checkpoint(script);
  if (manifest.stale() || manifest.has_unsaved_policy()) manifest.write(script);
}

void Topic::digest(Hasher& hasher) const {
  hasher.add(name_);
  hasher.add(static_cast<std::uint64_t>(manifest->paused));
  hasher.add(manifest->unrouted_from.value_or(0));
  if (log_) {
    hasher.add(log_->next_position());
    hasher.add(log_->stored_messages());
  }
  hasher.add(memory.held_for_opening());
  for (const auto& [name, entry] : provisional.entries()) hasher.add(entry.start);
  for (const auto& [name, lane] : lanes_) lane->channel().digest(hasher);
}

void Topic::check_invariants() const {
  if (!log_) return;
  RQ_CHECK(log_->durable_position() <= log_->deliverable() && log_->deliverable() <= log_->written());
  const bool changing = std::ranges::any_of(lanes_, [](const auto& entry) { return entry.second->removing; });
  if (live() && !changing) RQ_CHECK(manifest->unrouted_from.has_value() == (durable_lanes() == 0));  // I1
  RQ_CHECK(memory.opening() ? manifest->unrouted_from.value_or(1) == 1 : memory.held_for_opening() == 0);
  for (const auto& [name, entry] : provisional.entries()) {
    RQ_CHECK(!lanes_.contains(name) && entry.start <= log_->written());
    RQ_CHECK(entry.start < manifest->unrouted_from.value_or(log_->next_position()));
  }
  for (const auto& [name, lane] : lanes_) lane->channel().check_invariants(*log_);
  cancelled.check_invariants();
  unique_log.check_invariants();
}

}  // namespace rq::queue
