#include "sim/operator/site.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <optional>

#include "core/api/scale_down.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/operator/objects/config_text.h"
#include "io/sim/recorder.h"
#include "sim/kit/conclusion.h"
#include "sim/kit/rules.h"
#include "sim/kube/json_edit.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {

namespace {

// An old installation has kept the wait for each FIN, so the ledger holds its Brokers to the stricter rule.
std::uint64_t unsynced_finishes(const Plan& plan) { return plan.fresh == 0 ? 0 : broker::Config().queue.unsynced_finishes; }

}  // namespace

Site::Site(World& world, const Plan& plan)
    : excuses(world.recorder(), "troubled"),
      world_(world),
      plan_(plan),
      ledger_({.bootstrap_ns = plan.bootstrap_s * kSecond,
               .unsynced_finishes = unsynced_finishes(plan),
               .dead_letter_suffix = ".DLQ"}),
      timetable_(world, calm),
      k8s_(world),
      caller_(world, world.make_disk("inspector"), "inspector") {
  for (const char* good : {"rq:1", "rq:2", "rq:3", "rq-operator:1"}) k8s_.images().add(good);
  k8s_.images().add("rq:crashes", {.fault = Image::Fault::crashes});
  k8s_.images().add("rq:useless", {.fault = Image::Fault::no_use});
  k8s_.images().add("rq:hangs", {.fault = Image::Fault::hangs});
  k8s_.add_class("local-path", true, "online", plan.network != 0 ? "csi.example" : "rancher.io/local-path");
  for (std::int64_t i = 0; i < plan.nodes; ++i) add_node(fmt::format("node-{}", i));
  world.net().fragment = plan.fragment != 0;
  Machines& machines = k8s_.machines();
  machines.dns_lag_ns = plan.dns_lag_ms * kMillisecond;
  machines.endpoint_lag_ns = plan.endpoint_lag_ms * kMillisecond;
  machines.secret_lag_ns = plan.secret_lag_s * kSecond;
  machines.on_start = [this](std::string_view name, ProgramProcess& process) {
    const std::string pod(name);
    if (label_of(*k8s_.find("Pod", pod), "app.kubernetes.io/component") == "broker") follow_broker(pod, process);
    for (const auto& observer : on_start) observer(pod, process);
  };
  k8s_.store().on_change = [this, controllers = k8s_.store().on_change](const Change& change) {
    controllers(change);
    if (change.place.name == "q-config" && change.after != nullptr) {
      const std::string_view text = kube::text_at(*change.after, {"data", "rustqueue.toml"});
      configs_[crc32c(rq::bytes_of(text))] = text;
    }
    for (const auto& observer : on_change) observer(change);
  };
}

// Killing a process may complete its last write, which nobody is left to observe.
Site::~Site() {
  for (const auto& process : k8s_.machines().processes) process->process().disk().on_append = nullptr;
}

void Site::follow_broker(const std::string& pod, ProgramProcess& process) {
  ledger_.on_start(pod, process, k8s_.now());
  SimDisk& volume = process.process().disk();
  volume.faults.latency_ns_max = std::max(volume.faults.latency_ns_min, plan_.disk_us * kMicrosecond);
  volume.on_append = [this, pod](std::string_view file, std::size_t from) {
    ledger_.on_append(pod, file, from);
    for (const auto& observer : on_append) observer(pod);
  };
}

// The operators have every permission, and each names itself in its User-Agent.
void Site::start_operators() {
  k8s_.add_node(kControlNode);
  merge("Node", kControlNode, R"({"spec":{"taints":[{"key":"control-plane","effect":"NoSchedule"}]}})");
  k8s_.programs().add("rustqueue-operator", [this, make = k8s_.programs().maker("rustqueue-operator")](
                                                Container container, io::Host& host, io::Turn& turn) {
    const std::string name(container.variable("POD_NAME"));
    container.api = k8s_.config();
    container.api.user_agent = name;
    auto& tap = taps_[name] = std::make_unique<Tap>(host, [this, name](const Tap::Request& request) {
      if (on_request) on_request(name, request);
    });
    return make(container, tap->host(), turn);
  });
  on_start.emplace_back([this](const std::string& pod, ProgramProcess& process) {
    if (!pod.starts_with("operator-")) return;
    process.process().wall_offset_ns = (pod.back() - '0') * plan_.skew_s * kSecond;
    operators_[pod] = &process;
  });
  for (std::int64_t i = 0; i < plan_.operators; ++i)
    create("Pod", fmt::format(R"({{"metadata":{{"name":"operator-{}"}},"spec":{{"nodeName":"{}","containers":[{{"name":"operator",
        "image":"rq-operator:1","command":["rustqueue-operator"],
        "env":[{{"name":"POD_NAME","valueFrom":{{"fieldRef":{{"fieldPath":"metadata.name"}}}}}}]}}]}}}})",
                              i, kControlNode));
  const bool started = world_.run_until([&] { return std::ssize(operators_) == plan_.operators; }, 60 * kSecond);
  RQ_CHECK(started);
}

// Only a Channel with a limit of its own gets dead letters (spec_topics.cc).
void Site::boot() {
  start_operators();
  const std::string queue = fmt::format(
      R"({{"apiVersion":"rustqueue.io/v1alpha1","kind":"RustQueue","metadata":{{"name":"q"}},"status":{{"observedGeneration":0}},
      "spec":{{"image":"rq:1","storageSize":"20Gi","minFreeBytes":1048576,"brokerResources":{{"memoryRequest":"64Mi"}},"minBrokers":{},
      "rollout":{{"timeoutSeconds":{}}},"bootstrapRetentionSeconds":{},"proxyTcpMaxConnectionAgeSeconds":{},
      "maintenanceStartupDelaySeconds":5,"consoleManagementEnabled":{},"followOwners":{},
      "storageClassName":"local-path","storageFeatureLevel":{},
      "podTemplate":{{"broker":{{"env":[{{"name":"RUSTQUEUE_MAX_DELIVERY_ATTEMPTS","value":"60000"}},
                                         {{"name":"RUSTQUEUE_UNSYNCED_FINISHES","value":"{}"}}]}}}}}}}})",
      std::min(plan_.min_brokers, plan_.nodes), plan_.timeout_s, plan_.bootstrap_s, plan_.age_s, plan_.console == 2,
      plan_.follow != 0, plan_.fresh == 0 || plan_.gets_default_level() ? "null" : "1", unsynced_finishes(plan_));
  Store::Write write = as_user();
  write.keeps_status = plan_.fresh == 0;  // With a status, it gets the objects that 0.16.0 would have created.
  const Outcome made = k8s_.store().create({&kind_named("RustQueue"), "default", ""}, boost::json::parse(queue), write);
  RQ_CHECK(made.status == 201);
  patch(fmt::format(R"({{"rollout":{{"quiesceTimeoutSeconds":{}}}}})", plan_.quiesce_s));
  if (plan_.fixed != 0) limit_brokers(plan_.nodes);
  if (plan_.journal == 0 || plan_.gets_default_level()) return;
  const auto raise = [this] { patch(R"({"storageFeatureLevel":3})"); };
  plan_.raise_ms == 0 ? raise() : world().at(plan_.raise_ms * kMillisecond, raise);
}

// ---- kubectl

void Site::create(std::string_view kind, std::string_view object) {
  const Outcome made = k8s_.store().create({&kind_named(kind), "default", ""}, boost::json::parse(view(object)), as_user());
  RQ_CHECK(made.status == 201);
}

bool Site::merge(std::string_view kind, std::string_view name, std::string_view patch) {
  const std::uint64_t before = k8s_.store().version();
  const Kind& known = kind_named(kind);
  const Outcome made = k8s_.store().merge({&known, known.in_namespace ? "default" : "", std::string(name)},
                                          boost::json::parse(view(patch)), as_user());
  RQ_CHECK(made.status == 200);
  if (k8s_.store().version() != before) world_.recorder().fault(fmt::format("a user edits {} {}: {}", kind, name, patch));
  return k8s_.store().version() != before;
}

bool Site::patch(std::string_view spec) { return merge("RustQueue", kQueueName, fmt::format(R"({{"spec":{}}})", spec)); }

bool Site::limit_brokers(std::int64_t most) {
  if (plan_.fixed == 0) return patch(fmt::format(R"({{"maxBrokers":{}}})", most));
  return patch(fmt::format(R"({{"minBrokers":{0},"maxBrokers":{0}}})", std::min(most, plan_.nodes)));
}

void Site::add_node(const std::string& node) {
  nodes_.push_back(node);
  k8s_.add_node(node, {{std::string(kEligibleLabel), "true"}});
}

void Site::remove_node(const std::string& node) {
  trouble(troubled::kProxy, kSecond);  // No drain evicts its proxy Pod.
  std::erase(nodes_, node);
  k8s_.remove_node(node);
}

bool Site::label_node(const std::string& node, bool on) {
  return merge("Node", node,
               fmt::format(R"({{"metadata":{{"labels":{{"{}":{}}}}}}})", kEligibleLabel, on ? R"("true")" : "null"));
}

// ---- faults

void Site::crash(std::string_view pod) {
  on_crash(std::string(pod));
  on_strike(std::string(pod));
  k8s_.crash(pod);
}

bool Site::delete_pod(std::string_view pod) {
  const std::uint64_t before = k8s_.store().version();
  on_strike(std::string(pod));
  k8s_.store().remove({&kind_named("Pod"), "default", std::string(pod)}, {}, as_user());
  return k8s_.store().version() != before;
}

bool Site::evict(std::string_view pod) {
  const bool goes = k8s_.store().evict({&kind_named("Pod"), "default", std::string(pod)}, {}, as_user()).status < 300;
  if (goes) on_strike(std::string(pod));
  return goes;
}

void Site::lose_node(const std::string& node, Kubelet::Loss how) {
  k8s_.lose_node(node, how);
  on_node_loss();
}

void Site::set_troubled(const std::string& part, bool on) {
  if (on ? !troubled_.insert(part).second : troubled_.erase(part) == 0) return;
  on ? excuses.add(part, world_.now()) : excuses.end(part, world_.now());
}

// ---- what there is

std::string_view Site::target_image() const {
  const std::string_view rollback = kube::text_at(*queue(), {"spec", "rollout", "rollbackToImage"});
  return rollback.empty() ? kube::text_at(*queue(), {"spec", "image"}) : rollback;
}

std::string Site::secret_name() const {
  const std::string_view own = kube::text_at(*queue(), {"spec", "registrySecretName"});
  return own.empty() ? "q-auth" : std::string(own);
}

std::int64_t Site::replicas() const {
  const Object set = k8s_.find("StatefulSet", kQueueName);
  return set == nullptr ? 0 : kube::number_at(*set, {"spec", "replicas"}).value_or(0);
}

std::int64_t Site::wanted() const {
  const Object object = queue();
  const auto labelled = std::ranges::count_if(nodes_, [this](const std::string& node) { return eligible(node); });
  return std::max(std::min<std::int64_t>(labelled, kube::number_at(*object, {"spec", "maxBrokers"}).value()),
                  kube::number_at(*object, {"spec", "minBrokers"}).value());
}

bool Site::is_observed() const {
  const Object object = queue();
  return kube::number_at(*object, {"status", "observedGeneration"}) == kube::number_at(*object, {"metadata", "generation"});
}

bool Site::is_leaving(std::string_view pod) const {
  if (pod != fmt::format("q-{}", replicas() - 1)) return false;
  return replicas() > wanted() || (was_troubled(troubled::surplus(pod), 0) && api::leaving_broker_of(*queue()) == pod);
}

bool Site::eligible(const std::string& node) const { return label_of(*k8s_.find("Node", node), kEligibleLabel) == "true"; }

bool Site::is_outdated(const kube::Json& broker_pod) {
  const Object set = k8s_.find("StatefulSet", kQueueName), config = k8s_.find("ConfigMap", "q-config");
  if (revision_in(broker_pod) != revision_in(set->at("spec").at("template"))) return true;
  const broker::Broker* process = broker(kube::name_of(broker_pod));
  if (process == nullptr || config == nullptr) return false;
  const std::string_view text = kube::text_at(*config, {"data", "rustqueue.toml"});
  if (process->config().file_crc32c == crc32c(rq::bytes_of(text))) return false;
  // A Broker that has chosen its level before the queue adopted it runs with these keys as if it had read them.
  auto read = op::config_values(configs_[process->config().file_crc32c.value_or(0)]);
  for (const char* key :
       {"storage.feature_level", "limits.connection_delivery_inflight_bytes", "limits.node_delivery_inflight_bytes"})
    read[key] = broker::config_value_text(process->config(), key);
  return read != op::config_values(text);
}

std::vector<Object> Site::pods(std::string_view component) {
  std::vector<Object> out = k8s_.store().all(kind_named("Pod"));
  std::erase_if(out, [&](const Object& pod) { return label_of(*pod, "app.kubernetes.io/component") != component; });
  return out;
}

std::string Site::broker_at(std::string_view host) {
  for (const Object& pod : pods("broker"))
    if (kube::text_at(*pod, {"status", "podIP"}) == host.substr(0, host.find(':'))) return std::string(kube::name_of(*pod));
  return {};
}

std::vector<std::string> Site::broker_pods() {
  std::vector<std::string> out;
  for (const Object& pod : pods("broker")) out.emplace_back(kube::name_of(*pod));
  return out;
}

std::string Site::holder() {
  const Object lease = k8s_.find("Lease", "rustqueue-operator-leader");
  return lease == nullptr ? std::string() : std::string(kube::text_at(*lease, {"spec", "holderIdentity"}));
}

// ---- running the world

bool Site::wait(const std::function<bool()>& condition, std::int64_t limit_ns) {
  for (const Instant end = world_.now() + limit_ns; !failed(); world_.run_for(kSecond)) {
    if (condition()) return true;
    if (world_.now() >= end) break;
  }
  return false;
}

HttpReply Site::get(const std::string& address, const std::string& target) {
  std::optional<HttpReply> answer;
  caller_.ask(address, http_request("GET", target, "", {{"Host", address}}), 5 * kSecond,
              [&](const HttpReply& reply) { answer = reply; });
  world_.run_until([&] { return answer.has_value(); }, 60 * kSecond);
  return answer.value();
}

// ---- the verdict

bool Site::failed() {
  if (const std::string finding = ledger_.finding(); !finding.empty()) fail(finding);
  if (const std::string excess = excess_of_turns(world_); !excess.empty()) fail(excess);
  return !failure_.empty();
}

void Site::fail(std::string_view what) {
  if (!failure_.empty() || is_waived(what)) return;
  world_.recorder().mark_failure();
  std::string state =
      fmt::format("{}: {}", kube::text_at(*queue(), {"status", "phase"}), kube::text_at(*queue(), {"status", "message"}));
  for (const Object& pod : pods("broker"))
    state += fmt::format("; {} {} on {}{}", kube::name_of(*pod), image_in(*pod), node_of(*pod),
                         is_ready(*pod)         ? ""
                         : fails_to_start(*pod) ? " fails to start"
                                                : " is not ready");
  failure_ = fmt::format("{} ({})", what, state);
}

}  // namespace rq::sim::ops
