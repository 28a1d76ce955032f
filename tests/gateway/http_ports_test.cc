// The Gateway's HTTP ports in front of scripted Brokers, and the sum of their statistics.
#include "core/gateway/http_ports.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

#include "core/gateway/stats_sum.h"
#include "tests/proxy/front.h"

namespace rq::gateway {
namespace {

constexpr std::uint64_t kStatsMiB = 1024 * 1024;

struct PortsShard final : io::Shard {
  PortsShard(io::Host& host, const std::vector<wire::Producer>& brokers, std::uint64_t limit)
      : budget(limit), ports(host, budget) {
    inventory.learn(0, 1, {}, brokers, {});  // no Broker accepts publishes
    inventory.end_round({});
    ports.listen("0.0.0.0:4151");
  }
  void expire(Now now) override { ports.expire(now); }
  void settle(Now now) override {
    while (const auto own = ports.next_own(inventory, now)) ports.answer(*own, http::text_response(own->path));
    ports.settle(now);
  }
  Instant next_deadline() const override { return ports.next_deadline(); }
  ByteBudget budget;
  proxy::Inventory inventory{1};
  HttpPorts ports;
};

// Broker `n` has 10 * n messages in Topic "events".
std::string stats_of_node(std::uint64_t n) {
  return fmt::format(R"({{"start_time":{0},"topics":[{{"topic_name":"events","message_count":{0}0,"channels":[)"
                     R"({{"channel_name":"workers","depth":{0},"paused":{1},"clients":[{{"client_id":"c{0}"}}]}}]}}]}})",
                     n, n == 4);
}

class GatewayHttp : public testing::Test {
 protected:
  void begin(std::uint64_t count) {
    for (std::uint64_t n = 1; n <= count; ++n) {
      const std::string name = "broker-" + std::to_string(n);
      servers.push_back(std::make_unique<sim::WebServer>(world, world.make_disk(name), name, "0.0.0.0:4151"));
      servers.back()->answer = [n](const std::string&) { return sim::WebServer::document(stats_of_node(n)); };
      servers.back()->start();
      world.name(name, {name});
      brokers.push_back({name, 4150, 4151, n});
    }
    add_pod();
  }
  void add_pod() {
    const std::string name = "gateway-" + std::to_string(++pods);
    pod = &world.make_process(name, world.make_disk(name), proxy::test::making<PortsShard>(brokers, budget_bytes));
    pod->start();
    pod->poke();
    world.run_for(kSecond);
  }
  proxy::test::Caller& send(int port, std::string_view target, std::string_view method = "GET") {
    callers.push_back(std::make_unique<proxy::test::Caller>(world, "caller-" + std::to_string(callers.size())));
    callers.back()->open(pod->ip() + ":" + std::to_string(port));
    callers.back()->send(sim::http_request(method, target, "", {}));
    return *callers.back();
  }
  sim::HttpReply ask(int port, std::string_view target, std::string_view method = "GET") {
    return send(port, target, method).reply();
  }
  std::int64_t messages(int port) {
    return boost::json::parse(ask(port, "/stats").body).at("topics").at(0).at("message_count").as_int64();
  }
  PortsShard& shard() { return *static_cast<PortsShard*>(pod->shard()); }

  sim::World world{41, {}};
  std::vector<wire::Producer> brokers;
  std::vector<std::unique_ptr<sim::WebServer>> servers;
  std::vector<std::unique_ptr<proxy::test::Caller>> callers;
  sim::Process* pod = nullptr;
  int pods = 0;
  std::uint64_t budget_bytes = 136 * kStatsMiB;
};

// G-27
TEST_F(GatewayHttp, ABrokerThatIsDownFailsOnlyItsOwnShard) {
  begin(4);
  servers[3]->stop();
  const auto reply = ask(4151, "/stats");
  EXPECT_EQ(reply.status, 503);
  EXPECT_EQ(reply.body, "broker stats are unavailable");
  EXPECT_EQ(messages(4154), 20);
  EXPECT_EQ(messages(4155), 30);
}

// G-28
TEST_F(GatewayHttp, BrokersAreAlwaysAskedForJson) {
  begin(1);
  EXPECT_EQ(ask(4151, "/stats?format=text&topic=t&f%6Frmat=x").status, 200);
  EXPECT_TRUE(servers[0]->heads.at(0).starts_with("GET /stats?topic=t&format=json HTTP/1.1\r\n")) << servers[0]->heads.at(0);
  EXPECT_EQ(ask(4154, "/stats").body, "gateway stats shard has no broker");
}

// G-29
TEST_F(GatewayHttp, ACollectionIsBoundedInMemoryAndTime) {
  begin(1);
  ASSERT_TRUE(shard().budget.take(41 * kStatsMiB));
  const auto throttled = ask(4151, "/stats");
  EXPECT_EQ(throttled.status, 429);
  EXPECT_EQ(throttled.header("retry-after"), "1");
  shard().budget.give(41 * kStatsMiB);

  servers[0]->process().stand_still(60 * kSecond);
  proxy::test::Caller& caller = send(4151, "/stats");
  world.run_for(9'900 * kMillisecond);
  EXPECT_EQ(shard().budget.used(), StatsShards::kCharge);
  EXPECT_EQ(caller.reply(200 * kMillisecond).status, 504);
  world.run_for(kSecond);
  EXPECT_EQ(shard().budget.used(), 0u);
}

// G-30
TEST_F(GatewayHttp, EachBrokerIsInOneShardOnEveryPod) {
  begin(5);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(messages(4151), 10 + 40);
    EXPECT_EQ(messages(4154), 20 + 50);
    EXPECT_EQ(messages(4155), 30);
    add_pod();
  }
}

// G-31
TEST_F(GatewayHttp, NothingIsForwarded) {
  begin(3);
  for (const int port : {4151, 4154, 4155}) {
    for (const char* target : {"/pub?topic=t", "/mpub?topic=t", "/topic/create?topic=t"})
      EXPECT_EQ(ask(port, target, "POST").body, "E_NOT_FOUND Kodo Gateway HTTP forwarding is disabled");
    const auto deletion = ask(port, "/channel/delete?topic=t&channel=c", "POST");
    EXPECT_EQ(deletion.status, 404);
    EXPECT_EQ(deletion.body, "E_NOT_FOUND Kodo cleanup compatibility is disabled");
    EXPECT_EQ(ask(port, "/channel/delete?topic=t", "POST").status, 400);
    EXPECT_EQ(ask(port, "/stats", "POST").status, 405);
    EXPECT_EQ(ask(port, "/v1/health").body, "/v1/health");
  }
  for (const char* target : {"/stats", "/v1/health"}) EXPECT_EQ(ask(4160, target).status, 404);
  EXPECT_EQ(ask(4160, "/metrics").body, "/metrics");
  for (const auto& server : servers) EXPECT_TRUE(server->heads.empty());
}

TEST_F(GatewayHttp, InvalidOrOversizedStatisticsFailTheShard) {
  begin(7);
  servers[1]->answer = [](const std::string&) { return sim::WebServer::document("<html>"); };
  EXPECT_EQ(ask(4154, "/stats").body, "broker stats are invalid");
  servers[2]->answer = [](const std::string&) { return "HTTP/1.1 200 OK\r\nContent-Length: 33554433\r\n\r\n"; };
  constexpr std::string_view kTooLarge = "broker stats aggregate is too large: the limit is 32 MiB";
  EXPECT_TRUE(ask(4155, "/stats").body.starts_with(kTooLarge));
  for (const std::size_t i : {0u, 3u, 6u})
    servers[i]->answer = [](const std::string&) {
      return sim::WebServer::document(stats_of_node(1) + std::string(11 * kStatsMiB, ' '));
    };
  EXPECT_TRUE(ask(4151, "/stats").body.starts_with(kTooLarge));
}

TEST_F(GatewayHttp, OneBrokerMayUseTheWholeLimitOfItsShard) {
  begin(1);
  servers[0]->answer = [](const std::string&) {
    return sim::WebServer::document(stats_of_node(1) + std::string(20 * kStatsMiB, ' '));
  };
  EXPECT_EQ(messages(4151), 10);
}

TEST_F(GatewayHttp, RequestsForAFrozenBrokerLeaveRoomForPublishesAndForOtherShards) {
  budget_bytes = 512 * kStatsMiB;
  begin(2);
  servers[0]->process().stand_still(60 * kSecond);
  for (int i = 0; i < 5; ++i) send(4151, "/stats?topic=t" + std::to_string(i));
  world.run_for(kSecond);
  EXPECT_EQ(shard().budget.used(), StatsShards::kCharge);
  EXPECT_EQ(messages(4154), 20);
  world.run_for(10 * kSecond);
  for (std::size_t i = 0; i < 5; ++i) EXPECT_EQ(callers[i]->reply(kMillisecond).status, 504);
  EXPECT_EQ(shard().budget.used(), 0u);
}

TEST_F(GatewayHttp, ASecondCollectionWaitsIfItWouldCrowdOutTheLargestPublish) {
  budget_bytes = 300 * kStatsMiB;
  begin(2);
  servers[0]->process().stand_still(3 * kSecond);
  send(4151, "/stats");
  world.run_for(kSecond);
  send(4154, "/stats");
  world.run_for(kSecond);
  EXPECT_TRUE(servers[1]->heads.empty());
  for (const auto& caller : callers) EXPECT_EQ(caller->reply().status, 200);
}

TEST_F(GatewayHttp, WaitingRequestsShareTheNextCollectionAndNotTheOneThatRuns) {
  begin(1);
  servers[0]->answer = [this](const std::string&) { return sim::WebServer::document(stats_of_node(servers[0]->heads.size())); };
  servers[0]->process().stand_still(2 * kSecond);
  send(4151, "/stats");
  world.run_for(kSecond);
  for (int i = 0; i < 11; ++i) send(4151, "/stats");
  std::vector<std::int64_t> collections;
  for (const auto& caller : callers) collections.push_back(boost::json::parse(caller->reply().body).at("start_time").as_int64());
  EXPECT_EQ(collections, (std::vector<std::int64_t>{1, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2}));
}

TEST_F(GatewayHttp, AWebPageIsRefusedOnEveryPort) {
  begin(1);
  for (const std::uint16_t offset : HttpPorts::kPortOffsets) {
    auto& page = *callers.emplace_back(std::make_unique<proxy::test::Caller>(world, "page-" + std::to_string(offset)));
    page.open(pod->ip() + ":" + std::to_string(4151 + offset));
    page.send(sim::http_request("GET", "/stats", "", {{"Origin", "https://other.example"}}));
    const sim::HttpReply reply = page.reply();
    EXPECT_EQ(reply.status, 403);
    EXPECT_NE(reply.body.find("--http-origins"), std::string::npos) << reply.body;
  }
  EXPECT_TRUE(servers[0]->heads.empty());
}

TEST_F(GatewayHttp, ClosingEndsACollection) {
  begin(1);
  servers[0]->process().stand_still(60 * kSecond);
  send(4151, "/stats");
  world.run_for(kSecond);
  shard().ports.close_all();
  pod->poke();
  world.run_for(kSecond);
  EXPECT_TRUE(shard().ports.at_rest());
  EXPECT_EQ(shard().budget.used(), 0u);
}

TEST(StatsSum, CountersAddUpAndClientsAreConcatenated) {
  StatsSum sum;
  ASSERT_TRUE(sum.add(bytes_of(stats_of_node(4))));
  ASSERT_TRUE(sum.add(bytes_of(stats_of_node(2))));
  ASSERT_TRUE(
      sum.add(bytes_of(R"({"topics":[{"name":"events","message_count":18446744073709551615,"channels":null},{"name":"a"}]})")));
  const boost::json::value total = boost::json::parse(sum.json({}));
  EXPECT_EQ(total.at("start_time").as_int64(), 2);
  EXPECT_TRUE(total.at("topics").at(0).at("topic_name").as_string() == "a");
  const boost::json::value& topic = total.at("topics").at(1);
  EXPECT_EQ(topic.at("message_count").as_uint64(), UINT64_MAX);
  const boost::json::value& channel = topic.at("channels").at(0);
  EXPECT_EQ(channel.at("depth").as_int64(), 6);
  EXPECT_TRUE(channel.at("paused").as_bool());
  EXPECT_EQ(channel.at("clients").as_array().size(), 2u);
}

TEST(StatsSum, BlanksAndOtherMembersDoNotMatter) {
  for (const std::string_view json : {R"({"topics":null})", R"({"topics":[],"start_time":7})",
                                      R"( { "a" : [ {"topics":1} ] , "topics" : [ {"name":"t"} , {"name":"u"} ] , "z" : 1.5 } )"})
    EXPECT_TRUE(StatsSum().add(bytes_of(json))) << json;
}

TEST(StatsSum, ADocumentOfAnotherShapeIsInvalid) {
  for (const std::string_view json :
       {"", "[]", "{}", R"({"topics":1})", R"({"topics":[{}]})", R"({"topics":[{"name":"t","depth":-1}]})",
        R"({"topics":[{"name":"t"})", R"({"topics":[{"name":"t"},]})", R"({"topics":[],})", R"({"topics":[]}x)",
        R"({"topics" []})", R"({1:2,"topics":[]})", R"({"topics":[],"start_time":"now"})"})
    EXPECT_FALSE(StatsSum().add(bytes_of(json))) << json;
}

}  // namespace
}  // namespace rq::gateway
