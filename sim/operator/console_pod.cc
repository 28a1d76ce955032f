// The Console as the Helm chart installs it: one Pod with its own Role, which mounts the console token of the queue's Secret.
#include <fmt/format.h>

#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class ConsolePod final : public Part {
 public:
  using Part::Part;

  void begin() override {
    if (site_.plan().console == 0) return;
    site_.create("ServiceAccount", R"({"metadata":{"name":"q-console"}})");
    site_.create("Role", R"({"metadata":{"name":"q-console"},"rules":[
        {"apiGroups":["rustqueue.io"],"resources":["rustqueues"],"resourceNames":["q"],"verbs":["get"]},
        {"apiGroups":[""],"resources":["pods","persistentvolumeclaims","events"],"verbs":["get","list","watch"]},
        {"apiGroups":["rustqueue.io"],"resources":["rustqueuetopics","rustqueuechannels"],
         "verbs":["get","list","watch","create","update","patch","delete"]},
        {"apiGroups":[""],"resources":["events"],"verbs":["create","patch"]}]})");
    site_.create("RoleBinding", R"({"metadata":{"name":"q-console"},"subjects":[{"kind":"ServiceAccount","name":"q-console"}],
        "roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"q-console"}})");
    site_.create("Service", R"({"metadata":{"name":"q-console"},"spec":{"selector":{"app.kubernetes.io/component":"console"},
        "ports":[{"name":"http","port":4180,"targetPort":"http"}]}})");
    site_.create("Deployment", fmt::format(R"({{"metadata":{{"name":"q-console"}},"spec":{{"replicas":1,
        "strategy":{{"type":"RollingUpdate","rollingUpdate":{{"maxSurge":1,"maxUnavailable":0}}}},
        "selector":{{"matchLabels":{{"app.kubernetes.io/component":"console"}}}},"template":{}}}}})",
                                           pod_template()));
    // Helm sets the Secret's name in the RustQueue and in the Deployment together.
    site_.on_change.emplace_back([this](const Change& change) {
      if (change.place.kind->name != "RustQueue" || change.after == nullptr || site_.secret_name() == secret_) return;
      site_.world().at(
          0, [this] { site_.merge("Deployment", "q-console", fmt::format(R"({{"spec":{{"template":{}}}}})", pod_template())); });
    });
  }

 private:
  std::string pod_template() {
    secret_ = site_.secret_name();
    return fmt::format(
        R"({{"metadata":{{"labels":{{"app.kubernetes.io/component":"console","app.kubernetes.io/instance":"q"}}}},
        "spec":{{"serviceAccountName":"q-console",
        "volumes":[{{"name":"token","secret":{{"secretName":"{}","items":[{{"key":"console-token","path":"console-token"}}]}}}}],
        "containers":[{{"name":"console","image":"rq:1","command":["rustqueue-console"],"ports":[{{"name":"http","containerPort":4180}}],
          "env":[{{"name":"RUSTQUEUE_NAME","value":"q"}},{{"name":"RUSTQUEUE_CONSOLE_MANAGEMENT_ENABLED","value":"{}"}},
                 {{"name":"POD_NAME","valueFrom":{{"fieldRef":{{"fieldPath":"metadata.name"}}}}}},
                 {{"name":"RUSTQUEUE_CONSOLE_POLL_SECONDS","value":"3"}},{{"name":"RUSTQUEUE_CONSOLE_TOMBSTONE_SECONDS","value":"60"}}],
          "readinessProbe":{{"httpGet":{{"path":"/readyz","port":"http"}},"periodSeconds":2,"failureThreshold":5}},
          "volumeMounts":[{{"name":"token","mountPath":"/run/secrets/rustqueue"}}]}}]}}}})",
        secret_, site_.plan().console == 2);
  }

  std::string secret_;  // that the Deployment mounts
};

}  // namespace

std::unique_ptr<Part> console_pod(Site& site, Traffic& traffic) { return std::make_unique<ConsolePod>(site, traffic); }

}  // namespace rq::sim::ops
