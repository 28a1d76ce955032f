#include "sim/operator/guard.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/operator/objects/names.h"
#include "sim/kube/quantity.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {

using kube::Json;

namespace {

std::uint64_t held_by(broker::Broker& broker) { return broker.engine().metrics().in_flight_messages; }

}  // namespace

void Guard::begin() {
  look();
  site_.world().at(kSecond / 2, [this] { begin(); });
}

void Guard::look() {
  World& world = site_.world();
  const auto pods = site_.broker_pods();
  if (kube::flag_at(*site_.queue(), {"spec", "rollout", "allowLoneBrokerRestart"})) lone_allowed_ = world.now();
  std::erase_if(brokers_, [&](const auto& item) { return std::ranges::find(pods, item.first) == pods.end(); });
  for (const std::string& pod : pods) {
    auto [at, fresh] = brokers_.try_emplace(pod);
    Broker& seen = at->second;
    const bool ready = site_.k8s().ready(pod);
    if (fresh || ready != seen.ready) seen.changed = world.now();
    seen.ready = ready;
    if (site_.is_leaving(pod)) seen.leaving = world.now();
    broker::Broker* broker = site_.broker(pod);
    const ProgramProcess* process = site_.k8s().process(pod);
    const std::uint64_t boots = process == nullptr ? 0 : process->boots;
    if (process != seen.process || boots != seen.boots || broker == nullptr || !broker->serving()) seen.began = world.now();
    seen.process = process;
    seen.boots = boots;
    const bool out = broker != nullptr && broker->draining();
    if (!out) seen.drained = {};
    if (broker == nullptr || !broker->serving() || broker->disk_pressure() || !broker->engine().fences_ready())
      seen.ailed = world.now();
    if (!out || seen.drained != Instant{}) continue;
    seen.drained = world.now();
    // A Broker that starts drained was not taken out of service just now.
    const bool has_spare = site_.replicas() > 2 || world.now() - seen.began <= kSecond || world.now() - lone_allowed_ < kGraceNs;
    for (const auto& [other, state] : brokers_)
      if (other != pod && state.drained != Instant{} && world.now() - state.drained > kGraceNs && !site_.calm &&
          !(has_spare && (was_leaving(state) || was_leaving(seen))))
        site_.fail(fmt::format("JG6: {} and {} are out of service at once", other, pod));
  }
}

bool Guard::was_leaving(const Broker& broker) {
  return broker.leaving != Instant{} && site_.world().now() - broker.leaving < kGraceNs;
}

broker::Broker* Guard::known_to(const SeenPass& pass, const std::string& pod) {
  const auto at = brokers_.find(pod);
  return at != brokers_.end() && at->second.began + kSecond < pass.began ? site_.broker(pod) : nullptr;
}

void Guard::judge(const Deed& deed) {
  const auto& [agent, method, asked, body, pass] = deed;
  const std::string_view kind = deed.kind();
  look();
  if (site_.holder() != agent)
    site_.fail(fmt::format("JG1: {} changes {} {}, and {} leads", agent, kind, deed.name(), site_.holder()));
  if (kind == "Pod" && method == "DELETE" && brokers_.contains(asked.place.name)) judge_deletion(deed);
  if (kind == "StatefulSet" && deed.name() == kQueueName && method == "PATCH") judge_size(deed);
  if (kind == "PersistentVolumeClaim")
    method == "DELETE" ? site_.fail("JG4: it deletes claim " + asked.place.name) : judge_claim(asked, body);
  if (kind == "ConfigMap") judge_level(body);
}

void Guard::judge_deletion(const Deed& deed) {
  const std::string& pod = deed.asked.place.name;
  const bool may = std::ranges::any_of(
      deed.pass.queues, [](const Object& queue) { return kube::flag_at(*queue, {"spec", "rollout", "allowLoneBrokerRestart"}); });
  broker::Broker* broker = known_to(deed.pass, pod);
  // One that is not ready, has ended again and again and misses a question cannot be told from one that hangs.
  const bool serves = broker != nullptr && !fails_to_start(*site_.k8s().find("Pod", pod));
  const Broker& own = brokers_.at(pod);
  const bool ailed = own.ailed != Instant{} && own.drained - own.ailed < 2 * kGraceNs;
  if (serves && !ailed && !may && site_.replicas() == 1) site_.fail(fmt::format("JG2: it deletes {}, the only Broker", pod));
  for (const auto& [other, state] : brokers_)
    if (serves && !ailed && other != pod && !state.ready && state.changed < deed.pass.began &&
        !(was_leaving(state) && (may || site_.replicas() > 2)))
      site_.fail(fmt::format("JG2: it deletes {} while {} is not ready", pod, other));
  if (serves && !broker->draining()) site_.fail(fmt::format("JG2: it deletes {}, which takes messages", pod));
  const bool is_home = site_.plan().home != 0 && pod == op::broker_name(kQueueName, 0);
  const std::int64_t quiesce_ns =
      (is_home ? std::min(site_.plan().quiesce_s, kHomeWaitSeconds) : site_.plan().quiesce_s) * kSecond;
  const bool waited = quiesce_ns > 0 && site_.world().now() - own.drained >= quiesce_ns - kSecond;
  if (serves && held_by(*broker) > 0 && waited) site_.count("Brokers replaced with messages in flight");
  if (serves && held_by(*broker) > 0 && !waited)
    site_.fail(fmt::format("JG2: it deletes {}, and consumers have {} of its messages", pod, held_by(*broker)));
}

void Guard::judge_size(const Deed& deed) {
  const auto wanted = kube::number_at(deed.body, {"spec", "replicas"});
  const Object set = site_.k8s().find("StatefulSet", kQueueName);
  if (!wanted || set == nullptr) return;
  if (const std::string_view version = kube::version_of(deed.body); !version.empty() && version != kube::version_of(*set))
    return;  // the server will refuse it
  const std::int64_t now = kube::number_at(*set, {"spec", "replicas"}).value_or(0);
  if (*wanted < now - 1) site_.fail(fmt::format("JG3: it goes from {} to {} Brokers at once", now, *wanted));
  const std::string last = op::broker_name(kQueueName, static_cast<std::uint32_t>(now - 1));
  broker::Broker* broker = known_to(deed.pass, last);
  if (*wanted >= now || broker == nullptr) return;
  if (held_by(*broker) > 0)
    site_.fail(fmt::format("JG3: {} goes, and consumers have {} of its messages", last, held_by(*broker)));
  if (const std::string left = site_.ledger().stranded(last); !left.empty())
    site_.fail(fmt::format("JG3: {} goes, but {}", last, left));
}

void Guard::judge_claim(const ApiRequest& asked, const Json& body) {
  const Object claim = site_.k8s().find("PersistentVolumeClaim", asked.place.name);
  if (claim == nullptr || kube::find(body, {"spec"}) == nullptr) return;
  const kube::Path path{"spec", "resources", "requests", "storage"};
  const bool impossible = kube::text_at(*claim, path) == "100Ti";
  if (sim::bytes_of(kube::text_at(body, path)) < sim::bytes_of(kube::text_at(*claim, path)) && !impossible)
    site_.fail("JG4: it wants less for claim " + asked.place.name);
}

void Guard::judge_level(const Json& body) {
  constexpr std::string_view kKey = "feature_level = ";
  const std::string_view text = kube::text_at(body, {"data", "rustqueue.toml"});
  const std::size_t at = text.find(kKey);
  if (at == text.npos) return;
  // Nobody can have read it, and the volumes of an earlier installation have levels of their own.
  if (site_.k8s().find("StatefulSet", kQueueName) == nullptr) {
    level_ = 0;
    return;
  }
  const auto level = static_cast<std::int64_t>(text[at + kKey.size()] - '0');
  if (level < level_) site_.fail(fmt::format("JG5: it lowers the storage level from {} to {}", level_, level));
  level_ = level;
}

}  // namespace rq::sim::ops
