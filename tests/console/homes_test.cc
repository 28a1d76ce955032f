// What the Console and `doctor` say about homes, limits and schedules on three real Brokers.
#include "tests/console/incidents.h"

namespace rq::console {
namespace {

class HomeIncidents : public Incidents {
 protected:
  void SetUp() override {
    adapt = [](broker::Config& config, sim::SimDisk& own) {
      config.queue.topics_file = "topics.toml";
      config.queue.max_delivery_attempts = 2;
      config.queue.http_consumers = true;
      own.put("topics.toml", "[[topics]]\nname = 'orders'\nchannels = [{ name = 'billing' }]\n");
    };
    begin(3);
    options.refresh_ns = 4 * kSecond;
    boot();
  }
  void declare_on(std::size_t broker, std::string_view settings) {
    brokers[broker]->process().disk().put("topics.toml", fmt::format("[[topics]]\nname = 'orders'\n{}\n", settings));
  }
  void declare(std::string_view settings) {
    for (std::size_t i = 0; i < brokers.size(); ++i) declare_on(i, settings);
    pass(15);
  }
  void finish_everything() {
    subscribe(5);
    answer = [](const std::string& id) { return "FIN " + id + "\n"; };
  }
  kube::Json row(std::string_view name) {
    const kube::Json now = snapshot();
    for (const char* list : {"topics", "missing_topics"})
      for (const kube::Json& topic : kube::list_at(now, {list}))
        if (kube::text_at(topic, {"name"}) == name) return topic;
    return {};
  }
  bool says(std::string_view words) const { return !found.empty() && found[0].detail.find(words) != std::string::npos; }
};

TEST_F(HomeIncidents, AHomeThatNoBrokerIsNamesItsNodeId) {
  declare("home = 2");
  EXPECT_EQ(findings(), "");
  declare("home = 7");
  EXPECT_EQ(findings(), "home_unavailable orders: rustqueuectl brokers\n");
  EXPECT_TRUE(says("node ID 7") && found[0].severity == diagnosis::kCritical);
}

TEST_F(HomeIncidents, ADrainedHomeTakesNoPublishes) {
  declare("home = 2");
  post(2, "/v1/drain", R"({"enabled":true})");
  pass(10);
  findings();
  EXPECT_TRUE(says("b2:4151 takes no publishes"));
}

TEST_F(HomeIncidents, EveryTopicOfADeadHomeIsMarkedAndKeepsItsDeclaration) {
  declare(
      "home = 2\nchannels = [{ name = 'billing', max_running = 3 }]\n[[topics]]\nname = 'reports'\nhome = 2\n"
      "schedule = '* * * * *'\nchannels = [{ name = 'nightly', rate = '5/m' }]");
  pass(100);
  const kube::Json before = row("reports");
  EXPECT_EQ(kube::text_at(before, {"home_state"}), "");
  post(2, "/v1/drain", R"({"enabled":true})");
  pass(5);
  EXPECT_EQ(kube::text_at(row("reports"), {"home_state"}), "draining");

  brokers[1]->process().kill();
  pass(10);
  const kube::Json now = snapshot(), reports = row("reports");
  EXPECT_EQ(kube::text_at(row("orders"), {"home_state"}), "down");
  EXPECT_EQ(kube::text_at(reports, {"home_state"}), "down");
  for (const char* key : {"schedule", "home", "sources"})
    EXPECT_EQ(reports.at("declared").at(key), before.at("declared").at(key));
  EXPECT_GE(kube::number_at(reports, {"declared", "next_tick_at_ms"}),
            kube::number_at(before, {"declared", "next_tick_at_ms"}).value());
  EXPECT_EQ(reports.at("channels").at(0).at("rate"), "5/m");
  EXPECT_EQ(now.at("brokers").at(1).at("node_id"), 2);
  EXPECT_EQ(now.at("homes"), boost::json::parse(R"([{"node_id":2,"broker":"b2:4151","state":"down","entries":["orders","reports"],
                                                     "entry_count":2}])"));
  const auto names_both = [](const kube::Json& one) {
    return kube::text_at(one, {"detail"}).contains("node ID 2 (orders, reports)");
  };
  EXPECT_TRUE(std::ranges::any_of(kube::list_at(now, {"anomalies"}), names_both)) << now.at("anomalies");
}

TEST_F(HomeIncidents, AScheduleHasItsLastTickAndThoseThatItSkipped) {
  declare("home = 1\nschedule = '* * * * *'\nchannels = [{ name = 'billing' }]");
  pass(100);
  const kube::Json first = row("orders").at("declared");
  EXPECT_EQ(first.at("last_tick_at_ms").as_int64() + 60'000, first.at("next_tick_at_ms"));
  EXPECT_FALSE(first.as_object().contains("skipped_ticks"));
  const std::string find = fmt::format("/api/v1/find?topic=orders&id={}", kube::text_at(first, {"last_tick_id"}));
  EXPECT_TRUE(get(find).body.contains(R"("state":"waiting")")) << get(find).body;

  post(1, "/v1/drain", R"({"enabled":true})");
  pass(240);
  post(1, "/v1/drain", R"({"enabled":false})");
  pass(35);
  const kube::Json later = row("orders").at("declared");
  EXPECT_EQ(later.at("skipped_ticks"), 3);
  EXPECT_LT(later.at("last_skipped_at_ms").as_int64(), later.at("last_tick_at_ms").as_int64());
  EXPECT_NE(later.at("last_tick_id"), first.at("last_tick_id"));
}

TEST_F(HomeIncidents, BrokersThatNameDifferentHomesAreFound) {
  declare("home = 2");
  declare_on(2, "home = 3");
  pass(15);
  EXPECT_NE(findings().find("home_unavailable b3:4151"), std::string::npos);
}

TEST_F(HomeIncidents, ABacklogThatStayedBehindIsNamedUntilItIsFinished) {
  publish(0, "orders", 3);
  declare("home = 2\nchannels = [{ name = 'billing' }]");
  EXPECT_EQ(findings(), "away_from_home orders: rustqueuectl topics orders\n");
  EXPECT_TRUE(says("3 unfinished messages and 0 dead letters on b1:4151"));
  finish_everything();
  pass(40);
  EXPECT_EQ(findings(), "");
}

TEST_F(HomeIncidents, DeadLettersThatStayedBehindAreNamed) {
  publish(0, "orders", 1);
  subscribe(1);
  answer = [](const std::string& id) { return "REQ " + id + " 0\n"; };
  declare("home = 2\nchannels = [{ name = 'billing' }]");
  pass(30);
  EXPECT_TRUE(findings().starts_with("away_from_home orders: rustqueuectl dead-letters list orders billing\n"));
}

TEST_F(HomeIncidents, ABacklogBehindARateNamesItAndAsksForNoConsumers) {
  for (const char* rate : {"30/m", "1/h"}) {
    declare(fmt::format("home = 1\nchannels = [{{ name = 'billing', rate = '{}' }}]", rate));
    if (!consumer) finish_everything();
    each_second = [&] { publish(0, "orders", 5); };
    pass(130);
    EXPECT_EQ(findings(), "backlog_limited orders/billing: rustqueuectl topics orders\n");
    EXPECT_TRUE(says(fmt::format("its rate of {}", rate)));
    EXPECT_EQ(why(), "limited_by_rate");
  }
}

TEST_F(HomeIncidents, ABacklogBehindMaxRunningNamesIt) {
  declare("home = 1\nchannels = [{ name = 'billing', max_running = 1 }]");
  finish_everything();
  each_second = [&] { publish(0, "orders", 5); };
  pass(130);
  EXPECT_EQ(findings(), "backlog_limited orders/billing: rustqueuectl topics orders\n");
  EXPECT_TRUE(says("its max_running of 1"));
  EXPECT_EQ(why(), "limited_by_max_running");
}

TEST_F(HomeIncidents, ADeadWorkerInTheOnlySlotIsNoReasonToRaiseTheLimit) {
  declare("home = 1\nchannels = [{ name = 'billing', max_running = 1 }]");
  publish(0, "orders", 5);
  pass(130);
  ask("b1:4151", "POST", "/v1/receive?topic=orders&channel=billing&wait=0&lease=300000", "",
      {{"User-Agent", "rustqueue-go/0.18.0"}});
  pass(240);
  EXPECT_EQ(why(), "worker_silent");
  EXPECT_EQ(findings(), "backlog_limited orders/billing: rustqueuectl clients orders billing\n");
  EXPECT_TRUE(says("they have died") && !says("raise"));
}

TEST_F(HomeIncidents, AnOverdueTickIsNamed) {
  declare("home = 1\nschedule = '* * * * *'\nchannels = [{ name = 'billing' }]");
  finish_everything();
  pass(130);
  EXPECT_EQ(findings(), "");
  post(1, "/v1/drain", R"({"enabled":true})");
  pass(160);
  EXPECT_NE(findings().find("schedule_stalled orders"), std::string::npos);
}

TEST_F(HomeIncidents, AClockThatWasAheadSuppressesTicks) {
  declare("home = 1\nschedule = '* * * * *'\nchannels = [{ name = 'billing' }]");
  finish_everything();
  brokers[0]->process().wall_offset_ns = 8 * 3'600 * kSecond;
  publish(0, "orders", 1);
  brokers[0]->process().wall_offset_ns = 0;
  pass(40);
  EXPECT_NE(findings().find("schedule_stalled orders"), std::string::npos);
}

}  // namespace
}  // namespace rq::console
