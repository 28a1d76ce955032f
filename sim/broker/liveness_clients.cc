#include "sim/broker/liveness_clients.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/sim/recorder.h"
#include "sim/kit/rules.h"

namespace rq::sim::liveness {

void Scene::fail(std::string reason) {
  if (is_waived(reason)) return;
  harness.world().recorder().mark_failure();
  if (failure.empty()) failure = std::move(reason);
}

// A Broker that requires TLS or AUTH closes a connection whose first command is late.
Publisher::Publisher(Scene& scene) : scene_(scene), client_(scene.harness.connect()) {
  client_.identify("{}");
  client_.answer();
}

// A body is the serial number, then '!' for poison or '.', then more dots.
void Publisher::publish(const Order& order) {
  unanswered_.emplace_back(order, scene_.sent);
  std::vector<std::string> bodies;
  for (std::int64_t i = 0; i < order.count; ++i) {
    std::string& body = bodies.emplace_back(std::to_string(scene_.sent) + (order.poison ? '!' : '.'));
    body.resize(std::max(body.size(), static_cast<std::size_t>(order.bytes)), '.');
    scene_.oracle.sent(order.topic, scene_.sent++, scene_.harness.now());
  }
  if (order.count > 1) return client_.mpub(order.topic, bodies);
  if (order.delay_ms > 0) return client_.dpub(order.topic, order.delay_ms, bodies[0]);
  client_.pub(order.topic, bodies[0]);
}

void Publisher::poll() {
  for (const Frame& frame : client_.take_frames()) {
    if (frame.payload != "OK" || unanswered_.empty()) return scene_.fail("BL2: a producer got " + frame.payload);
    const auto& [order, first] = unanswered_.front();
    for (Oracle::Serial serial = first; serial < first + static_cast<std::uint64_t>(order.count); ++serial) {
      scene_.oracle.acknowledged(order.topic, serial, frame.at + order.delay_ms * kMillisecond);
      ++scene_.acknowledged;
    }
    unanswered_.pop_front();
  }
  if (client_.closed()) scene_.fail("BL2: the Broker closed a producer");
}

Subscriber::Subscriber(Scene& scene, std::string topic, std::string channel, std::int64_t rdy)
    : scene_(scene), topic_(std::move(topic)), channel_(std::move(channel)), rdy_(static_cast<std::uint64_t>(rdy)) {
  connect();
}

void Subscriber::connect() {
  client_ = &scene_.harness.consumer(topic_, channel_, rdy_,
                                     fmt::format(R"({{"user_agent":"worker","msg_timeout":{}}})", Plan::kLeaseMs));
  const Instant now = scene_.harness.now();
  id_ = scene_.oracle.subscribed(topic_, channel_, rdy_, true, now);
  if (scene_.plan.hang_up_ms > 0) hang_up_at_ = now + scene_.up_to(2 * scene_.plan.hang_up_ms) * kMillisecond;
}

void Subscriber::hang_up() {
  const Instant now = scene_.harness.now();
  client_->close();
  for (const auto& [at, held] : std::exchange(held_, {})) scene_.oracle.returned(held.delivery, now, now);
  scene_.oracle.left(id_, now);
}

void Subscriber::poll() {
  for (const Frame& frame : client_->take_frames()) {
    if (const std::optional<Message> message = message_of(frame)) {
      take(*message);
    } else {
      scene_.fail(fmt::format("BL2: a consumer of {}/{} got {}", topic_, channel_, frame.payload));
    }
  }
  if (client_->closed()) return scene_.fail(fmt::format("BL2: the Broker closed a consumer of {}/{}", topic_, channel_));
  while (!held_.empty() && held_.begin()->first <= scene_.harness.now()) answer(held_.extract(held_.begin()).mapped());
  if (scene_.calm || scene_.harness.now() < hang_up_at_) return;
  hang_up();
  connect();
}

void Subscriber::take(const Message& message) {
  const std::size_t digits = message.body.find_first_of(".!");
  const auto serial = parse_decimal(std::string_view(message.body).substr(0, digits));
  if (!serial || digits == std::string::npos) return scene_.fail("BL2: a consumer got a body that nobody published");
  Held held{{id_, *serial, message.attempts}, message.id};
  ++scene_.deliveries;
  scene_.oracle.received(held.delivery, scene_.harness.now());
  const Plan& plan = scene_.plan;
  std::int64_t after_ms = scene_.calm ? 0 : scene_.up_to(plan.think_ms);
  if (message.body[digits] == '!' && (plan.max_attempts > 0 || !scene_.calm)) {
    held.answer = Answer::requeue_at_once;
  } else if (!scene_.calm && scene_.chance(plan.req)) {
    held.answer = Answer::requeue;
  } else if (!scene_.calm && scene_.chance(plan.ignore)) {
    held.answer = Answer::none;
    after_ms = Plan::kLeaseMs;
  }
  held_.emplace(message.at + after_ms * kMillisecond, std::move(held));
}

void Subscriber::answer(const Held& held) {
  const Instant now = scene_.harness.now();
  if (held.answer == Answer::finish) {
    client_->fin(held.id);
    return scene_.oracle.finished(held.delivery, now);
  }
  const std::int64_t delay_ms = held.answer == Answer::requeue ? scene_.delay_ms() : 0;
  if (held.answer != Answer::none) client_->req(held.id, delay_ms);
  scene_.oracle.returned(held.delivery, now + delay_ms * kMillisecond, now);
}

Staller::Staller(Scene& scene, const std::string& topic, const std::string& channel, std::int64_t rdy)
    : scene_(scene),
      rdy_(static_cast<std::uint64_t>(rdy)),
      client_(scene.harness.consumer(topic, channel, 0)),
      id_(scene.oracle.subscribed(topic, channel, rdy_, false, scene.harness.now())) {
  client_.stop_reading(true);
}

void Staller::leave() {
  client_.close();
  scene_.oracle.left(id_, scene_.harness.now());
}

}  // namespace rq::sim::liveness
