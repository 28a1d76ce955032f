#include "sim/cluster/diagnosis_trial.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <memory>
#include <utility>

namespace rq::sim::cluster {
namespace {

constexpr std::int64_t kOutageNs = 120 * kSecond, kHealingNs = 360 * kSecond;
constexpr std::int64_t kOnsetNs = 15 * kSecond;  // Discovery and the proxies may still serve from what they knew.
constexpr std::int64_t kReadyNs = 300 * kSecond, kServedNs = 30 * kSecond;

// They tell of what has happened, or of data that waits for a person.
constexpr std::string_view kLastingCodes[] = {"broker_returned_empty", "messages_evicted", "topic_dropping", "history_released",
                                              "history_shortened",     "dead_letters",     "volume_not_read"};

std::string_view name_of(Canary::Kind kind) {
  return kind == Canary::Kind::consumer ? "a consumer" : kind == Canary::Kind::lookup ? "a lookup" : "a new producer";
}

}  // namespace

// --- the clients

DiagnosisTrial::~DiagnosisTrial() {
  for (const Watcher& watcher : watchers_) watcher.process->kill();
  for (Process* culprit : culprits_) culprit->kill();
}

Process& DiagnosisTrial::start(Canary::Role role) {
  Process& process = world_.make_process(fmt::format("canary-{}", processes_++), disk_, [role](io::Host& host, io::Turn&) {
    return std::unique_ptr<io::Shard, void (*)(io::Shard*)>(new Canary(host, role),
                                                            [](io::Shard* shard) { delete static_cast<Canary*>(shard); });
  });
  process.start();
  process.poke();
  return process;
}

void DiagnosisTrial::watch(const std::string& server, bool at_proxy, Canary::Role role) {
  const Canary::Kind kind = role.kind;
  watchers_.push_back({&start(std::move(role)), kind, server, at_proxy});
}

void DiagnosisTrial::watch_broker(const Server& broker, const std::vector<const Credentials*>& credentials,
                                  std::function<std::string()> discovery) {
  const auto address = [host = broker.host] { return host() + ":4150"; };
  for (const Credentials* own : credentials) watch(broker.name, false, {Canary::Kind::producer, address, own});
  watch(broker.name, false, {Canary::Kind::consumer, address, credentials.front()});
  watch(broker.name, false, {Canary::Kind::lookup, std::move(discovery), nullptr, broker.host, 10 * kSecond});
}

void DiagnosisTrial::watch_proxy(const Server& proxy, const std::vector<const Credentials*>& credentials) {
  for (const Credentials* own : credentials)
    watch(proxy.name, true, {Canary::Kind::producer, [host = proxy.host] { return host() + ":4150"; }, own});
}

void DiagnosisTrial::watch_new_topic(const Server& broker, const Credentials& credentials) {
  const auto address = [host = broker.host] { return host() + ":4150"; };
  for (const Canary::Kind kind : {Canary::Kind::producer, Canary::Kind::consumer})
    watch(broker.name, false, {.kind = kind, .address = address, .credentials = &credentials, .topic = "canary-new"});
}

void DiagnosisTrial::abandon_side_topic(const Server& broker, const Credentials& credentials, std::int64_t pause_ns,
                                        std::string advice) {
  Canary::Role role{.address = [host = broker.host] { return host() + ":4150"; },
                    .credentials = &credentials,
                    .pause_ns = pause_ns,
                    .topic = kSideTopic};
  watch(broker.name, false, role);
  role.kind = Canary::Kind::consumer;
  const Watcher consumer{&start(role), role.kind, broker.name};
  wait([&, began = world_.now()] { return consumer.served_at() > began; }, kReadyNs);
  consumer.process->kill();
  pass(world_.now() + pause_ns);  // until a message waits
  side_advice_ = std::move(advice);
}

void DiagnosisTrial::consume_side_topic(const Server& broker, const Credentials& credentials) {
  const auto address = [host = broker.host] { return host() + ":4150"; };
  watch(broker.name, false,
        {.kind = Canary::Kind::consumer, .address = address, .credentials = &credentials, .topic = kSideTopic});
}

void DiagnosisTrial::leak(const Server& server, const Credentials& credentials) {
  Process& process = start({Canary::Kind::leaker, [host = server.host] { return host() + ":4150"; }, &credentials, {}, kSecond});
  culprits_.push_back(&process);
  wait([&] { return static_cast<const Canary*>(process.shard())->failures() > 0; }, kReadyNs);
}

void DiagnosisTrial::try_in_vain(const Server& server, const Credentials& credentials) {
  for (int host = 0; host < 3; ++host)
    culprits_.push_back(
        &start({Canary::Kind::producer, [at = server.host] { return at() + ":4150"; }, &credentials, {}, kSecond}));
}

void DiagnosisTrial::cut_clients_from(const std::string& name, const std::string& process) {
  for (const Watcher& watcher : watchers_) {
    if (watcher.server != name || watcher.kind != Canary::Kind::producer) continue;
    world_.partition(watcher.process->name(), process);
    excuses_.add(name + " clients", world_.now());
  }
}

// --- the trial

void DiagnosisTrial::pass(Instant until) {
  wait([&] { return world_.now() >= until; }, kHealingNs + kReadyNs);
}

std::string DiagnosisTrial::run() {
  const Instant arrived = world_.now();
  if (!wait([&] { return unserved_since(arrived).empty(); }, kReadyNs)) return "liveness: " + unserved_since(arrived);
  begin_fault();
  const Instant began = world_.now();
  pass(began + (kOnsetNs + kOutageNs));
  const Instant out_since = world_.now() + -kOutageNs;
  const kube::Json during = doctor();
  if (std::string broken = judge_outage(during, out_since); !broken.empty()) return broken;
  if (std::string broken = judge_side_topic(during); !broken.empty()) return broken;
  if (const std::string alarm = is_clients_own(fault_) ? judge_calm(during, true) : ""; !alarm.empty())
    return "D3: only a client is at fault, but " + alarm;
  pass(began + kHeldNs);

  for (Process* culprit : culprits_) culprit->kill();
  world_.heal();
  end_fault();
  pass(world_.now() + kHealingNs);
  std::string left = unserved_since(world_.now() + -kServedNs);
  if (left.empty()) left = judge_calm(doctor(), false);
  return left.empty() ? "" : "D2: six minutes after the fault, " + left;
}

std::string DiagnosisTrial::unserved_since(Instant since) const {
  for (const Watcher& watcher : watchers_)
    if (watcher.served_at() <= since) return fmt::format("{} of {} is not served", name_of(watcher.kind), watcher.server);
  return {};
}

// --- the rules

bool DiagnosisTrial::is_named(const Watcher& watcher, const kube::Json& diagnosis, Instant since) const {
  for (const kube::Json& finding : kube::list_at(diagnosis, {"findings"})) {
    const std::string_view subject = kube::text_at(finding, {"subject"});
    if (!kube::text_at(finding, {"topic"}).empty()) {
      if (watcher.kind == Canary::Kind::consumer && subject == fmt::format("{}/{}", Canary::kTopic, Canary::kChannel))
        return true;
      continue;
    }
    // A finding about the cluster or about the proxies lists those that it concerns.
    const bool lists = subject == (watcher.at_proxy ? "proxy" : "cluster");
    if (subject == watcher.server || (lists && kube::text_at(finding, {"detail"}).find(watcher.server) != std::string_view::npos))
      return true;
    if (watcher.kind == Canary::Kind::lookup && subject == "cluster") return true;
  }
  // A proxy needs no finding of its own while every Broker keeps its own producers out.
  const auto is_out = [&](const Watcher& broker) {
    return broker.at_proxy || std::ranges::any_of(watchers_, [&](const Watcher& one) {
             return one.server == broker.server && one.kind == Canary::Kind::producer && one.served_at() <= since;
           });
  };
  return watcher.at_proxy && std::ranges::all_of(watchers_, is_out);
}

std::string DiagnosisTrial::judge_outage(const kube::Json& diagnosis, Instant since) const {
  for (const Watcher& watcher : watchers_) {
    if (watcher.served_at() > since || excuses_.troubled(watcher.server + " clients", since, world_.now())) continue;
    if (!is_named(watcher, diagnosis, since))
      return fmt::format("D1: {} of {} has not been served for two minutes, and doctor does not name it: {}",
                         name_of(watcher.kind), watcher.server, boost::json::serialize(diagnosis));
  }
  return {};
}

std::string DiagnosisTrial::judge_side_topic(const kube::Json& diagnosis) const {
  const auto fits = [&](const kube::Json& finding) {
    return kube::text_at(finding, {"topic"}) == kSideTopic &&
           kube::text_at(finding, {"detail"}).find(side_advice_) != std::string_view::npos;
  };
  if (side_advice_.empty() || std::ranges::any_of(kube::list_at(diagnosis, {"findings"}), fits)) return {};
  return fmt::format("D4: messages of {} have waited for two minutes, and doctor does not say '{}': {}", kSideTopic, side_advice_,
                     boost::json::serialize(diagnosis));
}

std::string DiagnosisTrial::judge_calm(const kube::Json& diagnosis, bool only_critical) {
  if (kube::find(diagnosis, {"findings"}) == nullptr) return "doctor gives no diagnosis";
  for (const kube::Json& finding : kube::list_at(diagnosis, {"findings"})) {
    if (std::ranges::count(kLastingCodes, kube::text_at(finding, {"code"})) > 0) continue;
    if (!only_critical || kube::text_at(finding, {"severity"}) == "critical")
      return "doctor reports " + boost::json::serialize(finding);
  }
  return {};
}

}  // namespace rq::sim::cluster
