#include "sim/cluster/held_trial.h"

#include <memory>
#include <optional>
#include <utility>

#include "io/sim/machine_disk.h"
#include "sim/cluster/diagnosis_trial.h"
#include "sim/cluster/paced_worker.h"
#include "sim/cluster/shell.h"

namespace rq::sim::cluster {
namespace {

class HeldTrial final : public DiagnosisTrial {
 public:
  HeldTrial(Stage& stage, Members& members, Security& security)
      : DiagnosisTrial(stage.world, static_cast<Held>(stage.plan.held)),
        stage_(stage),
        members_(members),
        security_(security),
        draws_(stage.world.random("held")),
        broker_(members.brokers()[draws_.below(members.brokers().size())]),
        proxy_(members.proxies()[draws_.below(members.proxies().size())]),
        shell_(stage, members, "shell") {
    const auto each_discovery = [&members, asked = std::size_t{0}]() mutable {
      return discovery_name(asked++ % members.discoveries().size()) + ":4161";
    };
    for (const Members::Broker& broker : members.brokers()) watch_broker(server_of(broker), {&stage.credentials}, each_discovery);
    for (const Members::Program& proxy : members.proxies()) watch_proxy(server_of(proxy), {&stage.credentials});
  }

 private:
  static Server server_of(const Members::Broker& broker) {
    return {broker.name + ":4151", [&broker] { return broker.process->config.node.broadcast_address; }};
  }
  static Server server_of(const Members::Program& proxy) {
    return {proxy.name + ":4151", [&proxy] { return proxy.name; }};
  }

  void begin_fault() override {
    if (concerns_certificates(fault_)) return spoil_certificates();
    switch (fault_) {
      case Held::broker_dead:
        return members_.keep_down(broker_);
      case Held::broker_stands_still:
        return members_.freeze(broker_, kHeldNs);
      case Held::disk_hangs:
        return members_.hang(broker_, kHeldNs);
      case Held::disk_full:
        fill_disk();
        return record(broker_.name);
      case Held::broker_drained:
      case Held::deliveries_frozen:
        return members_.keep_drained(broker_, fault_ == Held::deliveries_frozen);
      case Held::channel_paused:
        return void(shell_.run(ctl::Action::pause, Canary::kTopic, Canary::kChannel));
      case Held::proxy_dead:
        return members_.keep_down(proxy_);
      case Held::proxy_stands_still:
        proxy_.process->process().stand_still(kHeldNs);
        return record_ways_of_proxy();
      case Held::proxy_loses_all_brokers:
        for (const Members::Broker& broker : members_.brokers()) members_.cut(proxy_.name, broker.name);
        return;
      case Held::discoveries_dead:
        for (Members::Program& discovery : members_.discoveries()) members_.keep_down(discovery);
        return;
      case Held::discoveries_lose_a_broker:
        for (const Members::Program& discovery : members_.discoveries()) members_.cut(discovery.name, broker_.name);
        return;
      case Held::client_cut_off:
        return cut_clients_from(server_of(broker_).name, broker_.process->process().name());
      case Held::leak_at_broker:
        return leak(server_of(broker_), stage_.credentials);
      case Held::leak_at_proxy:
      case Held::leak_through_proxy:
        return leak(server_of(proxy_), stage_.credentials);
      case Held::auth_server_fails:
        return security_.fail_auth_server(kHeldNs, draws_);
      case Held::grant_misspelt:
        security_.misspell_grant(true);
        return world_.run_for(2 * Security::kReloadNs);
      case Held::size_limit_too_low:
        return restart_with_size_limit(1);
      case Held::quiet_topic_loses_consumer:
        return abandon_side_topic(server_of(broker_), stage_.credentials,
                                  static_cast<std::int64_t>(15 + draws_.below(15)) * kSecond, "no consumer");
      case Held::worker_rate_too_low:
        abandon_side_topic(server_of(broker_), stage_.credentials, kSecond / 2, "--rate");
        worker_.emplace(stage_, members_, kSideTopic, Canary::kChannel, draws_);
        return;
      default:
        try_in_vain(server_of(broker_), revoked_);
        return try_in_vain(server_of(proxy_), revoked_);
    }
  }

  // It runs out of bytes or of inodes.
  void fill_disk() {
    broker_.disk.claims_full = draws_.below(2) == 0;
    if (broker_.disk.claims_full) return;
    static_cast<MachineDisk&>(broker_.disk).lacks_inodes = true;
    watch_new_topic(server_of(broker_), stage_.credentials);
  }

  void restart_with_size_limit(std::uint64_t bytes) {
    for (Members::Broker& broker : members_.brokers()) {
      members_.keep_down(broker);
      broker.process->config.queue.max_message_bytes = bytes;
    }
    members_.heal();
    wait([this] { return members_.all_serve(); }, kHeldNs);
    world_.run_for(Members::kSettleNs);
  }

  // The Brokers often share one certificate.
  void spoil_certificates() {
    const bool shared = draws_.below(2) == 0;
    if (fault_ >= Held::proxy_certificate_expires) return spoil(proxy_.process->process());
    for (const Members::Broker& broker : members_.brokers())
      if (shared || &broker == &broker_) spoil(broker.process->process());
  }

  void spoil(Process& process) {
    spoiled_.emplace_back(&process, process.tls);
    spoil_tls(fault_, process.tls, process.host()->clock.wall());
  }

  void end_fault() override {
    for (const auto& [process, files] : spoiled_) process->tls = files;
    broker_.disk.claims_full = static_cast<MachineDisk&>(broker_.disk).lacks_inodes = false;
    if (fault_ == Held::channel_paused) shell_.run(ctl::Action::unpause, Canary::kTopic, Canary::kChannel);
    if (fault_ == Held::grant_misspelt) security_.misspell_grant(false);
    if (fault_ == Held::size_limit_too_low) restart_with_size_limit(size_limit_);
    worker_.reset();
    if (fault_ >= Held::quiet_topic_loses_consumer) consume_side_topic(server_of(broker_), stage_.credentials);
    members_.heal();
  }

  void record(const std::string& part) { stage_.availability.on_fault(part, world_.now(), world_.now() + (kHeldNs + kSecond)); }
  void record_ways_of_proxy() {
    for (const Members::Broker& broker : members_.brokers()) record(Excuses::way(proxy_.name, broker.name));
  }

  bool wait(const std::function<bool()>& condition, std::int64_t limit_ns) override {
    for (const Instant end = world_.now() + limit_ns; !condition(); world_.run_for(kSecond))
      if (world_.now() >= end || !stage_.failure.empty()) return false;
    return true;
  }

  kube::Json doctor() override { return shell_.run(ctl::Action::doctor); }

  Stage& stage_;
  Members& members_;
  Security& security_;
  Random draws_;
  Members::Broker& broker_;
  Members::Program& proxy_;
  const Credentials revoked_{stage_.credentials.tls, std::make_shared<const std::string>("s3cret-revoked.")};
  std::vector<std::pair<Process*, TlsFiles>> spoiled_;  // with what they had before
  const std::uint64_t size_limit_ = broker_.process->config.queue.max_message_bytes;
  std::optional<PacedWorker> worker_;
  Shell shell_;
};

}  // namespace

bool can_hold(const Plan& plan, Held fault) {
  if (plan.kodo > 0) return false;  // `doctor` does not read Gateways.
  if (concerns_certificates(fault)) return plan.tls > 0;
  if (fault == Held::grant_misspelt) return plan.auth == 2;
  if (fault == Held::worker_rate_too_low) return plan.auth == 0 && plan.tls == 0;
  if (fault == Held::auth_server_fails) return plan.auth == 1;
  if (fault == Held::channel_paused) return plan.auth != 2;  // No user is an administrator.
  return fault != Held::service_revoked || plan.auth > 0;
}

void hold_fault(Stage& stage, Members& members, Security& security) {
  if (std::string broken = HeldTrial(stage, members, security).run(); !broken.empty()) stage.fail(std::move(broken));
}

}  // namespace rq::sim::cluster
