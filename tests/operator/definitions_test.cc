// Definitions of another release: what the operator says of them, and how a cluster gets those of this one.
#include "core/operator/definitions.h"

#include "core/operator/definition_apply.h"
#include "tests/operator/scene.h"
#include "tests/operator/whole.h"

namespace rq::op {
namespace {

constexpr const char* kQueues = "rustqueues.rustqueue.io";

Object& members_of_spec(Json& definition) {
  return definition.at("spec")
      .at("versions")
      .at(0)
      .at("schema")
      .at("openAPIV3Schema")
      .at("properties")
      .at("spec")
      .at("properties")
      .as_object();
}

TEST(Definitions, name_what_an_older_one_lacks) {
  Json definition = definition_of(kRustQueue);
  EXPECT_EQ(gap_in(definition, kRustQueue), "");
  members_of_spec(definition)["later"] = Object{{"type", "string"}};
  EXPECT_EQ(gap_in(definition, kRustQueue), "") << "one of a later release lacks nothing";
  Json other = definition;
  members_of_spec(other).at("rollout").at("properties").as_object().erase("restartNonce");
  EXPECT_EQ(gap_in(other, kRustQueue), "spec.rollout.restartNonce");
  other = definition;
  members_of_spec(other).at("minBrokers").as_object()["default"] = 2;
  EXPECT_EQ(gap_in(other, kRustQueue), "the default of spec.minBrokers");
  other = definition;
  members_of_spec(other).at("imagePullSecrets").at("items").at("properties").as_object().erase("name");
  EXPECT_EQ(gap_in(other, kRustQueue), "spec.imagePullSecrets[].name");
  EXPECT_EQ(gap_in(Json(Object()), kRustQueue), "version v1alpha1");
}

TEST(Definitions, are_a_condition_once_they_are_known) {
  Scene scene;
  scene.settle();
  EXPECT_EQ(scene.condition("CRDsCurrent"), "");
  scene.definitions = {Definitions::State::unreadable, "denied"};
  scene.pass();
  EXPECT_EQ(scene.condition("CRDsCurrent"), "Unknown NotReadable");
  scene.definitions = {Definitions::State::current, ""};
  scene.pass();
  EXPECT_EQ(scene.condition("CRDsCurrent"), "True Current");
  EXPECT_TRUE(scene.pass().status.empty());
}

class Defined : public Whole {
 protected:
  std::string condition(const char* member) const {
    for (const Json& item : kube::list_at(*k8s.find("RustQueue", "q"), {"status", "conditions"}))
      if (kube::text_at(item, {"type"}) == "CRDsCurrent") return std::string(kube::text_at(item, {member}));
    return {};
  }
  void make_old() {
    const auto found = k8s.find("CustomResourceDefinition", kQueues);
    Json definition = *found;
    members_of_spec(definition).erase("podSecurity");
    ASSERT_EQ(k8s.store().replace(place("CustomResourceDefinition", kQueues), definition, write()).status, 200);
  }
  // `rustqueue-operator crd apply`, to its end: what it printed, its status and its reason.
  std::string apply() {
    std::string out;
    sim::ProgramProcess process(world, "apply", world.make_disk("apply"), [this](io::Host& host, io::Turn&) {
      return std::make_unique<DefinitionApply>(host, k8s.config());
    });
    process.after_turn = [&](Now) { out += static_cast<DefinitionApply&>(process.program()).take_output(); };
    process.boot();
    EXPECT_TRUE(world.run_until([&] { return process.ended.has_value(); }, 300 * kSecond));
    return out + fmt::format("{} {}", process.ended->status, process.ended->reason);
  }
};

TEST_F(Defined, the_operator_names_the_command_and_sees_what_it_did) {
  make_old();
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles()) << story();
  ASSERT_TRUE(world.run_until([&] { return condition("status") == "False"; }, 20 * kSecond));
  EXPECT_TRUE(
      condition("message").starts_with("the CRD of RustQueue lacks spec.podSecurity: run \"rustqueue-operator crd apply\""))
      << condition("message");
  EXPECT_EQ(
      apply(),
      "rustqueues.rustqueue.io updated\nrustqueuetopics.rustqueue.io unchanged\nrustqueuechannels.rustqueue.io unchanged\n0 ");
  EXPECT_TRUE(world.run_until([&] { return condition("status") == "True"; }, 60 * kSecond));
}

TEST_F(Defined, new_ones_are_waited_for) {
  remove("CustomResourceDefinition", kQueues);
  k8s.controllers().delays = {20 * kSecond, 30 * kSecond};
  const Instant began = world.now();
  EXPECT_TRUE(apply().starts_with("rustqueues.rustqueue.io created\n"));
  EXPECT_GE(world.now() - began, 20 * kSecond);
}

TEST_F(Defined, who_gets_none_served_says_so) {
  remove("CustomResourceDefinition", kQueues);
  k8s.pause_controllers(true);
  EXPECT_EQ(apply(), "1 rustqueues.rustqueue.io was created, and the API server does not serve it");
}

TEST_F(Defined, a_server_that_is_away_is_waited_for) {
  k8s.server().process().kill();
  world.at(20 * kSecond, [&] { k8s.server().start(); });
  const std::string said = apply();
  EXPECT_TRUE(said.ends_with("rustqueuechannels.rustqueue.io unchanged\n0 ")) << said;
  EXPECT_NE(said.find("; trying again\n"), std::string::npos) << said;
}

}  // namespace
}  // namespace rq::op
