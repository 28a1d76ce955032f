// URLs: what they say, what is refused and why, and that reading and writing are inverse.
#include "core/http/url.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/base/host_port.h"
#include "core/http/url_secrets.h"

namespace rq::http {
namespace {

// "scheme address authority target", or the complaint.
std::string read(std::string_view text) {
  const auto url = parse_url(text);
  if (!url) return url.error();
  return std::string(url->https ? "https " : "http ") + url->address() + " " + url->authority + " " + url->target;
}

TEST(Url, IsShownWithoutItsSecrets) {
  for (const char* plain : {"", "auth:4181", "[::1]:80", "https://auth.example/v1/check", "http://who/a@b"})
    EXPECT_EQ(without_secrets(plain), plain);
  EXPECT_EQ(without_secrets("https://me:p@ss@auth/check?key=s3&tenant=a=b#s4"),
            "https://xxxxx@auth/check?key=xxxxx&tenant=xxxxx#xxxxx");
  EXPECT_EQ(without_secrets("me:pass@auth:4181"), "xxxxx@auth:4181");
  EXPECT_EQ(without_secrets("http://auth?czNjcmV0&czM=&cw=="), "http://auth?xxxxx&xxxxx&xxxxx");
  EXPECT_EQ(without_secrets("auth/?next=http://me:pass@other"), "auth/?next=xxxxx");
}

TEST(Url, TellsWhereToConnectAndWhatToAsk) {
  EXPECT_EQ(read("http://broker"), "http broker:80 broker /");
  EXPECT_EQ(read("HTTPS://broker/"), "https broker:443 broker /");
  EXPECT_EQ(read("http://broker:4151/stats?format=json#top"), "http broker:4151 broker:4151 /stats?format=json");
  EXPECT_EQ(read("http://broker?x=/@:"), "http broker:80 broker /?x=/@:");
  EXPECT_EQ(read("https://[::1]/a"), "https [::1]:443 [::1] /a");
  EXPECT_EQ(read("https://[::1]:8443/a"), "https [::1]:8443 [::1]:8443 /a");
  EXPECT_EQ(parse_url("https://[::1]:8443")->host, "::1");
}

TEST(Url, SaysWhatIsWrong) {
  for (const char* text : {"", "broker:80", "ftp://broker", "http:/broker", "http", "//broker"})
    EXPECT_EQ(read(text), "does not begin with http:// or https://") << text;
  for (const char* text : {"http://", "http:///x", "http://:80", "http://a:", "http://a:0", "http://a:65536", "http://a:x",
                           "http://::1/", "http://[::1", "http://[::1]x", "http://[a]", "http://?x"})
    EXPECT_EQ(read(text), "has no usable host and port") << text;
  for (const char* text : {"http://a b", "http://a/\r\nX: y", "http://a/\xc3\xa4", "http://a/\x7f"})
    EXPECT_EQ(read(text), "has a character that a URL cannot have") << text;
  for (const char* text : {"http://u:p@a/", "https://u@a", "http://@a"})
    EXPECT_EQ(read(text), "has a user or password, which is not allowed here") << text;
}

RC_GTEST_PROP(Url, WhatItIsMadeOfIsReadBack, (bool https, std::uint16_t number)) {
  const std::string host = *rc::gen::element<std::string>("broker-1", "10.0.0.1", "::1", "a.b.svc.cluster.local");
  const std::string path = *rc::gen::container<std::string>(rc::gen::elementOf(std::string("/a1%2F?&=@:;+~.")));
  const std::uint16_t port = std::max<std::uint16_t>(number, 1);
  const std::string address = join_host_port(host, port);
  const auto url = parse_url((https ? "https://" : "http://") + address + "/" + path);
  RC_ASSERT(url.has_value());
  RC_ASSERT((*url == Url{https, host, port, address, "/" + path}));
  RC_ASSERT((parse_url(url->text()) == url));
}

RC_GTEST_PROP(Url, WhateverIsReadIsReadBackAsTheSame, ()) {
  const std::string rest = *rc::gen::container<std::string>(rc::gen::elementOf(std::string("ab1:/?#[]@.")));
  const auto url = parse_url("http://" + rest);
  if (!url) return;
  RC_ASSERT((parse_url(url->text()) == url));
  RC_ASSERT(is_host_port(url->address()) && url->target.starts_with('/'));
}

}  // namespace
}  // namespace rq::http
