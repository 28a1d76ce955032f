// The checks before a live feed, each by itself:
// a request that fails one of them and all behind it gets the answer of that one.
#include "core/broker/clients/live_handshake.h"
#include "tests/broker/fake_node.h"

namespace rq::broker::test {
namespace {

struct Case {
  http::Request request;
  std::string topic = "t";
};

Case good() {
  Case c;
  c.request.method = "GET";
  c.request.target = "/v1/ws/topics/t";
  c.request.headers.add("Connection", "keep-alive, Upgrade");
  c.request.headers.set("Upgrade", "websocket");
  c.request.headers.set("Sec-WebSocket-Key", "dGhlIHNhbXBsZSBub25jZQ==");
  c.request.headers.set("Sec-WebSocket-Version", "13");
  c.request.headers.set("Sec-WebSocket-Protocol", "rustqueue.live.v1");
  return c;
}

struct Row {
  const char* what;
  void (*spoil)(Case&, FakeNode&);
  int status;
  const char* code;  // within the body
};

const Row kRows[] = {
    {"a method that does not read", [](Case& c, FakeNode&) { c.request.method = "POST"; }, 405, "GET"},
    {"no upgrade", [](Case& c, FakeNode&) { c.request.headers.set("Connection", "keep-alive"); }, 426, "version 13"},
    {"a query", [](Case& c, FakeNode&) { c.request.target += "?"; }, 400, "E_WS_QUERY_FORBIDDEN"},
    {"an origin that is not listed", [](Case& c, FakeNode&) { c.request.headers.set("Origin", "https://other"); }, 403,
     "E_WS_ORIGIN"},
    {"another protocol", [](Case& c, FakeNode&) { c.request.headers.set("Sec-WebSocket-Protocol", "rustqueue.live.v2"); }, 400,
     "E_WS_SUBPROTOCOL"},
    {"a name that is none", [](Case& c, FakeNode&) { c.topic = "a/b"; }, 400, "E_BAD_TOPIC"},
    {"a stop", [](Case&, FakeNode& v) { v.gates.stopping = true; }, 503, "E_SHUTDOWN"},
};

std::string refused(const Case& c, FakeNode& fake) {
  const auto refusal = refuse_live_feed(c.request, c.topic, fake.node(), fake.counted);
  return refusal ? std::to_string(refusal->response.status) + " " + refusal->response.body : "";
}

TEST(LiveRefusal, EachCheckComesBeforeTheNext) {
  FakeNode fake;
  for (std::size_t first = std::size(kRows); first-- > 0;) {
    Case spoilt = good();
    for (std::size_t row = first; row < std::size(kRows); ++row) kRows[row].spoil(spoilt, fake);
    const std::string answer = refused(spoilt, fake);
    EXPECT_TRUE(answer.starts_with(std::to_string(kRows[first].status))) << kRows[first].what << ": " << answer;
    EXPECT_NE(answer.find(kRows[first].code), std::string::npos) << kRows[first].what << ": " << answer;
  }
}

TEST(LiveRefusal, TheTopicAndItsPolicyComeLastAndOnlyThatRowCounts) {
  FakeNode fake;
  EXPECT_TRUE(refused(good(), fake).starts_with("404 ")) << "no such Topic";
  ASSERT_TRUE(fake.world.publish_and_wait("t", {"x"}) == queue::Code::ok);
  EXPECT_TRUE(refused(good(), fake).starts_with("409 ")) << "RELIABLE";
  EXPECT_EQ(fake.counted.websocket_non_ttl_rejections, 1u);
  ASSERT_EQ(fake.world.configure("live", {true, 60}, true).code, queue::Code::ok);
  Case live = good();
  live.topic = "live";
  EXPECT_EQ(refused(live, fake), "");
  for (bool Gates::*gate : {&Gates::draining, &Gates::frozen}) {
    fake.gates.*gate = true;
    EXPECT_TRUE(refused(live, fake).starts_with("503 ")) << "a drain";
    fake.gates.*gate = false;
  }
  EXPECT_EQ(fake.counted.websocket_non_ttl_rejections, 1u);
}

TEST(LiveRefusal, AnOriginIsWantedAsItIsListedAndNoneIsAllowed) {
  FakeNode fake;
  fake.settings.websocket.allowed_origins = {"https://a.example"};
  ASSERT_EQ(fake.world.configure("t", {true, 60}, true).code, queue::Code::ok);
  Case c = good();
  EXPECT_EQ(refused(c, fake), "");
  c.request.headers.set("Origin", "https://a.example");
  EXPECT_EQ(refused(c, fake), "");
  for (const char* other : {"https://A.example", "https://a.example/", "https://a.example, https://a.example", ""}) {
    c.request.headers.set("Origin", other);
    EXPECT_TRUE(refused(c, fake).starts_with("403 ")) << other;
  }
}

}  // namespace
}  // namespace rq::broker::test
