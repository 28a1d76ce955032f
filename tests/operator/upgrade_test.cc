// What an operator of an earlier release made is as this one wants it.
#include <gtest/gtest.h>

#include <boost/json/serialize.hpp>

#include "core/base/fingerprint.h"
#include "tests/operator/scene.h"

namespace rq::op {
namespace {

// One that changes replaces every Broker of every cluster with the operator's upgrade.
TEST(Upgrade, restarts_no_Broker) {
  Scene scene;
  scene.set_status(R"({"observedGeneration":0})");  // An earlier operator has been here.
  scene.settle();
  EXPECT_EQ(scene.operation("revision"), "99471fe0d4c2ddc45e7c270cd06ab720");
  const Json& set = scene.object(kStatefulSets, "q");
  // Three variables and the policy are no part of the revision, so they reach a Pod only when something else replaces it.
  Object& container = scene.object(kStatefulSets, "q").at("spec").at("template").at("spec").at("containers").at(0).as_object();
  for (int i = 0; i < 3; ++i) container.at("env").as_array().pop_back();
  container.stable_erase("terminationMessagePolicy");
  EXPECT_EQ(fingerprint(boost::json::serialize(set.at("spec").at("template"))), "43cae145c8285bd6dadbcfb2601ad2f8");
  // A server refuses another one for the set that is there.
  EXPECT_EQ(fingerprint(boost::json::serialize(set.at("spec").at("volumeClaimTemplates"))), "d8c1804624f589d1b1127282377a4807");
  scene.pass();
  EXPECT_EQ(scene.done, std::vector<std::string>{"apply statefulsets/q"});
  scene.pass();
  EXPECT_TRUE(scene.done.empty());
  EXPECT_EQ(boost::json::serialize(set).find("ADOPT_LEVEL"), std::string::npos);
}

}  // namespace
}  // namespace rq::op
