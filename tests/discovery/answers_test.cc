// What each route says, as a function of the request and of what is known.
#include "core/discovery/answers.h"

#include <gtest/gtest.h>

namespace rq::discovery {
namespace {

struct Asked {
  int status;
  std::string body;
  http::Headers headers;
};

class Answers : public testing::Test {
 protected:
  void add(std::uint64_t node_id) {
    wire::Registry broker;
    broker.head = {wire::kFormat, 1, node_id, true, true, true};
    broker.broadcast_address = "b";
    broker.tcp_port = broker.http_port = 1;
    broker.topics.push_back({"t", false, {"c"}, 0});
    catalog.observe("b:" + std::to_string(node_id), broker, {});
  }
  View view() const { return {catalog, gateways, origins, 4161, ready, none, none, 0, 0, stale, stopping}; }
  Asked ask(std::string target, std::string method = "GET", std::string origin = "") const {
    http::Request request;
    request.method = std::move(method);
    request.target = std::move(target);
    if (!origin.empty()) request.headers.add("Origin", origin);
    Answer made = answer(request, view());
    std::string body = made.response.body;
    while (made.text != nullptr && !made.text->done()) body += made.text->next(100);
    return {made.response.status, body, made.response.headers};
  }

  Catalog catalog;
  Gateways gateways;
  std::vector<std::string> origins;
  Histogram none;
  bool ready = true, stale = false, stopping = false;
};

TEST_F(Answers, AStaleSourceFailsOnlyTheKodoInventory) {
  for (const std::uint64_t node_id : {1u, 2u, 3u}) add(node_id);
  stale = true;
  EXPECT_TRUE(lookup_ready(view()));
  gateways = {true, "gateways"};
  EXPECT_FALSE(lookup_ready(view()));
  for (const char* path : {"/v1/health", "/lookup?topic=t", "/nodes"}) EXPECT_EQ(ask(path).status, 200) << path;
  EXPECT_NE(ask("/metrics").body.find("\nrustqueue_discovery_source_stale 1\n"), std::string::npos);
  stale = false;
  EXPECT_TRUE(lookup_ready(view()));
}

TEST_F(Answers, WhileItStopsOnlyTheHealthCheckFails) {
  stopping = true;
  EXPECT_EQ(ask("/v1/health").status, 503);
  EXPECT_EQ(ask("/lookup?topic=t").status, 200);
}

// DS-01
TEST_F(Answers, WithoutBrokersOnlyTheProgramItselfAnswers) {
  ready = false;
  for (const char* path : {"/ping", "/info", "/metrics"}) EXPECT_EQ(ask(path).status, 200) << path;
  for (const char* path :
       {"/lookup?topic=t", "/channels?topic=t", "/topics", "/nodes", "/v1/publishers", "/v1/publishers/head", "/v1/brokers"}) {
    EXPECT_EQ(ask(path).status, 503) << path;
    EXPECT_EQ(ask(path).body, R"({"message":"discovery source is not ready"})") << path;
  }
  EXPECT_EQ(ask("/v1/health").status, 503);
  EXPECT_EQ(ask("/v1/health").body, R"({"status":"source-unavailable","broker_count":0,"lookup_ready":false})");
}

// DS-02
TEST_F(Answers, NobodyIsAnEmptyList) {
  EXPECT_EQ(ask("/nodes").body, R"({"producers":[]})");
  EXPECT_EQ(ask("/lookup?topic=t").body, R"({"channels":[],"producers":[]})");
  EXPECT_EQ(ask("/topics").body, R"({"topics":[]})");
}

// DS-21
TEST_F(Answers, ATopicHasToBeNamedAndNeedNotExist) {
  add(1);
  EXPECT_EQ(ask("/lookup?topic=none").body, R"({"channels":[],"producers":[]})");
  EXPECT_EQ(ask("/channels?topic=t").body, R"({"channels":["c"]})");
  for (const char* path : {"/lookup", "/lookup?topic=", "/channels"}) EXPECT_EQ(ask(path).status, 400) << path;
  ready = false;
  EXPECT_EQ(ask("/lookup").status, 400);
}

// DS-22
TEST_F(Answers, NothingIsDeletedHere) {
  for (const bool known : {true, false}) {
    ready = known;
    const Asked asked = ask("/channel/delete?topic=t&channel=c", "POST");
    EXPECT_EQ(asked.status, 404);
    EXPECT_EQ(asked.body.find("CHANNEL_NOT_FOUND"), std::string::npos);
  }
  EXPECT_EQ(ask("/channel/delete").status, 405);
  EXPECT_EQ(ask("/lookup?topic=t", "POST").status, 405);
  EXPECT_EQ(ask("/nothing").status, 404);
}

// DS-19, DS-20
TEST_F(Answers, K_18_ThreeGatewaysStandForAllBrokers) {
  gateways = {true, "gateway.example"};
  EXPECT_NE(ask("/nodes").body.find(R"("tcp_port":4153,"http_port":4155)"), std::string::npos);
  EXPECT_EQ(ask("/lookup?topic=t").body, R"({"channels":[],"producers":[]})");
  for (const std::uint64_t id : {1, 2, 4}) add(id);
  EXPECT_FALSE(lookup_ready(view()));
  catalog.retain({"b:1", "b:2"});
  add(3);
  EXPECT_TRUE(lookup_ready(view()));
  catalog.retain({"b:1", "b:2"});
  add(0);
  EXPECT_FALSE(lookup_ready(view()));
  const auto listed = [&] {
    return wire::read_producers(bytes_of(R"({"revision":0,)" + ask("/nodes").body.substr(1))).value().list;
  };
  EXPECT_EQ(listed().size(), 3u);
  for (const wire::Producer& node : listed()) EXPECT_EQ(node.address, "gateway.example");
  gateways = {};
  EXPECT_FALSE(listed().empty());
  for (const wire::Producer& node : listed()) EXPECT_NE(node.address, "gateway.example");
}

// DS-25
TEST_F(Answers, PagesOfAllowedOriginsMayReadLookups) {
  EXPECT_EQ(ask("/lookup?topic=t", "OPTIONS").status, 405);
  origins = {"https://a.example"};
  const auto allowed = [&](const char* target, const char* method, const char* origin) {
    const Asked asked = ask(target, method, origin);
    EXPECT_EQ(asked.status, 200);
    const std::string* value = asked.headers.find("Access-Control-Allow-Origin");
    return value == nullptr ? "" : *value;
  };
  EXPECT_EQ(allowed("/lookup?topic=t", "GET", "https://a.example"), "https://a.example");
  EXPECT_EQ(allowed("/lookup?topic=t", "OPTIONS", "https://a.example"), "https://a.example");
  EXPECT_EQ(allowed("/lookup?topic=t", "GET", "https://A.example"), "");
  EXPECT_EQ(allowed("/lookup?topic=t", "GET", "https://a.example:443"), "");
  EXPECT_EQ(allowed("/topics", "GET", "https://a.example"), "");
}

TEST_F(Answers, MetricsAreThere) {
  add(1);
  const std::string text = ask("/metrics").body;
  EXPECT_NE(text.find("\nrustqueue_discovery_brokers 1\n"), std::string::npos);
  EXPECT_NE(text.find("rustqueue_discovery_refresh_duration_seconds_bucket{le=\"+Inf\"} 0"), std::string::npos);
}

}  // namespace
}  // namespace rq::discovery
