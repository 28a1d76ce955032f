// Topics that applications declare in ConfigMaps, with a real operator and real Brokers.
#include "core/operator/objects/topic_sources.h"

#include "tests/operator/whole.h"

namespace rq::op {
namespace {

class AppTopics : public Whole {
 protected:
  void install(std::string_view more = "") {
    start_operator("op-a");
    create(fmt::format(R"({{"image":"rq:1","maxBrokers":2{}}})", more));
    ASSERT_TRUE(settles()) << story();
  }
  void put(const std::string& name, const std::string& text, const char* key = "topics.toml", const char* queue = "q") {
    const Object data{{key, to_json(text)}};
    if (k8s.find("ConfigMap", name) != nullptr) return merge("ConfigMap", name, boost::json::serialize(Object{{"data", data}}));
    const Object metadata{{"name", to_json(name)}, {"namespace", "default"}, {"labels", Object{{"rustqueue.io/topics", queue}}}};
    const Json object = Object{{"apiVersion", "v1"}, {"kind", "ConfigMap"}, {"metadata", metadata}, {"data", data}};
    ASSERT_EQ(k8s.store().create(place("ConfigMap", ""), object, write()).status, 201);
  }
  static std::string orders(std::string_view lines) { return fmt::format("[[topics]]\nname = 'orders'\n{}\n", lines); }

  // The Channels that every Broker has been told of. A kubelet may take a minute, after a new operator has taken the lead.
  bool declares(std::string_view topic, std::string_view channels, std::int64_t seconds = 120) {
    const auto agrees = [&](const char* pod) {
      const declared::Entry* entry = k8s.program<broker::Broker>(pod)->engine().declarations().find(topic, ".DLQ");
      std::string names;
      if (entry != nullptr)
        for (const declared::Channel& channel : entry->channels) names += channel.name + " ";
      return names == channels;
    };
    return world.run_until([&] { return agrees("q-0") && agrees("q-1"); }, seconds * kSecond);
  }
  std::string applied(std::string_view member) const {
    for (const Json& item : kube::list_at(*k8s.find("RustQueue", "q"), {"status", "conditions"}))
      if (kube::text_at(item, {"type"}) == "TopicsApplied") return std::string(kube::text_at(item, {member}));
    return {};
  }
  bool reports(std::string_view reason) {
    return world.run_until([&] { return applied("reason") == reason; }, 120 * kSecond);
  }
  std::size_t events(const std::string& name, std::string_view part) {
    return static_cast<std::size_t>(std::ranges::count_if(k8s.store().all(sim::kind_named("Event")), [&](const auto& event) {
      return kube::text_at(*event, {"involvedObject", "uid"}) == uid("ConfigMap", name) &&
             kube::text_at(*event, {"involvedObject", "kind"}) == "ConfigMap" &&
             kube::text_at(*event, {"message"}).contains(part);
    }));
  }
  void wait(std::int64_t seconds) {
    world.run_until([] { return false; }, seconds * kSecond);
  }
  std::uint64_t merges() { return static_cast<Operator&>(operators.at("op-a")->program()).controllers().at("q")->topic_merges(); }
};

TEST_F(AppTopics, TwoApplicationsShareATopicAndOnesMistakesNeverReachTheOther) {
  install();
  const std::string pods = uid("Pod", "q-0") + uid("Pod", "q-1");
  put("shop", orders("home = 1\nchannels = ['mail']"));
  put("billing", orders("channels = [{ name = 'invoice', max_running = 1 }]"));
  put("stranger", orders("channels = ['other']"), "topics.toml", "another-queue");
  ASSERT_TRUE(declares("orders", "invoice mail "));
  EXPECT_TRUE(reports("InForce"));
  EXPECT_EQ(events("shop", "its entries go to the Brokers of q"), 1u);
  EXPECT_EQ(k8s.program<broker::Broker>("q-0")->engine().declarations().find("orders", ".DLQ")->origins.names,
            (std::vector<std::string>{"billing/topics.toml", "shop/topics.toml"}));

  put("billing", orders("chanels = []"));
  ASSERT_TRUE(reports("SourceRefused"));
  EXPECT_TRUE(applied("message").starts_with("ConfigMap billing is refused, so its last valid entries stay: topics.toml: line 3"))
      << applied("message");
  wait(60);
  EXPECT_EQ(events("billing", "did you mean channels?"), 1u);

  cut_off("op-a");
  start_operator("op-b");
  put("shop", orders("home = 1\nchannels = ['mail', 'sms']"));
  EXPECT_TRUE(declares("orders", "invoice mail sms "));
  put("billing", orders("home = 2"));
  put("empty", "", "topics.yaml");
  wait(10);
  EXPECT_EQ(events("billing", R"("orders": billing/topics.toml and shop/topics.toml disagree about home)"), 1u);
  EXPECT_EQ(events("empty", "it has no key that ends in .toml"), 1u);
  EXPECT_TRUE(declares("orders", "invoice mail sms ", 1));
  wait(1'800);
  EXPECT_EQ(events("empty", "it has no key that ends in .toml"), 2u);

  remove("ConfigMap", "empty");
  remove("ConfigMap", "shop");
  put("billing", orders("channels = [{ name = 'invoice', max_running = 2 }]"));
  EXPECT_TRUE(declares("orders", "invoice "));
  EXPECT_TRUE(reports("InForce")) << applied("message");
  EXPECT_EQ(k8s.program<broker::Broker>("q-1")->engine().home_of("orders"), 1u);
  remove("ConfigMap", "billing");
  EXPECT_TRUE(declares("orders", ""));
  EXPECT_EQ(status("phase"), "Ready");
  EXPECT_EQ(uid("Pod", "q-0") + uid("Pod", "q-1"), pods);
}

TEST_F(AppTopics, SpecTopicsIsOneMoreSourceWhoseMistakeHoldsUpNoOther) {
  install(R"(,"topics":[{"name":"orders","keepFinishedSeconds":60,"channels":[{"name":"audit"}]}])");
  put("shop", orders("keep_finished_seconds = 5"));
  ASSERT_TRUE(reports("SourceRefused"));
  put("shop", orders("channels = ['mail']"));
  ASSERT_TRUE(declares("orders", "audit mail "));
  change(R"({"topics":[{"name":"orders","keepFinishedSeconds":"a while"}]})");
  ASSERT_TRUE(reports("Invalid"));
  put("shop", orders("channels = ['sms']"));
  EXPECT_TRUE(declares("orders", "audit sms "));
  change(R"({"topics":null})");
  wait(90);
  EXPECT_TRUE(status("message").contains("turns off spec.topics") && declares("orders", "audit sms ", 1)) << story();
  confirm_turn_off();
  EXPECT_TRUE(declares("orders", "sms "));
  change(R"({"maxTopics":50})");
  EXPECT_TRUE(settles()) << story();
}

TEST_F(AppTopics, AMistakeInSpecTopicsGetsNoSourcePastAMissingSecret) {
  install();
  put("shop", orders("channels = ['mail']"));
  ASSERT_TRUE(declares("orders", "mail "));
  change(R"({"registrySecretName":"missing","topics":[{"name":"jobs","keepFinishedSeconds":"a while"}]})");
  ASSERT_TRUE(reports("Invalid"));
  put("shop", orders("channels = ['sms']"));
  EXPECT_FALSE(declares("orders", "sms "));
  change(R"({"registrySecretName":null})");
  EXPECT_TRUE(declares("orders", "sms "));
}

TEST_F(AppTopics, AnImpossibleHomeOrAnOldCopyOfKustomizeRefusesOnlyItsSource) {
  install();
  put("far", "[[topics]]\nname = 'far'\nhome = 3");
  put("shop-5g7h9k2m4t", orders("channels = ['mail']"));
  ASSERT_TRUE(declares("orders", "mail "));
  put("shop-2b4c6d8f9g", orders("channels = [{ name = 'mail', max_deliveries = 2 }]"));
  wait(10);
  EXPECT_EQ(events("far", "Broker 3 can't exist with at most 2 Brokers"), 1u);
  EXPECT_EQ(events("shop-2b4c6d8f9g", "set disableNameSuffixHash"), 1u);
  EXPECT_EQ(status("phase"), "Ready");
}

TEST_F(AppTopics, TwoHundredSourcesApplyWithinTheKubeletsPeriodAndThenCostNothing) {
  install();
  const auto asks_in_a_minute = [&] {
    wait(30);
    asks.clear();
    wait(60);
    return asks.size();
  };
  const std::size_t idle = asks_in_a_minute();
  for (int source = 0; source < 200; ++source) {
    std::string text;
    for (int topic = 0; topic < 10; ++topic)
      text +=
          fmt::format("[[topics]]\nname = 'app{}.jobs{}'\nmax_backlog_bytes = '1GiB'\nchannels = ['worker']\n", source, topic);
    put(fmt::format("app{}", source), text);
  }
  const Instant began = world.now();
  const auto is_written = [&] {
    return kube::text_at(*k8s.find("ConfigMap", "q-config"), {"data", "topics.toml"}).contains("app199.jobs9");
  };
  ASSERT_TRUE(world.run_until(is_written, 5 * kSecond));
  RecordProperty("written_ms", static_cast<int>((world.now() - began) / kMillisecond));
  ASSERT_TRUE(declares("app199.jobs9", "worker ", 63));  // The kubelet's minute, and two readings of the file.
  EXPECT_EQ(k8s.program<broker::Broker>("q-0")->engine().declarations().entries().size(), 2'000u);
  ASSERT_TRUE(reports("InForce"));
  wait(10);
  const std::uint64_t merged = merges();
  EXPECT_LE(asks_in_a_minute(), idle + 1);  // A minute has 12 passes, or 11.
  EXPECT_EQ(merges(), merged);
}

}  // namespace
}  // namespace rq::op
