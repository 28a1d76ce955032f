#include "sim/broker/cast.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/broker/declared_topics.h"
#include "sim/broker/feed_reader.h"
#include "sim/broker/manager.h"
#include "sim/broker/rude.h"

namespace rq::sim {

void Cast::populate() {
  const Swarm& swarm = stage_.swarm;
  const std::string tcp = swarm.config().network.tcp_address, http = swarm.config().network.http_address;
  administrator_ = add<Administrator>("admin", http);
  if (swarm.manage_gap_ms > 0) add<Manager>("manager", http);
  if (swarm.cancel_gap_ms > 0) cancellers_.push_back(add<Canceller>("canceller", http, false));
  if (swarm.has_keys()) cancellers_.push_back(add<Canceller>("keyed", http, true));
  for (int i = 0; i < 3 && swarm.has_unique_ids(); ++i) namers_.push_back(add<Namer>(fmt::format("namer-{}", i), http, &names_));
  for (std::int64_t i = 0; i < swarm.producers; ++i)
    producers_.push_back(add<Producer>("producer-" + std::to_string(i), tcp, static_cast<std::uint32_t>(i)));
  if (swarm.ephemeral > 0)
    for (const char* channel : {"one#ephemeral", "two#ephemeral"}) subscribe(std::string(kEphemeralTopic), channel, 1);
  for (std::int64_t i = 0; i < swarm.rude; ++i) {
    const bool over_http = i == 1;
    add<Rude>("rude-" + std::to_string(i), over_http ? http : tcp, over_http);
  }
  for (std::int64_t t = 0; t < swarm.topics; ++t) {
    const std::string topic = "topic" + std::to_string(t);
    for (std::int64_t c = 0; c < swarm.channels; ++c) subscribe(topic, "channel" + std::to_string(c), swarm.consumers);
    if (swarm.ephemeral > 0) subscribe(topic, "passing#ephemeral", 1);
    for (std::int64_t f = 0; f < swarm.feeds; ++f) add<FeedReader>(fmt::format("feed-{}-{}", topic, f), http, topic);
    // Beside a limited Channel, a worker can't create one.
    if (swarm.late_channel_ms > 0 && !limits_a_channel(swarm))
      stage_.world.at(swarm.late_channel_ms * kMillisecond, [this, topic] { subscribe(topic, "late", 1); });
  }
}

void Cast::subscribe(const std::string& topic, const std::string& channel, std::int64_t count) {
  const Swarm& swarm = stage_.swarm;
  const std::string tcp = swarm.config().network.tcp_address;
  for (std::int64_t i = 0; i < count; ++i) {
    const std::string name = "consumer-" + std::to_string(consumers_.size());
    consumers_.push_back(add<Consumer>(name, tcp, topic, channel));
  }
  for (std::int64_t i = 0; i < swarm.pullers && !channel.ends_with("#ephemeral"); ++i)
    pullers_.push_back(
        add<Puller>(fmt::format("puller-{}", pullers_.size()), swarm.config().network.http_address, topic, channel));
  const std::string suffix = swarm.config().queue.dead_letter_suffix;
  if (swarm.has_letters() && !topic.ends_with(suffix) && !channel.ends_with("#ephemeral"))
    subscribe(topic + "." + channel + suffix, "letters", 1);
}

void Cast::poke_all() {
  for (Process* actor : actors_) actor->poke();
}

void Cast::settle_fins() {
  stage_.world.run_for(stage_.swarm.transit_ns());
  for (Consumer* consumer : consumers_) consumer->ask_for_a_frame();
  poke_all();
  stage_.world.run_for(10 * stage_.swarm.net_us * kMicrosecond + kMillisecond);
}

void Cast::partition(Random& draws) {
  const std::size_t which = draws.below(actors_.size());
  const std::string name = actors_[which]->name();
  const std::uint64_t ways = draws.below(3);
  if (ways != 0) stage_.world.partition(name, "broker");
  if (ways != 1) stage_.world.partition("broker", name);
  for (Consumer* consumer : consumers_) consumer->doubt();
  for (Puller* puller : pullers_) puller->doubt();
  const std::int64_t spell_ns = static_cast<std::int64_t>(draws.below(5'000)) * kMillisecond;
  stage_.ledger.held_up(stage_.world.now() + spell_ns);
  stage_.world.at(spell_ns, [this] {
    if (!stage_.calm) stage_.world.heal();  // the audit cuts the clients off on purpose
  });
}

void Cast::cut_off() {
  for (Process* actor : actors_) stage_.world.partition(actor->name(), "broker");
  for (Puller* puller : pullers_) puller->doubt();
}

bool Cast::published() const {
  if (!std::ranges::all_of(cancellers_, &Canceller::idle) || !std::ranges::all_of(namers_, &Namer::idle)) return false;
  return std::all_of(producers_.begin(), producers_.end(), [](const Producer* producer) { return producer->idle(); });
}

bool Cast::drained() {
  if (stage_.ledger.missing() > 0 || !published()) return false;
  // One that has yet to create its Channel brings a backlog of its own.
  for (const Consumer* consumer : consumers_)
    if (!consumer->subscribed()) return false;
  const auto& backlog = administrator_->backlog();
  return backlog && backlog->durable == 0;
}

}  // namespace rq::sim
