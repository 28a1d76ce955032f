#include "sim/cluster/early_worker.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/kit/client.h"
#include "sim/kit/http_text.h"

namespace rq::sim::cluster {

void try_early_worker(Stage& stage, Members& members) {
  constexpr std::int64_t kWaitsMs[] = {0, 50, 2'000};
  constexpr std::int64_t kCreationNs = 5 * kSecond;  // A slow disk can outlast the proxy's patience.
  World& world = stage.world;
  Random random = world.random("early worker");
  Client worker(world, world.make_disk("early"), "early-worker");
  const auto receive = [&](const std::string& topic, const std::string& token) {
    const std::string proxy = proxy_name(random.below(members.proxies().size()));
    const std::string target = fmt::format("/v1/receive?topic={}&channel=c&wait={}", topic, kWaitsMs[random.below(3)]);
    worker.connect(proxy + ":4151", "");
    worker.send(http_request("POST", target, "", {{"Authorization", "Bearer " + token}}));
    worker.wait_closed(30'000);
    return parse_reply(worker.raw(), true).value_or(HttpReply{});
  };
  const auto some_broker = [&](const auto& has) {
    return std::ranges::any_of(members.brokers(), [&](const Members::Broker& broker) {
      return broker.process->serving() && has(broker.process->broker().engine());
    });
  };
  const auto expect_no_creation = [&](const std::string& topic, const std::string& token) {
    receive(topic, token);
    if (some_broker([&](const queue::Engine& engine) { return engine.has_topic(topic); }))
      stage.fail("PU11: a receive has created the Topic " + topic);
  };

  if (stage.plan.fenced > 0) expect_no_creation(fenced_topic(), stage.credentials.token);
  if (stage.plan.auth > 0) expect_no_creation("early", stage.stranger.token);
  const HttpReply reply = receive("early", stage.credentials.token);
  if (reply.status != 204) return stage.fail(fmt::format("CR2: a worker before its Topic got {} {}", reply.status, reply.body));
  const auto has_channel = [](const queue::Engine& engine) { return engine.has_channel("early", "c"); };
  if (!world.run_until([&] { return some_broker(has_channel); }, kCreationNs))
    stage.fail("PU10: a worker before its Topic got 204, and no Broker has its Channel");
}

}  // namespace rq::sim::cluster
