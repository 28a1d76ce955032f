#include "sim/operator/witness.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <set>

#include "core/base/check.h"
#include "core/operator/objects/names.h"
#include "core/operator/operator.h"
#include "sim/operator/access_rules.h"
#include "sim/operator/status_rules.h"

namespace rq::sim::ops {

namespace {

using kube::Json;

bool begins_pass(std::string_view method, const ApiRequest& asked) {
  return method == "GET" && asked.place.kind->name == "RustQueue" && asked.place.name == kQueueName;
}

const op::Cache& cache_of(const ProgramProcess& process) { return dynamic_cast<op::Operator&>(process.program()).cache(); }

std::string identity_of(const Json& object) { return fmt::format("{} {}", kube::name_of(object), kube::uid_of(object)); }

}  // namespace

void Witness::begin() {
  Kubernetes& k8s = site_.k8s();
  site_.on_request = [this](const std::string& agent, const Tap::Request& request) { on_request(agent, request); };
  k8s.server().on_ask = [this](std::string_view agent, std::string_view method, const ApiRequest& asked, const Json&) {
    if (begins_pass(method, asked)) passes_[std::string(agent)].queues.push_back(site_.k8s().store().find(asked.place));
  };
  site_.on_change.emplace_back([this](const Change& change) { gates_.on_change(change); });
  for (const auto& [agent, one] : site_.operators())
    one->after_turn = [&process = *one, &pass = passes_[agent], name = op::config_name(kQueueName)](Now) {
      pass.misses_config |= cache_of(process).child(kube::kConfigMaps, name) == nullptr;
      if (const Json* budget = cache_of(process).child(op::kBudgets, op::brokers_name(kQueueName)))
        pass.exclusions.emplace(exceptions_of(*budget));
    };
  guard_.begin();
}

// It is a finding when it is one for every RustQueue that the pass may have read.
template <class Rule>
void Witness::hold(const SeenPass& pass, const Rule& rule) {
  std::string defect = "it acts without having read the RustQueue";
  bool kept = false;
  for (const Object& queue : pass.queues) {
    defect = rule(*queue);
    kept |= defect.empty();
  }
  if (!kept) site_.fail(defect);
}

void Witness::on_request(const std::string& agent, const Tap::Request& request) {
  SeenPass& pass = passes_[agent];
  if (!request.target.starts_with("/api")) {
    if (request.method == "POST") traffic_.stir();
    return hold(pass, [&](const Json& queue) { return defect_of(request, pass, queue); });
  }
  const auto asked = read_api_request(request.target);
  RQ_CHECK(asked.has_value());
  if (begins_pass(request.method, *asked)) {
    pass = {.began = site_.world().now(), .wall = site_.operator_named(agent).process().host()->clock.wall()};
    pass.brokers = site_.pods(op::kBroker);
    for (const Object& pod : pass.brokers)
      if (const broker::Broker* broker = site_.broker(kube::name_of(*pod)); broker != nullptr && broker->draining())
        pass.draining.emplace(kube::name_of(*pod));
    gates_.begin(pass);
  }
  if (request.method == "GET" || (asked->place.kind->name == "Lease" && asked->place.name_space == "default")) return;
  const Json body = request.body.empty() ? Json() : boost::json::parse({request.body.data(), request.body.size()});
  const Deed deed{agent, request.method, *asked, body, pass};
  ++writes_;
  last_write_ = deed.text();
  if (deed.method == "DELETE" || deed.kind() == "DaemonSet") traffic_.stir();
  guard_.judge(deed);
  hold(pass, [&](const Json& queue) { return defect_of(deed, queue); });
}

std::string Witness::defect_of(const Tap::Request& call, const SeenPass& pass, const Json& queue) {
  for (const auto& part : parts_)
    if (std::string defect = part->defect_of_call(call, pass, queue); !defect.empty()) return defect;
  return defect_of_call(site_, call, queue);
}

std::string Witness::defect_of(const Deed& deed, const Json& queue) {
  for (const auto& part : parts_)
    if (std::string defect = part->defect_of(deed, queue); !defect.empty()) return defect;
  if (std::string defect = defect_of_access(site_, deed, queue); !defect.empty()) return defect;
  if (std::string defect = gates_.defect_of(deed, queue); !defect.empty()) return defect;
  return deed.kind() == "RustQueue" ? defect_of_status(queue, deed.body.at("status"), deed.pass.wall) : std::string();
}

std::string Witness::illusion() {
  Kubernetes& k8s = site_.k8s();
  std::set<std::string> there;
  for (const Object& pod : k8s.store().all(kind_named("Pod"))) {
    const std::string_view component = kube::text_at(*pod, {"metadata", "labels", op::kComponentLabel});
    if (component == op::kBroker || component == op::kProbe) there.insert(identity_of(*pod));
  }
  for (const auto& [resource, name] : op::children_of(kQueueName))
    if (const Object child = k8s.store().find({find_kind(resource.group, resource.version, resource.plural), "default", name}))
      there.insert(identity_of(*child));
  for (const Object& service : k8s.store().all(kind_named("Service")))
    if (kube::name_of(*service).starts_with("q-ext-")) there.insert(identity_of(*service));
  const Object queue = k8s.find("RustQueue", kQueueName);
  for (const auto& [agent, one] : site_.operators()) {
    const op::Observation look = cache_of(*one).look_at(*queue);
    std::set<std::string> seen;
    for (const op::Pod& pod : look.brokers) seen.insert(fmt::format("{} {}", pod.name, pod.uid));
    for (const Json* pod : look.probes) seen.insert(identity_of(*pod));
    for (const auto& [key, child] : look.objects)
      if (key.first != op::kSecrets.plural) seen.insert(identity_of(*child));
    for (const std::string& each : seen)
      if (!there.contains(each)) return fmt::format("{} sees {}, which is gone", agent, each);
    for (const std::string& each : there)
      if (!seen.contains(each)) return fmt::format("{} does not see {}", agent, each);
  }
  return {};
}

}  // namespace rq::sim::ops
