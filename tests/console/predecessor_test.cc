// A Console that replaces another one in a rolling update.
#include "core/console/predecessor.h"

#include "tests/console/management_stage.h"

namespace rq::console {
namespace {

TEST(Predecessor, IsAnotherPodThatIsReadyOrWithinItsGracePeriod) {
  constexpr WallTime kNow{1'800'000'000 * kSecond};  // 2027-01-15T08:00:00Z
  const auto of = [&](std::string_view name, std::string_view phase, std::string_view ready, std::string_view killed_at = "") {
    const std::string pod = fmt::format(
        R"({{"metadata":{{"name":"{}","deletionTimestamp":"{}"}},
             "status":{{"phase":"{}","conditions":[{{"type":"Ready","status":"{}"}}]}}}})",
        name, killed_at, phase, ready);
    return predecessor_of("new", {boost::json::parse(pod)}, kNow);
  };
  EXPECT_EQ(of("old", "Running", "True"), "old");
  EXPECT_EQ(of("old", "Running", "False", "2027-01-15T08:00:30Z"), "old");
  EXPECT_EQ(of("new", "Running", "True"), "");
  EXPECT_EQ(of("mistyped-image", "Pending", "False"), "");
  EXPECT_EQ(of("crashes", "Running", "False"), "");
  EXPECT_EQ(of("on-a-lost-node", "Running", "True", "2027-01-15T07:59:00Z"), "");
}

TEST_F(Managing, ANewConsoleIsReadyButSendsNoFencesUntilTheOldPodIsGone) {
  begin_managed(1);
  put("pods", "old", R"({"spec":{"containers":[{"name":"console","image":"rustqueue:1"}]}})");
  const boost::json::object labels{{"app.kubernetes.io/instance", "rustqueue"}, {"app.kubernetes.io/component", "console"}};
  api->store().merge(place("pods", "old"), boost::json::object{{"metadata", boost::json::object{{"labels", labels}}}}, {});
  merge("pods", "old", R"({"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}})");
  options.queue->own_pod = "new";
  boot();
  const auto broker_health = [&] { return ask(brokers[0]->process().ip() + ":4151", "GET", "/v1/health").status; };
  world->run_for(20 * kSecond);
  EXPECT_EQ(ask("console:4180", "GET", "/readyz").status, 200);
  EXPECT_EQ(broker_health(), 503);
  api->store().remove(place("pods", "old"), {}, {});
  world->run_for(10 * kSecond);
  EXPECT_EQ(broker_health(), 200);
}

}  // namespace
}  // namespace rq::console
