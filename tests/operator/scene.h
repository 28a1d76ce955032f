// A cluster as an API server would show it, small enough for a test to set every detail: passes are run on it and their steps
// done.
#pragma once

#include <boost/json/parse.hpp>
#include <map>
#include <string>
#include <vector>

#include "core/base/base64.h"
#include "core/operator/broker_history.h"
#include "core/operator/cache.h"
#include "core/operator/objects/topic_sources.h"
#include "core/operator/pass/reconcile.h"
#include "services/program/topics_sources.h"
#include "services/program/users_file.h"
#include "services/program/zones.h"
#include "tests/operator/plain_spec.h"

namespace rq::op {

class Scene {
 public:
  explicit Scene(std::string_view spec = "{}") {
    queue = boost::json::parse(R"({"metadata":{"name":"q","namespace":"ns","uid":"u1","generation":1}})");
    queue.as_object()["spec"] = plain_spec(boost::json::parse(to_json(spec)));
    if (!queue.at("spec").as_object().contains("image")) set("image", "rq:1");
    classes = {boost::json::parse(R"({"metadata":{"name":"local-path"}})")};
  }

  void set(std::string_view member, Json value) { queue.as_object()["spec"].as_object()[to_json(member)] = std::move(value); }
  void set_status(std::string_view text) { merge(queue, Object{{"status", boost::json::parse(to_json(text))}}); }
  Json& object(const kube::Resource& resource, const std::string& name) { return objects.at({resource.plural, name}); }
  bool has(const kube::Resource& resource, const std::string& name) const { return objects.contains({resource.plural, name}); }
  std::string phase() const { return std::string(kube::text_at(queue, {"status", "phase"})); }
  std::string message() const { return std::string(kube::text_at(queue, {"status", "message"})); }
  std::string condition(std::string_view type, std::string_view time = {}) const {  // "True Reason", or that member
    for (const Json& item : kube::list_at(queue, {"status", "conditions"}))
      if (kube::text_at(item, {"type"}) == type)
        return time.empty() ? fmt::format("{} {}", kube::text_at(item, {"status"}), kube::text_at(item, {"reason"}))
                            : std::string(kube::text_at(item, {time}));
    return {};
  }
  std::string operation(std::string_view member) const {
    return std::string(kube::text_at(queue, {"status", "currentOperation", member}));
  }

  // One pass, with another one behind it where it wants to look first. What it did stands in `done`.
  Plan pass() {
    Plan plan = reconcile(observe(false));
    if (plan.look_first) plan = reconcile(observe(true));
    done.clear();
    for (std::size_t i = 0; i < std::min(plan.steps.size(), steps_max); ++i) take(plan.steps[i]);
    if (plan.steps.size() <= steps_max) merge(queue, plan.status);
    wall.ns += 5 * kSecond;
    return plan;
  }
  // Passes until nothing changes, with Pods that start at once.
  void settle(int passes_max = 60) {
    for (int i = 0; i < passes_max; ++i) {
      const Plan plan = pass();
      const bool moved = run_pods();
      if (plan.steps.empty() && plan.status.empty() && !moved) return;
    }
  }
  std::size_t writes() const {
    return static_cast<std::size_t>(
        std::ranges::count_if(done, [](const std::string& what) { return !what.starts_with("drain"); }));
  }

  // What StatefulSet controller and kubelets do: every Pod that is missing starts on the newest template and answers.
  bool run_pods() {
    bool moved = false;
    for (auto& [key, pod] : objects) {
      if (key.first != "pods" || kube::text_at(pod, {"status", "phase"}) == "Succeeded") continue;
      if (kube::text_at(pod, {"metadata", "labels", kComponentLabel}) != kProbe || !probes_end) continue;
      pod.as_object()["status"] =
          Object{{"phase", "Succeeded"},
                 {"containerStatuses", Array{Object{{"name", "probe"},
                                                    {"imageID", "sha256:1"},
                                                    {"state", Object{{"terminated", Object{{"message", to_json(ability)}}}}}}}}};
      moved = true;
    }
    const auto set = objects.find({"statefulsets", "q"});
    if (set == objects.end()) return moved;
    const auto count = kube::number_at(set->second, {"spec", "replicas"}).value();
    for (std::int64_t i = 0; i < count; ++i)
      if (!brokers.contains(i)) {
        start(i);
        moved = true;
      }
    while (!brokers.empty() && brokers.rbegin()->first >= count) {
      brokers.erase(std::prev(brokers.end()));
      moved = true;
    }
    return moved;
  }
  void start(std::int64_t ordinal) {
    const Json& set = object(kStatefulSets, "q");
    Pod pod{.name = fmt::format("q-{}", ordinal),
            .uid = fmt::format("pod{}", ++uids),
            .owner_uid = {},
            .ip = fmt::format("10.0.0.{}", ordinal + 1),
            .node = fmt::format("n{}", ordinal),
            .image = {},
            .revision = {},
            .inputs = {},
            .ordinal = {},
            .trouble = {}};
    pod.ordinal = static_cast<std::uint32_t>(ordinal);
    pod.ready = true;
    const Json& shape = set.at("spec").at("template");
    pod.image = kube::text_at(shape.at("spec").at("containers").at(0), {"image"});
    pod.revision = kube::text_at(shape, {"metadata", "annotations", kRevisionAnnotation});
    pod.inputs = kube::text_at(shape, {"metadata", "annotations", kInputsAnnotation});
    brokers[ordinal] = pod;
    Answer answer;
    answer.binary = wire::read_capabilities(ability).value();
    answer.format = 7;
    answer.level = answer.least_reader = level;
    answer.drain = Drain{false, false, true, false, false, {}};
    answers[pod.name] = answer;
    if (const std::string claim = fmt::format("data-q-{}", ordinal);
        std::ranges::find(claims, claim, &Claim::name) == claims.end()) {
      const std::uint64_t size = 100ULL << 30;
      claims.push_back({.name = claim,
                        .storage_class = "local-path",
                        .ordinal = pod.ordinal,
                        .requested = size,
                        .capacity = size,
                        .waits_since = {}});
    }
  }
  void make_unready(std::int64_t ordinal, std::string why, bool answers_still = true) {
    Pod& pod = brokers.at(ordinal);
    pod.ready = false;
    pod.trouble = std::move(why);
    if (!answers_still) answers[pod.name].trouble = "connection refused";
  }

  Observation observe(bool fresh) {
    Observation out{.queue = queue, .wall = wall};
    out.fresh = fresh;
    for (const auto& [key, value] : objects) {
      if (key.first == "pods") {
        out.probes.push_back(&value);
      } else {
        out.objects[key] = &value;
      }
    }
    for (const auto& [ordinal, pod] : brokers) out.brokers.push_back(pod);
    out.claims = claims;
    out.whole_cluster = whole_cluster;
    if (whole_cluster) out.eligible = nodes;
    out.lost_nodes = lost_nodes;
    if (whole_cluster)
      for (const Json& item : classes) out.classes.push_back(&item);
    out.answers = answers;
    history.recall(out.brokers, out.answers, Instant{wall.ns});
    for (const auto& [resource, name] : children_of("q")) out.looked_up.insert({resource.plural, name});
    out.users_parser = &service::parse_users_file;
    out.zones = &service::real_zones();
    out.new_tokens = new_tokens;
    out.definitions = &definitions;
    for (const Json& pod : discoveries) out.discoveries.push_back(&pod);
    for (const Json& pod : gateways) out.gateways.push_back(&pod);
    out.refusal = refusal;
    out.proxy_refusal = proxy_refusal;
    for (const auto& [name, source] : sources) out.topic_sources.push_back(&source);
    out.sourced = topic_sources.merge(out);
    return out;
  }

  Json queue;
  std::map<std::pair<std::string_view, std::string>, Json> objects;
  ObjectsByName sources;  // the ConfigMaps that declare Topics
  TopicSources topic_sources{&service::parse_topics_source};
  std::map<std::int64_t, Pod> brokers;
  std::map<std::string, Answer> answers;
  std::vector<Claim> claims;
  std::vector<Json> classes, discoveries, gateways;
  std::size_t steps_max = SIZE_MAX;  // after these a pass ends without a status
  std::set<std::string> lost_nodes;
  std::int64_t nodes = 3, level = 1;
  std::string refusal, proxy_refusal;
  std::vector<std::string> new_tokens{"token-a", "token-b", "token-c"};
  Definitions definitions;
  BrokerHistory history;
  bool probes_end = true, whole_cluster = true;
  std::string ability =
      R"({"binary_version":"0.17.0","data_format":7,"minimum_reader_feature_level":1,"maximum_reader_feature_level":2,
          "maximum_writer_feature_level":2,"maximum_message_bytes":104857600,"maximum_batch_bytes":134217728,"websocket_ttl_live_v1":true,
          "kodo_gateway_v1":true})";
  std::vector<std::string> done;  // "apply statefulsets/q", "delete pods/q-2", "drain q-2", "resume q-2"
  WallTime wall{1'800'000'000 * kSecond};
  int uids = 0;

 private:
  static void merge(Json& target, const Json& patch) {
    if (!patch.is_object()) {
      target = patch;
      return;
    }
    if (!target.is_object()) target = Object();
    for (const auto& [name, value] : patch.get_object()) {
      if (value.is_null()) {
        target.get_object().erase(name);
      } else {
        merge(target.get_object()[name], value);
      }
    }
  }

  void take(const Step& step) {
    if (step.what == Step::What::command) {
      done.push_back(fmt::format("{} {}", step.command.drain ? "drain" : "resume", step.command.pod));
      Drain& drain = *answers.at(step.command.pod).drain;
      drain.draining = step.command.drain;
      drain.frozen = step.command.drain && step.command.freeze;
      const auto pod = std::ranges::find_if(brokers, [&](const auto& item) { return item.second.name == step.command.pod; });
      if (pod == brokers.end()) return;
      pod->second.ready = !drain.draining;
      history.note(pod->second, step.command, Instant{wall.ns});
      return;
    }
    const kube::Request& request = step.request;
    const std::string name = request.name.empty() ? std::string(kube::name_of(request.body)) : request.name;
    const std::pair key{request.resource.plural, name};
    const char* verb = request.verb == kube::Verb::remove   ? "delete"
                       : request.verb == kube::Verb::create ? "create"
                       : request.verb == kube::Verb::merge  ? "patch"
                                                            : "apply";
    done.push_back(fmt::format("{} {}/{}", verb, key.first, name));
    if (request.verb == kube::Verb::remove) {
      objects.erase(key);
      std::erase_if(brokers, [&](const auto& item) { return item.second.name == name; });
      return;
    }
    if (key.first == "persistentvolumeclaims") {
      for (Claim& claim : claims) {
        if (claim.name != name) continue;
        if (kube::find(request.body, {"spec"}) != nullptr) claim.requested = 200ULL << 30;
        Json metadata = Object{{"annotations", claim.annotations}};
        if (const Json* patch = kube::find(request.body, {"metadata"})) merge(metadata, *patch);
        claim.annotations = metadata.at("annotations").as_object();
      }
      return;
    }
    Json& object = objects[key];
    if (request.resource == kBudgets && object.is_object()) object.get_object().erase("spec");  // An apply replaces a selector.
    merge(object, request.body);
    Object& metadata = object.as_object()["metadata"].as_object();
    if (!metadata.contains("uid")) metadata["uid"] = fmt::format("uid{}", ++uids);
    metadata["resourceVersion"] = fmt::format("{}", ++uids);
    if (const Json* texts = kube::find(request.body, {"stringData"}))
      for (const auto& [field, text] : texts->get_object())
        merge(object, Object{{"data", Object{{field, to_json(to_base64(kube::text_at(text, {})))}}}});
  }
};

// With the new image asked, and the Brokers told of nothing yet.
inline void begin_rollout(Scene& scene) {
  scene.settle();
  scene.set("image", "rq:2");
  scene.pass();
  scene.run_pods();
}

}  // namespace rq::op
