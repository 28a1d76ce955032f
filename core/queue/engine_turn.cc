// The Engine's part of a turn: deadlines, watermarks, Topics with work, submission.
#include <algorithm>
#include <utility>

#include "core/base/json_writer.h"
#include "core/base/probe.h"
#include "core/queue/engine_impl.h"
#include "core/queue/jobs/space_release.h"

namespace rq::queue {
namespace {

// A wall-clock step beyond this is looked at at once; a slower drift is met by the next look.
constexpr std::int64_t kWallStepNs = 1 * kMillisecond;
constexpr std::int64_t kWallLookNs = 100 * kMillisecond;
constexpr int kRoundsMax = 64;
constexpr std::int64_t kDiscardEveryNs = 250 * kMillisecond;
constexpr std::size_t kDiscardTopicsMax = 128;  // per pass

// Adds the positions that a fault in an active segment concerns.
storage::Fault with_positions(storage::Fault fault, const TopicTable& topics) {
  for (const auto& [name, topic] : topics) {
    storage::TopicLog* log = topic->disk();
    if (log == nullptr || log->segment_path(log->next_position()) != fault.file) continue;
    fault.what += " (positions from " + std::to_string(log->durable_position() + 1) + " on are not durable)";
  }
  return fault;
}

}  // namespace

void Engine::expire(Now now) {
  Impl& impl = *impl_;
  // Connections can leave few descriptors. Whoever lacks one then gets it from a cache, which would keep it for ever.
  if (impl.shared.committer.lacks_handles()) impl.shared.reads.evict();
  if ((!impl.shared.retries.empty() || impl.shared.reads.starved()) && now.mono >= impl.retry_at) {
    impl.shared.committer.yield_handle();
    impl.shared.retries.run();
    if (impl.shared.reads.starved()) impl.shared.reads.retry();
    impl.retry_at = now.mono + storage::ScriptRetries::kAfterNs;
  }
  if (!impl.shared.serving()) return;
  const std::int64_t offset = now.wall.ns - now.mono.ns;
  const std::int64_t moved = offset - impl.wall_offset;
  if (moved > kWallStepNs || moved < -kWallStepNs) {
    RQ_SOMETIMES(impl.wall_offset != 0, "engine: the wall clock jumped");
    for (const auto& [name, topic] : impl.topics) topic->dispatcher.mark_all();
    impl.wall_offset = offset;
  }
  impl.last_wall_look = now.mono;
  while (!impl.shared.deadlines.empty() && impl.shared.deadlines.begin()->first <= now.mono.ns) {
    ChannelLane& lane = *impl.shared.lanes.at(impl.shared.deadlines.begin()->second);
    lane.unschedule();
    lane.topic().dispatcher.expire(lane, now);
  }
  if (now.mono >= impl.discard_at) impl.discard(now);
  if (now.mono >= impl.collection.next_at()) impl.collect(now);
  while (!impl.shared.syncs.empty() && impl.shared.syncs.first().key <= now.mono.ns)
    impl.topics.at(impl.shared.syncs.first().topic).publisher.on_sync_deadline(now);
}

void Engine::advance(Now now) {
  Impl& impl = *impl_;
  if (impl.shared.state == EngineState::opening) {
    if (!impl.opener->done()) return;
    if (impl.opener->result() && !impl.shared.reserve.loaded()) return impl.shared.reserve.load();
    if (impl.shared.meta == nullptr) impl.recovered();
  }
  if (impl.shared.state == EngineState::closed || impl.shared.state == EngineState::stopped ||
      impl.shared.state == EngineState::faulted) {
    impl.summaries.advance(now);
    impl.statistics.advance(now);
    return;
  }
  impl.take_advances(now);
  impl.transfers.finish_in_other_channels(now);
  if (impl.shared.meta->moved()) impl.shared.waiting_for_ids.drain([](Topic& topic) { topic.mark(); });
  impl.administration.advance(now);
  impl.run_topics(now);
  impl.sweep.advance(now);
  impl.dead_letters.advance(now);
  impl.run_topics(now);
  if (impl.shared.state == EngineState::opening) impl.settle_opening(now);
  impl.permit_reviews.advance(now);
  impl.serve_waiting(now);
  impl.histories.advance(now);
  impl.schedules.advance(now);
  impl.following.advance(now);
  impl.owners_file.advance(now);
  impl.peeks.advance(now);
  impl.transfers.advance(now);
  impl.cancels.advance(now);
  impl.finds.advance(now);
  impl.letter_log.advance(now);
  impl.origins.advance(now);
  impl.errors.advance(now);
  impl.scrub.advance(now);
  impl.compaction.advance(now);
  impl.summaries.advance(now);
  impl.statistics.advance(now);
  impl.management.advance(now);
  if (impl.shared.state == EngineState::stopping) impl.advance_stop();
  if (!impl.shared.fault && impl.shared.committer.fault())
    impl.shared.set_fault(with_positions(*impl.shared.committer.fault(), impl.topics));
  if (!impl.shared.fault && impl.shared.meta->fault()) impl.shared.set_fault(*impl.shared.meta->fault());
  if (!impl.shared.fault && impl.shared.logs.fault) impl.shared.set_fault(*impl.shared.logs.fault);
  if (impl.shared.fault) impl.fault_now();
}

void Engine::evict_oldest(Now now, std::int64_t pressure_ns) {
  Impl& impl = *impl_;
  if (!impl.shared.serving() || impl.shared.frozen) return;
  if (now.mono >= impl.collection.next_at()) impl.collect(now);  // what nobody needs goes first
  if (queue::release_space(impl.shared, impl.topics, impl.compaction, 1, now) > 0 || impl.compaction.may_gain_space()) return;
  if (shorten_unverified_channels(impl.topics)) return;
  if (window_delays_release(impl.shared, impl.topics, impl.compaction, pressure_ns, now)) return;
  Topic* oldest = nullptr;
  std::int64_t timestamp_ns = std::numeric_limits<std::int64_t>::max();
  for (const auto& [name, topic] : impl.topics) {
    if (topic->disk() == nullptr || topic->disk()->oldest_timestamp_after(0) >= timestamp_ns) continue;
    timestamp_ns = topic->disk()->oldest_timestamp_after(0);
    oldest = topic.get();
  }
  if (oldest != nullptr) oldest->eviction.start();
}

void Engine::hold_reserve(Now now, std::uint64_t free_bytes, bool room) {
  Shared& shared = impl_->shared;
  if (!shared.serving()) return;
  shared.reserve.hold(now, free_bytes, room);
  shared.gap_budget.volume_room = shared.reserve.for_one_file();
}

void Engine::set_frozen(bool frozen) {
  const bool on = frozen || impl_->shared.state == EngineState::stopping || impl_->shared.state == EngineState::stopped;
  impl_->shared.committer.sync_own_files(on);
  impl_->shared.frozen = on;
  impl_->compaction.set_allowed(!on);
}

bool Engine::ready_for_a_copy() const {
  return impl_->shared.committer.journal_empty() && impl_->compaction.idle() && impl_->dead_letters.idle() &&
         impl_->letter_log.idle() && impl_->origins.idle() && impl_->errors.idle() &&
         std::ranges::none_of(impl_->topics, [](const auto& entry) { return entry.second->unique_log.rewriting(); });
}

void Engine::set_volume_room(VolumeRoom room) { impl_->shared.copies.on_reading(room); }

std::uint64_t Engine::reserve_held() const { return impl_->shared.reserve.held(); }
std::uint64_t Engine::reserve_missing() const { return impl_->shared.reserve.missing(); }
std::uint64_t Engine::reserve_awaited() const { return impl_->shared.reserve.awaited(); }
bool Engine::write_overdue() const { return impl_->shared.reserve.write_overdue(); }

std::uint64_t Engine::redriven_tail_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [name, topic] : impl_->topics) bytes += topic->redriven.tail_bytes();
  return bytes;
}

void Engine::Impl::collect(Now now) {
  const auto idle_seconds = static_cast<std::int64_t>(std::min<std::uint64_t>(options.publish_worker_idle_seconds, 1u << 30));
  while (retire_worker(Instant{now.mono.ns - idle_seconds * kSecond})) continue;
  collection.run(now);
}

// The Topics whose messages expire first.
void Engine::Impl::discard(Now now) {
  std::size_t begun = 0;
  for (auto at = shared.expiries.begin(); at != shared.expiries.end() && at->key <= now.wall.ns; ++at) {
    Topic& topic = topics.at(at->topic);
    if (topic.expiry.running()) continue;
    topic.expiry.retry();
    topic.expiry.want();
    if (++begun == kDiscardTopicsMax) break;
  }
  if (begun > 0) discard_at = now.mono + kDiscardEveryNs;
}

// What expired while nobody looked goes before anybody can see it.
void Engine::Impl::settle_opening(Now now) {
  if (!dead_letters.replayed() || !histories.loaded() || !letter_log.loaded() || shared.fault) return;
  if (!following.loaded() || !owners_file.loaded() || !schedules.loaded()) return;
  std::erase_if(unsettled, [&](TopicId id) {
    Topic* topic = topics.find(id);
    if (topic == nullptr) return true;
    if (topic->expiry.running() || !topic->redriven.settled()) return false;
    if (topic->expiry.due(now)) {
      topic->expiry.want();
      return false;
    }
    return true;
  });
  if (!unsettled.empty() || !leases.restore(now)) return;
  const auto delay = static_cast<std::int64_t>(std::min<std::uint64_t>(options.maintenance_startup_delay_seconds, 1ull << 33));
  collection.schedule(now.mono + delay * kSecond);
  scrub.schedule(collection.next_at());
  other_owners.open(now);
  owners_file.restore(now);
  for (const auto& [name, topic] : topics) topic->unique.forget_all_free(now);  // Only now are all its Channels known.
  shared.state = EngineState::open;
  shared.reserve.set_patient(true);
}

void Engine::Impl::recovered() {
  storage::Result<storage::BrokerImage>& result = opener->result();
  lock = opener->lock_file();
  if (!result) {
    result.error().what += ". " + opener->next_step();
    shared.set_fault(result.error());
    shared.state = EngineState::faulted;
    return;
  }
  storage::BrokerImage image = std::move(*result);
  options.feature_level = shared.channel_settings.feature_level = image.active_writer_level;
  shared.logs.has_keys = options.feature_level >= storage::kKeyLevel;
  if (image.journal) shared.committer.use_journal(shared.retries, shared.paths, *image.journal);
  const storage::BrokerMeta meta{image.node_id, image.next_sequence, image.registry_revision,
                                 image.journal ? image.journal->epoch : 0, image.tracked_sequence};
  shared.meta =
      std::make_unique<storage::MetaStore>(host, shared.retries, shared.paths.broker_meta(), meta, image.found_sequence);
  shared.channel_settings.recovered_run_until = host.clock.now() + options.message_timeout_ms * kMillisecond;
  shared.channel_settings.stopped_cleanly = opener->was_clean();
  for (storage::TopicImage& topic : image.topics) unsettled.push_back(topics.add_recovered(std::move(topic)).id());
  image.topics.clear();
  for (const auto& [name, topic] : topics) topic->limit.adopt();  // A dead-letter Topic may have come before its source.
  sweep.restart();
  histories.load();
  schedules.load();
  following.load();
  if (options.follows_owners || options.may_follow_pollers) owners_file.load();
  origins.load();
  errors.load();
  letter_log.load(image.without_manifest);
  leases.load(opener->was_clean());
  shared.metadata.shrink();  // seals tails until the rest fits
  shared.access.set_ready(!options.console_management);
  management.open(std::move(image.fences), std::move(image.operations));
  dead_letters.replay(std::move(image.outbox));
  image.outbox.clear();
  identity = std::move(image);
}

void Engine::Impl::take_advances(Now now) {
  std::vector<storage::Committer::Advance>& advances = shared.committer.advances();  // Only completions add to it.
  std::uint32_t answered = 0;
  for (const storage::Committer::Advance& advance : advances) {
    if (advance.role == storage::Committer::Role::wal && advance.sub != 0) {
      const auto lane = shared.lanes.find(advance.sub);
      if (lane == shared.lanes.end()) continue;
      lane->second->prefetch();
      lane->second->topic().prefetch();
      lane->second->on_durable(now);
      continue;
    }
    Topic* topic = topics.find(TopicId{advance.owner});
    if (topic == nullptr) continue;
    topic->prefetch();
    if (advance.role == storage::Committer::Role::wal) topic->mark();  // its log of cancellations or of unique IDs
    if (topic->disk() != nullptr && topic->disk()->active_log() == advance.log) answered += topic->publisher.on_advance(now);
  }
  advances.clear();
  if (answered > 0) shared.committer.note_answered(answered, now);
}

void Engine::Impl::run_topics(Now now) {
  for (int round = 0; round < kRoundsMax && !shared.dirty.empty() && !shared.fault; ++round) {
    shared.dirty.drain([&](Topic& topic) {
      topic.advance(now);
      if (topic.phase() == Topic::Phase::gone) topics.remove_gone(topic, now);
    });
  }
}

void Engine::Impl::serve_waiting(Now now) {
  const auto serve = [&](LaneTurns& turns) {
    turns.serve_next().mark();
    run_topics(now);
    turns.served();
  };
  while (!shared.fault) {
    if (shared.slot_left() && !shared.slot_turns.empty())
      serve(shared.slot_turns);
    else if (shared.read_left() && !shared.read_turns.empty())
      serve(shared.read_turns);
    else if (shared.allowance.left() && !shared.allowance_turns.empty())
      serve(shared.allowance_turns);
    else
      return;
  }
}

// The storage is isolated: everybody who waits hears it once, and nothing is written any more (I3).
void Engine::Impl::fault_now() {
  const Outcome outcome{Code::storage, shared.fault->message()};
  for (const auto& [name, topic] : topics) topic->fail_all(outcome);
  for (Job* job : jobs) job->fail_all(outcome);
  if (shared.state != EngineState::faulted)
    host.log.log(io::Level::error, "storage_fault", "reason=" + json_quoted(shared.fault->message()));
  shared.state = EngineState::faulted;
}

// The oldest bodies go, of whichever Topic: those beyond the budget, and those that every Channel has passed.
void Engine::Impl::trim_bodies() {
  storage::BodyCache& bodies = shared.bodies;
  if (!bodies.take_look() && !bodies.over()) return;
  while (const storage::BodyCache::Batch* oldest = bodies.oldest()) {
    if (const auto found = shared.logs.logs.find(oldest->log); found != shared.logs.logs.end()) {
      storage::TopicLog& log = *found->second;
      if (!bodies.over() && oldest->last > topics.at(TopicId{log.owner()}).passed_through()) return;
      log.drop_bodies(oldest->count);
    }
    bodies.pop();
  }
}

void Engine::submit(Now now) {
  Impl& impl = *impl_;
  for (Job* job : impl.jobs) job->end_turn();
  if (impl.shared.meta == nullptr || impl.shared.fault) return;
  impl.shared.allowance.end_turn();
  impl.shared.meta->settle();
  impl.shared.committer.settle(now);
  impl.shared.pages.end_turn(impl.shared.metadata.left_for_pages());
  impl.shared.logs.excerpts.end_turn(storage::LogShared::kExcerptsMax * storage::PageCache::kPageCharge);
  impl.trim_bodies();
  impl.shared.held_back.drain([](Topic& topic) { topic.publisher.end_turn(); });
  impl.shared.metered.drain([](Topic& topic) {
    if (topic.limit.meter()->end_turn()) topic.mark();
  });
}

Instant Engine::next_deadline(Now now) const {
  const Impl& impl = *impl_;
  if (impl.shared.fault || impl.shared.meta == nullptr) return Instant::never();
  if (!impl.shared.dirty.empty() || !impl.shared.events.empty()) return now.mono;
  if (impl.shared.state != EngineState::stopped && !impl.shared.allowance_turns.empty()) return now.mono;
  Instant next = impl.shared.committer.next_deadline();
  for (const Job* job : impl.jobs) next = std::min(next, job->next_deadline(now));
  if (!impl.shared.retries.empty() || impl.shared.reads.starved()) next = std::min(next, std::max(impl.retry_at, now.mono + 1));
  if (impl.shared.state == EngineState::open) next = std::min(next, impl.collection.next_at());
  if (impl.shared.state == EngineState::open && !impl.shared.deadlines.empty()) {
    next = std::min(next, Instant{impl.shared.deadlines.begin()->first});
    next = std::min(next, impl.last_wall_look + kWallLookNs);
  }
  if (impl.shared.state == EngineState::open && !impl.shared.expiries.empty()) {
    const std::int64_t left = impl.shared.expiries.first().key - now.wall.ns;
    const Instant due = left < kWallLookNs ? std::max(impl.discard_at, now.mono + left) : impl.last_wall_look + kWallLookNs;
    next = std::min(next, due);
  }
  // Once it has passed the barrier is on its way.
  const auto sync = impl.shared.syncs.first_above(now.mono.ns);
  if (sync != impl.shared.syncs.end()) next = std::min(next, Instant{sync->key});
  return next;
}

bool Engine::quiet() const {
  const Impl& impl = *impl_;
  if (impl.shared.state == EngineState::opening || impl.shared.state == EngineState::stopping) return false;
  if (!impl.shared.dirty.empty() || !impl.shared.events.empty()) return false;
  if (std::ranges::any_of(impl.jobs, &Job::asked)) return false;
  if (!impl.shared.allowance_turns.empty() && !impl.shared.fault) return false;
  if (impl.shared.meta && !impl.shared.meta->idle()) return false;
  return std::all_of(impl.topics.begin(), impl.topics.end(), [](const auto& entry) { return entry.second->quiet(); });
}

}  // namespace rq::queue
