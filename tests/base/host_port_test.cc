// "host:port": what is read, what is refused, and that reading and writing are inverse.
#include "core/base/host_port.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

namespace rq::test {
namespace {

TEST(HostPort, NamesAddressesAndBracketedIpv6AreTakenApart) {
  EXPECT_EQ(split_host_port("lookup:4160"), (HostPort{"lookup", 4160}));
  EXPECT_EQ(split_host_port("a.b-c_d:0"), (HostPort{"a.b-c_d", 0}));
  EXPECT_EQ(split_host_port("127.0.0.1:65535"), (HostPort{"127.0.0.1", 65535}));
  EXPECT_EQ(split_host_port("[::1]:080"), (HostPort{"::1", 80}));
  EXPECT_EQ(split_host_port("[fe80::1%eth0]:80"), (HostPort{"fe80::1%eth0", 80}));
  EXPECT_EQ(split_host_port(std::string(255, 'a') + ":1")->host.size(), 255u);
}

TEST(HostPort, AnythingElseIsRefused) {
  for (const char* bad :
       {"",           ":1",     "a",       "a:",        "a:65536", "a:000001", "a:+1",      "a:x",          "a:1 ",
        "::1:1",      "[]:1",   "[::1]",   "[::1:1",    "::1]:1",  "[a]:1",    "[[::1]]:1", "[::1][::1]:1", "a b:1",
        "http://a:1", "a\"b:1", "a\x7f:1", "\xc3\xa4:1"})
    EXPECT_FALSE(split_host_port(bad)) << bad;
  EXPECT_FALSE(split_host_port(std::string(256, 'a') + ":1"));
}

TEST(HostPort, WhatCanBeConnectedToHasAPortFromOneOnWithoutLeadingZeros) {
  for (const char* good : {"lookup:4160", "127.0.0.1:1", "[::1]:65535", "a.b-c_d:4160"}) EXPECT_TRUE(is_host_port(good)) << good;
  for (const char* bad : {"", "a", "a:0", "a:01", "a:65536", "::1:1"}) EXPECT_FALSE(is_host_port(bad)) << bad;
}

TEST(HostPort, TheHostOfAnAddressIsWithoutPortAndBrackets) {
  EXPECT_EQ(host_of("1.2.3.4:80"), "1.2.3.4");
  EXPECT_EQ(host_of("[::1]:80"), "::1");
  EXPECT_EQ(host_of("somewhere"), "somewhere");
}

TEST(HostPort, Ipv6MayLeaveOutZerosOnceAndEndWithAnIpv4Address) {
  for (const char* good :
       {"::", "::1", "1::", "fe80::1:2", "1:2:3:4:5:6:7:8", "::ffff:10.0.0.1", "1:2:3:4:5:6:1.2.3.4", "ABCD::"})
    EXPECT_TRUE(is_ipv6(good)) << good;
  for (const char* bad : {"", ":", ":::", "1", "1:2", "1::2::3", "1:2:3:4:5:6:7:8:9", "1:2:3:4:5:6:7::8",
                          "12345::", "g::", "::1.2.3", "1.2.3.4::", "::1.2.3.4:5", "1:2:3:4:5:6:7:1.2.3.4", "fe80::1%eth0"})
    EXPECT_FALSE(is_ipv6(bad)) << bad;
  for (const char* good : {"0.0.0.0", "255.255.255.255", "10.0.0.1"}) EXPECT_TRUE(is_ipv4(good)) << good;
  for (const char* bad : {"", "1.2.3", "1.2.3.4.5", "1.2.3.", ".1.2.3", "256.1.1.1", "01.2.3.4", "1.2.3.4 ", "a.b.c.d"})
    EXPECT_FALSE(is_ipv4(bad)) << bad;
  EXPECT_FALSE(is_ipv4({"1.2.3.4\0x", 9}));
  EXPECT_FALSE(is_ipv6({"::1\0x", 5}));
}

RC_GTEST_PROP(HostPort, WhatIsWrittenIsReadBack, (std::uint16_t port)) {
  const std::string name = *rc::gen::nonEmpty(rc::gen::container<std::string>(rc::gen::elementOf(std::string("az09.-_"))));
  const std::string ipv6 = "fe80::" + *rc::gen::container<std::string>(4, rc::gen::elementOf(std::string("0123456789abcdef")));
  for (const std::string& host : {name.substr(0, 255), ipv6}) {
    const std::string text = join_host_port(host, port);
    RC_ASSERT(split_host_port(text) == (HostPort{host, port}));
    RC_ASSERT(join_host_port(text.substr(0, text.rfind(':')), port) == text);  // brackets that are there stay the only ones
  }
}

// Whatever is read is the same after it was written, up to leading zeros of the port.
RC_GTEST_PROP(HostPort, WhatIsReadIsWrittenAsIs, ()) {
  const std::string text = *rc::gen::container<std::string>(rc::gen::elementOf(std::string("a1[]::.%"))) + ":" +
                           *rc::gen::container<std::string>(rc::gen::elementOf(std::string("0189")));
  const auto parts = split_host_port(text);
  if (!parts) return;
  const std::string written = join_host_port(parts->host, parts->port);
  RC_ASSERT(split_host_port(written) == parts);
  RC_ASSERT(is_host_port(text) == (parts->port != 0 && written == text));
}

}  // namespace
}  // namespace rq::test
