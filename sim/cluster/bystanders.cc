#include "sim/cluster/bystanders.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::sim::cluster {
namespace {

constexpr std::int64_t kWarmUpNs = 10 * kSecond, kAdaptNs = 30 * kSecond, kMeasuredNs = 30 * kSecond;

void slow_down(SimDisk& disk) {
  disk.faults.stall = 1'024;
  disk.faults.stall_ns_max = 100 * kMillisecond;
}

}  // namespace

Plan Bystanders::confine(const Plan& drawn) {
  Plan plan;
  for (const auto kept : {&Plan::bystanders, &Plan::sickness, &Plan::brokers, &Plan::discoveries, &Plan::proxies,
                          &Plan::nsq_producers, &Plan::http_producers, &Plan::moves, &Plan::kube, &Plan::disk_us})
    plan.*kept = drawn.*kept;
  const auto sickness = static_cast<Sickness>(plan.sickness);
  if (plan.brokers == 1 && sickness != Sickness::all_disks_hang_briefly && sickness != Sickness::all_disks_hang) plan.brokers = 3;
  plan.net_us = std::min<std::int64_t>(drawn.net_us, 2'000);
  plan.topics = 1;
  plan.gap_ms = 250;
  plan.publishes = 1'000;
  return plan;
}

Bystanders::Bystanders(Stage& stage, Members& members, const Clients& clients)
    : stage_(stage),
      members_(members),
      clients_(clients),
      sickness_(static_cast<Sickness>(stage.plan.sickness)),
      patient_(members.brokers()[stage.world.random("patient").below(members.brokers().size())]) {}

Bystanders::Rates Bystanders::run(const Rates& control) {
  const auto& producers = clients_.serial();
  stage_.world.run_for(kWarmUpNs + static_cast<std::int64_t>(stage_.world.random("onset").below(4 * kSecond)));
  for (const auto& producer : producers) producer.publisher->tally = {};
  if (!control.empty()) fall_sick();
  pass(kAdaptNs);
  for (const auto& producer : producers) producer.publisher->tally.stored = 0;
  pass(kMeasuredNs);
  Rates rates;
  for (std::size_t i = 0; i < producers.size(); ++i) {
    rates.push_back(producers[i].publisher->tally.stored);
    const bool trapped = sickness_ == Sickness::all_disks_slow || (slows_one_broker() && producers[i].tunnelled);
    if (rates[i] == 0) stage_.fail(fmt::format("B1: {} stores nothing", producers[i].name));
    // Each proxy's trial of a stuttering disk costs one hang, or a tenth of the measured time.
    const std::int64_t tenths = sickness_ == Sickness::disk_stutters ? 9 - stage_.plan.proxies : 9;
    if (!control.empty() && !trapped && 10 * rates[i] < tenths * control[i])
      stage_.fail(
          fmt::format("B1: {} stores {} publishes, and {} without the sickness", producers[i].name, rates[i], control[i]));
    judge(producers[i]);
  }
  recover();
  return rates;
}

bool Bystanders::hits_one_broker() const {
  return (sickness_ >= Sickness::disk_hangs && sickness_ <= Sickness::way_back_cut) || sickness_ == Sickness::address_taken ||
         slows_one_broker();
}

std::int64_t Bystanders::hang_of_all_ns() const {
  if (sickness_ == Sickness::all_disks_hang_briefly) return (stage_.plan.brokers == 1 ? 15 : 8) * kSecond;
  return sickness_ == Sickness::all_disks_hang ? kAdaptNs - 5 * kSecond : 0;
}

// --- the sickness

void Bystanders::fall_sick() {
  World& world = stage_.world;
  if (sickness_ == Sickness::disk_hangs) members_.hang(patient_, kAdaptNs + kMeasuredNs);
  for (std::int64_t at = 0; sickness_ == Sickness::disk_stutters && at < kAdaptNs + kMeasuredNs; at += 3 * kSecond)
    world.at(at, [this] { members_.hang(patient_, 2'400 * kMillisecond); });
  if (sickness_ == Sickness::disk_slow) slow_down(patient_.disk);
  if (sickness_ == Sickness::names_silent) members_.silence_names();
  if (sickness_ == Sickness::address_taken) world.at(4 * kSecond, [this] { take_address(); });
  for (Members::Broker& broker : members_.brokers()) {
    if (sickness_ == Sickness::all_disks_slow) slow_down(broker.disk);
    if (hang_of_all_ns() > 0) members_.hang(broker, hang_of_all_ns());
  }
  for (const Members::Program& proxy : members_.proxies()) {
    if (sickness_ == Sickness::way_there_cut) members_.cut(proxy.name, patient_.name);
    if (sickness_ == Sickness::way_back_cut) members_.cut(patient_.name, proxy.name);
    if (sickness_ != Sickness::discovery_silent && sickness_ != Sickness::address_taken) continue;
    for (const Members::Program& discovery : members_.discoveries()) members_.cut(discovery.name, proxy.name);
  }
}

// The other Broker has the same node id. If Brokers broadcast their IP addresses, it even has the same name.
void Bystanders::take_address() {
  BrokerProcess& process = *patient_.process;
  members_.crash(patient_);
  displaced_ = process.config;
  process.config.storage.data_path = "other-queue";
  if (stage_.plan.moves != 2) process.config.node.broadcast_address = patient_.name + ".rustqueue-brokers.other.svc";
  process.boot();
}

void Bystanders::recover() {
  for (Members::Broker& broker : members_.brokers()) broker.disk.faults.stall = 0;
  if (!displaced_) return;
  RQ_CHECK(patient_.process->serving());
  patient_.process->kill();
  patient_.process->config = *displaced_;
}

// --- the oracles

void Bystanders::pass(std::int64_t ns) {
  for (const Instant end = stage_.world.now() + ns; stage_.world.now() < end;) {
    stage_.world.run_for(500 * kMillisecond);
    if (displaced_ && patient_.process->serving() && patient_.process->broker().counters().publish_messages > 0)
      stage_.fail("B5: a Broker of another queue has got a publish");
    if (hang_of_all_ns() > 0) continue;  // The Brokers notice it one after another.
    for (std::size_t i = 0; i < members_.proxies().size(); ++i) {
      const wire::ProxyStatus status = members_.proxy(i)->status(stage_.world.now());
      for (const wire::AvoidedBroker& avoided : status.avoided) {
        if (hits_one_broker() && avoided.node_id == patient_.process->config.node.id) continue;
        stage_.fail(fmt::format("B4: a proxy avoids {} as {}: {}", avoided.name, avoided.reason, avoided.detail));
      }
    }
  }
}

void Bystanders::judge(const Clients::Serial& producer) {
  const Publisher::Tally& tally = producer.publisher->tally;
  const bool may_fail = (hits_one_broker() && !slows_one_broker()) || sickness_ == Sickness::all_disks_hang;
  if (!may_fail && tally.failed > 0) stage_.fail(fmt::format("B3: {} has {} failed publishes", producer.name, tally.failed));
  if (tally.waits_ns.size() > 1) stage_.fail(fmt::format("B2: {} is blocked {} times", producer.name, tally.waits_ns.size()));
  for (const std::int64_t wait_ns : tally.waits_ns) {
    if (wait_ns > (hang_of_all_ns() > 0 ? hang_of_all_ns() + 5 * kSecond : 15 * kSecond))
      stage_.fail(fmt::format("B2: {} is blocked for {} ms", producer.name, wait_ns / kMillisecond));
  }
}

}  // namespace rq::sim::cluster
