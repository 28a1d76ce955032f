// The Engine's calls for managed operations, fences and the registry.
#include <utility>

#include "core/queue/engine_impl.h"

namespace rq::queue {

void Engine::manage(ManagedRequest request, WaiterId waiter) {
  Impl& impl = *impl_;
  const auto refuse = [&](Outcome outcome) { impl.shared.events.managed.push_back({waiter, std::move(outcome), 0, false}); };
  if (!impl.shared.serving()) return refuse(impl.shared.check_open());
  if (request.tail)
    if (Outcome refused = impl.check_call(request.topic, request.tail, request.tail_start); !refused.ok())
      return refuse(std::move(refused));
  impl.management.request(std::move(request), waiter);
}

void Engine::sync_fences(const FenceSnapshot& snapshot, WaiterId waiter) {
  Impl& impl = *impl_;
  if (!impl.shared.serving()) return impl.shared.events.admin.push_back({waiter, impl.shared.check_open()});
  impl.management.sync(snapshot, waiter);
}

bool Engine::fences_ready() const { return impl_->shared.access.ready(); }

void Engine::registry(bool topics, WaiterId waiter) {
  Impl& impl = *impl_;
  const std::uint64_t revision = impl.shared.meta ? impl.shared.meta->revision_wanted() : 0;
  impl.summaries.request({.waiter = waiter, .no_topics = !topics, .revision = revision});
}

}  // namespace rq::queue
