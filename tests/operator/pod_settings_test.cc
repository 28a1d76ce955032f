// What platform teams add to Pods and PVCs.
#include "core/operator/objects/validation.h"
#include "tests/operator/incident.h"

namespace rq::op {
namespace {

using Additions = Incident;

TEST_F(Additions, reach_the_Brokers_beside_what_the_operator_sets) {
  put("ConfigMap", R"({"metadata":{"name":"tuning","namespace":"default"},"data":{"finishes":"8"}})");
  install(R"(,"brokerConfig":{"queue.max_defer_ms":"7d"})");
  const std::string before = uid("Pod", "q-0");
  change(R"({"podTemplate":{"broker":{
      "env":[{"name":"RUSTQUEUE_UNSYNCED_FINISHES","valueFrom":{"configMapKeyRef":{"name":"tuning","key":"finishes"}}}],
      "affinity":{"podAntiAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[
          {"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"app":"database"}}}]}},
      "volumes":[{"name":"tuning","configMap":{"name":"tuning"}}],"volumeMounts":[{"name":"tuning","mountPath":"/etc/tuning"}]}}})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_NE(uid("Pod", "q-0"), before);
  const Json spec = k8s.find("Pod", "q-0")->at("spec");
  EXPECT_EQ(kube::list_at(spec, {"affinity", "podAntiAffinity", "requiredDuringSchedulingIgnoredDuringExecution"}).size(), 2U);
  const std::string text = boost::json::serialize(spec);
  for (const char* part : {"configMapKeyRef", "/etc/tuning", "/etc/rustqueue", "q-config"})
    EXPECT_NE(text.find(part), std::string::npos) << part;
  EXPECT_EQ(text.find(R"("value":"")"), std::string::npos);
  expect_no_writes();
}

// Old and new Pods share the ConfigMap, and a Broker refuses an unknown key, so the switches must not be in its file.
TEST_F(Additions, the_switches_for_failed_jobs_are_variables) {
  const auto has = [&](const char* kind, const char* name, const char* text) {
    return boost::json::serialize(*k8s.find(kind, name)).find(text) != std::string::npos;
  };
  install(R"(,"consoleDeadLetterErrors":true)");
  EXPECT_FALSE(has("Pod", "q-0", "RUSTQUEUE_SECURITY_CONSOLE"));
  change(R"({"consoleDeadLetters":true})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_TRUE(has("Pod", "q-0", "RUSTQUEUE_SECURITY_CONSOLE_DEAD_LETTERS") &&
              has("Pod", "q-0", "RUSTQUEUE_SECURITY_CONSOLE_ERRORS"));
  EXPECT_FALSE(has("ConfigMap", "q-config", "console_dead_letters"));
}

TEST_F(Additions, annotations_come_to_the_PVCs_and_leave_them_without_a_restart) {
  install();
  const std::string before = uid("Pod", "q-1");
  const auto annotations = [&] {
    return k8s.find("PersistentVolumeClaim", "data-q-1")->at("metadata").at("annotations").as_object();
  };
  merge("PersistentVolumeClaim", "data-q-1", R"({"metadata":{"annotations":{"up":"somebody else's"}}})");
  const Object others = annotations();
  change(R"({"volumeAnnotations":{"example.com/backup":"daily","iops":"3000"}})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(annotations().at("example.com/backup"), "daily");
  change(R"({"volumeAnnotations":{"example.com/backup":null,"iops":"6000"}})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_FALSE(annotations().contains("example.com/backup"));
  EXPECT_EQ(annotations().at("iops"), "6000");
  expect_no_writes();
  change(R"({"volumeAnnotations":null})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(annotations(), others);
  EXPECT_EQ(uid("Pod", "q-1"), before);
}

TEST(PodSettingsSpec, what_would_break_a_Pod_is_refused_with_its_place) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {R"("broker":{"affinity":{"nodeAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":{}}}})", "broker.affinity has"},
      {R"("proxy":{"env":[{"name":"A","value":"a","valueFrom":{"fieldRef":{"fieldPath":"spec.nodeName"}}}]})", "proxy.env has A"},
      {R"("proxy":{"env":[{"name":"A","valueFrom":{}}]})", "proxy.env has A"},
      {R"("broker":{"volumes":[{"name":"data","emptyDir":{}}]})", "broker.volumes has data"},
      {R"("probe":{"volumes":[{"name":"a","hostPath":{"path":"/"}}]})", "probe.volumes has a: it must have one of"},
      {R"("discovery":{"volumeMounts":[{"name":"a","mountPath":"/a"}]})", "discovery.volumeMounts has a"},
      {R"("broker":{"volumes":[{"name":"a","emptyDir":{}}],"volumeMounts":[{"name":"a","mountPath":"/data/topics"}]})",
       "broker.volumeMounts has /data/topics"},
  };
  const auto defect = [](const std::string& members) {
    return defect_of(read_spec(boost::json::parse(fmt::format(R"({{"spec":{{"image":"i",{}}}}})", members))), 1);
  };
  for (const auto& [settings, wanted] : cases)
    EXPECT_TRUE(defect(fmt::format(R"("podTemplate":{{{}}})", settings)).starts_with(fmt::format("spec.podTemplate.{}", wanted)))
        << settings;
  EXPECT_TRUE(defect(R"("volumeAnnotations":{"two words":""})").starts_with("spec.volumeAnnotations has \"two words\""));
}

}  // namespace
}  // namespace rq::op
