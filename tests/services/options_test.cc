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

// G-01
TEST(ProxyLine, AGatewayStartsOnlyWithTheLimitsOfTheProfile) {
  const auto with = [](auto change) {
    ProxyLine line;
    line.kodo = true;
    line.pod_name = "queue-kodo-gateway-2";
    line.max_message_bytes = 104'857'600;
    line.max_body_bytes = 134'217'728;
    line.max_inflight_bytes = 142'606'336;
    change(line);
    const std::string text = refusal(line);
    return text.substr(0, text.find_first_of(" :"));
  };
  EXPECT_EQ(with([](ProxyLine&) {}), "");
  EXPECT_EQ(with([](ProxyLine& line) { --line.max_inflight_bytes; }), "--max-inflight-bytes");
  EXPECT_EQ(with([](ProxyLine& line) { line.max_message_bytes = 104'857'599; }), "--max-message-bytes");
  EXPECT_EQ(with([](ProxyLine& line) { --line.max_body_bytes; }), "--max-body-bytes");
  EXPECT_EQ(with([](ProxyLine& line) { line.http_address = "0.0.0.0:4150"; }), "--http-address");
  EXPECT_EQ(with([](ProxyLine& line) { line.pod_name = "queue-kodo-gateway-3"; }), "--kodo-gateway-ordinal");
  EXPECT_EQ(with([](ProxyLine& line) { line.pod_name = ""; }), "--kodo-gateway-ordinal");
  EXPECT_EQ(with([](ProxyLine& line) { line.kodo_cleanup = true; }), "--kodo-cleanup-enabled");
  EXPECT_EQ(with([](ProxyLine& line) { line.kodo = false, line.kodo_ordinal = "0"; }), "--kodo-gateway-ordinal");
}

TEST(ProxyLine, TheMessageLimitAndTheCommandTimeoutApplyOnlyWhenSet) {
  ProxyLine line;
  line.max_body_bytes = 1'048'576;
  EXPECT_EQ(proxy_options(line).value().tcp.message_bytes_max, 0u);
  EXPECT_EQ(proxy_options(line).value().tcp.command_ns, 0);
  line.max_message_bytes = 1'000;
  line.tcp_command_timeout_ms = 200;
  EXPECT_EQ(proxy_options(line).value().tcp.message_bytes_max, 1'000u);
  EXPECT_EQ(proxy_options(line).value().forwards.message_bytes_max, 1'000u);
  EXPECT_EQ(proxy_options(line).value().tcp.command_ns, 200 * kMillisecond);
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
  EXPECT_EQ(refusal(line), "");
  line.discovery_urls = "tcp://discovery:4161";
  EXPECT_NE(refusal(line).find("\"tcp://discovery:4161\""), std::string::npos);
}

}  // namespace
}  // namespace rq::service
