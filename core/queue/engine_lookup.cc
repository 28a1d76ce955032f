// The Engine's calls for the Channels that nsqlookupd servers know and this Broker may lack.
#include "core/queue/engine_impl.h"

namespace rq::queue {

void Engine::keep_for_known_channels(bool on) {
  if (impl_->shared.keep_for_channels == on) return;
  impl_->shared.keep_for_channels = on;
  if (on) return;
  for (const auto& [name, topic] : impl_->topics) topic->memory.want_open();
}

bool Engine::opening(std::string_view topic) const {
  const Topic* found = impl_->topics.live(topic);
  return found != nullptr && found->memory.opening();
}

void Engine::open(std::string_view topic) {
  if (Topic* found = impl_->topics.live(topic)) found->memory.want_open();
}

std::string Engine::next_unconfirmed_topic(std::string_view after) const {
  if (!impl_->options.ephemeral_channels_consume && !impl_->options.bootstrap_window_yields) return {};
  for (auto at = impl_->topics.upper_bound(after); at != impl_->topics.end(); ++at)
    if (at->second->disk() != nullptr && !at->second->retention.channels_confirmed) return at->first;
  return {};
}

void Engine::confirm_channels(std::string_view topic) {
  Topic* found = impl_->topics.live(topic);
  if (found == nullptr) return;
  found->retention.channels_confirmed = true;
  found->mark();
}

void Engine::note_missing_channel(std::string_view topic, std::string_view channel) {
  if (Topic* found = impl_->topics.live(topic)) found->retention.missing_channel = channel;
}

}  // namespace rq::queue
