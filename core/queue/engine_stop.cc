// The clean stop (Engine::stop): one barrier over everything, an empty journal, checkpoints, manifests, leases, and last the
// marker that tells the next start that the ends of the logs need no second look.
#include "core/queue/engine_impl.h"
#include "core/storage/format/format_files.h"

namespace rq::queue {
namespace {
// Topics that are flushed side by side share the file system's commits. Each needs room for a temporary file.
constexpr std::size_t kFlushesAtOnce = 256, kFlushesOnAFullVolume = 8;
}  // namespace

void Engine::stop(std::vector<storage::SavedLease> leases) {
  Impl& impl = *impl_;
  if (impl.shared.state == EngineState::stopping || impl.shared.state == EngineState::stopped ||
      impl.shared.state == EngineState::faulted)
    return;
  if (impl.shared.state == EngineState::closed) {
    impl.shared.state = EngineState::stopped;
    return;
  }
  if (impl.shared.state == EngineState::opening) {
    // Nothing was acknowledged yet; the next start recovers as after a kill.
    if (!impl.opener->done()) return;
    if (impl.shared.meta == nullptr) impl.recovered();
    if (impl.shared.state == EngineState::faulted) return;
    impl.unsettled.clear();
    impl.dead_letters.stop_replay();
  }
  impl.shared.state = EngineState::stopping;
  impl.shared.reserve.set_patient(false);  // a stop does not wait for somebody to make room
  impl.leases.keep(std::move(leases));
  end_scrub();
  set_frozen(true);
  impl.origins.retry();
  impl.errors.retry();
  for (const auto& [name, topic] : impl.topics) {
    if (topic->disk() != nullptr) impl.shared.committer.want_barrier(topic->disk()->active_log());
    impl.to_flush.push_back(topic->id());
    topic->redriven.retry();
    topic->mark();
  }
}

void Engine::Impl::advance_stop() {
  if (shared.fault || farewell || !std::ranges::all_of(jobs, &Job::idle)) return;
  if (!shared.committer.journal_empty()) return;
  std::erase_if(flushes, [](const auto& script) { return !script->running(); });
  const std::size_t at_once =
      shared.reserve.free() >= storage::SpaceReserve::kAmpleBytes ? kFlushesAtOnce : kFlushesOnAFullVolume;
  if (flushes.size() > at_once / 2) return;
  for (std::size_t i = 0; i < to_flush.size() && flushes.size() < at_once;) {
    Topic* topic = topics.find(to_flush[i]);
    if (topic != nullptr && !topic->quiet()) {
      // What waited behind a rotation is appended after the stop began; no timer syncs it any more in the relaxed modes.
      if (topic->disk() != nullptr) shared.committer.want_barrier(topic->disk()->active_log());
      ++i;
      continue;
    }
    to_flush.erase(to_flush.begin() + static_cast<std::ptrdiff_t>(i));
    auto script = std::make_unique<storage::Script>(host, this, &Impl::on_flushed, &shared.retries);
    if (topic != nullptr) topic->add_final_flush(*script);
    if (script->empty()) continue;
    script->start();
    flushes.push_back(std::move(script));
  }
  if (!to_flush.empty() || !flushes.empty() || !shared.committer.all_idle() || !shared.meta->idle() || !shared.reads.idle() ||
      !shared.reserve.idle())
    return;
  if (!leases.save()) return;
  farewell = std::make_unique<storage::Script>(host, this, &Impl::on_flushed, &shared.retries);
  farewell->rewrite(lock, 0, storage::lock_content(options.pid, true));
  farewell->start();
}

void Engine::Impl::on_flushed(void* self, storage::Script& script) {
  Impl& impl = *static_cast<Impl*>(self);
  if (script.failed()) {
    impl.shared.set_fault(script.fault());
  } else if (&script == impl.farewell.get()) {
    impl.shared.state = EngineState::stopped;
  }
}

}  // namespace rq::queue
