#include "sim/operator/site.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "core/base/check.h"
#include "core/operator/names.h"

namespace rq::sim::ops {
namespace {

using kube::Json;

constexpr std::string_view kEligible = "rustqueue.io/eligible";

Json parsed(std::string_view text) { return boost::json::parse({text.data(), text.size()}); }

}  // namespace

Site::Site(World& world, const Plan& plan, cluster::Stage& stage) : world_(world), plan_(plan), stage_(stage), k8s_(world) {
  for (const char* good : {"rq:1", "rq:2", "rq:3"}) k8s_.images().add(good);
  k8s_.images().add("rq:crashes", {.fault = Image::Fault::crashes});
  k8s_.images().add("rq:useless", {.fault = Image::Fault::no_use});
  k8s_.images().add("rq:hangs", {.fault = Image::Fault::hangs});
  k8s_.add_class("local-path");
  for (std::int64_t i = 0; i < plan.nodes; ++i) {
    nodes_.push_back(fmt::format("node-{}", i));
    k8s_.add_node(nodes_.back(), {{std::string(kEligible), "true"}});
  }
  stage_.proxy = "q-proxy";
  stage_.discovery = "q-discovery";
}

void Site::boot() {
  for (std::int64_t i = 0; i < plan_.operators; ++i) {
    const std::string name = fmt::format("operator-{}", i);
    operators_.push_back(
        std::make_unique<ProgramProcess>(world_, name, world_.make_disk(name), [this, name](io::Host& host, io::Turn&) {
          kube::Config config = k8s_.config();
          config.user_agent = name;
          auto& tap = taps_[name];
          tap = std::make_unique<Tap>(host, [this, name](const Tap::Request& request) { on_request(name, request); });
          return std::make_unique<op::Operator>(
              tap->host(), op::Options{.address = ":8080", .kube = std::move(config), .identity = name, .token_seed = name});
        }));
    operators_.back()->process().wall_offset_ns = i * plan_.skew_s * kSecond;
    operators_.back()->boot();
  }
  Json object = parsed(R"({"apiVersion":"rustqueue.io/v1alpha1","kind":"RustQueue","metadata":{"name":"q"},"spec":{"image":"rq:1",
                           "storageSize":"20Gi","minFreeBytes":1048576,"brokerResources":{"memoryRequest":"64Mi"}}})");
  object.at("spec").as_object()["minBrokers"] = std::min(plan_.min_brokers, plan_.nodes);
  object.at("spec").as_object()["rollout"] = boost::json::object{{"timeoutSeconds", plan_.timeout_s}};
  const Outcome made = k8s_.store().create({&kind_named("RustQueue"), "default", ""}, std::move(object),
                                           {.manager = "user", .now = k8s_.now().wall});
  RQ_CHECK(made.status == 201);
}

// ---- what users do

bool Site::patch(std::string_view spec) {
  const std::uint64_t before = k8s_.store().version();
  const Json body = boost::json::object{{"spec", parsed(spec)}};
  const Outcome made =
      k8s_.store().merge({&kind_named("RustQueue"), "default", "q"}, body, {.manager = "user", .now = k8s_.now().wall});
  RQ_CHECK(made.status == 200);
  return k8s_.store().version() != before;
}

bool Site::ask_for_size() { return patch(fmt::format(R"({{"storageSize":"{}Gi"}})", gigabytes_)); }

bool Site::change_spec(Random& draws) {
  const std::int64_t number = ++changes_;
  const Object queue = k8s_.find("RustQueue", "q");
  switch (draws.below(14)) {
    case 0:
    case 1:
    case 2:
      return patch(fmt::format(R"({{"image":"rq:{}"}})", 1 + draws.below(3)));
    case 3: {
      constexpr std::string_view kBad[] = {"crashes", "hangs", "nowhere", "useless", "useless"};
      return patch(fmt::format(R"({{"image":"rq:{}"}})", kBad[draws.below(5)]));
    }
    case 4:
      return patch(draws.chance(512) ? R"({"rollout":{"rollbackToImage":"rq:1"}})" : R"({"rollout":{"rollbackToImage":null}})");
    case 5:
      return patch(fmt::format(R"({{"rollout":{{"retryNonce":"{}"}}}})", number));
    case 6:
      return patch(fmt::format(R"({{"rollout":{{"restartNonce":"{}"}}}})", number));
    case 7:
      return patch(fmt::format(R"({{"rollout":{{"paused":{}}}}})", draws.chance(512)));
    case 8:
      return patch(fmt::format(R"({{"rollout":{{"requireCanaryApproval":{},"approvedRevision":"{}"}}}})", draws.chance(512),
                               kube::text_at(*queue, {"status", "currentOperation", "revision"})));
    case 9:
      return patch(fmt::format(R"({{"maintenance":{{"broker":"q-{}","enabled":{}}}}})", draws.below(4), draws.chance(768)));
    case 10:
      return patch(R"({"maintenance":null})");
    case 11:
      return patch(fmt::format(R"({{"maxTopics":{}}})", 1'000 + draws.below(5)));
    case 12:
      gigabytes_ += static_cast<std::int64_t>(draws.below(3));
      return ask_for_size();
    default:
      return patch(fmt::format(R"({{"rollout":{{"allowLoneBrokerRestart":{}}},"storageFeatureLevel":{}}})", draws.chance(512),
                               1 + draws.below(2)));
  }
}

std::vector<std::string> Site::broker_pods() {
  std::vector<std::string> out;
  for (const Object& pod : k8s_.store().all(kind_named("Pod")))
    if (kube::text_at(*pod, {"metadata", "labels", op::kComponentLabel}) == op::kBroker) out.emplace_back(kube::name_of(*pod));
  return out;
}

bool Site::touch_pod(Random& draws) {
  const auto pods = broker_pods();
  if (pods.empty()) return false;
  const Place place{&kind_named("Pod"), "default", pods[draws.below(pods.size())]};
  const Store::Write write{.manager = "user", .now = k8s_.now().wall};
  const std::uint64_t before = k8s_.store().version();
  if (draws.chance(512)) {
    k8s_.store().remove(place, {}, write);
  } else {
    k8s_.store().evict(place, {}, write);
  }
  return k8s_.store().version() != before;
}

bool Site::touch_child(Random& draws) {
  const auto children = op::children_of(kQueueName);
  const auto& [resource, name] = children[1 + draws.below(children.size() - 1)];  // not the StatefulSet
  const Kind* kind = find_kind(resource.group, resource.version, resource.plural);
  const Place place{kind, "default", name};
  const Store::Write write{.manager = "user", .now = k8s_.now().wall};
  if (k8s_.store().find(place) == nullptr) return false;
  const std::uint64_t before = k8s_.store().version();
  if (draws.chance(512)) {
    k8s_.store().remove(place, {}, write);
  } else {
    k8s_.store().merge(place, parsed(R"({"metadata":{"labels":{"app.kubernetes.io/component":"none","mine":"yes"}}})"), write);
  }
  return k8s_.store().version() != before;
}

// ---- accidents

bool Site::label_node(const std::string& node, bool eligible) {
  const std::uint64_t before = k8s_.store().version();
  boost::json::object labels;
  labels[boost::json::string_view(kEligible.data(), kEligible.size())] = eligible ? Json("true") : Json(nullptr);
  k8s_.store().merge({&kind_named("Node"), "", node},
                     boost::json::object{{"metadata", boost::json::object{{"labels", std::move(labels)}}}},
                     {.manager = "user", .now = k8s_.now().wall});
  return k8s_.store().version() != before;
}

bool Site::hurt_node(Random& draws) {
  const std::string& node = nodes_[draws.below(nodes_.size())];
  const bool label = draws.chance(256), eligible = draws.chance(512), power = draws.chance(512);
  const auto back = static_cast<std::int64_t>(1 + draws.below(120)) * kSecond;
  if (label) return label_node(node, eligible);
  if (k8s_.lost(node)) return false;
  k8s_.lose_node(node, power ? Kubelet::Loss::power : Kubelet::Loss::frozen);
  world_.at(back, [this, node] {
    if (k8s_.lost(node)) k8s_.return_node(node);
  });
  return true;
}

bool Site::fill_disk(Random& draws) {
  SimDisk* disk = k8s_.disk(fmt::format("data-q-{}", draws.below(nodes_.size())));
  const auto ns = static_cast<std::int64_t>(10 + draws.below(60)) * kSecond;
  if (disk == nullptr || disk->claims_full) return false;
  disk->claims_full = true;
  world_.at(ns, [disk] { disk->claims_full = false; });
  return true;
}

bool Site::hurt_operator(Random& draws) {
  ProgramProcess& one = *operators_[draws.below(operators_.size())];
  const auto ns = static_cast<std::int64_t>(1 + draws.below(40)) * kSecond;
  const std::uint64_t how = draws.below(3);
  if (!one.running()) return false;
  switch (how) {
    case 0:
      one.kill();
      world_.at(ns, [&one] { one.boot(); });
      return true;
    case 1:
      one.process().stand_still(ns);
      return true;
    default: {
      const std::string name = one.process().name(), api = k8s_.server().process().name();
      world_.partition(name, api);
      world_.partition(api, name);
      world_.at(ns, [this] { world_.heal(); });
    }
  }
  return true;
}

bool Site::kill_api(Random&) {
  if (!k8s_.server().process().running()) return false;
  k8s_.server().process().kill();
  world_.at(5 * kSecond, [this] { k8s_.server().start(); });
  return true;
}

// ---- the end

void Site::heal(std::int64_t timeout_s) {
  world_.heal();
  k8s_.server().start();
  k8s_.server().faults = {};
  for (auto& one : operators_) one->boot();
  for (const std::string& node : nodes_) {
    if (k8s_.lost(node)) k8s_.return_node(node);
    label_node(node, true);
  }
  patch(R"({"image":"rq:2","maintenance":null,"rollout":{"rollbackToImage":null,"paused":false,"requireCanaryApproval":false,
            "allowLoneBrokerRestart":true}})");
  patch(fmt::format(R"({{"registrySecretName":null,"storageSize":"{}Gi","rollout":{{"retryNonce":"{}","timeoutSeconds":{}}}}})",
                    gigabytes_, ++changes_, timeout_s));
}

bool Site::settled() {
  const Object queue = k8s_.find("RustQueue", "q");
  if (kube::text_at(*queue, {"status", "phase"}) != "Ready") return false;
  if (kube::number_at(*queue, {"status", "observedGeneration"}) != kube::number_at(*queue, {"metadata", "generation"}))
    return false;
  const auto pods = broker_pods();
  return static_cast<std::int64_t>(pods.size()) == plan_.nodes && std::ranges::all_of(pods, [&](const std::string& pod) {
           return k8s_.ready(pod) && kube::text_at(k8s_.find("Pod", pod)->at("spec").at("containers").at(0), {"image"}) == "rq:2";
         });
}

std::string Site::holder() {
  const Object lease = k8s_.find("Lease", op::Operator::kLease);
  return lease == nullptr ? std::string() : std::string(kube::text_at(*lease, {"spec", "holderIdentity"}));
}

ProgramProcess& Site::operator_named(std::string_view name) const {
  const auto at = std::ranges::find_if(operators_, [&](const auto& one) { return one->process().name() == name; });
  RQ_CHECK(at != operators_.end());
  return **at;
}

void Site::fail(std::string_view what) {
  const Object queue = k8s_.find("RustQueue", "q");
  std::string out =
      fmt::format("{}: {}", kube::text_at(*queue, {"status", "phase"}), kube::text_at(*queue, {"status", "message"}));
  for (const std::string& pod : broker_pods()) {
    const op::Pod seen = op::pod_of(*k8s_.find("Pod", pod));
    out += fmt::format("; {} {} on {}{}{}", pod, seen.image, seen.node, seen.ready ? "" : ": ", seen.trouble);
  }
  stage_.fail(fmt::format("{} (after {} ms; {})", what, world_.now().ns / kMillisecond, out));
}

}  // namespace rq::sim::ops
