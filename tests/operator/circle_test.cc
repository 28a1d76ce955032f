// A scale-down that has to free a Node, and waits for a Broker that only a rollout can cure, which in turn waits for that Node.
#include <gtest/gtest.h>

#include "sim/operator/blunders.h"
#include "sim/operator/errands.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"
#include "sim/operator/runbook.h"
#include "sim/plants/planted.h"

namespace rq::sim::ops {

std::unique_ptr<Part> console_pod(Site& site, Traffic& traffic);

namespace {

class CircleOfWaits {
 public:
  explicit CircleOfWaits(std::set<std::string> plants) : bugs_(std::move(plants)) {}

  // The Console has a new Secret, so a Broker that restarts with the old one gets no fences. Then a surge upgrade evicts q-0.
  void close(const std::string& unfenced) {
    prepare_blunders(site_);
    site_.boot();
    console_->begin();
    ASSERT_TRUE(site_.wait([this] { return site_.k8s().ready("q-0") && site_.k8s().ready("q-1"); }, 120 * kSecond));
    site_.add_node("surge");
    ASSERT_TRUE(site_.wait([this] { return site_.k8s().ready("q-2"); }, 120 * kSecond));
    errands_.run([] {});
    errands_.add({"q-2", "POST", "/topic/create?topic=only"});
    site_.patch(R"({"registrySecretName":"good","rollout":{"paused":true}})");
    world_.run_for(40 * kSecond);
    site_.k8s().crash(unfenced);
    world_.run_for(20 * kSecond);
    const std::string node(node_of(*site_.k8s().find("Pod", "q-0")));
    site_.merge("Node", node, R"({"spec":{"unschedulable":true}})");
    site_.k8s().store().remove({&kind_named("Pod"), "default", "q-0"}, {}, site_.as_user());
    world_.run_for(20 * kSecond);
    site_.remove_node(node);
  }

  // What is still wrong after a person has done what the status asks for; empty: nothing.
  std::string follow_the_status() {
    Runbook runbook(site_);
    const auto settled = [&] {
      runbook.follow();
      return runbook.unsettled().empty();
    };
    return site_.wait(settled, 300 * kSecond) ? "" : std::string(kube::text_at(*site_.queue(), {"status", "message"}));
  }

 private:
  static Plan small_plan() {
    Plan plan;
    plan.nodes = plan.min_brokers = plan.console = 2;
    plan.operators = plan.network = plan.follow = 1;
    plan.timeout_s = 600;
    return plan;
  }

  World world_{1};
  const Plan plan_ = small_plan();
  Planted bugs_;
  Site site_{world_, plan_};
  Traffic traffic_{site_};
  const std::unique_ptr<Part> console_ = console_pod(site_, traffic_);
  Errands errands_{site_};
};

// Without the request for a Node, the status names only the Console, which runs.
void expect_a_way_out(const std::string& unfenced) {
  for (const bool hidden : {false, true}) {
    CircleOfWaits circle(hidden ? std::set<std::string>{"hide_the_missing_node"} : std::set<std::string>{});
    ASSERT_NO_FATAL_FAILURE(circle.close(unfenced));
    const std::string left = circle.follow_the_status();
    EXPECT_TRUE(hidden ? left.find("waiting for the Console") != std::string::npos : left.empty()) << hidden << ": " << left;
  }
}

TEST(Circles, the_status_asks_for_a_Node_when_the_leaving_Broker_cannot_deliver) { expect_a_way_out("q-2"); }

TEST(Circles, the_status_asks_for_a_Node_when_the_only_heir_cannot_take_over) { expect_a_way_out("q-1"); }

}  // namespace
}  // namespace rq::sim::ops
