#include "sim/cluster/steady_producer.h"

#include <algorithm>

#include "sim/kit/nsq_wire.h"

namespace rq::sim::cluster {
namespace {

// Short heartbeats make a missing one show within a run: go-nsq gives up after two intervals without a frame.
GoProducer::Settings steady_settings(const Stage& stage, const std::string& name) {
  const std::int64_t heartbeat_ms = stage.plan.heartbeat_ms;
  return {.client_id = name,
          .heartbeat_ms = heartbeat_ms,
          .read_ns = std::max(2 * heartbeat_ms * kMillisecond, 12 * kSecond),
          .credentials = &stage.credentials};
}

std::string proxy_of(const Stage& stage, std::uint32_t number) {
  return (stage.proxy.empty() ? proxy_name(number % static_cast<std::uint64_t>(stage.plan.proxies)) : stage.proxy) + ":4150";
}

}  // namespace

bool proves_not_stored(std::string_view error) {
  return error.starts_with("E_DRAINING") || error.starts_with("E_THROTTLED") || error.starts_with("E_PUB_RETRY") ||
         error.starts_with("E_NO_BROKER") || error.ends_with(" failed topic is tombstoned");
}

// --- Bursts

Instant Bursts::next_deadline() const {
  if (!stage_.publish) return Instant::never();
  return done() ? std::max(next_at_, stage_.aftermath_at) : next_at_;
}

std::vector<Bursts::Publish> Bursts::take_due(Instant now) {
  std::vector<Publish> burst;
  if (now < next_deadline()) return burst;
  const std::uint64_t count = done() ? 1 : 1 + random_.below(static_cast<std::uint64_t>(stage_.plan.burst));
  const std::int64_t gap_ms = done() ? Stage::kAftermathGapMs : stage_.plan.gap_ms;
  for (std::uint64_t i = 0; i < count; ++i, ++published_) burst.push_back(draw());
  next_at_ = now + static_cast<std::int64_t>(1 + random_.below(2 * count * static_cast<std::uint64_t>(gap_ms))) * kMillisecond;
  return burst;
}

Bursts::Publish Bursts::draw() {
  Publish publish;
  publish.topic = topic_name(random_.below(static_cast<std::uint64_t>(stage_.plan.topics)));
  if (stage_.plan.fenced > 0 && random_.below(8) == 0) publish.topic = fenced_topic();
  const std::uint64_t kind = random_.below(8);
  for (int i = 0; i < (kind == 0 ? 3 : 1); ++i) publish.bodies.push_back(prefix_ + "-" + std::to_string(++bodies_));
  publish.command = kind == 0   ? mpub_command(publish.topic, publish.bodies, bodies_)
                    : kind == 1 ? dpub_command(publish.topic, 10, publish.bodies.front())
                                : pub_command(publish.topic, publish.bodies.front());
  return publish;
}

// --- SteadyProducer

SteadyProducer::SteadyProducer(Stage& stage, io::Host& host, std::uint32_t number)
    : stage_(stage),
      name_("steady" + std::to_string(number)),
      proxy_(number % static_cast<std::uint64_t>(stage.plan.proxies)),
      bursts_(stage, host.random.split("bursts"), name_),
      producer_(host, proxy_of(stage, number), steady_settings(stage, name_)) {
  stage.availability.add_client_id(name_);
}

void SteadyProducer::settle(Now now) {
  for (Bursts::Publish& publish : bursts_.take_due(now.mono)) {
    for (const std::string& body : publish.bodies) stage_.account.sent(publish.topic, body);
    bodies_[++next_id_] = std::move(publish.bodies);
    producer_.publish(next_id_, std::move(publish.command));
  }
  producer_.run(now.mono);
  for (const GoProducer::Result& result : producer_.take_results()) account(result, now.mono);
  if (producer_.take_idle_close()) report("a close with nothing outstanding", now.mono, now.mono);
}

void SteadyProducer::account(const GoProducer::Result& result, Instant now) {
  using Failure = GoProducer::Failure;
  const auto bodies = bodies_.extract(result.id);
  // A proxy forwards nothing after E_AMBIGUOUS.
  const bool too_late = producer_.connections() == doomed_ && result.sent_at > doomed_at_;
  for (const std::string& body : bodies.mapped()) {
    if (result.failure == Failure::none) stage_.account.acknowledged(body, now);
    if (result.failure == Failure::unsent || too_late || proves_not_stored(result.error)) stage_.account.refused(body);
  }
  const bool could_not_connect = result.failure == Failure::unsent && result.error != "not connected";
  const std::string& topic = stage_.account.topic_of(bodies.mapped().front());
  if (result.failure == Failure::none || could_not_connect)
    return stage_.availability.on_result({name_, proxy_, result.sent_at, result.error, false, topic}, now);
  report(result.error, result.sent_at, now, topic);
}

// E_AMBIGUOUS ends its connection, so the errors that follow it there say nothing new.
void SteadyProducer::report(std::string_view error, Instant sent_at, Instant now, std::string_view topic) {
  if (producer_.connections() == doomed_) return;
  if (!proves_not_stored(error)) {
    doomed_ = producer_.connections();
    doomed_at_ = error.starts_with("E_AMBIGUOUS") ? now : Instant::never();
  }
  stage_.availability.on_result({name_, proxy_, sent_at, error, proves_not_stored(error), topic}, now);
}

}  // namespace rq::sim::cluster
