// What an API server does, asked through the client. The simulated one is held to it in every run, a real one by
// scripts/kube-conformance, so that neither says what the other does not.
#include "tests/kube/conformance.h"

#include <algorithm>

#include "sim/kube/kinds.h"

namespace rq::kube::test {
namespace {

INSTANTIATE_TEST_SUITE_P(Servers, Conformance, testing::ValuesIn(servers()), server_name);

// ---- objects

TEST_P(Conformance, AnObjectIsMadeOnceAndReadAsItIs) {
  const Json made = create(R"({"metadata":{"name":"a","labels":{"x":"y"}},"data":{"k":"v"}})");
  EXPECT_EQ(text_at(made, {"apiVersion"}), "v1");
  EXPECT_EQ(text_at(made, {"kind"}), "ConfigMap");
  EXPECT_EQ(text_at(made, {"metadata", "namespace"}), home_);
  EXPECT_FALSE(uid_of(made).empty() || version_of(made).empty() || text_at(made, {"metadata", "creationTimestamp"}).empty());
  EXPECT_EQ(find(made, {"metadata", "generation"}), nullptr);
  EXPECT_EQ(get("a"), made);
  EXPECT_EQ(fails(to(Verb::create, "", R"({"metadata":{"name":"a"}})")), Kind::exists);
}

TEST_P(Conformance, WhatIsNotThereIsNotFound) {
  EXPECT_EQ(fails(to(Verb::get, "none")), Kind::not_found);
  EXPECT_EQ(fails(to(Verb::remove, "none")), Kind::not_found);
  EXPECT_EQ(fails(to(Verb::merge, "none", "{}")), Kind::not_found);
  EXPECT_EQ(fails(to(Verb::get, "none", "", {"nobody.example", "v1", "things"})), Kind::not_found);
  Request elsewhere = to(Verb::create, "", R"({"metadata":{"name":"a"}})");
  elsewhere.name_space = "no-such-namespace";
  EXPECT_EQ(fails(elsewhere), Kind::not_found);
  Request list = to(Verb::list, "");
  list.name_space = "no-such-namespace";
  EXPECT_EQ(names(ask(list).items), "") << "a list does not look whether there is one";
}

TEST_P(Conformance, WhatMakesNoSenseIsInvalid) {
  EXPECT_EQ(fails(to(Verb::create, "", R"({"metadata":{"name":"Not A Name"}})")), Kind::invalid);
  EXPECT_EQ(fails(to(Verb::create, "", R"({"kind":"Secret","apiVersion":"v1","metadata":{"name":"a"}})")), Kind::invalid);
  EXPECT_EQ(fails(to(Verb::create, "", R"({"metadata":{"name":"a","namespace":"default"}})")), Kind::invalid);
  EXPECT_EQ(fails(to(Verb::create, "", R"({"metadata":{"name":"a","resourceVersion":"7"}})")), Kind::unavailable)
      << "servers call that a fault of their own";
  create(R"({"metadata":{"name":"a"}})");
  EXPECT_EQ(fails(to(Verb::replace, "a", R"({"metadata":{"name":"b"}})")), Kind::invalid);
}

TEST_P(Conformance, WhoIsUnknownIsDenied) {
  const auto stranger = cluster_->asker_with_token("nonsense");
  const Event event = stranger->ask(to(Verb::list, ""));
  EXPECT_EQ(event.failure.kind, Kind::denied) << event.failure.text();
  EXPECT_EQ(event.failure.status, 401);
}

// ---- changes

TEST_P(Conformance, AReplacementCountsOnlyForTheVersionThatItNames) {
  const Json first = create(R"({"metadata":{"name":"a"},"data":{"k":"1"}})");
  Json next = first;
  next.as_object()["data"].as_object()["k"] = "2";
  const Json second = done({.verb = Verb::replace, .resource = kConfigMaps, .name_space = home_, .name = "a", .body = next});
  EXPECT_NE(version_of(second), version_of(first));
  EXPECT_EQ(fails({.verb = Verb::replace, .resource = kConfigMaps, .name_space = home_, .name = "a", .body = next}),
            Kind::conflict);
  const Json same = done({.verb = Verb::replace, .resource = kConfigMaps, .name_space = home_, .name = "a", .body = second});
  EXPECT_EQ(version_of(same), version_of(second)) << "nothing was changed";
  const Json blind = done(to(Verb::replace, "a", R"({"metadata":{"name":"a"},"data":{"k":"3"}})"));
  EXPECT_EQ(text_at(blind, {"data", "k"}), "3");
  EXPECT_EQ(uid_of(blind), uid_of(first));
  EXPECT_EQ(fails(to(Verb::replace, "a", R"({"metadata":{"name":"a","uid":"b1b5b8a0-0000-4000-8000-000000000000"}})")),
            Kind::conflict);
}

TEST_P(Conformance, ALeaseIsReplacedByWhoHasItsVersion) {
  const Json made = create(R"({"metadata":{"name":"l"},"spec":{"holderIdentity":"a"}})", kLeases);
  EXPECT_EQ(fails(to(Verb::replace, "l", R"({"metadata":{"name":"l"},"spec":{"holderIdentity":"b"}})", kLeases)), Kind::invalid);
  Json next = made;
  next.as_object()["spec"].as_object()["holderIdentity"] = "b";
  EXPECT_EQ(text_at(done({.verb = Verb::replace, .resource = kLeases, .name_space = home_, .name = "l", .body = next}),
                    {"spec", "holderIdentity"}),
            "b");
  EXPECT_EQ(fails({.verb = Verb::replace, .resource = kLeases, .name_space = home_, .name = "l", .body = next}), Kind::conflict);
}

TEST_P(Conformance, AMergePatchTakesNullForNothingAndListsAsTheyAre) {
  const Json made = create(R"({"metadata":{"name":"a","finalizers":["x.example/a"]},"data":{"k":"1","l":"2"}})");
  const Json next = done(to(Verb::merge, "a", R"({"metadata":{"finalizers":["x.example/b"]},"data":{"k":null,"m":"3"}})"));
  EXPECT_EQ(*find(next, {"data"}), json(R"({"l":"2","m":"3"})"));
  EXPECT_EQ(*find(next, {"metadata", "finalizers"}), json(R"(["x.example/b"])"));
  const std::string old = fmt::format(R"({{"metadata":{{"resourceVersion":"{}"}},"data":{{"k":"4"}}}})", version_of(made));
  EXPECT_EQ(fails(to(Verb::merge, "a", old)), Kind::conflict);
  EXPECT_EQ(version_of(done(to(Verb::merge, "a", R"({"data":{"m":"3"}})"))), version_of(next)) << "nothing was changed";
  done(to(Verb::merge, "a", R"({"metadata":{"finalizers":null}})"));
}

constexpr const char* kStatefulSet = R"({
  "apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"s"},
  "spec":{"serviceName":"s","replicas":2,"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},
          "spec":{"containers":[{"name":"one","image":"i:1","env":[{"name":"A","value":"1"},{"name":"B","value":"2"}],
                                 "ports":[{"containerPort":80,"name":"http"}]}]}}}})";

TEST_P(Conformance, StatusAndTheRestKeepApart) {
  const Json made = create(kStatefulSet, kStatefulSets);
  EXPECT_EQ(number_at(made, {"metadata", "generation"}), 1);
  Request status = to(Verb::merge, "s", R"({"spec":{"replicas":9},"status":{"replicas":1,"readyReplicas":1}})", kStatefulSets);
  status.subresource = "status";
  const Json reported = done(std::move(status));
  EXPECT_EQ(number_at(reported, {"spec", "replicas"}), 2);
  EXPECT_EQ(number_at(reported, {"status", "readyReplicas"}), 1);
  EXPECT_EQ(number_at(reported, {"metadata", "generation"}), 1);
  const Json wanted = done(to(Verb::merge, "s", R"({"spec":{"replicas":3},"status":{"readyReplicas":7}})", kStatefulSets));
  EXPECT_EQ(number_at(wanted, {"spec", "replicas"}), 3);
  EXPECT_EQ(number_at(wanted, {"status", "readyReplicas"}), 1);
  EXPECT_EQ(number_at(wanted, {"metadata", "generation"}), 2);
}

struct Sample {
  const char* kind;
  const char* body;  // the least that is taken
};
constexpr const char* kPodTemplate =
    R"({"selector":{"matchLabels":{"a":"b"}},"template":{"metadata":{"labels":{"a":"b"}},"spec":{"containers":[{"name":"c","image":"i"}]}}})";
constexpr Sample kSamples[] = {
    {"ConfigMap", R"({})"},
    {"Namespace", R"({})"},
    {"Node", R"({})"},
    {"PersistentVolumeClaim", R"({"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}})"},
    {"PersistentVolume", R"({"spec":{"accessModes":["ReadWriteOnce"],"capacity":{"storage":"1Gi"},"hostPath":{"path":"/x"}}})"},
    {"Pod", R"({"spec":{"containers":[{"name":"c","image":"i"}]}})"},
    {"Secret", R"({})"},
    {"ServiceAccount", R"({})"},
    {"Service", R"({"spec":{"clusterIP":"None","ports":[{"port":80}]}})"},
    {"DaemonSet", nullptr},
    {"Deployment", nullptr},
    {"StatefulSet", nullptr},
    {"Lease", R"({})"},
    {"EndpointSlice", R"({"addressType":"IPv4","endpoints":[]})"},
    {"NetworkPolicy", R"({"spec":{"podSelector":{}}})"},
    {"PodDisruptionBudget", R"({"spec":{"minAvailable":1,"selector":{"matchLabels":{"a":"b"}}}})"},
    {"ClusterRoleBinding", R"({"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"r"}})"},
    {"ClusterRole", R"({"rules":[]})"},
    {"RoleBinding", R"({"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"r"}})"},
    {"Role", R"({"rules":[]})"},
    {"ReplicaSet", nullptr},
    {"RustQueueChannel", R"({"spec":{"queue":"q","topic":"t","channel":"c","phase":"ACTIVE"}})"},
    {"RustQueue", R"({"spec":{"image":"i"}})"},
    {"RustQueueTopic", R"({"spec":{"queue":"q","topic":"t","phase":"ACTIVE"}})"},
    {"StorageClass", R"({"provisioner":"x.example/y"})"},
};

// What the simulated server believes of each kind of objects.
TEST_P(Conformance, EachKindIsWrittenByItsOwnRules) {
  for (const Sample& sample : kSamples) {
    SCOPED_TRACE(sample.kind);
    const auto kind = std::ranges::find(sim::all_kinds(), std::string_view(sample.kind), &sim::Kind::name);
    Json body = sample.body != nullptr ? json(sample.body) : Json{{"spec", json(kPodTemplate)}};
    body.as_object()["metadata"] = boost::json::object{{"name", home_ + "-x"}};
    body.as_object()["status"] = boost::json::object{{"phase", "Unheard"}};
    if (sample.kind == std::string_view("StatefulSet")) body.as_object()["spec"].as_object()["serviceName"] = "s";
    Request request{
        .verb = Verb::create, .resource = kind->resource, .name_space = kind->in_namespace ? home_ : "", .body = body};
    EXPECT_TRUE(!kind->is_custom() || ask(request).failure.kind == Kind::invalid);
    request.body.as_object()["kind"] = sample.kind;
    request.body.as_object()["apiVersion"] = kind->api_version();
    const Event made = ask(request);
    ASSERT_EQ(made.what, What::done) << made.failure.text();
    EXPECT_EQ(number_at(made.object, {"metadata", "generation"}), kind->counts_changes ? std::optional(1) : std::nullopt);
    if (kind->has_status) {
      EXPECT_EQ(text_at(made.object, {"status", "phase"}) == "Unheard", kind->made_with_status);
    }
    request.verb = Verb::replace;
    request.name = home_ + "-x";
    EXPECT_EQ(ask(request).what, kind->blind_writes ? What::done : What::failed);
    request.verb = Verb::get;
    request.subresource = "status";
    request.body = nullptr;
    EXPECT_EQ(ask(request).what, kind->has_status ? What::done : What::failed);
  }
}

// ---- apply

TEST_P(Conformance, WhoAppliesOwnsWhatHeNames) {
  apply("one", "a", R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"mine":"1","both":"1"}})");
  apply("two", "a", R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"theirs":"2","both":"1"}})");
  done(to(Verb::merge, "a", R"({"data":{"other":"3"}})"));
  Json now = apply("one", "a", R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"new":"1"}})");
  EXPECT_EQ(*find(now, {"data"}), json(R"({"both":"1","new":"1","other":"3","theirs":"2"})")) << "only what nobody else has goes";
  now = apply("one", "a", R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"theirs":"1"}})");
  EXPECT_EQ(text_at(now, {"data", "theirs"}), "1") << "taken over";
  now = apply("two", "a", R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"}})");
  EXPECT_EQ(*find(now, {"data"}), json(R"({"other":"3","theirs":"1"})")) << "what was taken over is no longer his to drop";
  const std::string version(version_of(now));
  now = apply("one", "a", R"({"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"},"data":{"theirs":"1"}})");
  EXPECT_EQ(version_of(now), version) << "nothing was changed";
}

TEST_P(Conformance, ElementsOfKeyedListsHaveTheirOwnOwners) {
  apply("one", "s", kStatefulSet, kStatefulSets);
  apply("two", "s", R"({"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"name":"s"},"spec":{"template":{"spec":{
        "nodeName":"n","containers":[{"name":"one","env":[{"name":"C","value":"3"}]}]}}}})",
        kStatefulSets);
  std::string less(kStatefulSet);
  less.replace(less.find(R"({"name":"A","value":"1"},)"), 25, "");
  const Json now = apply("one", "s", less, kStatefulSets);
  EXPECT_EQ(text_at(now, {"spec", "template", "spec", "nodeName"}), "n");
  const auto& containers = list_at(now, {"spec", "template", "spec", "containers"});
  ASSERT_EQ(containers.size(), 1u);
  EXPECT_EQ(members(list_at(containers[0], {"env"})), "B C");
  EXPECT_EQ(text_at(containers[0], {"image"}), "i:1");
}

TEST_P(Conformance, PortsAreKeyedListsAndSelectorsAreOneValue) {
  const auto service = [](std::string_view ports, std::string_view selector) {
    return fmt::format(R"({{"apiVersion":"v1","kind":"Service","metadata":{{"name":"s"}},"spec":{{"clusterIP":"None","ports":[{}],
                           "selector":{{{}}}}}}})",
                       ports, selector);
  };
  const Resource services{"", "v1", "services"};
  apply("one", "s", service(R"({"name":"a","port":80},{"name":"b","port":81})", R"("x":"1","y":"1")"), services);
  apply("two", "s", R"({"apiVersion":"v1","kind":"Service","metadata":{"name":"s","annotations":{"k":"v"}},
                        "spec":{"ports":[{"name":"c","port":82}]}})",
        services);
  const Json now = apply("one", "s", service(R"({"name":"a","port":80})", R"("x":"1")"), services);
  EXPECT_EQ(members(list_at(now, {"spec", "ports"})), "a c");
  EXPECT_EQ(*find(now, {"spec", "selector"}), json(R"({"x":"1"})"));
  EXPECT_EQ(text_at(now, {"metadata", "annotations", "k"}), "v");
}

TEST_P(Conformance, WhatAnotherManagerPutIntoAnAppliedElementKeepsIt) {
  apply("one", "s", kStatefulSet, kStatefulSets);
  Json patched = get("s", kStatefulSets);
  auto& spec = patched.as_object()["spec"].as_object()["template"].as_object()["spec"].as_object();
  spec["containers"].as_array().push_back(json(R"({"name":"two","image":"i:2"})"));
  done({.verb = Verb::replace, .resource = kStatefulSets, .name_space = home_, .name = "s", .body = patched, .manager = "hand"});
  std::string other(kStatefulSet);
  other.replace(other.find("\"name\":\"one\""), 12, "\"name\":\"new\"");
  const Json now = apply("one", "s", other, kStatefulSets);
  EXPECT_EQ(members(list_at(now, {"spec", "template", "spec", "containers"})), "two new");
}

// ---- deletions

TEST_P(Conformance, ADeletionCountsOnlyForTheObjectThatItNames) {
  const Json made = create(R"({"metadata":{"name":"a"}})");
  Request wrong = to(Verb::remove, "a");
  wrong.body = deletion({.uid = "b1b5b8a0-0000-4000-8000-000000000000"});
  EXPECT_EQ(fails(wrong), Kind::conflict);
  wrong.body = deletion({.uid = uid_of(made), .version = "1"});
  EXPECT_EQ(fails(wrong), Kind::conflict);
  wrong.body = deletion({.uid = uid_of(made), .version = version_of(made)});
  done(wrong);
  EXPECT_EQ(fails(to(Verb::get, "a")), Kind::not_found);
}

TEST_P(Conformance, AnObjectWithAFinalizerStaysUntilThatIsGone) {
  create(R"({"metadata":{"name":"a","finalizers":["x.example/a"]}})");
  done(to(Verb::remove, "a"));
  EXPECT_FALSE(text_at(get("a"), {"metadata", "deletionTimestamp"}).empty());
  done(to(Verb::merge, "a", R"({"metadata":{"finalizers":null}})"));
  EXPECT_EQ(fails(to(Verb::get, "a")), Kind::not_found);
}

// ---- lists and watches

TEST_P(Conformance, AListComesInPagesAndByLabel) {
  for (const char* name : {"e", "b", "d", "a", "c"})
    create(fmt::format(R"({{"metadata":{{"name":"{}","labels":{{"side":"{}"}}}}}})", name, *name < 'c' ? "left" : "right"));
  Request list = to(Verb::list, "");
  list.page = 2;
  const Event all = ask(list);
  EXPECT_EQ(names(all.items), "a b c d e");
  EXPECT_FALSE(all.version.empty());
  EXPECT_EQ(find(all.items[0], {"kind"}), nullptr);
  list.labels = "side=right";
  EXPECT_EQ(names(ask(list).items), "c d e");
  list.labels = "side!=right,side";
  EXPECT_EQ(names(ask(list).items), "a b");
  list.labels = "";
  list.fields = "metadata.name=d";
  EXPECT_EQ(names(ask(list).items), "d");
}

TEST_P(Conformance, WhatMayBeOldComesToBeTrue) {
  create(R"({"metadata":{"name":"a"}})");
  Request old = to(Verb::get, "a"), all = to(Verb::list, "");
  old.may_be_old = all.may_be_old = true;
  for (int i = 0; ask(old).what != What::done || names(ask(all).items) != "a"; ++i) ASSERT_LT(i, 1'000);
}

TEST_P(Conformance, AWatchTellsWhatIsThereAndThenWhatChanges) {
  create(R"({"metadata":{"name":"a","labels":{"x":"y"}}})");
  create(R"({"metadata":{"name":"b"}})");
  Request watch = to(Verb::watch, "");
  watch.labels = "x=y";
  const RequestId id = cluster_->asker().start(std::move(watch));
  auto& told = cluster_->asker().told(id);
  const auto wait = [&](std::size_t count) {
    EXPECT_TRUE(cluster_->asker().run_until([&] { return told.size() >= count; }));
    return told.size() == count ? told.back().what : What::troubled;
  };
  EXPECT_EQ(wait(1), What::listed);
  EXPECT_EQ(names(told[0].items), "a");
  create(R"({"metadata":{"name":"c","labels":{"x":"y"}}})");
  EXPECT_EQ(wait(2), What::changed);
  done(to(Verb::merge, "b", R"({"metadata":{"labels":{"x":"y"}}})"));
  EXPECT_EQ(wait(3), What::changed);
  EXPECT_EQ(name_of(told[2].object), "b") << "it came to be one of those";
  const Json left = done(to(Verb::merge, "a", R"({"metadata":{"labels":{"x":"z"}}})"));
  EXPECT_EQ(wait(4), What::deleted);
  EXPECT_EQ(name_of(told[3].object), "a") << "it is none of those any more";
  EXPECT_EQ(version_of(told[3].object), version_of(left));
  done(to(Verb::remove, "c"));
  EXPECT_EQ(wait(5), What::deleted);
  cluster_->asker().cancel(id);
}

}  // namespace
}  // namespace rq::kube::test
