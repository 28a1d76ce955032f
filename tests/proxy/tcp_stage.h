// The TCP port of the proxy or the Gateway alone in a simulated world, in front of real Brokers or scripted ones.
#pragma once

#include <deque>

#include "core/nsq/frames.h"
#include "core/proxy/tcp_port.h"
#include "sim/broker/broker_process.h"
#include "sim/kit/client.h"
#include "tests/proxy/front.h"

namespace rq::proxy::test {

inline std::string frame_of(std::string_view text) {
  std::string out;
  const bool error = text.starts_with("E_") || text.starts_with('[');  // perhaps behind a subcode
  nsq::put_frame(out, error ? nsq::FrameType::error : nsq::FrameType::response, text);
  return out;
}

// Answers each publish as its test says.
class ScriptedBroker final : public sim::ScriptedServer {
 public:
  struct Answer {
    std::string bytes;  // empty: none
    std::int64_t late_ns = 0;
    bool last = false;  // the connection closes after it
  };
  static std::function<Answer(const std::string&)> always(std::string_view text, std::int64_t late_ns = 0) {
    return [bytes = frame_of(text), late_ns](const std::string&) { return Answer{bytes, late_ns}; };
  }

  ScriptedBroker(sim::World& world, const std::string& name)
      : ScriptedServer(world, world.make_disk(name), name, "0.0.0.0:4150") {}

  std::function<Answer(const std::string& body)> answer = always("OK");
  std::string greeting = R"({"auth_required":false})";
  std::vector<std::string> identities, bodies;  // received whole
  std::size_t connections = 0, partial_bytes = 0;

 private:
  void on_open(Conversation&) override { ++connections; }
  void on_bytes(Conversation& to, Instant) override {
    if (to.input.starts_with("  V2")) to.input.erase(0, 4);
    for (;;) {
      partial_bytes = to.input.size();
      const std::size_t feed = to.input.find('\n');
      if (feed == std::string::npos || to.input.size() < feed + 5) return;
      const std::size_t size = load32(bytes_of(to.input).data() + feed + 1);
      if (to.input.size() < feed + 5 + size) return;
      const bool identify = to.input.starts_with("IDENTIFY");
      (identify ? identities : bodies).push_back(to.input.substr(feed + 5, size));
      to.input.erase(0, feed + 5 + size);
      const Answer said = identify ? Answer{frame_of(greeting)} : answer(bodies.back());
      if (said.last && said.bytes.empty()) return to.close();
      said.last ? to.say_last(said.bytes, said.late_ns) : to.say(said.bytes, said.late_ns);
    }
  }
};

template <class SessionType>
class TcpStage {
 public:
  struct Front final : io::Shard {
    Front(io::Host& host, TcpLimits limits, std::uint64_t budget_bytes)
        : budget(budget_bytes),
          balancer(host.log, host.random, inventory, Balancer::Outliers::ignore),
          port(host, limits, budget, balancer) {
      port.listen("0.0.0.0:4150");
    }
    void expire(Now now) override { port.expire(now); }
    void settle(Now now) override {
      inventory.learn(0, 1, brokers, brokers, now.mono);
      inventory.end_round(now.mono);
      balancer.take_lists(now.mono);
      port.settle(now);
    }
    Instant next_deadline() const override { return port.next_deadline(); }
    ByteBudget budget;
    Inventory inventory{1};
    Balancer balancer;
    TcpPort<SessionType> port;
    std::vector<wire::Producer> brokers;
  };

  explicit TcpStage(std::uint64_t seed = 12) : world(seed, {}) {}

  void add_scripted(std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) scripted.emplace_back(world, next_broker()).start();
    name_brokers();
  }
  void add_real(std::size_t count, const std::function<void(broker::Config&)>& change = {}) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string name = next_broker();
      broker::Config config;
      config.node.id = all.size();
      config.storage.min_free_bytes = 0;
      config.queue.bootstrap_retention_seconds = 3'600;
      if (change) change(config);
      real.emplace_back(world, name, world.make_disk(name), config).boot();
      RQ_CHECK(world.run_until([&] { return real.back().serving(); }, 30 * kSecond));
    }
    name_brokers();
  }
  void begin(const TcpLimits& limits, std::uint64_t budget_bytes) {
    process = &world.make_process("front", world.make_disk("front"), making<Front>(limits, budget_bytes));
    process->start();
    list(all);
  }
  void list(std::vector<wire::Producer> brokers) {
    front().brokers = std::move(brokers);
    process->poke();
    world.run_for(10 * kMillisecond);
  }
  sim::Client& connect(std::string_view magic = "  V2") { return connect_to(process->ip(), magic); }
  sim::Client& connect_to(const std::string& host, std::string_view magic = "  V2") {
    const std::string name = "client-" + std::to_string(clients.size());
    sim::Client& client = clients.emplace_back(world, world.make_disk(name), name);
    client.connect(host + ":4150", magic);
    return client;
  }
  static std::string publish(sim::Client& client, std::string_view body, std::int64_t limit_ms = 10'000) {
    client.pub("t", body);
    return client.answer(limit_ms).payload;
  }
  // The bodies in Topic t of one real Broker.
  std::vector<std::string> stored(std::size_t number) {
    sim::Client& consumer = connect_to(real[number].process().ip());
    consumer.sub("t", "audit-" + std::to_string(clients.size()));
    consumer.rdy(2'500);
    world.run_for(3 * kSecond);
    std::vector<std::string> bodies;
    for (const sim::Message& message : consumer.messages()) bodies.push_back(message.body);
    consumer.close();
    return bodies;
  }
  void drain(std::size_t number) {
    real[number].broker().set_drain(true, false);
    real[number].process().poke();
  }

  Front& front() { return *static_cast<Front*>(process->shard()); }
  const TcpCounters& counters() { return front().port.counters(); }
  std::uint32_t connections_to(std::size_t number) { return front().balancer.connections_to(number + 1); }

  sim::World world;
  std::deque<ScriptedBroker> scripted;
  std::deque<sim::BrokerProcess> real;
  std::vector<wire::Producer> all;  // the first connection goes to the first of them
  std::deque<sim::Client> clients;
  sim::Process* process = nullptr;

 private:
  std::string next_broker() {
    all.push_back({"broker-" + std::to_string(all.size()), 4150, 4151, all.size() + 1});
    return all.back().address;
  }
  void name_brokers() {
    for (const wire::Producer& broker : all) world.name(broker.address, {broker.address});
  }
};

}  // namespace rq::proxy::test
