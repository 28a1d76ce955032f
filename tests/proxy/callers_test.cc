// Publishes whose caller leaves while they wait in the proxy.
#include "core/proxy/session.h"
#include "tests/proxy/http_front.h"
#include "tests/proxy/tcp_stage.h"

namespace rq::proxy {
namespace {

class HttpCallers : public test::Forwarding {
 protected:
  static std::string stores(std::size_t) { return sim::WebServer::status(200, "OK"); }
  test::Caller& publish() { return begin_request(sim::http_request("POST", "/pub?topic=t", "m", {})); }
};

TEST_F(HttpCallers, OnlyThePublishWhoseCallerStillWaitsReachesABrokerThatReturns) {
  begin(1, stores);
  servers[0]->stop();
  test::Caller &patient = publish(), &gone = publish();
  world.run_for(kSecond);
  gone.end_output();
  world.run_for(10 * kMillisecond);
  servers[0]->start();
  EXPECT_EQ(patient.reply().status, 200);
  const sim::HttpReply refusal = gone.reply();
  EXPECT_EQ(refusal.status, 503);
  EXPECT_TRUE(refusal.body.starts_with("E_NO_BROKER ")) << refusal.body;
  world.run_for(Forwarder::kPatienceNs);
  EXPECT_EQ(asked(), 1u);
  EXPECT_EQ(forwarder().budget_used(), 0u);
}

TEST_F(HttpCallers, APublishThatPrefersNotToWaitTriesEveryBrokerOnce) {
  const auto impatient = [&]() -> test::Caller& {
    return begin_request(sim::http_request("POST", "/pub?topic=t", "m", {{"Prefer", "respond-async, wait=0"}}));
  };
  begin(2, stores);
  servers[0]->stop();
  for (int i = 0; i < 8; ++i) EXPECT_EQ(impatient().reply().status, 200);
  servers[1]->stop();
  test::Caller& refused = impatient();
  world.run_for(Forwarder::kPauseNs / 2);
  servers[1]->start();
  EXPECT_EQ(refused.reply().status, 503);
  EXPECT_EQ(asked(), 8u);
}

TEST_F(HttpCallers, APublishThatWaitsForAFreeConnectionIsDroppedToo) {
  limits.connections_max = 2 * Forwarder::kAttemptsPerBrokerMax;
  begin(1, [](std::size_t) { return ""; });
  for (std::uint32_t i = 0; i < Forwarder::kAttemptsPerBrokerMax; ++i) publish();
  world.run_for(kSecond);
  test::Caller& gone = publish();
  world.run_for(kSecond);
  gone.end_output();
  EXPECT_EQ(gone.reply().status, 503);
  EXPECT_EQ(asked(), Forwarder::kAttemptsPerBrokerMax);
}

// Tools such as nc close their side once they have sent the request.
TEST_F(HttpCallers, AHalfCloseDoesNotPreventAQuickRetry) {
  begin(2, stores);
  servers[0]->stop();
  for (int i = 0; i < 8; ++i) {
    test::Caller& caller = publish();
    caller.end_output();
    EXPECT_EQ(caller.reply().status, 200);
  }
  EXPECT_GT(forwarder().retries(), 0u);
}

class NsqCallers : public testing::Test, public test::TcpStage<Session> {};

TEST_F(NsqCallers, OnlyThePublishesWhoseCallerStillWaitsReachABrokerThatReturns) {
  add_scripted(1);
  begin({.age_seconds = 0}, 1 << 20);
  list({});
  sim::Client &patient = connect(), &gone = connect();
  patient.pub("t", "wanted");
  for (std::size_t i = 0; i < 2 * Session::kPipelineMax; ++i) gone.pub("t", "abandoned");
  world.run_for(kSecond);
  gone.shutdown_write();
  world.run_for(10 * kMillisecond);
  list(all);
  EXPECT_EQ(patient.answer().payload, "OK");
  EXPECT_TRUE(gone.answer().is_error("E_NO_BROKER"));
  EXPECT_TRUE(gone.wait_closed());
  EXPECT_EQ(scripted[0].bodies, std::vector<std::string>{"wanted"});
  EXPECT_EQ(front().budget.used(), 0u);
}

}  // namespace
}  // namespace rq::proxy
