// Which name the proxy verifies on the second hop, and what it remembers of failed handshakes.
#include "core/proxy/brokers/broker_tls.h"

#include <gtest/gtest.h>

namespace rq::proxy {
namespace {

class SecondHop : public testing::Test, private io::LogSink {
 protected:
  void list(const wire::Producer& broker, const std::string& name) {
    inventory.learn(0, 1, {broker}, {broker}, {}, 0, {}, {{broker.address, name}});
    inventory.end_round({});
  }
  template <class... Broker>
  std::string verified_name(const Broker&... broker) const {
    http::Call call{.origin = {kAddress}, .limits = {.connect_ns = kSecond}};
    tls.secure(call, broker...);
    EXPECT_TRUE(call.origin.tls && call.limits.tcp_ns == kSecond && call.limits.connect_ns > kSecond);
    return call.origin.tls_options.server_name;
  }

  static constexpr const char* kAddress = "10.0.0.1:4151";
  const wire::Producer first{"10.0.0.1", 4150, 4151, 1}, second{"10.0.0.2", 4150, 4151, 2}, heir{"10.0.0.1", 4150, 4151, 3};
  Inventory inventory{1};
  BrokerTls tls{*this, inventory};
  int lines = 0;

 private:
  void log(io::Level, std::string_view, std::string_view) override { ++lines; }
  void set_least(std::optional<io::Level>) override {}
  std::optional<io::Level> least() const override { return io::Level::info; }
};

TEST_F(SecondHop, AStoppingBrokerKeepsItsNameAlsoIfAnotherInheritsItsAddress) {
  list(first, "q-0.brokers");
  EXPECT_EQ(verified_name(first), "q-0.brokers");
  list(second, "q-1.brokers");
  EXPECT_EQ(verified_name(first), "q-0.brokers");
  EXPECT_EQ(verified_name(), "q-0.brokers");
  list(heir, "q-2.brokers");
  EXPECT_EQ(verified_name(first), "q-0.brokers");
  EXPECT_EQ(verified_name(heir), "q-2.brokers");
  EXPECT_EQ(verified_name(), "q-2.brokers");
}

TEST_F(SecondHop, OnlyLastingFailuresOfTlsItselfAreReported) {
  list(first, "q-0.brokers");
  const auto fail_at = [&](std::int64_t seconds, std::string_view reason) {
    const Instant now{seconds * kSecond};
    const io::Errc errc = reason == http::kTimedOut ? io::Errc::timed_out : io::Errc::tls;
    tls.on_failure(kAddress, {.stage = http::CallFailure::Stage::securing, .reason = reason, .errc = errc}, now);
    EXPECT_EQ(tls.paused(now).size(), 1u);
    EXPECT_TRUE(tls.paused(now + BrokerTls::kPauseNs).empty());
    return tls.report(first, now).has_value();
  };
  EXPECT_FALSE(fail_at(1, http::kTimedOut));
  EXPECT_FALSE(fail_at(9, http::kTimedOut));
  EXPECT_FALSE(fail_at(10, "tls: bad"));
  EXPECT_TRUE(fail_at(12, "tls: bad"));
  EXPECT_EQ(lines, 2);
  EXPECT_TRUE(tls.fails_everywhere(Instant{12 * kSecond}));
  EXPECT_EQ(tls.report(first, Instant{33 * kSecond})->detail, "tls: bad; the last attempt was 21 s ago");
  EXPECT_FALSE(tls.report(first, Instant{12 * kSecond} + BrokerTls::kMemoryNs));
  tls.on_response(kAddress);
  EXPECT_FALSE(tls.report(first, Instant{12 * kSecond}) || tls.fails_everywhere(Instant{12 * kSecond}));
}

}  // namespace
}  // namespace rq::proxy
