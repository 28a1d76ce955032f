// The forwarder alone in a simulated world, with an inventory that a test sets.
#pragma once

#include "core/proxy/forwarder.h"
#include "tests/proxy/front.h"

namespace rq::proxy::test {

struct HttpFront final : io::Shard {
  HttpFront(io::Host& host, const ForwardLimits& limits)
      : balancer(host.log, host.random, inventory, Balancer::Outliers::ignore), forwarder(host, inventory, balancer, limits) {
    forwarder.listen("0.0.0.0:80");
  }
  void set(const Inventory::Brokers& publishers, const Inventory::Brokers& all, std::uint64_t expected = 0, Instant now = {}) {
    inventory.learn(0, 1, publishers, all, now, expected);
    inventory.end_round(now);
    balancer.take_lists({});
    forwarder.take_lists();
  }
  void expire(Now now) override { forwarder.expire(now); }
  void settle(Now now) override {
    for (http::ExchangeId own; (own = forwarder.next_own(now)) != http::ExchangeId::none;)
      forwarder.answer(own, http::text_response("own"));
    forwarder.settle(now);
  }
  Instant next_deadline() const override { return forwarder.next_deadline(); }
  Inventory inventory{1};
  Balancer balancer;
  Forwarder forwarder;
};

class Forwarding : public testing::Test {
 protected:
  // Starts scripted Brokers and the forwarder. `answer`: what each Broker says to a request; "" keeps the client waiting.
  void begin(std::size_t count, std::function<std::string(std::size_t broker)> answer) {
    for (std::size_t i = 0; i < count; ++i) {
      const std::string name = "broker-" + std::to_string(i);
      servers.push_back(std::make_unique<sim::WebServer>(world, world.make_disk(name), name, "0.0.0.0:4151"));
      servers.back()->answer = [answer, i](const std::string&) { return answer(i); };
      servers.back()->start();
      world.name(name, {name});
      brokers.push_back({name, 4150, 4151, i + 1});
    }
    start_front();
  }
  void start_front() {
    process = &world.make_process("front", world.make_disk("front"), making<HttpFront>(limits));
    process->start();
    front().set(brokers, brokers);
    process->poke();
    world.run_for(kSecond);
  }
  sim::HttpReply ask(const std::string& request) { return begin_request(request).reply(); }
  sim::HttpReply post(std::string_view target, std::string_view body = "") {
    return ask(sim::http_request("POST", target, body, {}));
  }
  Caller& begin_request(const std::string& request) {
    callers.push_back(std::make_unique<Caller>(world, "caller-" + std::to_string(callers.size())));
    callers.back()->open(process->ip() + ":80");
    callers.back()->send(request);
    return *callers.back();
  }
  std::size_t asked() const {
    std::size_t count = 0;
    for (const auto& server : servers) count += server->heads.size();
    return count;
  }
  HttpFront& front() { return *static_cast<HttpFront*>(process->shard()); }
  Forwarder& forwarder() { return front().forwarder; }

  ForwardLimits limits{.connections_max = 100, .body_bytes_max = 1'000, .inflight_bytes_max = 1'500};
  sim::World world{11, {}};
  Inventory::Brokers brokers;
  std::vector<std::unique_ptr<sim::WebServer>> servers;
  sim::Process* process = nullptr;
  std::vector<std::unique_ptr<Caller>> callers;
};

}  // namespace rq::proxy::test
