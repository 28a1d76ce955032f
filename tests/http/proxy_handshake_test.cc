// Connections through an HTTP or SOCKS5 forward proxy.
#include "core/http/proxy_handshake.h"

#include <gtest/gtest.h>

#include "tests/http/client_support.h"

namespace rq::http::test {
namespace {

using namespace std::string_literals;

const ForwardProxy kConnectProxy{ForwardProxy::Kind::http, "10.0.0.2:3128"};
const ForwardProxy kSocksProxy{ForwardProxy::Kind::socks5, "10.0.0.2:3128", "jane", "pw"};

std::string_view handshake_failure(const ForwardProxy& proxy, std::string_view answers) {
  ProxyHandshake handshake(proxy, "api:443");
  for (const char c : answers) handshake.feed({&c, 1});
  EXPECT_FALSE(handshake.done());
  return handshake.failure();
}

TEST(ProxyHandshake, SocksLogsInAndLeavesTheNameToTheProxy) {
  ProxyHandshake handshake(kSocksProxy, "api:443");
  EXPECT_EQ(handshake.take_output(), "\5\2\0\2"s);
  handshake.feed("\5\2");
  EXPECT_EQ(handshake.take_output(), "\1\4jane\2pw");
  handshake.feed("\1\0"s);
  EXPECT_EQ(handshake.take_output(), "\5\1\0\3\3api\1\273"s);
  handshake.feed("\5\0\0\1\177\0\0\1\0"s);
  EXPECT_FALSE(handshake.done());
  handshake.feed("P");
  EXPECT_TRUE(handshake.done());
}

TEST(ProxyHandshake, ARefusalNamesItsCause) {
  EXPECT_EQ(handshake_failure(kConnectProxy, "HTTP/1.1 407 Who\r\n\r\n"),
            "the proxy requires a valid user and password in its URL");
  EXPECT_EQ(handshake_failure(kConnectProxy, "HTTP/1.0 403 No\r\n\r\n"), "the proxy does not allow connections to this server");
  EXPECT_EQ(handshake_failure(kConnectProxy, "HTTP/1.1 502 Gone\r\n\r\n"), "the proxy could not connect to the server");
  EXPECT_EQ(handshake_failure(kConnectProxy, "SSH-2.0"), "the proxy does not speak HTTP");
  EXPECT_EQ(handshake_failure(kConnectProxy, "HTTP/1.1 200 " + std::string(20'000, 'x')), "the proxy's response is too long");
  EXPECT_EQ(handshake_failure(kSocksProxy, "HTTP/1.1 400"), "the proxy does not speak SOCKS5");
  EXPECT_EQ(handshake_failure(kSocksProxy, "\5\2\1\1"), "the proxy requires a valid user and password in its URL");
  EXPECT_EQ(handshake_failure(kSocksProxy, "\5\0\5\5\0\1\0"s), "the proxy could not connect to the server");
}

TEST(ProxyHandshake, AClientKeepsItsTunnelAndSendsNothingIntoARefusedOne) {
  sim::World world{7, {}};
  ClientProcess process{world, "client", {}};
  Backend proxy{world, world.make_disk("proxy"), "proxy", kConnectProxy.address};
  proxy.answer = [](Backend::Conversation& to, const std::string& head) {
    to.say(head.starts_with("GET")              ? document("hello")
           : head.starts_with("CONNECT api:80") ? "HTTP/1.1 200 OK\r\n\r\n"
                                                : "HTTP/1.1 403 No\r\n\r\n");
  };
  proxy.start();
  world.run_for(kMillisecond);
  ForwardProxy with_login = kConnectProxy;
  with_login.user = "jane";
  with_login.password = "pw";
  for (int i = 0; i < 2; ++i) EXPECT_EQ(process.ask({.origin = {.address = "api:80", .proxy = with_login}}).body, "hello");
  ASSERT_EQ(proxy.heads.size(), 3u);
  EXPECT_EQ(proxy.heads[0], "CONNECT api:80 HTTP/1.1\r\nHost: api:80\r\nProxy-Authorization: Basic amFuZTpwdw==\r\n\r\n");
  EXPECT_EQ(proxy.heads[1], "GET / HTTP/1.1\r\nHost: api\r\n\r\n");
  const Told& refused = process.ask({.origin = {.address = "other:80", .proxy = kConnectProxy}, .method = "POST"});
  EXPECT_EQ(refused.text, "failed: connecting the proxy does not allow connections to this server");
  EXPECT_FALSE(refused.failure.may_have_arrived());
  proxy.stop();
  EXPECT_EQ(process.ask({.origin = {.address = "api:80", .proxy = kSocksProxy}}).text,
            "failed: connecting no connection to the proxy");
  EXPECT_TRUE(process.stop());
}

}  // namespace
}  // namespace rq::http::test
