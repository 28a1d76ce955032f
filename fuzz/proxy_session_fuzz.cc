// Any bytes from a client to the standard proxy or the Gateway, in front of two real Brokers: no crash, no stuck session, and
// nothing kept afterwards. While the Brokers change, no publish becomes ambiguous.
//
// The first byte is the seed. The second says how the stream is cut, and the third chooses the mode and what happens meanwhile.
#include <cstdint>
#include <deque>
#include <string>
#include <string_view>

#include "core/gateway/session.h"
#include "core/proxy/session.h"
#include "core/proxy/tcp_port.h"
#include "sim/broker/broker_process.h"
#include "sim/kit/client.h"

namespace {

using namespace rq;

constexpr std::uint8_t kGateway = 1, kDrain = 2, kStop = 4, kTinyBudget = 8, kLimits = 16, kFinish = 32;

template <class Session>
struct Front final : io::Program {
  Front(io::Host& host, const proxy::TcpLimits& limits, std::uint64_t bytes)
      : budget(bytes),
        balancer(host.log, host.random, inventory, proxy::Balancer::Outliers::ignore),
        port(host, limits, budget, balancer) {}
  void start(Now now) override {
    port.listen("0.0.0.0:4150");
    const std::vector<wire::Producer> brokers = {{"broker-0", 4150, 4151, 1}, {"broker-1", 4150, 4151, 2}};
    inventory.learn(0, 1, brokers, brokers, now.mono);
    inventory.end_round(now.mono);
    balancer.take_lists(now.mono);
  }
  const io::End* ended() const override { return nullptr; }
  void expire(Now now) override { port.expire(now); }
  void settle(Now now) override { port.settle(now); }
  Instant next_deadline() const override { return port.next_deadline(); }
  ByteBudget budget;
  proxy::Inventory inventory{1};
  proxy::Balancer balancer;
  proxy::TcpPort<Session> port;
};

template <class Session>
void run(std::uint8_t seed, std::uint8_t cut, std::uint8_t mode, std::string_view stream) {
  sim::World world(seed, {});
  std::deque<sim::BrokerProcess> brokers;
  for (const char* name : {"broker-0", "broker-1"}) {
    broker::Config config;
    config.storage.min_free_bytes = 0;
    brokers.emplace_back(world, name, world.make_disk(name), config).boot();
    world.name(name, {name});
  }
  proxy::TcpLimits limits{.age_seconds = 1};
  if ((mode & (kGateway | kLimits)) != 0)
    limits = {.age_seconds = 1, .message_bytes_max = 64, .body_bytes_max = 1'024, .command_ns = 10 * kSecond};
  sim::ProgramProcess process(world, "front", world.make_disk("front"), [&](io::Host& host, io::Turn&) {
    return std::make_unique<Front<Session>>(host, limits, (mode & kTinyBudget) != 0 ? 200 : gateway::kBudgetBytesMin);
  });
  process.boot();
  RQ_CHECK(world.run_until([&] { return brokers[0].serving() && brokers[1].serving(); }, 30 * kSecond));
  auto& front = static_cast<Front<Session>&>(process.program());

  sim::Client client(world, world.make_disk("client"), "client");
  RQ_CHECK(client.connect(process.process().ip() + ":4150", ""));
  client.answer_heartbeats(false);
  const std::size_t half = stream.size() / 2;
  client.send_split(stream.substr(0, half), 1 + cut);
  world.run_for(seed * 10 * kMillisecond);
  if ((mode & kDrain) != 0) brokers[0].broker().set_drain(true, false);
  if ((mode & kStop) != 0) brokers[0].request_stop();
  if ((mode & kFinish) != 0) front.port.finish_all();
  process.process().poke();
  client.send_split(stream.substr(half), 1 + cut);
  client.shutdown_write();
  RQ_CHECK(client.wait_closed(130'000));
  RQ_CHECK(world.run_until([&] { return front.port.size() == 0; }, 60 * kSecond));

  RQ_CHECK(front.port.counters().ambiguous == 0 && front.budget.used() == 0 && process.idle_turns_max < 10);
  RQ_CHECK(front.balancer.connections_to(1) + front.balancer.connections_to(2) == 0);
  for (const sim::Frame& frame : client.frames()) RQ_CHECK(frame.type != 1 || frame.payload.starts_with("E_"));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size < 5 || size > 8'192) return 0;
  const std::string_view stream(reinterpret_cast<const char*>(data) + 3, size - 3);
  (data[2] & kGateway) != 0 ? run<gateway::Session>(data[0], data[1], data[2], stream)
                            : run<proxy::Session>(data[0], data[1], data[2], stream);
  return 0;
}
