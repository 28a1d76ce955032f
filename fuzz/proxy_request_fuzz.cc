// Requests of any bytes through the proxy: what reaches the Broker is whole requests, one for each that the client is answered
// for, and nothing that another server could read as something else.
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/base/check.h"
#include "core/http/request_parser.h"
#include "core/proxy/forwarder.h"
#include "sim/kit/link.h"
#include "sim/kit/scripted_server.h"

namespace {

using namespace rq;

struct Drop final : http::BodySink {
  void on_body(ConstBuf) override {}
};

// A Broker that judges what it gets.
class Broker final : public sim::ScriptedServer {
 public:
  explicit Broker(sim::World& world) : ScriptedServer(world, world.make_disk("broker"), "broker", "10.0.0.2:4151") {}
  std::uint64_t requests = 0;

 private:
  void on_bytes(Conversation& to, Instant) override {
    while (!to.input.empty()) {
      http::RequestParser parser(64 * 1024);
      Drop drop;
      std::size_t taken = 0;
      while (taken < to.input.size() && parser.stage() != http::RequestParser::Stage::complete) {
        RQ_CHECK(parser.stage() != http::RequestParser::Stage::failed);
        taken += parser.feed(bytes_of(std::string_view(to.input).substr(taken)), drop);
      }
      if (parser.stage() != http::RequestParser::Stage::complete) return;
      const http::Request& request = parser.request();
      RQ_CHECK(!request.chunked && request.headers.find("Upgrade") == nullptr && request.header("Host") == "10.0.0.2:4151");
      to.input.erase(0, taken);
      ++requests;
      to.say("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nOK");
    }
  }
};

struct Front final : io::Shard {
  explicit Front(io::Host& host)
      : balancer(host.log, host.random, inventory, proxy::Balancer::Outliers::ignore),
        forwarder(host, inventory, balancer,
                  {.connections_max = 4, .body_bytes_max = 2'000, .inflight_bytes_max = 4'000, .message_bytes_max = 100}) {
    const std::vector<wire::Producer> brokers{{"10.0.0.2", 4150, 4151, 1}};
    inventory.learn(0, 1, brokers, brokers, {});
    inventory.end_round({});
    balancer.take_lists({});
    forwarder.listen("10.0.0.3:80");
  }
  void expire(Now now) override { forwarder.expire(now); }
  void settle(Now now) override {
    for (http::ExchangeId own; (own = forwarder.next_own(now)) != http::ExchangeId::none;)
      forwarder.answer(own, http::text_response("own"));
    forwarder.settle(now);
  }
  Instant next_deadline() const override { return forwarder.next_deadline(); }
  proxy::Inventory inventory{1};
  proxy::Balancer balancer;
  proxy::Forwarder forwarder;
};

struct Client final : io::Shard {
  explicit Client(io::Host& host) : link(host) {}
  void expire(Now) override {}
  void settle(Now) override { link.submit(); }
  Instant next_deadline() const override { return Instant::never(); }
  sim::Link link;
};

template <class Shard>
sim::Process::Factory make() {
  return [](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new Shard(host),
                                                            [](io::Shard* shard) { delete static_cast<Shard*>(shard); });
  };
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  sim::World world(data[0]);
  sim::Process& client = world.make_process("client", world.make_disk("client"), make<Client>());
  Broker broker(world);
  sim::Process& front = world.make_process("front", world.make_disk("front"), make<Front>());
  RQ_CHECK(front.ip() == "10.0.0.3");
  broker.start();
  front.start();
  front.poke();
  client.start();
  world.run_for(kSecond);
  auto& link = static_cast<Client*>(client.shard())->link;
  link.open("10.0.0.3:80", world.now() + kSecond);
  link.send({reinterpret_cast<const char*>(data + 1), size - 1});
  link.shutdown_write();
  client.poke();
  world.run_for(100 * kSecond);  // longer than every limit
  RQ_CHECK(static_cast<Front*>(front.shard())->forwarder.budget_used() == 0);
  return 0;
}
