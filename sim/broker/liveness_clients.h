// The clients of the liveness simulation. They speak NSQ to the Broker and tell the oracle what they sent and received. The
// runner polls them in turn.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "sim/broker/harness.h"
#include "sim/broker/liveness_oracle.h"
#include "sim/broker/liveness_plan.h"

namespace rq::sim::liveness {

struct Scene {
  BrokerHarness& harness;
  const Plan& plan;
  Oracle& oracle;
  Random random;
  bool calm = false;  // consumers finish everything at once, except poison that can become a dead letter
  std::uint64_t sent = 0, acknowledged = 0, deliveries = 0;
  std::string failure{};  // the first one

  void fail(std::string reason);
  bool chance(std::int64_t per_1024) { return random.chance(static_cast<std::uint32_t>(per_1024)); }
  std::int64_t up_to(std::int64_t most) { return static_cast<std::int64_t>(random.below(static_cast<std::uint64_t>(most) + 1)); }
  std::int64_t delay_ms() { return chance(plan.long_delays) ? plan.long_ms : up_to(2'000); }
};

// One connection that publishes without waiting for answers.
class Publisher {
 public:
  explicit Publisher(Scene& scene);

  struct Order {
    std::string topic;
    std::int64_t count = 1;  // more: one MPUB
    std::int64_t bytes = 0;  // of a body, at least
    std::int64_t delay_ms = 0;
    bool poison = false;
  };
  void publish(const Order& order);
  void poll();
  bool idle() const { return unanswered_.empty(); }

 private:
  Scene& scene_;
  Client& client_;
  std::deque<std::pair<Order, Oracle::Serial>> unanswered_;  // with the serial number of its first message
};

// A consumer that reads. It answers each message after a while, or lets it time out, and now and then connects anew.
class Subscriber {
 public:
  Subscriber(Scene& scene, std::string topic, std::string channel, std::int64_t rdy);
  void poll();

 private:
  enum class Answer : std::uint8_t { finish, requeue, requeue_at_once, none };
  struct Held {
    Oracle::Delivery delivery;
    std::string id;
    Answer answer = Answer::finish;
  };
  void connect();
  void hang_up();
  void take(const Message& message);
  void answer(const Held& held);

  Scene& scene_;
  std::string topic_, channel_;
  std::uint64_t rdy_;
  Client* client_ = nullptr;
  Oracle::ConsumerId id_ = 0;
  Instant hang_up_at_ = Instant::never();
  std::multimap<Instant, Held> held_;  // by the time of the answer, or of the timeout
};

// A consumer that never reads. Its messages do not time out before it leaves.
class Staller {
 public:
  Staller(Scene& scene, const std::string& topic, const std::string& channel, std::int64_t rdy);
  void send_ready() { client_.rdy(rdy_); }
  void leave();

 private:
  Scene& scene_;
  std::uint64_t rdy_;
  Client& client_;
  Oracle::ConsumerId id_;
};

}  // namespace rq::sim::liveness
