// The invariants of the Kodo profile that concern whole objects, over arbitrary histories of a cluster.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "tests/operator/kodo_scene.h"

namespace rq::op {
namespace {

void take_any_step(KodoScene& scene) {
  switch (*rc::gen::resize(100, rc::gen::inRange(0, 9))) {
    case 0:
      return scene.enable();
    case 1:
      return scene.disable(*rc::gen::arbitrary<bool>());
    case 2:
      return scene.kodo("producerRestartNonce", to_json(fmt::format("{}", scene.wall.ns)));
    case 3:
      return scene.kodo("cleanupEnabled", *rc::gen::element(true, false, false));
    case 4:
      scene.gateways_ready = *rc::gen::element(2, 3, 3);
      return;
    case 5:
      scene.discoveries_ready[*rc::gen::element<std::string>("direct", "kodo")] = *rc::gen::element(1, 2, 2);
      return;
    default:
      return scene.skip(*rc::gen::element(0, 30, 700));
  }
}

// Calls `check` after every pass of a history that begins at any stage of the migration.
template <class Check>
void after_each_pass(Check check) {
  static const std::vector<KodoScene> stages = [] {
    std::vector<KodoScene> out(3);
    out[0].install();
    out[1].install();
    out[1].advertise();
    out[2].migrate();
    return out;
  }();
  KodoScene scene = stages[*rc::gen::element<std::size_t>(0, 1, 2)];
  for (int steps = 0; steps < 6; ++steps) {
    take_any_step(scene);
    for (int passes = 0; passes < 2; ++passes) {
      scene.turn();
      check(scene);
    }
  }
}

std::string config_of(KodoScene& scene) {
  return std::string(kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", "rustqueue.toml"}));
}

RC_GTEST_PROP(KodoHistory, K_18_discovery_gets_the_address_of_the_Gateways_in_Kodo_mode_and_only_then, ()) {
  after_each_pass([](KodoScene& scene) {
    const std::string pod = boost::json::serialize(scene.object(kDeployments, "q-discovery").at_pointer("/spec/template/spec"));
    RC_ASSERT((pod.find("RUSTQUEUE_KODO_GATEWAY_ADDRESS") != pod.npos) == (scene.mode() == "kodo"));
  });
}

RC_GTEST_PROP(KodoHistory, K_19_the_storage_feature_level_only_rises, ()) {
  bool raised = false;
  after_each_pass([&](KodoScene& scene) {
    const bool second = config_of(scene).find("feature_level = 2\n") != std::string::npos;
    RC_ASSERT(second || !raised);
    raised = second;
  });
}

RC_GTEST_PROP(KodoHistory, K_21_an_object_of_another_owner_is_neither_written_nor_deleted, ()) {
  const ObjectKey optional[] = {{kStatefulSets.plural, "q-kodo-gateway"},
                                {kServices.plural, "q-kodo-publish"},
                                {kBudgets.plural, "q-kodo-gateway-pdb"},
                                {kPolicies.plural, "q-proxy-ingress"}};
  const ObjectKey& key = optional[*rc::gen::element(0, 1, 2, 3)];
  const Json foreign = boost::json::parse(
      R"({"metadata":{"uid":"f","ownerReferences":[{"controller":true,"uid":"other"}]},"spec":{"replicas":3}})");
  bool placed = false;
  after_each_pass([&](KodoScene& scene) {
    if (!std::exchange(placed, true)) scene.objects[key] = foreign;
    RC_ASSERT(scene.objects.contains(key) && scene.objects.at(key).at("metadata") == foreign.at("metadata"));
  });
}

RC_GTEST_PROP(KodoHistory, K_22_cleanup_is_never_in_effect, ()) {
  after_each_pass([](KodoScene& scene) {
    RC_ASSERT(config_of(scene).find("kodo_cleanup_enabled = false\n") != std::string::npos);
    RC_ASSERT(scene.condition("KodoCleanupActive").starts_with("False"));
  });
}

}  // namespace
}  // namespace rq::op
