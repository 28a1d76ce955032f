// spec.topics, from the object to the running Brokers.
#include "core/operator/pass/topics_file.h"

#include "core/base/crc32c.h"
#include "tests/operator/scene.h"
#include "tests/operator/whole.h"

namespace rq::op {
namespace {

Json topics_json(std::string_view text) { return boost::json::parse(to_json(text)); }
std::string topics_text(Scene& scene) {
  return std::string(kube::text_at(scene.object(kube::kConfigMaps, "q-config"), {"data", kTopicsKey}));
}
void load_topics(Scene& scene, const std::string& pod) {
  scene.answers.at(pod).topics_crc32c = crc32c(bytes_of(topics_text(scene)));
}

constexpr std::string_view kOrdersSpec = R"({"topics":[{"name":"orders","maxBacklogBytes":"1Gi"}]})";

// Leaves the queue as an earlier operator has created it, with Brokers that read no topics file.
void settle_without_file(Scene& scene) {
  scene.settle();
  for (auto& [ordinal, pod] : scene.brokers) pod.inputs.clear();
  scene.pass();
  for (std::int64_t ordinal = 0; ordinal < scene.nodes; ++ordinal) scene.start(ordinal);
  scene.settle();
}

TEST(DeclaredInSpec, ANewQueueReadsAnEmptyFile) {
  Scene scene;
  scene.settle();
  EXPECT_EQ(scene.condition("TopicsApplied"), "");
  EXPECT_TRUE(topics_text(scene).ends_with("topics = []\n"));
}

TEST(DeclaredInSpec, NothingChangesForAnOlderQueueWithoutThem) {
  Scene scene;
  settle_without_file(scene);
  EXPECT_EQ(scene.phase(), "Ready");
  EXPECT_EQ(scene.condition("TopicsApplied"), "");
  EXPECT_EQ(boost::json::serialize(scene.object(kStatefulSets, "q")).find("topics"), std::string::npos);
}

TEST(DeclaredInSpec, EveryFieldReachesTheFile) {
  Scene scene(R"({"topics":[{"name":"orders","maxBacklogBytes":10737418240,"overflow":"drop_oldest","keepFinishedSeconds":"1h30m",
      "ttlSeconds":0,"maxDeferSeconds":"3d","maxLeaseSeconds":"4h",
      "channels":[{"name":"billing","maxDeliveries":0},{"name":"audit"}]}]})");
  EXPECT_EQ(defect_of(kRustQueue, scene.queue), "");
  scene.settle();
  EXPECT_EQ(topics_text(scene), R"(# Written by the operator from spec.topics.
[[topics]]
name = "orders"
max_backlog_bytes = 10737418240
keep_finished_seconds = 5400
ttl_seconds = 0
max_defer_seconds = 259200
max_lease_seconds = 14400
overflow = "drop_oldest"
channels = [{ name = "audit" }, { name = "billing", max_deliveries = 0 }]
)");
}

TEST(DeclaredInSpec, ATimeZoneWaitsForBrokersThatReadItAndThenBlocksOlderOnes) {
  Scene scene(R"({"topics":[{"name":"invoices","home":1,"uniqueSeconds":"1h","schedule":"30 2 * * * Europe/Berlin"}]})");
  const std::string old = scene.ability;
  scene.settle();
  EXPECT_TRUE(topics_text(scene).contains("unique_seconds = 3600") && !topics_text(scene).contains("schedule"));
  EXPECT_TRUE(boost::json::serialize(scene.queue).contains("schedules with a time zone wait"));
  scene.ability = R"({"time_zones_v1":true,)" + old.substr(1);
  scene.set("image", "rq:2");
  scene.settle();
  EXPECT_TRUE(topics_text(scene).contains("Europe/Berlin")) << topics_text(scene);
  scene.ability = old;
  scene.set("image", "rq:1");
  scene.settle();
  EXPECT_EQ(scene.phase(), "PreflightBlocked");
  EXPECT_TRUE(scene.message().contains("it knows no time zones") && topics_text(scene).contains("Europe/Berlin"));
}

TEST(DeclaredInSpec, WithoutTheLastEntryTheFileSaysSo) {
  Scene scene(kOrdersSpec);
  scene.settle();
  scene.set("topics", Array());
  scene.queue.at("metadata").as_object()["annotations"] = Object{{"rustqueue.io/confirm-turn-off", "1"}};
  scene.pass();
  EXPECT_EQ(topics_text(scene), "# Written by the operator from spec.topics.\ntopics = []\n");
}

TEST(DeclaredInSpec, AnInvalidEntryIsNamedAndTheLastValidFileStays) {
  Scene scene(kOrdersSpec);
  scene.set("maxTopics", 2);
  scene.settle();
  const std::string valid = topics_text(scene);
  Array many;
  for (int i = 0; i < 12'000; ++i) many.push_back(Object{{"name", fmt::format("{:060}*", i)}, {"maxBacklogBytes", "1Gi"}});
  const std::pair<Json, std::string_view> cases[] = {
      {topics_json(R"([{"name":"a"},{"name":"b","maxBacklogBytes":"10 gigs"}])"),
       R"(spec.topics[1] "b": maxBacklogBytes: expected)"},
      {topics_json(R"([{"name":"a*","ttlSeconds":5}])"), R"(spec.topics[0] "a*": ttlSeconds: only an exact name)"},
      {topics_json(R"([{"name":"a","channels":[{"name":"c"},{"name":"c"}]}])"), R"(spec.topics[0] "a": channels[1] "c": name:)"},
      {topics_json(R"([{"name":"a\"\n[[topics]]"}])"), "spec.topics[0] "},
      {topics_json(R"([{"name":"a"},{"name":"b"},{"name":"c"}])"), "spec.topics names 3 Topics, but spec.maxTopics is 2"},
      {many, "spec.topics makes a file of "},
  };
  for (const auto& [topics, beginning] : cases) {
    scene.set("topics", topics);
    scene.pass();
    EXPECT_TRUE(scene.message().starts_with(beginning)) << scene.message();
    EXPECT_EQ(scene.condition("TopicsApplied"), "False Invalid");
    EXPECT_EQ(scene.condition("Stalled"), "True InvalidSpec");
    EXPECT_EQ(topics_text(scene), valid);
  }
}

TEST(DeclaredInSpec, TheConditionNamesBrokersThatLagOrRejectTheFile) {
  Scene scene(kOrdersSpec);
  scene.settle();
  load_topics(scene, "q-0");
  scene.answers.at("q-1").topics_crc32c = 1;
  scene.brokers.at(1).topics_mark = fmt::format("{:08x}", *scene.answers.at("q-0").topics_crc32c);
  scene.pass();
  EXPECT_EQ(scene.writes(), 0u);
  EXPECT_EQ(scene.phase(), "Ready");
  EXPECT_EQ(scene.condition("TopicsApplied"), "False Pending");
  EXPECT_EQ(scene.condition("TopicsApplied", "message"),
            "spec.topics is not in force: q-1 has another file; q-2 must be replaced once to read them");
  load_topics(scene, "q-1");
  load_topics(scene, "q-2");
  scene.answers.at("q-2").topics_error = "topics file f: line 1";
  scene.pass();
  EXPECT_EQ(scene.condition("TopicsApplied"), "False Rejected");
  scene.answers.at("q-2").topics_error.clear();
  scene.pass();
  EXPECT_EQ(scene.condition("TopicsApplied"), "True InForce");
}

TEST(DeclaredInSpec, AChangeWaitsForNoSilentBrokerAndCarriesNothingElse) {
  Scene scene(kOrdersSpec);
  scene.settle();
  load_topics(scene, "q-0");
  scene.make_unready(2, "its Node is gone", false);
  scene.set("topics", topics_json(R"([{"name":"orders","maxBacklogBytes":"2Gi"}])"));
  scene.set("maxTopics", 77);
  scene.pass();
  EXPECT_EQ(scene.done, std::vector<std::string>{"patch configmaps/q-config"});
  EXPECT_NE(topics_text(scene).find("2147483648"), std::string::npos);
  EXPECT_EQ(boost::json::serialize(scene.object(kube::kConfigMaps, "q-config")).find("max_topics = 77"), std::string::npos);
  scene.pass();
  EXPECT_EQ(scene.done, std::vector<std::string>{"patch pods/q-0"});
}

TEST(DeclaredInSpec, TakingBackAFirstUseEndsTheRolloutThatALoneBrokerBlocks) {
  Scene scene;
  scene.nodes = 1;
  settle_without_file(scene);
  scene.set("topics", topics_json(R"([{"name":"orders"}])"));
  scene.settle();
  EXPECT_EQ(scene.phase(), "RolloutBlocked");
  EXPECT_EQ(scene.condition("TopicsApplied", "message"), "spec.topics is not in force: q-0 must be replaced once to read them");
  scene.set("topics", Array{});
  scene.queue.at("metadata").as_object()["annotations"] = Object{{"rustqueue.io/confirm-turn-off", "1"}};
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
  EXPECT_EQ(scene.condition("TopicsApplied"), "True NoneDeclared");
}

TEST(DeclaredInConfigMap, ItsHomeOutlastsALowerLimitOnBrokersAndTheConditionSaysSo) {
  Scene scene;
  scene.sources["shop"] = Object{{"metadata", Object{{"name", "shop"}, {"uid", "s1"}, {"resourceVersion", "1"}}},
                                 {"data", Object{{"topics.toml", "[[topics]]\nname = 'orders'\nhome = 3"}}}};
  scene.settle();
  scene.set("maxBrokers", 2);
  scene.settle();
  EXPECT_EQ(scene.phase(), "Ready");
  EXPECT_FALSE(scene.answers.at("q-2").drain->draining);
  EXPECT_TRUE(scene.condition("TopicsApplied", "message").contains(R"(the home of "orders" is Broker 3, which no scale-down)"));
  scene.sources.clear();
  scene.settle();
  EXPECT_TRUE(scene.answers.at("q-2").drain->draining);
}

class DeclaredOnBrokers : public Whole {
 protected:
  bool in_force() {
    return settles(600) &&
           world.run_until(
               [this] {
                 const auto queue = k8s.find("RustQueue", "q");
                 return std::ranges::any_of(kube::list_at(*queue, {"status", "conditions"}),
                                            [](const Json& item) { return kube::text_at(item, {"reason"}) == "InForce"; });
               },
               120 * kSecond);
  }
  bool has(const char* pod, const char* topic) {
    return world.run_until([&] { return k8s.program<broker::Broker>(pod)->engine().has_topic(topic); }, kSecond);
  }
  std::string lives() {
    std::string out;
    for (const char* pod : {"q-0", "q-1"}) out += fmt::format("{} {} ", uid("Pod", pod), k8s.process(pod)->boots);
    return out;
  }
};

TEST_F(DeclaredOnBrokers, NoChangeRestartsThemAndABrokerThatJoinsHasThem) {
  start_operator("op-a");
  create(R"({"image":"rq:1","maxBrokers":2})");
  ASSERT_TRUE(settles()) << story();
  const std::string plain = lives();
  change(kOrdersSpec);
  ASSERT_TRUE(in_force()) << story();
  EXPECT_TRUE(has("q-0", "orders") && has("q-1", "orders"));
  change(R"({"topics":[]})");
  confirm_turn_off();
  ASSERT_TRUE(in_force()) << story();
  change(R"({"topics":[{"name":"mail"}],"maxBrokers":3})");
  ASSERT_TRUE(in_force()) << story();
  EXPECT_TRUE(has("q-0", "mail") && has("q-1", "mail") && has("q-2", "mail") && has("q-0", "orders"));
  EXPECT_EQ(lives(), plain);
}

}  // namespace
}  // namespace rq::op
