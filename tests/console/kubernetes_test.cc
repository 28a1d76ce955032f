// What stands around a RustQueue object, as the Console shows it.
#include "tests/console/kubernetes_stage.h"

namespace rq::console {
namespace {

TEST_F(InKubernetes, PodsAndVolumesStandBesideWhatBrokersSay) {
  begin_cluster(2);
  boot();
  const kube::Json now = snapshot();
  EXPECT_TRUE(kube::flag_at(now, {"complete"})) << now;
  EXPECT_TRUE(kube::list_at(now, {"anomalies"}).empty()) << now;
  EXPECT_EQ(kube::text_at(now, {"cluster", "phase"}), "Ready");
  EXPECT_EQ(kube::text_at(now, {"cluster", "spec", "storageSize"}), "100Gi");
  ASSERT_EQ(kube::list_at(now, {"brokers"}).size(), 2u);
  const kube::Json& broker = kube::list_at(now, {"brokers"})[1];
  EXPECT_EQ(kube::text_at(broker, {"name"}), "rustqueue-1");
  EXPECT_TRUE(kube::flag_at(broker, {"ready"}));
  EXPECT_EQ(kube::number_at(broker, {"restarts"}), 2);
  EXPECT_EQ(kube::text_at(broker, {"pvc", "requested"}), "100Gi");
  EXPECT_EQ(kube::number_at(broker, {"observation", "node", "id"}), 2);
  // CO-06
  const std::string uid(kube::uid_of(api->store().get(place("pods", "rustqueue-1")).body));
  ASSERT_FALSE(uid.empty());
  EXPECT_EQ(boost::json::serialize(now).find(uid), std::string::npos);
}

TEST_F(InKubernetes, TheSpecIsShownWithoutTheSecretsOfItsUrls) {
  begin_cluster(1);
  const kube::Json change = boost::json::parse(R"({"spec":{"image":"rq@sha256:1","auth":{"addresses":["me:s3cret@auth:80"]},
      "podTemplate":{"broker":{"env":[{"name":"HTTPS_PROXY","value":"http://proxy/?key=s3cret"}]}}}})");
  ASSERT_EQ(api->store().merge(place("rustqueues", "rustqueue"), change, {}).status, 200);
  boot();
  const std::string shown = boost::json::serialize(snapshot());
  EXPECT_EQ(shown.find("s3cret"), std::string::npos) << shown;
  for (const char* kept : {"xxxxx@auth:80", "http://proxy/?key=xxxxx", "rq@sha256:1"})
    EXPECT_NE(shown.find(kept), std::string::npos) << kept;
}

TEST_F(InKubernetes, EventsAreReadNowAndThenAndStay) {
  begin_cluster(1);
  boot();
  std::size_t lists = 0, rounds = 0;
  api->on_ask = [&](std::string_view, std::string_view method, const sim::ApiRequest& asked_for, const kube::Json&) {
    EXPECT_EQ(method, "GET");  // it writes nothing
    if (asked_for.place.kind->resource.plural == "events") ++lists;
    if (asked_for.place.kind->resource.plural == "rustqueues") ++rounds;
  };
  put("events", "e1",
      R"({"involvedObject":{"kind":"RustQueue","name":"rustqueue","namespace":"default"},"reason":"Rollout","type":"Normal"})");
  world->run_for(40 * kSecond);
  EXPECT_EQ(rounds, 20u);
  EXPECT_EQ(lists, 4u);
  EXPECT_EQ(kube::list_at(snapshot(), {"events"}).size(), 1u);
}

// CO-08
TEST_F(InKubernetes, WhatWasSeenStaysWhileTheObjectCannotBeRead) {
  begin_cluster(1);
  boot();
  const std::size_t samples = kube::list_at(snapshot(), {"history"}).size();
  api->token = "another";
  world->run_for(7 * kSecond);
  const kube::Json now = snapshot();
  EXPECT_FALSE(kube::flag_at(now, {"complete"}));
  EXPECT_EQ(kube::list_at(now, {"errors"}).size(), 1u);
  EXPECT_EQ(kube::list_at(now, {"brokers"}).size(), 1u);
  EXPECT_LE(kube::list_at(now, {"history"}).size(), samples + 1);
  EXPECT_EQ(get("/readyz").status, 200);
  world->run_for(5 * kSecond);
  EXPECT_EQ(get("/readyz").status, 503);
  api->token.clear();
  world->run_for(3 * kSecond);
  EXPECT_EQ(get("/readyz").status, 200);
  EXPECT_TRUE(kube::flag_at(snapshot(), {"complete"}));
}

// CO-09
TEST_F(InKubernetes, FewerPodsThanWantedIsNotCompleteAndNoError) {
  begin_cluster(2);
  set_status(3);
  boot();
  const kube::Json now = snapshot();
  EXPECT_FALSE(kube::flag_at(now, {"complete"}));
  EXPECT_TRUE(kube::list_at(now, {"errors"}).empty());
}

// CO-12
TEST_F(InKubernetes, APodMadeAnewIsReadAsAWhole) {
  begin_cluster(1);
  boot();
  const auto counted_at = [&] {
    const kube::Json now = snapshot();
    return kube::number_at(kube::list_at(now, {"brokers"})[0], {"observation", "catalog_collected_at_ms"});
  };
  const auto before = counted_at();
  world->run_for(4 * kSecond);
  EXPECT_EQ(counted_at(), before);
  const kube::Json pod = api->store().get(place("pods", "rustqueue-0")).body;
  api->store().remove(place("pods", "rustqueue-0"), boost::json::parse(R"({"gracePeriodSeconds":0})"), {});
  put("pods", "rustqueue-0", R"({"spec":{"containers":[{"name":"broker","image":"rustqueue:1"}]}})", true);
  world->run_for(3 * kSecond);
  const kube::Json starting = snapshot();
  EXPECT_EQ(kube::text_at(kube::list_at(starting, {"brokers"})[0], {"error"}), "its Pod has no address yet");
  merge("pods", "rustqueue-0", R"({"status":{"phase":"Running","podIP":")" + brokers[0]->process().ip() + R"("}})");
  world->run_for(3 * kSecond);
  EXPECT_GT(counted_at(), before);
}

kube::Json event(const std::string& object, const std::string& at) {
  return {{"involvedObject", {{"name", object}, {"uid", "u-" + object}}},
          {"lastTimestamp", at},
          {"type", "Normal"},
          {"reason", "r"},
          {"message", "m"}};
}

// CO-27
TEST(Sites, EventsAreThoseOfTheObjectAndWhatBelongsToIt) {
  KubeObjects objects;
  objects.queue = boost::json::parse(R"({"metadata":{"name":"q","namespace":"n","uid":"1"}})");
  objects.events = {event("q", "2027-01-15T08:00:00Z"), event("q-0", "2027-01-15T09:00:00Z"),
                    event("queue", "2027-01-15T10:00:00Z"), event("other", "2027-01-15T10:00:00Z")};
  const Site site = site_of(objects, 4151);
  ASSERT_EQ(site.events.get_array().size(), 2u);
  EXPECT_EQ(kube::text_at(site.events.get_array()[0], {"object"}), "q-0");
  EXPECT_EQ(kube::number_at(site.events.get_array()[0], {"count"}), 1);
  for (int i = 0; i < 200; ++i) objects.events.push_back(event("q", "2027-01-16T08:00:00Z"));
  EXPECT_EQ(site_of(objects, 4151).events.get_array().size(), 100u);
}

// CO-18
TEST(Sites, AnAddressOfIPv6HasItsBrackets) {
  KubeObjects objects;
  objects.queue = boost::json::parse(R"({"metadata":{"name":"q"}})");
  objects.pods = {boost::json::parse(R"({"metadata":{"name":"q-0"},"status":{"podIP":"fd00::7"}})")};
  EXPECT_EQ(site_of(objects, 4151).places.at(0).address, "[fd00::7]:4151");
}

}  // namespace
}  // namespace rq::console
