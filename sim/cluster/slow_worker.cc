#include "sim/cluster/slow_worker.h"

#include <fmt/format.h>

#include <boost/json/serialize.hpp>
#include <memory>

#include "sim/cluster/shell.h"
#include "sim/cluster/worker.h"
#include "sim/kit/client.h"

namespace rq::sim::cluster {
namespace {

constexpr const char* kSlowTopic = "slow";
constexpr std::int64_t kSlowJobNs = 150 * kSecond;

void prepare_backlog(Stage& stage, Members& members, SimDisk& disk) {
  Client publisher(stage.world, disk, "slow-publisher");
  for (const Members::Broker& broker : members.brokers()) {
    for (const char* route : {"/mpub", "/channel/create"}) {
      publisher.connect(broker.name + ":4151",
                        http_request("POST", fmt::format("{}?topic={}&channel=work", route, kSlowTopic), "a\nb\nc\nd\ne\nf",
                                     {{"Authorization", "Bearer " + stage.credentials.token}}));
      publisher.wait_closed();
    }
  }
}

}  // namespace

void try_slow_worker(Stage& stage, Members& members) {
  World& world = stage.world;
  SimDisk& disk = world.make_disk("slow");
  prepare_backlog(stage, members, disk);
  Process& worker = world.make_process("slow-worker", disk, [&stage](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(
        new PullWorker(stage, host, {.topic = kSlowTopic, .channel = "work", .job_ns = kSlowJobNs}),
        [](io::Shard* shard) { delete static_cast<PullWorker*>(shard); });
  });
  worker.start();
  worker.poke();
  Shell shell(stage, members, "slow-shell");
  for (int round = 0; round < 3 && stage.failure.empty(); ++round) {
    world.run_for(70 * kSecond);
    const kube::Json diagnosis = shell.run(ctl::Action::doctor);
    for (const kube::Json& finding : kube::list_at(diagnosis, {"findings"}))
      if (kube::text_at(finding, {"topic"}) == kSlowTopic)
        stage.fail("PU3: one slow worker is healthy, but doctor reports " + boost::json::serialize(finding));
  }
  if (static_cast<const PullWorker*>(worker.shard())->finished() == 0) stage.fail("CR3: the slow worker finishes nothing");
  worker.kill();
}

}  // namespace rq::sim::cluster
