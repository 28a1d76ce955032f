// What the manual says to do: the manifest of the operator is applied and its cluster-wide role bound, then comes a RustQueue.
// Everything runs as Pods with the rights that the manifest and the operator give them.
#include <source_dir.h>
#include <yaml-cpp/yaml.h>

#include "core/operator/operator.h"
#include "tests/kube/pods.h"

namespace rq::kube::test {
namespace {

Json json_of(const YAML::Node& node) {
  if (node.IsMap()) {
    boost::json::object out;
    for (const auto& entry : node) out[entry.first.Scalar()] = json_of(entry.second);
    return out;
  }
  if (node.IsSequence()) {
    boost::json::array out;
    for (const YAML::Node& item : node) out.push_back(json_of(item));
    return out;
  }
  if (!node.IsScalar()) return nullptr;
  boost::system::error_code ec;
  const Json plain = boost::json::parse(node.Scalar(), ec);  // "!" marks a text in quotes
  return node.Tag() != "!" && !ec && !plain.is_object() && !plain.is_array() ? plain : Json(node.Scalar());
}

TEST_F(Pods, TheManifestOfTheOperatorIsAllThatItNeeds) {
  for (const char* node : {"n1", "n2", "n3"}) merge("Node", node, R"({"metadata":{"labels":{"rustqueue.io/eligible":"true"}}})");
  for (const YAML::Node& document : YAML::LoadAllFromFile(RQ_SOURCE_DIR "/k8s/operator.yaml")) {
    const Json object = json_of(document);
    const sim::Outcome made = k8s_.store().apply(place(text_at(object, {"kind"}), name_of(object)), object, write());
    ASSERT_EQ(made.status, 201) << text_at(made.body, {"message"});
    for (const Json& container : list_at(object, {"spec", "template", "spec", "containers"}))
      k8s_.images().add(std::string(text_at(container, {"image"})));
  }
  apply("ClusterRoleBinding", "rustqueue-operator",
        R"({"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"rustqueue-operator"},
            "subjects":[{"kind":"ServiceAccount","name":"rustqueue-operator","namespace":"default"}]})");
  ASSERT_TRUE(until([&] { return status("Deployment", "rustqueue-operator", "readyReplicas") == 2; }));
  apply("RustQueue", "queue", R"({"spec":{"image":"rustqueue:1","storageClassName":"local-path"}})");
  const auto said = [&](std::string_view member) { return std::string(text_at(get("RustQueue", "queue"), {"status", member})); };
  EXPECT_TRUE(until([&] { return said("phase") == "Ready"; }, 300)) << said("phase") << ": " << said("message");
  EXPECT_TRUE(until([&] { return status("Deployment", "queue-discovery", "readyReplicas") == 2; }))
      << "discovery may read the endpoints";
  EXPECT_TRUE(until([&] { return status("DaemonSet", "queue-proxy", "numberReady") == 3; }));
}

}  // namespace
}  // namespace rq::kube::test
