#include "core/operator/schema/schema.h"

#include <gtest/gtest.h>
#include <source_dir.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <fstream>
#include <sstream>

#include "core/kube/yaml.h"

namespace rq::op {
namespace {

namespace json = boost::json;
using kube::Json;

Json completed(const CustomKind& kind, std::string_view spec) {
  Json object = json::object{{"spec", json::parse({spec.data(), spec.size()})}};
  complete(kind, object);
  return object;
}

TEST(Schema, the_files_of_the_definitions_are_up_to_date) {
  for (const CustomKind* kind : {&kRustQueue, &kRustQueueTopic, &kRustQueueChannel}) {
    std::ostringstream text;
    text << std::ifstream(std::string(RQ_SOURCE_DIR "/k8s/crds/") + std::string(kind->plural) + ".yaml").rdbuf();
    EXPECT_EQ(text.str(), kube::yaml_of(definition_of(*kind))) << "write them anew: rustqueue-operator crd --into k8s/crds";
    // Clients keep a copy of what they apply in an annotation, which has 256 KiB.
    EXPECT_LT(json::serialize(definition_of(*kind)).size(), 256U * 1024);
  }
}

void expect_described(const json::object& schema, const std::string& path) {
  EXPECT_TRUE(schema.contains("description")) << path;
  if (const auto* members = schema.if_contains("properties"))
    for (const auto& [name, member] : members->as_object()) expect_described(member.as_object(), path + "." + std::string(name));
  if (const auto* items = schema.if_contains("items"))
    if (const auto* members = items->as_object().if_contains("properties"))
      for (const auto& [name, member] : members->as_object())
        expect_described(member.as_object(), path + "[]." + std::string(name));
}

TEST(Schema, every_field_says_what_it_does) {
  for (const CustomKind* kind : {&kRustQueue, &kRustQueueTopic, &kRustQueueChannel}) {
    const Json definition = definition_of(*kind);
    const json::object& members =
        definition.at("spec").at("versions").at(0).at("schema").at("openAPIV3Schema").at("properties").as_object();
    for (const char* name : {"spec", "status"})
      if (members.contains(name)) expect_described(members.at(name).as_object(), std::string(kind->name) + "." + name);
  }
}

TEST(Schema, an_image_is_all_that_a_cluster_needs) {
  const Json queue = completed(kRustQueue, R"({"image":"rq:1"})");
  EXPECT_EQ(defect_of(kRustQueue, queue), "");
  EXPECT_EQ(queue.at("spec").at("storageSize"), "100Gi");
  EXPECT_EQ(queue.at("spec").at("rollout").at("timeoutSeconds"), 600);
  EXPECT_EQ(queue.at("status").at("observedGeneration"), -1);
  EXPECT_EQ(defect_of(kRustQueue, completed(kRustQueue, "{}")), "spec.image: Required value");
}

TEST(Schema, an_empty_group_is_as_good_as_none) {
  EXPECT_EQ(completed(kRustQueue, R"({"image":"a","websocket":{},"rollout":{}})"), completed(kRustQueue, R"({"image":"a"})"));
}

TEST(Schema, drops_what_it_does_not_know) {
  const Json queue = completed(kRustQueue, R"({"image":"a","colour":"red","rollout":{"colour":"red"}})");
  EXPECT_FALSE(queue.at("spec").as_object().contains("colour"));
  EXPECT_FALSE(queue.at("spec").at("rollout").as_object().contains("colour"));
}

TEST(Schema, says_what_is_wrong_and_where) {
  const std::pair<const char*, const char*> wrong[] = {
      {R"({"image":""})", "spec.image"},
      {R"({"image":"a","minBrokers":0})", "spec.minBrokers"},
      {R"({"image":"a","minBrokers":"3"})", "spec.minBrokers"},
      {R"({"image":"a","publishAckMode":"fast"})", "spec.publishAckMode"},
      {R"({"image":"a","websocket":{"allowedOrigins":["https://a","https://b/c"]}})", "spec.websocket.allowedOrigins[1]"},
      {R"({"image":"a","kodoCompatibility":{"cleanupEnabled":true}})", "spec.kodoCompatibility.cleanupEnabled"},
      {R"({"image":"a","maintenance":{}})", "spec.maintenance.broker"},
      {R"({"image":"a","podTemplate":{"proxy":{"env":[{"value":"x"}]}}})", "spec.podTemplate.proxy.env[0].name"},
  };
  for (const auto& [spec, field] : wrong) {
    const std::string defect = defect_of(kRustQueue, completed(kRustQueue, spec));
    EXPECT_TRUE(defect.starts_with(std::string(field) + ":")) << spec << " -> " << defect;
  }
}

TEST(Schema, OP98_a_time_to_live_belongs_to_its_mode) {
  const auto defect = [](const char* rest) {
    return defect_of(kRustQueueTopic,
                     completed(kRustQueueTopic, std::string(R"({"queue":"q","topic":"t","phase":"ACTIVE")") + rest + "}"));
  };
  EXPECT_EQ(defect(""), "");
  EXPECT_EQ(defect(R"(,"deliveryMode":"TTL_DISCARD","messageTtlSeconds":5)"), "");
  EXPECT_NE(defect(R"(,"messageTtlSeconds":5)"), "");
  EXPECT_NE(defect(R"(,"deliveryMode":"TTL_DISCARD")"), "");
}

}  // namespace
}  // namespace rq::op
