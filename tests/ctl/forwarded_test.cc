// The way to the Brokers through the API server's pods/portforward.
#include "core/kube/port_forward.h"
#include "core/ws/handshake.h"
#include "tests/ctl/cluster.h"

namespace rq::ctl::test {
namespace {

using Forwarded = ThreeBrokers;

TEST_F(Forwarded, LargeBodiesPassBothWaysOnOneConnection) {
  std::string body;
  for (int i = 0; body.size() < 300'000; ++i) body += std::to_string(i);
  input = body + "\n" + body + "\n" + body + "\n";
  read_bytes = 100'000;
  const std::uint64_t before = api.requests();
  must("pub orders --proxied --broker 1");
  EXPECT_EQ(api.requests(), before + 3);  // the object, its Pods and one upgrade
  EXPECT_TRUE(must("peek orders billing --raw --proxied") == body + "\n" + body + "\n" + body + "\n");
}

TEST_F(Forwarded, AMissingPermissionIsNamed) {
  put("roles", "old", R"({"rules":[{"apiGroups":["*"],"resources":["rustqueues","pods","pods/proxy"],"verbs":["*"]}]})");
  put("rolebindings", "old",
      R"({"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"Role","name":"old"},
          "subjects":[{"kind":"User","name":"jane"}]})");
  kube.headers.add("Impersonate-User", "jane");
  const Result result = run("topics --proxied");
  EXPECT_EQ(result.status, 1);
  EXPECT_TRUE(has(result.err, R"(cannot get resource "pods/portforward")")) << result.err;
}

TEST_F(Forwarded, APublishThatNoBrokerHasSeenGoesToAnother) {
  brokers[0]->kill();
  brokers[1]->kill();
  for (int i = 0; i < 6; ++i) must("pub orders hello --proxied");
  EXPECT_EQ(depth("orders billing --broker 2"), 6);
}

TEST_F(Forwarded, APublishWithoutAResponseIsNotRepeated) {
  sim::WebServer& pod = add_web_pod("rustqueue-3", sim::WebServer::document("OK"));
  pod.late_ns = [&] { return pod.heads.back().starts_with("POST") ? 600 * kSecond : 0; };
  world.at(kSecond, [&] { api.process().kill(); });
  const Result result = run("pub orders hello --broker 3 -o json");
  EXPECT_EQ(kube::number_at(boost::json::parse(result.out), {"in_doubt"}), 1) << result.err;
  EXPECT_EQ(std::ranges::count_if(pod.heads, [](const std::string& head) { return head.starts_with("POST"); }), 1);
}

TEST_F(Forwarded, ATailOutlivesItsBrokersRestart) {
  meanwhile = [&](sim::ProgramProcess&, const Result&) {
    world.run_for(kSecond);
    brokers[0]->kill();
    restart(*brokers[0]);
    publish(*brokers[0], "orders", 1, "after");
  };
  EXPECT_EQ(must("tail orders --count 1 --proxied"), "after\n");
}

kube::PortForward upgraded(std::string_view protocol = kube::PortForward::kProtocol) {
  kube::PortForward forward("/", {}, Random(1));
  const std::string request = forward.take_output();
  forward.feed("HTTP/1.1 101 Switching Protocols\r\nSec-WebSocket-Protocol: " + std::string(protocol) +
               "\r\nSec-WebSocket-Accept: " + ws::accept_key(request.substr(request.find("-Key: ") + 6, 24)) + "\r\n\r\n");
  return forward;
}

TEST(PortForward, FragmentsPingsAndAnErrorAreReadByteByByte) {
  using std::string_view_literals::operator""sv;
  kube::PortForward forward = upgraded();
  ASSERT_TRUE(forward.open());
  for (const char byte : "\x82\x03\0\x37\x10\x82\x03\x01\x37\x10\x02\x03\0xy\x89\x01p\x80\x01z\x82\x06\x01gone\n"sv)
    forward.feed({&byte, 1});
  EXPECT_EQ(forward.take_data(), "xyz");
  EXPECT_TRUE(forward.take_output().starts_with("\x8a\x81"));  // a masked pong
  EXPECT_EQ(forward.end().value().text(), "unavailable: gone");
}

TEST(PortForward, AnotherProtocolAndAHugeFrameAreRefused) {
  EXPECT_TRUE(has(upgraded("base64.channel.k8s.io").end().value().message, "does not speak"));
  kube::PortForward forward = upgraded();
  forward.feed("\x82\x7f\x7f\xff\xff\xff\xff\xff\xff\xff");
  EXPECT_EQ(forward.end().value().message, "a WebSocket frame is too long");
}

}  // namespace
}  // namespace rq::ctl::test
