// Which Broker is asked for a job's state, and when there is no answer.
#include "tests/proxy/http_front.h"

namespace rq::proxy::test {
namespace {

class Finding : public Forwarding {
 protected:
  static std::string says(const std::string& status) {
    return sim::WebServer::document(R"({"id":"0002000000000001","status":")" + status + R"(","channels":[]})");
  }
  void begin_with_two() {
    begin(2, [](std::size_t broker) { return says(broker == 1 ? "stored" : "elsewhere"); });
  }
  sim::HttpReply find(const std::string& id = "0002000000000001") {
    return ask(sim::http_request("GET", "/v1/find?topic=t&channel=c&id=" + id, "", {{"Authorization", "Bearer secret"}}));
  }
  void expect_no_answer() {
    const sim::HttpReply reply = find();
    EXPECT_EQ(reply.status, 503);
    EXPECT_TRUE(reply.body.starts_with(R"({"message":"E_UNAVAILABLE")")) << reply.body;
    EXPECT_TRUE(servers[0]->heads.empty());
  }
};

TEST_F(Finding, OnlyTheBrokerOfTheIdIsAskedWithTheCallersToken) {
  begin_with_two();
  for (int i = 0; i < 4; ++i) EXPECT_NE(find().body.find("stored"), std::string::npos);
  EXPECT_TRUE(servers[0]->heads.empty());
  EXPECT_NE(servers[1]->heads.back().find("Bearer secret"), std::string::npos);
}

TEST_F(Finding, ABrokerThatIsSilentOrUnlistedGivesAnError) {
  begin_with_two();
  servers[1]->answer = [](const std::string&) { return ""; };
  expect_no_answer();
  EXPECT_EQ(front().balancer.backoffs(), 0u);
  front().set({brokers[0]}, {brokers[0]}, 2);
  expect_no_answer();
}

TEST_F(Finding, AnotherServerAtTheBrokersAddressGivesAnError) {
  begin_with_two();
  for (const std::string& answer : {says("elsewhere"), sim::WebServer::status(404), sim::WebServer::status(200, "hello")}) {
    servers[1]->answer = [answer](const std::string&) { return answer; };
    expect_no_answer();
  }
}

TEST_F(Finding, AnUnknownNameIsTheBrokersError) {
  begin_with_two();
  for (const std::string body : {R"({"message":"TOPIC_NOT_FOUND"})", R"({"message":"CHANNEL_NOT_FOUND"})"}) {
    servers[1]->answer = [body](const std::string&) { return sim::WebServer::status(404, body); };
    EXPECT_EQ(find().status, 404);
    EXPECT_EQ(find().body, body);
  }
}

TEST_F(Finding, AnIdOfNoBrokerIsCalledSoOnlyIfAllAreListed) {
  begin(1, [](std::size_t) { return says("elsewhere"); });
  expect_no_answer();
  front().set(brokers, brokers, 1);
  EXPECT_NE(find().body.find("elsewhere"), std::string::npos);
}

TEST_F(Finding, ABrokerWordsTheRefusalOfABadId) {
  begin(2, [](std::size_t) { return sim::WebServer::status(400, "bad id"); });
  EXPECT_EQ(find("42").body, "bad id");
}

}  // namespace
}  // namespace rq::proxy::test
