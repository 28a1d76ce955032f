#include "sim/cluster/quitters.h"

#include <fmt/format.h>

#include <deque>

#include "sim/kit/client.h"
#include "sim/kit/http_text.h"

namespace rq::sim::cluster {

void send_quitters(Stage& stage, Members& members) {
  constexpr const char* kTopic = "abandoned";
  constexpr std::int64_t kNoticeNs = 200 * kMillisecond;  // longer than a close or a reset travels
  World& world = stage.world;
  Random random = world.random("quitters");
  SimDisk& disk = world.make_disk("quitters");
  for (Members::Broker& broker : members.brokers()) members.keep_down(broker);
  world.run_for(kNoticeNs);

  std::deque<Client> quitters;
  for (std::uint64_t count = 1 + random.below(4); count > 0; --count) {
    Client& client = quitters.emplace_back(world, disk, fmt::format("quitter-{}", count));
    const std::string proxy = proxy_name(random.below(members.proxies().size()));
    if (!stage.credentials.any() && random.chance(512)) {
      client.connect(proxy + ":4150");
      for (std::uint64_t burst = 1 + random.below(3); burst > 0; --burst) client.pub(kTopic, "m");
    } else {
      client.connect(proxy + ":4151", "");
      client.send(http_request("POST", std::string("/pub?topic=") + kTopic, "m",
                               {{"Authorization", "Bearer " + stage.credentials.token}}));
    }
  }
  world.run_for(static_cast<std::int64_t>(random.below(1'500)) * kMillisecond);
  for (Client& client : quitters) random.chance(256) ? client.shutdown_write() : client.close();
  world.run_for(kNoticeNs);

  members.heal();
  world.run_for(proxy::Forwarder::kPatienceNs + 2 * kSecond);
  for (const Members::Broker& broker : members.brokers())
    if (broker.process->serving() && broker.process->broker().engine().has_topic(kTopic))
      stage.fail(fmt::format("Q1: {} has stored a publish whose caller had left", broker.name));
}

}  // namespace rq::sim::cluster
