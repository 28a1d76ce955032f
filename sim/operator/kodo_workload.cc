#include "sim/operator/kodo_workload.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/cluster/kodo_actors.h"
#include "sim/operator/kodo_facts.h"

namespace rq::sim::ops {
namespace {

template <class Shard, class Make>
Process& start_kodo_process(World& world, SimDisk& disk, const std::string& name, Make make) {
  Process& process = world.make_process(name, disk, [make](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(make(host),
                                                            [](io::Shard* shard) { delete static_cast<Shard*>(shard); });
  });
  process.start();
  process.poke();
  return process;
}

}  // namespace

KodoWorkload::KodoWorkload(Site& site)
    : site_(site), disk_(site.world().make_disk("kodo")), monitor_stage_(site.world(), monitor_plan_) {}

void KodoWorkload::start() {
  add_publisher();
  add_publisher();
  monitor_ = &start_kodo_process<cluster::KodoMonitor>(site_.world(), disk_, "kodo-monitor", [this](io::Host& host) {
    return new cluster::KodoMonitor(monitor_stage_, host, "q-discovery:4161");
  });
  site_.on_change.emplace_back([this](const Change& change) {
    if (change.place.kind->name == "Service" && change.place.name == "q-discovery" && change.after != nullptr)
      on_route(route_in(*change.after) == "kodo");
  });
}

void KodoWorkload::add_publisher() {
  const std::string name = fmt::format("kodo-{}", publishers_.size());
  Publisher& one = publishers_.emplace_back(Publisher{{start_kodo_process<KodoPublisher>(
      site_.world(), disk_, name, [this, name](io::Host& host) { return new KodoPublisher(host, site_, name); })}});
  one.actor->on_attempt = [this, &one, name](const std::string& node, Instant began) {
    const bool direct = !node.starts_with("q-kodo-publish.");
    site_.count(direct ? "Kodo attempts at a Broker" : "Kodo attempts at a Gateway");
    const std::uint64_t failures = one.actor.get().client().failed_refreshes() - one.failures_at_switch;
    if (direct && switched_ && began >= *switched_ + kKodoGraceNs && failures <= 1)
      site_.fail(fmt::format("JK6: {} publishes to {} after the grace period", name, node));
  };
}

void KodoWorkload::on_route(bool kodo) {
  if (kodo == switched_.has_value()) return;
  switched_ = kodo ? std::optional(site_.world().now()) : std::nullopt;
  for (Publisher& one : publishers_)
    if (!one.ended) one.failures_at_switch = one.actor.get().client().failed_refreshes();
  if (kodo && !publishers_.front().ended) publishers_.front().actor.get().client().lose_next_refresh();
}

void KodoWorkload::restart_publisher() {
  publishers_.back().stopping = true;
  publishers_.back().actor->stop();
  add_publisher();
}

void KodoWorkload::burst() {
  for (const Publisher& one : publishers_)
    if (!one.stopping) one.actor->burst(12);
}

void KodoWorkload::stop() {
  for (Publisher& one : publishers_)
    if (!std::exchange(one.stopping, true)) one.actor->stop();
  site_.count("Kodo polls of the counters",
              static_cast<std::int64_t>(Actor<cluster::KodoMonitor>{*monitor_}.get().complete_polls()));
  monitor_->kill();
}

bool KodoWorkload::stopped() const { return std::ranges::all_of(publishers_, &Publisher::ended); }

void KodoWorkload::look() {
  if (!monitor_stage_.failure.empty()) site_.fail(monitor_stage_.failure);
  for (Publisher& one : publishers_) {
    if (!one.stopping || one.ended || !one.actor.get().idle()) continue;
    one.ended = true;
    one.actor.process.kill();
  }
}

}  // namespace rq::sim::ops
