// What the command lines of discovery and proxy mean, and what they are refused for.
#include <gtest/gtest.h>

#include "services/rustqueue-discovery/command_line.h"
#include "services/rustqueue-proxy/command_line.h"

namespace rq::service {
namespace {

std::string refusal(const DiscoveryLine& line) {
  const auto options = discovery_options(line);
  return options ? "" : options.error();
}
std::string refusal(const ProxyLine& line) {
  const auto options = proxy_options(line);
  return options ? "" : options.error();
}

TEST(DiscoveryLine, BrokersAreWrittenAsPeopleWriteThem) {
  DiscoveryLine line;
  line.brokers = " 10.0.0.1:4151, queue-2.example ,\n[fd00::1]:81,";
  const auto options = discovery_options(line);
  ASSERT_TRUE(options) << options.error();
  EXPECT_EQ(options->brokers, (discovery::Endpoints{"10.0.0.1:4151", "queue-2.example:4151", "[fd00::1]:81"}));
  line.brokers = "a b";
  EXPECT_NE(refusal(line).find("\"a b\""), std::string::npos);
  line.brokers = " , ";
  EXPECT_EQ(refusal(line), "--brokers contains no Broker address");
}

// DS-26, but that blank items are left out, as the Broker leaves them out
TEST(DiscoveryLine, AnOriginIsASchemeAndAHost) {
  DiscoveryLine line;
  line.brokers = "b";
  for (const char* origin : {"*", "a.example", "https://", "https://a/", "https://a?x", "https://a,b"}) {
    line.allowed_origins = origin;
    EXPECT_NE(refusal(line), "") << origin;
  }
  line.allowed_origins = "https://a.example, http://b:8080,";
  EXPECT_EQ(refusal(line), "");
}

TEST(DiscoveryLine, GatewaysHaveAnAddressOrAreOff) {
  DiscoveryLine line;
  line.brokers = "b";
  line.kodo = true;
  EXPECT_NE(refusal(line), "");
  line.kodo_gateway = " gateway ";
  EXPECT_EQ(refusal(line), "");
  line.kodo = false;
  EXPECT_NE(refusal(line), "");
  line.kodo_gateway.clear();
  EXPECT_EQ(refusal(line), "");
  line.kodo_cleanup = true;
  EXPECT_NE(refusal(line), "");
}

TEST(ProxyLine, WhoAsksForAGatewayGetsNoProxyInstead) {
  ProxyLine line;
  line.kodo = true;
  EXPECT_TRUE(refusal(line).starts_with("--kodo-compatibility-enabled: ")) << refusal(line);
  line.kodo = false;
  line.kodo_cleanup = true;
  EXPECT_TRUE(refusal(line).starts_with("--kodo-cleanup-enabled: ")) << refusal(line);
  line.kodo_cleanup = false;
  line.kodo_ordinal = "0";
  EXPECT_TRUE(refusal(line).starts_with("--kodo-gateway-ordinal: ")) << refusal(line);
}

// P-24
TEST(ProxyLine, NumbersThatCannotBeAreRefusedByName) {
  EXPECT_EQ(refusal(ProxyLine()), "");
  const auto with = [](auto ProxyLine::*member, std::uint64_t value) {
    ProxyLine line;
    line.*member = value;
    return refusal(line);
  };
  EXPECT_EQ(with(&ProxyLine::max_connections, 0), "--max-connections must be greater than 0");
  EXPECT_NE(with(&ProxyLine::shutdown_grace_seconds, 0), "");
  EXPECT_NE(with(&ProxyLine::max_inflight_bytes, 1'000), "");
  EXPECT_NE(with(&ProxyLine::max_inflight_bytes, 1ull << 32), "");
  EXPECT_NE(with(&ProxyLine::max_message_bytes, 70'000'000), "");
  EXPECT_NE(with(&ProxyLine::http_body_timeout_ms, UINT64_MAX), "");
  EXPECT_EQ(with(&ProxyLine::tcp_max_connection_age_seconds, 0), "");
  ProxyLine line;
  line.discovery_urls = "discovery:4161";
  EXPECT_NE(refusal(line).find("\"discovery:4161\""), std::string::npos);
}

}  // namespace
}  // namespace rq::service
