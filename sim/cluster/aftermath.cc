#include "sim/cluster/aftermath.h"

#include "io/sim/machine_disk.h"

namespace rq::sim::cluster {
namespace {

void lose_all_brokers(World& world, Members& members) {
  std::int64_t after_ns = 0;
  for (const Members::Broker& broker : members.brokers()) {
    world.at(after_ns += 4 * kSecond, [&] {
      for (const Members::Program& discovery : members.discoveries()) members.cut(discovery.name, broker.name);
    });
  }
  world.at(after_ns, [&] { members.keep_down(members.brokers().back()); });
}

// The volumes work, so the record's entry allows a publish more time, and no error.
void throttle_volumes(Stage& stage, Members& members) {
  constexpr std::int64_t kLargeBytes = 3 << 19;
  if (stage.plan.budget_kib > 0 || !members.all_serve()) return;
  for (Members::Broker& broker : members.brokers())
    static_cast<MachineDisk&>(broker.disk).bytes_per_second = kLargeBytes * kSecond / Availability::kLargeCommitNs;
  stage.availability.faults.add("volumes", stage.world.now());
  stage.large_bytes = kLargeBytes;
}

}  // namespace

void begin_aftermath(Stage& stage, Members& members) {
  members.calm_the_network();
  Members::Broker& victim = members.brokers()[stage.world.random("victim").below(members.brokers().size())];
  switch (static_cast<Lasting>(stage.plan.lasting)) {
    case Lasting::none:
      return;
    case Lasting::broker_dead:
      return members.keep_down(victim);
    case Lasting::broker_frozen:
      return members.freeze(victim, kAftermathNs);
    case Lasting::disk_hangs:
      return members.hang(victim, kAftermathNs);
    case Lasting::discoveries_disagree:
      for (const Members::Broker& broker : members.brokers()) {
        if (&broker != &victim) members.cut(discovery_name(0), broker.name);
      }
      [[fallthrough]];
    case Lasting::proxies_lose_a_broker:
      for (const Members::Program& proxy : members.proxies()) members.cut(proxy.name, victim.name);
      return;
    case Lasting::discoveries_dead:
      for (Members::Program& discovery : members.discoveries()) members.keep_down(discovery);
      return;
    case Lasting::discoveries_lose_all_brokers:
      return lose_all_brokers(stage.world, members);
    case Lasting::volumes_throttled:
      return stage.world.at(kAftermathNs / 2, [&] { throttle_volumes(stage, members); });
  }
}

}  // namespace rq::sim::cluster
