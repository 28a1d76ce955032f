// Pods that cannot start, and how the cause is mended: nothing is touched while there is nothing new for them; then they go
// first, and the others one after another.
#include "core/base/base64.h"
#include "sim/plants/planted.h"
#include "tests/operator/whole.h"

namespace rq::op {
namespace {

class Stuck : public Whole {
 protected:
  static constexpr const char* kPods[] = {"q-0", "q-1", "q-2"};

  void add_secret(const std::string& name, std::string_view tokens = "token") {
    Object data;
    for (const char* who : {"admin", "registry", "console"})
      data[fmt::format("{}-token", who)] = to_json(to_base64(fmt::format("{}-{}", tokens, who)));
    const auto made =
        k8s.store().create(place("Secret", name), Object{{"metadata", Object{{"name", to_json(name)}}}, {"data", data}}, write());
    ASSERT_EQ(made.status, 201);
  }
  // One that does not serve, whatever its reason, and the others.
  void expect_patience(const std::string& stuck) {
    std::map<std::string, std::string> before;
    for (const char* pod : kPods) before[pod] = uid("Pod", pod);
    world.run_for(300 * kSecond);
    for (const char* pod : kPods) {
      EXPECT_EQ(uid("Pod", pod), before[pod]) << pod << " " << story();
      EXPECT_EQ(k8s.ready(pod), pod != stuck) << pod << " " << story();
    }
  }
  // The Pods that are replaced from now on, in their order.
  void expect_order(const std::string& first) {
    std::vector<std::string> order;
    std::map<std::string, std::string> before;
    for (const char* pod : kPods) before[pod] = uid("Pod", pod);
    ASSERT_TRUE(world.run_until(
        [&] {
          int away = 0;
          for (const char* pod : kPods) {
            away += !k8s.ready(pod);
            if (uid("Pod", pod) == before[pod] || std::ranges::find(order, pod) != order.end()) continue;
            order.emplace_back(pod);
          }
          EXPECT_LE(away, 1);
          return order.size() == 3;
        },
        900 * kSecond))
        << story();
    EXPECT_EQ(order.front(), first);
    ASSERT_TRUE(settles()) << story();
  }
};

TEST_F(Stuck, an_image_that_one_Node_cannot_get) {
  k8s.images().add("rq:3");
  start_operator("op-1");
  create(R"({"image":"rq:1","rollout":{"timeoutSeconds":60}})");
  ASSERT_TRUE(settles());
  change(R"({"image":"rq:3"})");
  ASSERT_TRUE(reaches("Rolling", 60)) << story();
  k8s.images().remove("rq:3");
  ASSERT_TRUE(reaches("RolloutFailed", 600)) << story();
  std::string stuck;
  for (const char* pod : kPods)
    if (!k8s.ready(pod)) stuck = pod;
  EXPECT_NE(status("message").find("rq:3"), std::string::npos) << story();
  expect_patience(stuck);
  change(R"({"image":"rq:2"})");
  expect_order(stuck);
}

TEST_F(Stuck, a_Secret_that_is_gone) {
  add_secret("mine");
  start_operator("op-1");
  create(R"({"image":"rq:1","registrySecretName":"mine"})");
  ASSERT_TRUE(settles()) << story();
  remove("Secret", "mine");
  remove("Pod", "q-1");
  ASSERT_TRUE(
      world.run_until([&] { return status("message") == "Secret mine of spec.registrySecretName does not exist"; }, 60 * kSecond))
      << story();
  world.run_for(60 * kSecond);
  expect_patience("q-1");
  add_secret("other");
  change(R"({"registrySecretName":"other"})");
  expect_order("q-1");
}

TEST_F(Stuck, not_by_a_Secret_with_other_tokens) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  add_secret("mine", "another");
  change(R"({"registrySecretName":"mine"})");
  expect_order("q-2");
}

struct OutlivesTheWorld {
  sim::Planted bugs;
};

// The container may yet come back, and the older discovery Pods would list it, but not its replacement.
class CrashingWithAnOldSecret : private OutlivesTheWorld, public Stuck {
 protected:
  // How many ready discovery Pods lack the new Secret when the crashing Broker has been replaced.
  int blind_discoveries(std::set<std::string> plants) {
    bugs.set(std::move(plants));
    start_operator("op-1");
    create(R"({"image":"rq:1"})");
    EXPECT_TRUE(settles());
    add_secret("mine", "another");
    const std::string before = uid("Pod", "q-1");
    for (int second = 0; second < 300 && uid("Pod", "q-1") == before; ++second) {
      if (second == 60) change(R"({"registrySecretName":"mine"})");
      if (k8s.program<broker::Broker>("q-1") != nullptr) k8s.crash("q-1");
      world.run_for(kSecond);
    }
    EXPECT_NE(uid("Pod", "q-1"), before) << story();
    int blind = 0;
    for (const auto& pod : k8s.store().all(sim::kind_named("Pod"))) {
      const bool serves = kube::name_of(*pod).starts_with("q-discovery") && pod_of(*pod).ready;
      blind += serves && boost::json::serialize(*pod).find(R"("secretName":"mine")") == std::string::npos ? 1 : 0;
    }
    return blind;
  }
};

TEST_F(CrashingWithAnOldSecret, it_is_replaced_once_discovery_has_the_new_one) { EXPECT_EQ(blind_discoveries({}), 0); }

TEST_F(CrashingWithAnOldSecret, a_planted_bug_replaces_it_sooner) {
  EXPECT_GT(blind_discoveries({"replace_before_discovery"}), 0);
}

class DeletedWithAnOldSecret : private OutlivesTheWorld, public Stuck {
 protected:
  // For how many seconds a ready discovery Pod lacked the Secret of a ready Broker.
  int blind_seconds(std::set<std::string> plants) {
    bugs.set(std::move(plants));
    start_operator("op-1");
    create(R"({"image":"rq:1"})");
    EXPECT_TRUE(settles());
    world.run_for(60 * kSecond);
    add_secret("mine", "another");
    change(R"({"registrySecretName":"mine"})");
    world.run_for(2 * kSecond);
    remove("Pod", "q-1");
    int blind = 0;
    for (int second = 0; second < 60; ++second) {
      world.run_for(kSecond);
      if (!k8s.ready("q-1")) continue;
      const std::string mounted = fmt::format(R"("secretName":"{}")", pod_of(*k8s.find("Pod", "q-1")).secret);
      blind += std::ranges::any_of(k8s.store().all(sim::kind_named("Pod")), [&](const auto& pod) {
        return kube::name_of(*pod).starts_with("q-discovery") && pod_of(*pod).ready &&
               boost::json::serialize(*pod).find(mounted) == std::string::npos;
      });
    }
    EXPECT_TRUE(settles()) << story();
    for (const char* pod : kPods) EXPECT_EQ(pod_of(*k8s.find("Pod", pod)).secret, "mine");
    return blind;
  }
};

TEST_F(DeletedWithAnOldSecret, it_comes_back_with_a_Secret_that_discovery_has) { EXPECT_EQ(blind_seconds({}), 0); }

TEST_F(DeletedWithAnOldSecret, a_planted_bug_hides_it_from_discovery) {
  EXPECT_GT(blind_seconds({"replace_before_discovery"}), 0);
}

TEST_F(Stuck, no_Node_that_fits) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  for (const char* node : {"n1", "n2", "n3"}) merge("Node", node, R"({"metadata":{"labels":{"zone":"a"}}})");
  change(R"({"brokerScheduling":{"topologyKey":"zone"}})");
  ASSERT_TRUE(reaches("RolloutBlocked", 60)) << story();
  EXPECT_NE(status("message").find("shares its zone with the Node of"), std::string::npos) << story();
  expect_patience("");
  change(R"({"brokerScheduling":{"topologyKey":"kubernetes.io/hostname"}})");
  ASSERT_TRUE(settles()) << story();
}

// Their volumes are not there either: they come with the Pods.
TEST_F(Stuck, no_Node_that_fits_from_the_beginning) {
  constexpr const char* kTolerations = R"([{"key":"only","operator":"Exists"}])";
  for (const char* node : {"n1", "n2", "n3"})
    merge("Node", node, R"({"spec":{"taints":[{"key":"only","effect":"NoSchedule"}]}})");
  start_operator("op-1");
  create(fmt::format(R"({{"image":"rq:1","podTemplate":{{"probe":{{"tolerations":{}}}}}}})", kTolerations));
  ASSERT_TRUE(world.run_until([&] { return status("message").find("Unschedulable") != std::string::npos; }, 600 * kSecond))
      << story();
  world.run_for(60 * kSecond);
  change(fmt::format(R"({{"brokerScheduling":{{"tolerations":{}}}}})", kTolerations));
  ASSERT_TRUE(world.run_until([&] { return status("message").starts_with("the rollout of discovery is stuck"); }, 600 * kSecond))
      << story();
  change(fmt::format(R"({{"podTemplate":{{"discovery":{{"tolerations":{}}}}}}})", kTolerations));
  ASSERT_TRUE(settles()) << story();
}

TEST_F(Stuck, no_storage_class_that_is_the_default_one) {
  start_operator("op-1");
  create(R"({"image":"rq:1","storageClassName":""})");
  ASSERT_TRUE(world.run_until(
      [&] { return status("message").find("the cluster has no default one: it has local-path.") != std::string::npos; },
      120 * kSecond))
      << story();
}

}  // namespace
}  // namespace rq::op
