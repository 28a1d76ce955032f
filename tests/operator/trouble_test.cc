// What goes wrong around an operator, and what it makes of it.
#include "sim/kit/client.h"
#include "sim/kit/http_text.h"
#include "tests/operator/whole.h"

namespace rq::op {
namespace {

TEST_F(Whole, OP69_another_operator_goes_on_where_the_first_one_died) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  start_operator("op-2");
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(world.run_until(
      [&] { return k8s.program<broker::Broker>("q-2") != nullptr && k8s.program<broker::Broker>("q-2")->draining(); },
      60 * kSecond));
  operators.at("op-1")->kill();
  const Instant died = world.now();
  asks.clear();
  ASSERT_TRUE(world.run_until(
      [&] { return !asks.empty() && std::ranges::any_of(asks, [](const std::string& ask) { return !ask.starts_with("GET"); }); },
      60 * kSecond));
  EXPECT_GE(world.now() - died, 15 * kSecond);
  EXPECT_LE(world.now() - died, 35 * kSecond);
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(image("q-0"), "rq:2");
}

TEST_F(Whole, OP70_OP71_OP72_one_leads_whatever_their_clocks_say) {
  start_operator("op-1").process().wall_offset_ns = 3'600 * kSecond;
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  start_operator("op-2").process().wall_offset_ns = -3'600 * kSecond;
  const auto holder = [&] {
    return std::string(kube::text_at(*k8s.find("Lease", Operator::kLease), {"spec", "holderIdentity"}));
  };
  world.run_for(100 * kSecond);
  ASSERT_EQ(holder(), "op-1");
  cut_off("op-1");
  const Instant cut = world.now();
  ASSERT_TRUE(world.run_until([&] { return holder() == "op-2"; }, 60 * kSecond));
  EXPECT_GE(world.now() - cut, 15 * kSecond);
  EXPECT_LE(world.now() - cut, 35 * kSecond);
  world.run_for(kSecond);
  EXPECT_FALSE(leads("op-1"));
  EXPECT_TRUE(leads("op-2"));
}

// What an operator says of its clusters, as a monitoring system reads it.
std::string metrics_of(sim::World& world, const sim::Process& it) {
  const std::string asker = fmt::format("asks-{}", world.now().ns);
  sim::Client client(world, world.make_disk(asker), asker);
  EXPECT_TRUE(client.connect(it.ip() + ":8080", ""));
  client.send(sim::http_request("GET", "/metrics", {}, {}));
  world.run_for(kSecond);
  return client.raw();
}

TEST_F(Whole, only_the_leader_says_how_a_cluster_is) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  start_operator("op-2");
  world.run_for(kSecond);  // The metric changes when the pass that wrote the status has also written its Events.
  constexpr const char* kPhase = R"(rustqueue_operator_queue_phase{queue="q",phase="Ready"} 1)";
  EXPECT_NE(metrics_of(world, operators.at("op-1")->process()).find(kPhase), std::string::npos);
  cut_off("op-1");
  ASSERT_TRUE(world.run_until([&] { return leads("op-2"); }, 60 * kSecond));
  world.heal();
  world.run_for(30 * kSecond);
  const std::string former = metrics_of(world, operators.at("op-1")->process()),
                    leader = metrics_of(world, operators.at("op-2")->process());
  EXPECT_NE(leader.find(kPhase), std::string::npos) << leader;
  EXPECT_NE(former.find("rustqueue_operator_leader 0"), std::string::npos) << former;
  for (const char* metric : {"queue_phase{", "queue_ready{"}) EXPECT_EQ(former.find(metric), std::string::npos) << former;
}

// It had read the RustQueue and asked for the StatefulSet, to remove a Broker.
TEST_F(Whole, a_leader_that_was_cut_off_begins_its_pass_anew) {
  for (const char* node : {"n4", "n5"}) k8s.add_node(node, {{"rustqueue.io/eligible", "true"}});
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  const auto brokers = [&] { return kube::number_at(*k8s.find("StatefulSet", "q"), {"spec", "replicas"}).value(); };
  ASSERT_EQ(brokers(), 5);
  asks.clear();
  for (const char* node : {"n4", "n5"}) merge("Node", node, R"({"metadata":{"labels":{"rustqueue.io/eligible":null}}})");
  ASSERT_TRUE(world.run_until([&] { return std::ranges::find(asks, "GET StatefulSet q") != asks.end(); }, 60 * kSecond));
  cut_off("op-1");
  ASSERT_TRUE(world.run_until([&] { return !leads("op-1"); }, 60 * kSecond));
  world.heal();
  ASSERT_TRUE(world.run_until([&] { return brokers() < 5; }, 300 * kSecond)) << story();
  EXPECT_EQ(brokers(), 4);
}

TEST_F(Whole, OP04_a_Node_that_is_cordoned_or_not_ready_still_counts) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  merge("Node", "n1", R"({"spec":{"unschedulable":true}})");
  k8s.lose_node("n2", sim::Kubelet::Loss::frozen);
  world.run_for(120 * kSecond);
  EXPECT_EQ(k8s.find("RustQueue", "q")->at("status").at("desiredBrokers"), 3);
  EXPECT_EQ(k8s.find("StatefulSet", "q")->at("spec").at("replicas"), 3);
}

TEST_F(Whole, OP38_an_image_that_nobody_has_stops_nothing) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  const std::string pod = uid("Pod", "q-2");
  change(R"({"image":"rq:nowhere"})");
  ASSERT_TRUE(reaches("PreflightBlocked", 120)) << story();
  EXPECT_NE(status("message").find("rq:nowhere"), std::string::npos);
  EXPECT_EQ(uid("Pod", "q-2"), pod);
  change(R"({"image":"rq:2"})");
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(image("q-0"), "rq:2");
}

TEST_F(Whole, OP101_an_image_that_crashes_costs_one_Broker_until_it_is_taken_back) {
  k8s.images().add("rq:crashes", {.fault = sim::Image::Fault::no_use});
  start_operator("op-1");
  create(R"({"image":"rq:1","rollout":{"timeoutSeconds":120}})");
  ASSERT_TRUE(settles());
  const std::string other = uid("Pod", "q-0");
  change(R"({"image":"rq:crashes"})");
  ASSERT_TRUE(reaches("RolloutFailed", 600)) << story();
  EXPECT_EQ(uid("Pod", "q-0"), other);
  EXPECT_TRUE(k8s.ready("q-0") && k8s.ready("q-1"));
  change(R"({"rollout":{"rollbackToImage":"rq:1"}})");
  ASSERT_TRUE(settles(600)) << story();
  for (const char* pod : {"q-0", "q-1", "q-2"}) EXPECT_EQ(image(pod), "rq:1");
}

TEST_F(Whole, a_quota_is_named_until_it_is_raised) {
  start_operator("op-1");
  k8s.store().refuses_pods = "exceeded quota: small";
  create(R"({"image":"rq:1"})");
  const auto says = [&](const char* pod) {
    return world.run_until(
        [&] {
          return status("message").find(fmt::format("pods \"{}", pod)) != std::string::npos &&
                 status("message").find("exceeded quota: small") != std::string::npos;
        },
        60 * kSecond);
  };
  ASSERT_TRUE(says("q-preflight-")) << story();
  k8s.store().refuses_pods.clear();
  ASSERT_TRUE(settles()) << story();
  k8s.store().refuses_pods = "exceeded quota: small";
  remove("Pod", "q-1");
  ASSERT_TRUE(says("q-1")) << story();
  k8s.store().refuses_pods.clear();
  ASSERT_TRUE(settles()) << story();
  EXPECT_EQ(status("message"), "all Brokers are on the desired revision");
}

// On a new Node, or of a new template.
TEST_F(Whole, a_quota_that_keeps_a_proxy_away_is_named) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  const std::string settled = "all Brokers are on the desired revision";
  const auto says = [&](const std::string& message) {
    return world.run_until([&] { return status("message") == message; }, 300 * kSecond);
  };
  for (const bool node : {true, false}) {
    k8s.store().refuses_pods = "exceeded quota: small";
    if (node) k8s.add_node("n4");
    if (!node) change(R"({"proxyTcpMaxConnectionAgeSeconds":10})");
    const std::string state = node ? settled : "the rollout of the proxy is stuck: its new Pods are refused";
    ASSERT_TRUE(says(state + "; proxy: exceeded quota: small")) << story();
    EXPECT_EQ(status("phase"), node ? "Ready" : "Rolling");
    k8s.store().refuses_pods.clear();
    ASSERT_TRUE(says(settled)) << story();
  }
}

TEST_F(Whole, OP78_a_lost_Node_is_waited_for) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  const std::string node = pod_of(*k8s.find("Pod", "q-1")).node;
  k8s.lose_node(node, sim::Kubelet::Loss::power);
  world.run_for(3'600 * kSecond);
  EXPECT_EQ(k8s.find("StatefulSet", "q")->at("spec").at("replicas"), 3);
  EXPECT_NE(boost::json::serialize(k8s.find("RustQueue", "q")->at("status").at("conditions")).find("its Node " + node),
            std::string::npos);
  k8s.return_node(node);
  ASSERT_TRUE(world.run_until([&] { return k8s.ready("q-1"); }, 120 * kSecond));
  change(R"({"rollout":{"retryNonce":"1"}})");
  ASSERT_TRUE(settles()) << story();
}

TEST_F(Whole, OP94_an_answer_without_end_is_none) {
  sim::Image image;
  image.answer = [](const http::Request& request) -> std::optional<http::Response> {
    http::Response out = http::text_response("ok");
    if (request.target == "/v1/drain") out.body = std::string(64 * 1024 + 1, ' ');
    return out;
  };
  k8s.images().add("rq:long", image);
  start_operator("op-1");
  create(R"({"image":"rq:long"})");
  ASSERT_TRUE(
      world.run_until([&] { return status("message").find("q-0 is not responding") != std::string::npos; }, 120 * kSecond))
      << story();
  EXPECT_EQ(status("phase"), "Preflight");
}

// P-25 as well.
TEST_F(Whole, OP93_a_proxy_is_there_at_every_moment_of_its_renewal) {
  start_operator("op-1");
  create(R"({"image":"rq:1"})");
  ASSERT_TRUE(settles());
  const auto ready_proxies = [&](std::string_view wanted) {
    int count = 0;
    for (const auto& pod : k8s.store().all(sim::kind_named("Pod")))
      if (kube::text_at(*pod, {"metadata", "labels", kComponentLabel}) == kProxy && k8s.ready(kube::name_of(*pod)) &&
          (wanted.empty() || pod_of(*pod).image == wanted))
        ++count;
    return count;
  };
  ASSERT_TRUE(world.run_until([&] { return ready_proxies("") == 3; }, 60 * kSecond));
  change(R"({"image":"rq:2"})");
  int least = 3;
  ASSERT_TRUE(
      world.run_until([&] { return least = std::min(least, ready_proxies("")), ready_proxies("rq:2") == 3; }, 600 * kSecond));
  EXPECT_GE(least, 3);
}

}  // namespace
}  // namespace rq::op
