// What an API server does with the kinds of objects that a cluster of RustQueue is made of: their defaults, what of them may
// change, and how they go.
#include "tests/kube/conformance.h"

namespace rq::kube::test {
namespace {

class KindsConformance : public Conformance {
 protected:
  // Takes the status as it is, whatever the controllers would say of it.
  Json report(std::string_view name, std::string_view status, Resource resource) {
    Request request = to(Verb::merge, name, fmt::format(R"({{"status":{}}})", status), resource);
    request.subresource = "status";
    return done(std::move(request));
  }
  Event merge(std::string_view name, std::string_view patch, Resource resource) {
    return ask(to(Verb::merge, name, patch, resource));
  }
  Request removal(std::string_view name, Resource resource, const Deletion& options) {
    Request request = to(Verb::remove, name, "", resource);
    request.body = deletion(options);
    return request;
  }
};
INSTANTIATE_TEST_SUITE_P(Servers, KindsConformance, testing::ValuesIn(servers()), server_name);

constexpr Resource kSecrets{"", "v1", "secrets"}, kServices{"", "v1", "services"};
constexpr Resource kClaims{"", "v1", "persistentvolumeclaims"}, kClasses{"storage.k8s.io", "v1", "storageclasses"};
constexpr Resource kDeployments{"apps", "v1", "deployments"};
constexpr Resource kDaemonSets{"apps", "v1", "daemonsets"}, kBudgets{"policy", "v1", "poddisruptionbudgets"};
constexpr Resource kQueues{"rustqueue.io", "v1alpha1", "rustqueues"}, kTopics{"rustqueue.io", "v1alpha1", "rustqueuetopics"};

std::string workload(std::string_view kind, std::string_view more = "", std::string_view label = "b") {
  return fmt::format(R"({{"apiVersion":"apps/v1","kind":"{}","metadata":{{"name":"w"}},"spec":{{{}
      "selector":{{"matchLabels":{{"a":"b"}}}},"template":{{"metadata":{{"labels":{{"a":"{}"}}}},"spec":{{
      "containers":[{{"name":"c","image":"i:1","ports":[{{"name":"http","containerPort":80}}],
                      "readinessProbe":{{"httpGet":{{"port":"http"}}}}}}],
      "volumes":[{{"name":"s","secret":{{"secretName":"s"}}}}]}}}}}}}})",
                     kind, more, label);
}

// ---- defaults

TEST_P(KindsConformance, WhatAWorkloadLeavesOutHasItsDefault) {
  const Json set = create(workload("StatefulSet", R"("serviceName":"s",)"), kStatefulSets);
  EXPECT_EQ(number_at(set, {"spec", "replicas"}), 1);
  EXPECT_EQ(text_at(set, {"spec", "podManagementPolicy"}), "OrderedReady");
  EXPECT_EQ(*find(set, {"spec", "updateStrategy"}), json(R"({"type":"RollingUpdate","rollingUpdate":{"partition":0}})"));
  EXPECT_EQ(*find(set, {"spec", "persistentVolumeClaimRetentionPolicy"}),
            json(R"({"whenDeleted":"Retain","whenScaled":"Retain"})"));
  const Json& pod = *find(set, {"spec", "template", "spec"});
  EXPECT_EQ(text_at(pod, {"restartPolicy"}), "Always");
  EXPECT_EQ(number_at(pod, {"terminationGracePeriodSeconds"}), 30);
  EXPECT_EQ(number_at(list_at(pod, {"volumes"})[0], {"secret", "defaultMode"}), 420);
  const Json& container = list_at(pod, {"containers"})[0];
  EXPECT_EQ(text_at(container, {"imagePullPolicy"}), "IfNotPresent");
  EXPECT_EQ(text_at(container, {"terminationMessagePath"}), "/dev/termination-log");
  EXPECT_EQ(list_at(container, {"ports"})[0], json(R"({"name":"http","containerPort":80,"protocol":"TCP"})"));
  EXPECT_EQ(*find(container, {"readinessProbe"}),
            json(R"({"httpGet":{"path":"/","port":"http","scheme":"HTTP"},"timeoutSeconds":1,"periodSeconds":10,
                     "successThreshold":1,"failureThreshold":3})"));
  const Json deployment = create(workload("Deployment"), kDeployments);
  EXPECT_EQ(*find(deployment, {"spec", "strategy"}),
            json(R"({"type":"RollingUpdate","rollingUpdate":{"maxUnavailable":"25%","maxSurge":"25%"}})"));
  const Json daemons = create(workload("DaemonSet"), kDaemonSets);
  EXPECT_EQ(*find(daemons, {"spec", "updateStrategy"}),
            json(R"({"type":"RollingUpdate","rollingUpdate":{"maxUnavailable":1,"maxSurge":0}})"));
}

TEST_P(KindsConformance, AServiceGetsAnAddressAndKeepsIt) {
  const Json made = create(R"({"metadata":{"name":"s"},"spec":{"ports":[{"port":80}]}})", kServices);
  const std::string address(text_at(made, {"spec", "clusterIP"}));
  EXPECT_TRUE(address.starts_with("10.96.")) << address;
  EXPECT_EQ(list_at(made, {"spec", "ports"})[0], json(R"({"port":80,"protocol":"TCP","targetPort":80})"));
  const Json next = apply(
      "one", "s", R"({"apiVersion":"v1","kind":"Service","metadata":{"name":"s"},"spec":{"ports":[{"port":80,"name":"a"}]}})",
      kServices);
  EXPECT_EQ(text_at(next, {"spec", "clusterIP"}), address);
  EXPECT_EQ(merge("s", R"({"spec":{"ports":[{"port":80,"name":"a"},{"port":81}]}})", kServices).failure.status, 422)
      << "of several ports each has a name";
}

TEST_P(KindsConformance, WhatIsAppliedAgainWithoutItsDefaultsIsNoChange) {
  const std::string text = workload("StatefulSet", R"("serviceName":"s","volumeClaimTemplates":[{"metadata":{"name":"data"},
      "spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}],)");
  const Json first = apply("one", "w", text, kStatefulSets);
  const Json again = apply("one", "w", text, kStatefulSets);
  EXPECT_EQ(version_of(again), version_of(first));
  EXPECT_EQ(number_at(again, {"metadata", "generation"}), 1);
}

TEST_P(KindsConformance, TextsOfASecretBecomeItsData) {
  Json secret = create(R"({"metadata":{"name":"s"},"data":{"old":"b2xk"},"stringData":{"new":"text"}})", kSecrets);
  EXPECT_EQ(*find(secret, {"data"}), json(R"({"old":"b2xk","new":"dGV4dA=="})"));
  EXPECT_EQ(find(secret, {"stringData"}), nullptr);
  EXPECT_EQ(text_at(secret, {"type"}), "Opaque");
  secret = done(to(Verb::merge, "s", R"({"data":{"old":null},"stringData":{"third":"x"}})", kSecrets));
  EXPECT_EQ(*find(secret, {"data"}), json(R"({"new":"dGV4dA==","third":"eA=="})"));
}

// ---- what may change

TEST_P(KindsConformance, AStatefulSetChangesItsTemplateAndNotItsNature) {
  create(workload("StatefulSet", R"("serviceName":"s",)"), kStatefulSets);
  for (const char* patch :
       {R"({"spec":{"serviceName":"t"}})", R"({"spec":{"podManagementPolicy":"Parallel"}})",
        R"({"spec":{"selector":{"matchLabels":{"a":"c"}},"template":{"metadata":{"labels":{"a":"c"}}}}})",
        R"({"spec":{"volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],
            "resources":{"requests":{"storage":"1Gi"}}}}]}})"}) {
    const Event event = merge("w", patch, kStatefulSets);
    EXPECT_EQ(event.failure.status, 422) << patch;
  }
  const Json next = done(to(Verb::merge, "w", R"({"spec":{"replicas":3,"updateStrategy":{"type":"OnDelete","rollingUpdate":null},
      "template":{"spec":{"nodeSelector":{"x":"y"}}}}})",
                            kStatefulSets));
  EXPECT_EQ(number_at(next, {"metadata", "generation"}), 2);
}

TEST_P(KindsConformance, AWorkloadSelectsItsOwnPods) {
  for (const char* kind : {"StatefulSet", "Deployment", "DaemonSet"}) {
    const std::string body = workload(kind, kind == std::string_view("StatefulSet") ? R"("serviceName":"s",)" : "", "other");
    const Resource resource = kind == std::string_view("Deployment")  ? kDeployments
                              : kind == std::string_view("DaemonSet") ? kDaemonSets
                                                                      : kStatefulSets;
    EXPECT_EQ(ask(to(Verb::create, "", body, resource)).failure.status, 422) << kind;
  }
}

TEST_P(KindsConformance, AClaimGrowsWhereItIsBoundAndItsClassAllowsIt) {
  for (const bool can_grow : {false, true}) {
    const std::string name = fmt::format("{}-{}", home_, can_grow ? "grows" : "stays");
    Request storage =
        to(Verb::create, "",
           fmt::format(R"({{"metadata":{{"name":"{}"}},"provisioner":"x.example/y","allowVolumeExpansion":{}}})", name, can_grow),
           kClasses);
    storage.name_space = "";
    done(std::move(storage));
    const Json made =
        create(fmt::format(R"({{"metadata":{{"name":"{}"}},"spec":{{"accessModes":["ReadWriteOnce"],"storageClassName":"{}",
                                   "resources":{{"requests":{{"storage":"2Gi"}}}}}}}})",
                           name, name),
               kClaims);
    EXPECT_EQ(*find(made, {"metadata", "finalizers"}), json(R"(["kubernetes.io/pvc-protection"])"));
    const char* larger = R"({"spec":{"resources":{"requests":{"storage":"3Gi"}}}})";
    EXPECT_EQ(merge(name, larger, kClaims).failure.status, 422) << "it is not bound";
    report(name, R"({"phase":"Bound","capacity":{"storage":"2Gi"}})", kClaims);
    EXPECT_EQ(merge(name, R"({"spec":{"resources":{"requests":{"storage":"1Gi"}}}})", kClaims).failure.status, 422);
    EXPECT_EQ(merge(name, R"({"spec":{"accessModes":["ReadOnlyMany"]}})", kClaims).failure.status, 422);
    EXPECT_EQ(merge(name, larger, kClaims).failure.status, can_grow ? 0 : 403);
  }
}

TEST_P(KindsConformance, APodKeepsItsSpecButForImages) {
  create(R"({"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i:1"}]}})", kPods);
  EXPECT_EQ(merge("p", R"({"spec":{"restartPolicy":"Never"}})", kPods).failure.status, 422);
  EXPECT_EQ(merge("p", R"({"spec":{"nodeName":"n"}})", kPods).failure.status, 422);
  EXPECT_EQ(merge("p", R"({"spec":{"containers":[{"name":"c","image":"i:2"}]}})", kPods).what, What::done);
}

// ---- how objects go

TEST_P(KindsConformance, APodWithANodeGoesWhenThatSaysSo) {
  const char* pod = R"({"metadata":{"name":"p"},"spec":{"nodeName":"n","terminationGracePeriodSeconds":45,
                        "containers":[{"name":"c","image":"i"}]}})";
  create(pod, kPods);
  done(to(Verb::remove, "p", "", kPods));
  Json going = get("p", kPods);
  EXPECT_FALSE(text_at(going, {"metadata", "deletionTimestamp"}).empty());
  EXPECT_EQ(number_at(going, {"metadata", "deletionGracePeriodSeconds"}), 45);
  EXPECT_EQ(number_at(going, {"metadata", "generation"}), 2);
  report("p", R"({"phase":"Running"})", kPods);
  done(removal("p", kPods, {.grace_seconds = 60}));
  EXPECT_EQ(number_at(get("p", kPods), {"metadata", "deletionGracePeriodSeconds"}), 45) << "never longer";
  done(removal("p", kPods, {.grace_seconds = 5}));
  EXPECT_EQ(number_at(get("p", kPods), {"metadata", "deletionGracePeriodSeconds"}), 5);
  done(removal("p", kPods, {.grace_seconds = 0}));
  EXPECT_EQ(fails(to(Verb::get, "p", "", kPods)), Kind::not_found);
  // One that has ended needs no time, nor does one without a node.
  create(pod, kPods);
  report("p", R"({"phase":"Succeeded"})", kPods);
  done(to(Verb::remove, "p", "", kPods));
  EXPECT_EQ(fails(to(Verb::get, "p", "", kPods)), Kind::not_found);
  create(R"({"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}]}})", kPods);
  done(to(Verb::remove, "p", "", kPods));
  EXPECT_EQ(fails(to(Verb::get, "p", "", kPods)), Kind::not_found);
}

TEST_P(KindsConformance, AnOwnerMayWaitForItsDependents) {
  for (const auto& [policy, finalizer] : {std::pair("Foreground", "foregroundDeletion"), std::pair("Orphan", "orphan")}) {
    create(workload("Deployment"), kDeployments);
    done(removal("w", kDeployments, {.propagation = policy}));
    EXPECT_EQ(*find(get("w", kDeployments), {"metadata", "finalizers"}), Json(boost::json::array{finalizer}));
    done(to(Verb::merge, "w", R"({"metadata":{"finalizers":null}})", kDeployments));
    EXPECT_EQ(fails(to(Verb::get, "w", "", kDeployments)), Kind::not_found);
  }
}

TEST_P(KindsConformance, AnEvictionAsksTheBudget) {
  const Json budget =
      create(R"({"metadata":{"name":"b"},"spec":{"minAvailable":1,"selector":{"matchLabels":{"a":"b"}}}})", kBudgets);
  for (const char* name : {"p", "q"}) {
    create(
        fmt::format(
            R"({{"metadata":{{"name":"{}","labels":{{"a":"b"}}}},"spec":{{"nodeName":"n","containers":[{{"name":"c","image":"i"}}]}}}})",
            name),
        kPods);
    report(name, R"({"phase":"Running","conditions":[{"type":"Ready","status":"True"}]})", kPods);
  }
  const auto evict = [&](std::string_view name) {
    Request request =
        to(Verb::create, name, fmt::format(R"({{"apiVersion":"policy/v1","kind":"Eviction","metadata":{{"name":"{}"}}}})", name),
           kPods);
    request.subresource = "eviction";
    request.limit_ns = kSecond;
    return ask(std::move(request));
  };
  EXPECT_EQ(evict("p").failure.status, 429) << "nobody has counted the Pods yet";
  report("b", R"({"observedGeneration":1,"expectedPods":2,"currentHealthy":2,"desiredHealthy":1,"disruptionsAllowed":1})",
         kBudgets);
  EXPECT_EQ(evict("p").what, What::done);
  EXPECT_FALSE(text_at(get("p", kPods), {"metadata", "deletionTimestamp"}).empty());
  EXPECT_EQ(number_at(get("b", kBudgets), {"status", "disruptionsAllowed"}), 0);
  EXPECT_EQ(evict("q").failure.status, 429);
  done(to(Verb::remove, "q", "", kPods));
}

// ---- custom resources

TEST_P(KindsConformance, ACustomResourceIsCompletedAndCheckedByItsDefinition) {
  const auto queue = [&](std::string_view spec) {
    return to(
        Verb::create, "",
        fmt::format(R"({{"apiVersion":"rustqueue.io/v1alpha1","kind":"RustQueue","metadata":{{"name":"q"}},"spec":{}}})", spec),
        kQueues);
  };
  for (const char* spec : {R"({})", R"({"image":""})", R"({"image":"i","minBrokers":0})", R"({"image":"i","minBrokers":"1"})",
                           R"({"image":"i","publishAckMode":"never"})", R"({"image":"i","websocket":{"allowedOrigins":["*"]}})"})
    EXPECT_EQ(ask(queue(spec)).failure.status, 422) << spec;
  const Json made = done(queue(R"({"image":"i","nonsense":1,"rollout":{"paused":true}})"));
  EXPECT_EQ(find(made, {"spec", "nonsense"}), nullptr);
  EXPECT_EQ(number_at(made, {"spec", "minBrokers"}), 1);
  EXPECT_EQ(number_at(made, {"spec", "rollout", "timeoutSeconds"}), 600);
  EXPECT_EQ(merge("q", R"({"spec":{"maxBrokers":0}})", kQueues).failure.status, 422);
  EXPECT_EQ(get("q", kQueues), made);
  const Json told = report("q", R"({"phase":"Ready","nonsense":1})", kQueues);
  EXPECT_EQ(text_at(told, {"status", "phase"}), "Ready");
  EXPECT_EQ(find(told, {"status", "nonsense"}), nullptr);
  EXPECT_EQ(number_at(told, {"metadata", "generation"}), 1);
}

TEST_P(KindsConformance, ATopicHasATimeToLiveWhenItDiscardsAndOnlyThen) {
  const auto topic = [&](std::string_view more) {
    return to(Verb::create, "",
              fmt::format(R"({{"apiVersion":"rustqueue.io/v1alpha1","kind":"RustQueueTopic","metadata":{{"generateName":"t-"}},
        "spec":{{"queue":"q","topic":"t","phase":"ACTIVE"{}}}}})",
                          more),
              kTopics);
  };
  EXPECT_EQ(ask(topic(R"(,"messageTtlSeconds":5)")).failure.status, 422);
  EXPECT_EQ(ask(topic(R"(,"deliveryMode":"TTL_DISCARD")")).failure.status, 422);
  done(topic(R"(,"deliveryMode":"TTL_DISCARD","messageTtlSeconds":5)"));
  EXPECT_EQ(text_at(done(topic("")), {"spec", "deliveryMode"}), "RELIABLE");
}

}  // namespace
}  // namespace rq::kube::test
