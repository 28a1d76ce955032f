// The operator as a program in a simulated Kubernetes, with real Brokers, discoveries and proxies as containers.
#pragma once

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/broker/broker.h"
#include "core/operator/objects/names.h"
#include "core/operator/operator.h"
#include "services/program/topics_sources.h"
#include "services/program/users_file.h"
#include "sim/kit/program_process.h"
#include "sim/kube/nodes/kubernetes.h"
#include "tests/operator/plain_spec.h"

namespace rq::op {

class Whole : public testing::Test {
 protected:
  explicit Whole(int nodes = 3) : world(1), k8s(world) {
    k8s.add_class("local-path");
    for (const char* image : {"rq:1", "rq:2"}) k8s.images().add(image);
    for (int i = 1; i <= nodes; ++i) k8s.add_node(fmt::format("n{}", i), {{"rustqueue.io/eligible", "true"}});
    k8s.server().on_ask = [this](std::string_view agent, std::string_view method, const sim::ApiRequest& asked, const Json&) {
      if (agent.starts_with("op-") && asked.place.kind->name != "Lease")
        asks.push_back(fmt::format("{} {} {}", method, asked.place.kind->name, asked.place.name));
    };
  }

  sim::ProgramProcess& start_operator(const std::string& name, bool whole_cluster = true) {
    auto& made = operators[name];
    made = std::make_unique<sim::ProgramProcess>(world, name, world.make_disk(name), [=, this](io::Host& host, io::Turn&) {
      kube::Config config = k8s.config();
      config.user_agent = name;
      return std::make_unique<Operator>(host, Options{.address = ":8080",
                                                      .kube = config,
                                                      .identity = name,
                                                      .token_seed = name,
                                                      .whole_cluster = whole_cluster,
                                                      .users_parser = &service::parse_users_file,
                                                      .topics_parser = &service::parse_topics_source});
    });
    made->boot();
    return *made;
  }
  bool leads(const std::string& name) const {
    sim::ProgramProcess& process = *operators.at(name);
    return static_cast<Operator&>(process.program()).leads({process.process().host()->clock.now(), {}});
  }
  // Until world.heal().
  void cut_off(const std::string& name) {
    const std::string api = k8s.server().process().name();
    world.partition(name, api);
    world.partition(api, name);
  }
  sim::Store::Write write() { return {.manager = "user", .now = k8s.now().wall}; }
  static sim::Place place(std::string_view kind, std::string_view name) {
    const sim::Kind& known = sim::kind_named(kind);
    return {&known, known.in_namespace ? "default" : "", std::string(name)};
  }
  void create(std::string_view spec) {
    Json object = boost::json::parse(
        R"({"apiVersion":"rustqueue.io/v1alpha1","kind":"RustQueue","metadata":{"name":"q","namespace":"default"}})");
    object.as_object()["spec"] = plain_spec(boost::json::parse(to_json(spec)));
    const auto made = k8s.store().create(place("RustQueue", ""), object, write());
    ASSERT_EQ(made.status, 201) << boost::json::serialize(made.body);
  }
  void merge(std::string_view kind, std::string_view name, std::string_view patch) {
    const auto made = k8s.store().merge(place(kind, name), boost::json::parse(to_json(patch)), write());
    ASSERT_EQ(made.status, 200) << boost::json::serialize(made.body);
  }
  void change(std::string_view spec) { merge("RustQueue", "q", fmt::format(R"({{"spec":{}}})", spec)); }
  void confirm_turn_off() {
    merge("RustQueue", "q",
          fmt::format(R"({{"metadata":{{"annotations":{{"rustqueue.io/confirm-turn-off":"{}"}}}}}})",
                      kube::number_at(*k8s.find("RustQueue", "q"), {"metadata", "generation"}).value()));
  }
  void remove(std::string_view kind, std::string_view name) {
    EXPECT_LT(k8s.store().remove(place(kind, name), {}, write()).status, 300);
  }

  std::string status(std::string_view member) const {
    return std::string(kube::text_at(*k8s.find("RustQueue", "q"), {"status", member}));
  }
  std::string story() const { return status("phase") + ": " + status("message"); }
  bool reaches(std::string_view phase, std::int64_t seconds) {
    return world.run_until([&] { return status("phase") == phase; }, seconds * kSecond);
  }
  // Ready, for the object as it is now.
  bool settles(std::int64_t seconds = 300) {
    return world.run_until(
        [&] {
          const auto queue = k8s.find("RustQueue", "q");
          return status("phase") == "Ready" &&
                 kube::number_at(*queue, {"status", "observedGeneration"}) == kube::number_at(*queue, {"metadata", "generation"});
        },
        seconds * kSecond);
  }
  std::string uid(std::string_view kind, std::string_view name) const {
    const auto found = k8s.find(kind, name);
    return found == nullptr ? std::string() : std::string(kube::uid_of(*found));
  }
  std::string image(std::string_view pod) const { return pod_of(*k8s.find("Pod", pod)).image; }

  sim::World world;
  sim::Kubernetes k8s;
  std::map<std::string, std::unique_ptr<sim::ProgramProcess>> operators;
  std::vector<std::string> asks;  // of the operators, without those for the Lease
};

}  // namespace rq::op
