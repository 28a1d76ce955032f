// What the tests of incidents have in common: a running cluster, and the things that people do to its Nodes.
#pragma once

#include "sim/kit/client.h"
#include "tests/operator/whole.h"

namespace rq::op {

class Incident : public Whole {
 protected:
  // `more`: further members of the spec, each behind a comma.
  void install(std::string_view more = "") {
    start_operator("op-1");
    create(fmt::format(R"({{"image":"rq:1"{}}})", more));
    ASSERT_TRUE(settles()) << story();
  }
  void add_network_class() { k8s.add_class("network", true, "online", "csi.example"); }

  std::string node_of(std::string_view pod) const { return pod_of(*k8s.find("Pod", pod)).node; }
  void label(const std::string& node, bool eligible) {
    merge("Node", node,
          fmt::format(R"({{"metadata":{{"labels":{{"rustqueue.io/eligible":{}}}}}}})", eligible ? R"("true")" : "null"));
  }
  void add_labelled_node(const std::string& node) { k8s.add_node(node, {{"rustqueue.io/eligible", "true"}}); }
  void cordon(const std::string& node, bool on) { merge("Node", node, fmt::format(R"({{"spec":{{"unschedulable":{}}}}})", on)); }
  void put(std::string_view kind, std::string_view object) {
    const auto made = k8s.store().create(place(kind, ""), boost::json::parse(to_json(object)), write());
    ASSERT_EQ(made.status, 201) << boost::json::serialize(made.body);
  }
  std::unique_ptr<sim::Client> connect(std::string_view pod) {
    const std::string name = fmt::format("client-{}", ++clients_);
    auto client = std::make_unique<sim::Client>(world, world.make_disk(name), name);
    EXPECT_TRUE(client->connect(pod_of(*k8s.find("Pod", pod)).ip + ":4150"));
    return client;
  }
  void publish(std::string_view pod, std::string_view topic) {
    const auto producer = connect(pod);
    producer->pub(topic, "body");
    EXPECT_EQ(producer->answer().payload, "OK");
  }

  std::int64_t replicas() const { return kube::number_at(*k8s.find("StatefulSet", "q"), {"spec", "replicas"}).value(); }
  std::string condition(std::string_view type, std::string_view member = "reason") const {
    for (const Json& item : kube::list_at(*k8s.find("RustQueue", "q"), {"status", "conditions"}))
      if (kube::text_at(item, {"type"}) == type) return std::string(kube::text_at(item, {member}));
    return {};
  }
  bool stalls(std::string_view reason, std::int64_t seconds) {
    return world.run_until([&] { return condition("Stalled") == reason; }, seconds * kSecond);
  }
  bool says(std::string_view part, std::int64_t seconds = 120) {
    return world.run_until([&] { return status("message").find(part) != std::string::npos; }, seconds * kSecond);
  }
  std::vector<std::string> warnings(std::string_view reason) {
    world.run_for(kSecond);
    std::vector<std::string> out;
    for (const auto& event : k8s.store().all(sim::kind_named("Event")))
      if (kube::text_at(*event, {"reason"}) == reason && kube::text_at(*event, {"type"}) == "Warning")
        out.emplace_back(kube::text_at(*event, {"message"}));
    return out;
  }
  void expect_no_writes() {
    world.run_for(60 * kSecond);
    asks.clear();
    world.run_for(60 * kSecond);
    for (const std::string& ask : asks) EXPECT_TRUE(ask.starts_with("GET ")) << ask;
  }

 private:
  int clients_ = 0;
};

}  // namespace rq::op
