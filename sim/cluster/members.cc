#include "sim/cluster/members.h"

#include <algorithm>
#include <boost/json/value.hpp>
#include <utility>

#include "core/gateway/gateway.h"
#include "sim/cluster/crowd.h"
#include "sim/cluster/held_fault.h"

namespace rq::sim::cluster {
namespace {

constexpr std::int64_t kStartNs = 500 * kMillisecond;  // of a Broker
constexpr std::int64_t kHangStepNs = 100 * kMillisecond;
constexpr const char* kServiceDomain = "rustqueue-brokers.default.svc";

broker::Config broker_config(const Plan& plan, std::uint64_t number) {
  broker::Config config = image_config();
  config.node.id = number + 1;
  config.node.broadcast_address = broker_name(number);
  config.security.registry_token_file = Members::token_file(broker_name(number));
  config.storage.data_path = "data";
  config.storage.min_free_bytes = 0;
  config.queue.bootstrap_retention_seconds = 3'600;  // a consumer may find a Broker late
  config.queue.http_consumers = plan.workers > 0;
  config.shutdown.grace_seconds = 5;
  // Each IDENTIFY and AUTH holds a part of this budget. In a secured cluster, consumers would otherwise find no room for theirs.
  const std::int64_t others = plan.held > 0 ? 8 : 4;
  const std::int64_t clients = plan.topics * plan.channels * plan.consumers + plan.nsq_producers + plan.steady_producers + others;
  const std::int64_t kib = plan.budget_kib + clients * (plan.auth > 0 ? 9 : 4 * plan.tls);
  if (plan.budget_kib > 0) config.limits.node_publish_inflight_bytes = static_cast<std::uint64_t>(kib) * 1'024;
  if (leaks_into_brokers(static_cast<Held>(plan.held))) config.limits.max_connections = kLeakConnectionsMax;
  if (plan.crowd > 0 && number == 0) config.limits.max_connections = 2 * Crowd::kWatchesMax;
  return config;
}

}  // namespace

Members::Members(Stage& stage)
    : stage_(stage), programs_disk_(stage.world.make_disk("programs")), draws_(stage.world.random("members")) {
  const auto count = [](std::int64_t value) { return static_cast<std::uint64_t>(value); };
  for (std::uint64_t i = 0; i < count(stage.plan.brokers); ++i) add_broker(i);
  discovery::Options found;
  if (stage.plan.kube > 0) {
    api_ = std::make_unique<ApiServer>(stage.world, programs_disk_, "api", "0.0.0.0:80");
    const auto rate = static_cast<std::uint32_t>(stage.plan.api_trouble);
    api_->faults = {.lose_request = rate, .lose_answer = rate, .cut_answer = rate, .late = rate, .throttle = rate, .fail = rate};
    api_->on_loss = [this](std::string_view) { record().faults.add("api", stage_.world.now(), stage_.world.now() + kSecond); };
    add_stranger();
    found.service.emplace().name = "rustqueue-brokers";
    found.service->config.server = {.host = api_->process().ip(), .authority = api_->process().ip(), .target = "/"};
  } else {
    for (const Broker& broker : brokers_) found.brokers.insert(broker.name + ":4151");
  }
  const bool kodo = stage.plan.kodo > 0;
  if (kodo) found.gateways = {true, gateways_name()};
  proxy::Options options = kodo ? gateway::default_options() : proxy::Options{};
  for (std::uint64_t i = 0; i < count(stage.plan.discoveries); ++i) {
    const std::string name = discovery_name(i);
    found.registry_token_file = token_file(name);
    programs_disk_.put(token_file(name), "token-0");
    discoveries_.push_back(
        {name, std::make_unique<ProgramProcess>(stage.world, name, programs_disk_, [this, found](io::Host& host, io::Turn&) {
           discovery::Options own = found;
           own.brokers.insert(further_brokers_.begin(), further_brokers_.end());
           return std::make_unique<discovery::Discovery>(host, std::move(own));
         })});
    stage.world.name(name, {name});
    options.discoveries.push_back(*http::parse_url("http://" + name + ":4161"));
  }
  options.tcp.age_seconds = count(stage.plan.age_s);
  if (stage.plan.retry_bytes > 0) options.tcp.retry_bytes_max = count(stage.plan.retry_bytes);
  options.tcp.ends_tls = stage.plan.has_certificates();
  if (stage.plan.https > 0) options.https_address = ":4152";
  if (static_cast<Held>(stage.plan.held) == Held::leak_at_proxy) options.tcp.connections_max = kLeakConnectionsMax;
  options.grace_ns = 2 * kSecond;
  const auto make = [this, options, kodo](io::Host& host, io::Turn&) -> std::unique_ptr<io::Program> {
    if (kodo) return std::make_unique<gateway::Gateway>(host, options);
    wiretaps_.push_back(std::make_unique<Wiretap>(host, stage_));
    name_servers_.push_back(std::make_unique<NameServer>(stage_.plan.https > 0 ? wiretaps_.back()->host : host, names_silent_));
    return std::make_unique<proxy::Proxy>(name_servers_.back()->host, options);
  };
  std::vector<std::string> names;
  for (std::uint64_t i = 0; i < count(stage.plan.proxies); ++i) {
    const std::string& name = names.emplace_back(proxy_name(i));
    proxies_.push_back({name, std::make_unique<ProgramProcess>(stage.world, name, programs_disk_, make)});
    stage.world.name(name, {name});
  }
  stage.world.name(gateways_name(), names);
}

void Members::add_broker(std::uint64_t number) {
  const std::string name = broker_name(number);
  SimDisk& disk = stage_.world.make_disk(name);
  disk.faults.latency_ns_max = std::max(disk.faults.latency_ns_min, stage_.plan.disk_us * kMicrosecond);
  disk.put(token_file(name), "token-0");
  brokers_.push_back({name, disk, std::make_unique<BrokerProcess>(stage_.world, name, disk, broker_config(stage_.plan, number))});
  brokers_.back().process->on_end = [this, number](const io::End& end) { on_end(brokers_[number], end); };
  settle_in(brokers_.back());
}

// Others find it where it is.
void Members::settle_in(Broker& broker) {
  Process& process = broker.process->process();
  std::string& advertised = broker.process->config.node.broadcast_address;
  if (stage_.plan.moves == 2) {
    advertised = process.ip();
  } else if (stage_.plan.kube > 0) {
    advertised = broker.name + "." + kServiceDomain;
    stage_.world.name(advertised, {process.name()});
  }
  stage_.world.name(broker.name, {process.name()});
  if (process.tls.certificate) process.tls.certificate->only_name = advertised;
}

void Members::move(Broker& broker) {
  const std::string name = broker.name + "-" + std::to_string(broker.former.size() + 1);
  auto next = std::make_unique<BrokerProcess>(stage_.world, name, broker.disk, broker.process->config);
  next->on_end = broker.process->on_end;
  next->process().tls = broker.process->process().tls;
  broker.former.push_back(std::exchange(broker.process, std::move(next)));
  settle_in(broker);
  apply_cuts();
}

void Members::boot() {
  if (api_ != nullptr) api_->start();
  write_slices();
  const Instant built{Availability::kListedNs - Availability::kSettleNs};
  for (Broker& broker : brokers_) {
    record().absences.add(broker.name, built, built);
    broker.process->boot();
  }
  for (auto* programs : {&discoveries_, &proxies_}) {
    for (Program& program : *programs) {
      record().absences.add(program.name, built, built);
      program.process->boot();
    }
  }
}

// --- Brokers

void Members::start_later(Broker& broker) {
  broker.disk.faults.sync_fail = 0;
  record().faults.end(broker.name, stage_.world.now());
  record().absences.add(broker.name, stage_.world.now());
  broker.since = stage_.world.now();
  tell_slices();
  const auto pause = static_cast<std::int64_t>(draws_.below(stage_.calm ? 500 : 15'000)) * kMillisecond;
  stage_.world.at(pause, [this, &broker] {
    if (broker.process->running() || kept_down_.contains(broker.name)) return;
    const std::int64_t lag_ms = api_ != nullptr ? stage_.plan.slice_lag_ms : 0;
    record().absences.end(broker.name, stage_.world.now() + (kStartNs + lag_ms * kMillisecond));
    broker.leaving = broker.asked_to_stop = false;
    broker.since = stage_.world.now();
    if (stage_.plan.moves > 0 && draws_.below(2) == 0) move(broker);
    tell_slices();
    BrokerPast& past = past_of(broker);
    past = {.crashed_at = past.crashed_at, .earlier_away_ns = past.away_ns(stage_.world.now())};
    broker.process->boot();
  });
}

// In an orderly run another Broker is always ready. It may have returned just now, so that no proxy knows of it yet.
bool Members::may_disturb(const Broker& broker) {
  if (stage_.plan.orderly == 0) return true;
  // A Gateway does not wait for a Broker to appear, so it needs one that has been ready for longer.
  const auto others = std::ranges::count_if(brokers_, [&](const Broker& other) { return &other != &broker && other.steady(); });
  if (others <= stage_.plan.kodo || stage_.world.now() - disturbed_at_ < kSettleNs) return false;
  disturbed_at_ = stage_.world.now();
  return true;
}

void Members::crash(Broker& broker) {
  // The reset travels to the proxy, behind whatever is on its way.
  const Instant noticed_by = stage_.world.now() + (2 * stage_.plan.net_us * kMicrosecond + kMillisecond);
  record().on_crash([&](const std::string& client) { return broker.process->broker().has_client(client); }, noticed_by);
  record().absences.add(broker.name, stage_.world.now());
  past_of(broker).crashed_at = stage_.world.now();
  broker.process->kill();
}

void Members::keep_down(Broker& broker) {
  kept_down_.insert(broker.name);
  if (!broker.process->running()) return;
  crash(broker);
  start_later(broker);
}

void Members::kill(Broker& broker, bool power) {
  if (!broker.process->running() || !may_disturb(broker)) return;
  crash(broker);
  if (power) broker.disk.power_loss();
  start_later(broker);
}

void Members::keep_drained(Broker& broker, bool freeze) {
  record().absences.add(broker.name, stage_.world.now());
  broker.leaving = true;
  broker.since = stage_.world.now();
  broker.process->broker().set_drain(true, freeze);
  broker.process->process().poke();
}

void Members::drain(Broker& broker) {
  if (!broker.steady() || !may_disturb(broker)) return;
  keep_drained(broker, false);
  const auto further_ms = static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(stage_.plan.drained_ms) + 1));
  stage_.world.at((stage_.plan.notice_ms + further_ms) * kMillisecond, [&broker] {
    if (broker.leaving) broker.stop();
  });
}

void Members::freeze(Broker& broker, std::int64_t ns) {
  broker.process->process().stand_still(ns);
  record().on_fault(broker.name, stage_.world.now(), stage_.world.now() + ns);
}

void Members::hang(Broker& broker, std::int64_t ns) {
  record().on_fault(broker.name, stage_.world.now(), stage_.world.now() + (ns + kHangStepNs));
  broker.hangs_until = std::max(broker.hangs_until, stage_.world.now() + ns);
  keep_hanging(broker);
}

// Every call that begins during the hang ends with it.
void Members::keep_hanging(Broker& broker) {
  DiskFaults& faults = broker.disk.faults;
  faults.stall_ns_max = broker.hangs_until - stage_.world.now();
  faults.stall = faults.stall_ns_max > 0 ? 1'024 : 0;
  if (faults.stall > 0) stage_.world.at(kHangStepNs, [this, &broker] { keep_hanging(broker); });
}

void Members::fail_sync(Broker& broker) {
  if (!broker.steady()) return;
  broker.disk.faults.sync_fail = 1'024;
  record().on_fault(broker.name, stage_.world.now());
}

void Members::on_end(Broker& broker, const io::End& end) {
  const bool disk_works = broker.disk.faults.sync_fail == 0 && stage_.world.now() > broker.hangs_until + kSecond;
  if (end.status != 0 && disk_works) stage_.fail("CR1: " + broker.name + " ended: " + end.reason);
  if (end.status == 0 && !broker.asked_to_stop) stage_.fail("CR1: " + broker.name + " ended although nobody asked it to");
  (end.status == 0 && disk_works ? past_of(broker).away_since : past_of(broker).crashed_at) = stage_.world.now();
  start_later(broker);
}

bool Members::all_serve() const {
  return std::all_of(brokers_.begin(), brokers_.end(), [](const Broker& broker) { return broker.steady(); });
}

// --- the API server

// A Broker of another queue that has a reused Pod IP, to which a cached DNS record of the Service still leads.
void Members::add_stranger() {
  stranger_ = std::make_unique<WebServer>(stage_.world, programs_disk_, "stranger", "0.0.0.0:4151");
  stranger_->answer = [this](const std::string& head) {
    if (head.find("Authorization") != std::string::npos)
      stage_.fail("CR4: the registry token was sent to a Broker of another queue");
    return WebServer::document(R"({"broadcast_address":"broker-0.rustqueue-brokers.other.svc","node_id":1,"start_time":1})");
  };
  stranger_->start();
}

// A Pod whose program died keeps its endpoint until it is known whether its container starts again there. One that was drained
// and stopped was deleted, and its successor has an endpoint when it is there.
void Members::write_slices() {
  if (api_ == nullptr) return;
  const Place place{find_kind("discovery.k8s.io", "v1", "endpointslices"), "default", "rustqueue-brokers-1"};
  boost::json::array endpoints;
  std::vector<std::string> in_dns = {"stranger"};
  for (const Broker& broker : brokers_) {
    if (broker.leaving && !broker.process->running()) continue;
    endpoints.push_back({{"addresses", {broker.process->process().ip()}}, {"conditions", {{"ready", broker.steady()}}}});
    in_dns.push_back(broker.process->process().name());
  }
  stage_.world.name(kServiceDomain, in_dns);
  const boost::json::value slice = {
      {"apiVersion", "discovery.k8s.io/v1"},
      {"kind", "EndpointSlice"},
      {"addressType", "IPv4"},
      {"metadata", {{"name", place.name}, {"labels", {{"kubernetes.io/service-name", "rustqueue-brokers"}}}}},
      {"ports", boost::json::array{{{"name", "http"}, {"port", 4151}}}},
      {"endpoints", endpoints}};
  api_->store().remove(place, {}, {});
  const Outcome made = api_->store().create(place, slice, {});
  RQ_CHECK(made.status == 201);
}

void Members::tell_slices() {
  if (api_ == nullptr) return;
  const auto lag = static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(stage_.plan.slice_lag_ms) + 1));
  stage_.world.at(lag * kMillisecond, [this] { write_slices(); });
}

// The outage disturbs nobody, unless Brokers advertise IP addresses: discovery cannot recognise those after a restart.
void Members::kill_api() {
  if (api_ == nullptr || !api_->process().running()) return;
  api_->process().kill();
  const auto outage_ns = static_cast<std::int64_t>(draws_.below(40'000)) * kMillisecond;
  record().faults.add("api", stage_.world.now(), stage_.world.now() + outage_ns);
  stage_.world.at(outage_ns, [this] { api_->start(); });
}

// --- discoveries and proxies

void Members::kill(Program& program) {
  if (!program.process->running()) return;
  program.process->kill();
  program.since = stage_.world.now();
  record().absences.add(program.name, stage_.world.now());
  stage_.world.at(static_cast<std::int64_t>(draws_.below(12'000)) * kMillisecond, [this, &program] { restart(program); });
}

void Members::list(const std::string& broker) { further_brokers_.insert(broker + ":4151"); }

void Members::keep_down(Program& program) {
  kept_down_.insert(program.name);
  kill(program);
}

void Members::restart(Program& program) {
  if (program.process->running() || kept_down_.contains(program.name)) return;
  record().absences.end(program.name, stage_.world.now());
  program.since = stage_.world.now();
  program.process->boot();
}

const discovery::Discovery* Members::discovery(std::size_t number) const {
  ProgramProcess& process = *discoveries_[number].process;
  return process.running() ? static_cast<const discovery::Discovery*>(&process.program()) : nullptr;
}

const proxy::Proxy* Members::proxy(std::size_t number) const {
  ProgramProcess& process = *proxies_[number].process;
  return process.running() && stage_.plan.kodo == 0 ? static_cast<const proxy::Proxy*>(&process.program()) : nullptr;
}

bool Members::budgets_are_free() const {
  for (std::size_t i = 0; i < proxies_.size(); ++i) {
    const proxy::Proxy* one = proxy(i);
    if (one != nullptr && one->retry_budget_used() + one->forwarder().budget_used() > 0) return false;
    if (stage_.plan.kodo == 0 || !proxies_[i].process->running()) continue;
    // Each connection that is still open holds the charge of its IDENTIFY: 4 KiB and three times its body.
    const auto& gateway = static_cast<const gateway::Gateway&>(proxies_[i].process->program());
    if (gateway.budget_used() > gateway.tcp().size() * 5'200) return false;
  }
  return true;
}

// --- the network

void Members::cut(Random& draws) {
  std::vector<std::string> names;
  for (const Broker& broker : brokers_) names.push_back(broker.name);
  for (const auto* programs : {&discoveries_, &proxies_}) {
    for (const Program& program : *programs) names.push_back(program.name);
  }
  if (api_ != nullptr) names.emplace_back("api");
  const std::size_t one = draws.below(names.size());
  const std::size_t other = (one + 1 + draws.below(names.size() - 1)) % names.size();
  cut(names[one], names[other]);
  if (draws.below(2) == 0) cut(names[other], names[one]);
  stage_.world.at(static_cast<std::int64_t>(draws.below(9'000)) * kMillisecond, [this] {
    if (stage_.world.now() < stage_.aftermath_at) mend_cuts();
  });
}

void Members::cut(const std::string& from, const std::string& to) {
  if (!cuts_.contains({from, to}) && !cuts_.contains({to, from})) record().on_fault(Excuses::way(from, to), stage_.world.now());
  cuts_.emplace(from, to);
  apply_cuts();
}

// A Broker that moves takes its cuts with it.
void Members::apply_cuts() {
  const auto process_of = [this](const std::string& name) {
    const auto broker = std::ranges::find(brokers_, name, &Broker::name);
    return broker == brokers_.end() ? name : broker->process->process().name();
  };
  for (const auto& [from, to] : cuts_) stage_.world.partition(process_of(from), process_of(to));
}

void Members::mend_cuts() {
  stage_.world.heal();
  for (const auto& [from, to] : std::exchange(cuts_, {})) record().faults.end(Excuses::way(from, to), stage_.world.now());
}

void Members::calm_the_network() {
  mend_cuts();
  stage_.world.net().reset = 0;
  if (api_ != nullptr) api_->faults = {};
}

void Members::heal() {
  calm_the_network();
  names_silent_ = false;
  kept_down_.clear();
  if (api_ != nullptr) {
    api_->start();
    tell_slices();
  }
  for (Broker& broker : brokers_) {
    if (broker.leaving && broker.process->running()) broker.stop();
    if (!broker.process->running()) start_later(broker);
  }
  for (auto* programs : {&discoveries_, &proxies_}) {
    for (Program& program : *programs) restart(program);
  }
}

}  // namespace rq::sim::cluster
