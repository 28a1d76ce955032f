// A simulated cluster of three nodes, and objects as an operator writes them.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <string>
#include <string_view>

#include "core/broker/broker.h"
#include "sim/kube/nodes/kubernetes.h"

namespace rq::kube::test {

class Pods : public testing::Test {
 protected:
  explicit Pods(std::uint64_t seed = 7) : world_(seed), k8s_(world_) {
    for (const char* name : {"rustqueue:1", "rustqueue:2"}) k8s_.images().add(name);
    k8s_.add_class("local-path");
    for (const char* node : {"n1", "n2", "n3"}) k8s_.add_node(node, {{"eligible", "true"}});
  }

  static Json json(std::string_view text) { return boost::json::parse({text.data(), text.size()}); }
  static sim::Place place(std::string_view kind, std::string_view name) {
    const sim::Kind& known = sim::kind_named(kind);
    return {&known, known.in_namespace ? "default" : "", std::string(name)};
  }
  sim::Store::Write write() const { return {.manager = "test", .now = k8s_.now().wall}; }

  Json apply(std::string_view kind, std::string_view name, std::string_view body) {
    Json object = json(body);
    object.as_object()["apiVersion"] = sim::kind_named(kind).api_version();
    object.as_object()["kind"] = sim::view(kind);
    const sim::Outcome outcome = k8s_.store().apply(place(kind, name), object, write());
    EXPECT_LT(outcome.status, 300) << text_at(outcome.body, {"message"});
    return outcome.body;
  }
  sim::Outcome merge(std::string_view kind, std::string_view name, std::string_view patch) {
    return k8s_.store().merge(place(kind, name), json(patch), write());
  }
  sim::Outcome remove(std::string_view kind, std::string_view name, std::string_view options = "{}") {
    return k8s_.store().remove(place(kind, name), json(options), write());
  }

  // Brokers as StatefulSet "q" with its Service, configuration and token.
  void run_brokers(int replicas, std::string_view image = "rustqueue:1", std::string_view more = "") {
    apply(
        "ConfigMap", "q-config",
        R"({"data":{"rustqueue.toml":"[storage]\nmin_free_bytes = 0\n[security]\nadmin_token_file = \"/run/secrets/rustqueue/admin-token\"\n"}})");
    apply("Secret", "q-auth", R"({"data":{"admin-token":"c2VjcmV0"}})");
    apply("Service", "q-brokers",
          R"({"spec":{"clusterIP":"None","publishNotReadyAddresses":true,"selector":{"app":"q"},
              "ports":[{"name":"tcp","port":4150},{"name":"http","port":4151}]}})");
    apply("StatefulSet", "q", brokers(replicas, image, more));
  }
  static std::string brokers(int replicas, std::string_view image, std::string_view more = "") {
    return fmt::format(R"({{"spec":{{"replicas":{},"serviceName":"q-brokers","podManagementPolicy":"Parallel",
        "updateStrategy":{{"type":"OnDelete"}},"selector":{{"matchLabels":{{"app":"q"}}}},
        "template":{{"metadata":{{"labels":{{"app":"q"}}}},"spec":{{{}"terminationGracePeriodSeconds":45,"nodeSelector":{{"eligible":"true"}},
          "affinity":{{"podAntiAffinity":{{"requiredDuringSchedulingIgnoredDuringExecution":[
            {{"topologyKey":"kubernetes.io/hostname","labelSelector":{{"matchLabels":{{"app":"q"}}}}}}]}}}},
          "containers":[{{"name":"broker","image":"{}","command":["rustqueued"],"args":["--config","/etc/rustqueue/rustqueue.toml"],
            "terminationMessagePolicy":"FallbackToLogsOnError",
            "ports":[{{"name":"tcp","containerPort":4150}},{{"name":"http","containerPort":4151}}],
            "env":[{{"name":"POD_NAME","valueFrom":{{"fieldRef":{{"fieldPath":"metadata.name"}}}}}},
                   {{"name":"RUSTQUEUE_BROADCAST_ADDRESS","value":"$(POD_NAME).q-brokers.default.svc"}},
                   {{"name":"RUSTQUEUE_DATA_PATH","value":"/data"}}],
            "readinessProbe":{{"httpGet":{{"path":"/v1/health","port":"http"}},"periodSeconds":2,"failureThreshold":2}},
            "livenessProbe":{{"httpGet":{{"path":"/ping","port":"http"}},"periodSeconds":10,"failureThreshold":3}},
            "volumeMounts":[{{"name":"data","mountPath":"/data"}},{{"name":"config","mountPath":"/etc/rustqueue"}},
                            {{"name":"auth","mountPath":"/run/secrets/rustqueue"}}]}}],
          "volumes":[{{"name":"config","configMap":{{"name":"q-config"}}}},{{"name":"auth","secret":{{"secretName":"q-auth"}}}}]}}}},
        "volumeClaimTemplates":[{{"metadata":{{"name":"data"}},"spec":{{"accessModes":["ReadWriteOnce"],"storageClassName":"local-path",
          "resources":{{"requests":{{"storage":"100Gi"}}}}}}}}]}}}})",
                       replicas, more, image);
  }

  Json get(std::string_view kind, std::string_view name) const {
    const sim::Object found = k8s_.find(kind, name);
    return found == nullptr ? Json() : *found;
  }
  std::string node_of(std::string_view pod) const { return std::string(text_at(get("Pod", pod), {"spec", "nodeName"})); }
  std::string waiting(std::string_view pod) const {
    const Json found = get("Pod", pod);
    const auto& list = list_at(found, {"status", "containerStatuses"});
    return list.empty() ? "" : std::string(text_at(list.front(), {"state", "waiting", "reason"}));
  }
  std::int64_t status(std::string_view kind, std::string_view name, std::string_view member) const {
    return number_at(get(kind, name), {"status", member}).value_or(-1);
  }
  template <class Condition>
  bool until(Condition condition, std::int64_t seconds = 120) {
    return world_.run_until(condition, seconds * kSecond);
  }
  bool until_ready(int replicas) {
    return until([&] { return status("StatefulSet", "q", "readyReplicas") == replicas; });
  }
  void pass(std::int64_t seconds) { world_.run_for(seconds * kSecond); }

  sim::World world_;
  sim::Kubernetes k8s_;
};

}  // namespace rq::kube::test
