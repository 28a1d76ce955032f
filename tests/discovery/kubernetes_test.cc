// Discovery that finds its Brokers in EndpointSlices: a real Broker and a simulated API server that hangs, refuses and comes
// back.
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

#include "core/discovery/discovery.h"
#include "sim/broker/broker_process.h"
#include "sim/kit/program_process.h"
#include "sim/kit/web_server.h"
#include "sim/kube/api_server.h"

namespace rq::discovery {
namespace {

class InKubernetes : public testing::Test {
 protected:
  InKubernetes()
      : api(world, world.make_disk("api"), "api", "0.0.0.0:80"),
        broker(world, "broker", world.make_disk("broker"), broker_config()),
        process(world, "discovery", world.make_disk("discovery"),
                [this](io::Host& host, io::Turn&) { return std::make_unique<Discovery>(host, options()); }) {
    process.process().disk().put("token", "secret");
    api.start();
    broker.boot();
    world.run_for(kSecond);
  }
  static broker::Config broker_config() {
    broker::Config config;
    config.node.broadcast_address = "q-0.rustqueue-brokers.default.svc";
    config.storage.min_free_bytes = 0;
    return config;
  }
  Options options() {
    Options options;
    KubeService service;
    service.config.server = {.host = api.process().ip(), .authority = api.process().ip(), .target = "/"};
    service.name = "rustqueue-brokers";
    service.limit_ns = limit_ns;
    options.service = service;
    options.registry_token_file = "token";
    return options;
  }
  void put_slice(const std::string& endpoints) {
    const sim::Place place{sim::find_kind("discovery.k8s.io", "v1", "endpointslices"), "default", "brokers-1"};
    const std::string text =
        R"({"apiVersion":"discovery.k8s.io/v1","kind":"EndpointSlice","addressType":"IPv4","metadata":{"name":"brokers-1",
        "labels":{"kubernetes.io/service-name":"rustqueue-brokers"}},"ports":[{"name":"http","port":4151}],"endpoints":[)" +
        endpoints + "]}";
    api.store().remove(place, {}, {});
    EXPECT_EQ(api.store().create(place, boost::json::parse(text), {}).status, 201);
  }
  std::string broker_endpoint() { return R"({"addresses":[")" + broker.process().ip() + R"("]})"; }
  Discovery& discovery() { return static_cast<Discovery&>(process.program()); }
  std::size_t brokers() { return discovery().catalog().count(Catalog::Who::all); }

  std::int64_t limit_ns = 1'500 * kMillisecond;
  sim::World world{3, {}};
  sim::ApiServer api;
  sim::BrokerProcess broker;
  sim::ProgramProcess process;
};

TEST_F(InKubernetes, ABrokerIsFoundAndLeavesWithItsEndpoint) {
  put_slice(broker_endpoint());
  process.boot();
  world.run_for(kSecond);
  EXPECT_TRUE(discovery().ready());
  EXPECT_EQ(brokers(), 1u);
  put_slice("");
  world.run_for(3 * kSecond);
  EXPECT_EQ(brokers(), 0u);
  EXPECT_TRUE(discovery().ready());  // DS-02: nobody is an answer, too
}

// DS-03, DS-04
TEST_F(InKubernetes, KnownBrokersStayListedWhileTheApiServerHangs) {
  put_slice(broker_endpoint());
  process.boot();
  world.run_for(kSecond);
  api.process().stand_still(180 * kSecond);
  world.run_for(3 * kSecond);
  EXPECT_EQ(discovery().source().timeouts(), 1u);
  EXPECT_FALSE(discovery().source().stale());
  EXPECT_FALSE(world.run_until([&] { return !discovery().ready() || brokers() != 1; }, 170 * kSecond));
  EXPECT_TRUE(discovery().source().stale());
  world.run_for(12 * kSecond);
  EXPECT_FALSE(discovery().source().stale());
}

TEST_F(InKubernetes, ALongTimeoutDoesNotDelayThePolls) {
  limit_ns = 60 * kSecond;
  put_slice(broker_endpoint());
  process.boot();
  world.run_for(kSecond);
  api.process().stand_still(100 * kSecond);
  EXPECT_FALSE(world.run_until([&] { return !discovery().ready() || brokers() != 1; }, 120 * kSecond));
}

TEST_F(InKubernetes, ASilentBrokerStillExpiresWithoutTheApiServer) {
  put_slice(broker_endpoint());
  process.boot();
  world.run_for(kSecond);
  api.process().kill();
  world.run_for(10 * kSecond);
  EXPECT_EQ(discovery().source().timeouts(), 0u);  // a refusal is no timeout
  EXPECT_EQ(brokers(), 1u);
  broker.kill();
  world.run_for(8 * kSecond);
  EXPECT_EQ(brokers(), 0u);
  EXPECT_FALSE(discovery().ready());
}

TEST_F(InKubernetes, WithoutTheApiServerAtStartBrokersAreFoundInDns) {
  sim::WebServer stranger(world, world.make_disk("stranger"), "stranger", "0.0.0.0:4151");
  stranger.answer = [](const std::string&) {
    return sim::WebServer::document(R"({"broadcast_address":"q-0.rustqueue-brokers.other.svc","node_id":1,"start_time":1})");
  };
  stranger.start();
  api.process().kill();
  process.boot();
  world.run_for(3 * kSecond);
  EXPECT_FALSE(discovery().ready());

  world.name("rustqueue-brokers.default.svc", {"broker", "stranger"});
  world.run_for(3 * kSecond);
  EXPECT_TRUE(discovery().ready());
  EXPECT_EQ(brokers(), 1u);
  ASSERT_FALSE(stranger.heads.empty());
  for (const std::string& head : stranger.heads)
    EXPECT_TRUE(head.starts_with("GET /info ") && head.find("secret") == std::string::npos) << head;
}

TEST(Identities, OnlyANameOfTheServiceOrAConfirmedBrokerIsExpected) {
  Identities identities("brokers.prod.svc");
  const auto expected = [&](const std::string& name, int node_id = 1, int start_time = 100) {
    const std::string info = R"({"broadcast_address":")" + name + R"(","node_id":)" + std::to_string(node_id) +
                             R"(,"start_time":)" + std::to_string(start_time) + "}";
    return identities.objection(bytes_of(info)).empty();
  };
  EXPECT_TRUE(expected("q-0.brokers.prod.svc") && expected("q-0.brokers.prod.svc.cluster.local"));
  for (const char* name :
       {"q-0.brokers.test.svc", "q-0.other-brokers.prod.svc", "q-0.brokers.prod.svc2", "own.example", "10.0.0.1"})
    EXPECT_FALSE(expected(name)) << name;
  identities.confirm("a:1", {"own.example", 1, 1, 1}, {200 * kSecond});
  identities.confirm("b:1", {"10.0.0.1", 1, 1, 1}, {200 * kSecond});
  EXPECT_TRUE(expected("own.example", 1, 300));
  EXPECT_FALSE(expected("own.example", 2));
  EXPECT_TRUE(expected("10.0.0.1"));
  EXPECT_FALSE(expected("10.0.0.1", 1, 300));  // a process that started later may belong to another Pod
  identities.retain({});
  EXPECT_FALSE(expected("own.example"));
}

}  // namespace
}  // namespace rq::discovery
