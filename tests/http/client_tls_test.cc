// How the client's TLS handshakes with one server take turns.
#include "tests/http/client_support.h"

namespace rq::http::test {
namespace {

// It works through the handshakes one after the other, and responds to no request.
class BusyTlsServer final : public sim::ScriptedServer {
 public:
  using ScriptedServer::ScriptedServer;

  std::int64_t handshake_ns = 100 * kMillisecond;
  std::size_t requests = 0;
  std::int64_t longest_queue_ns = 0;

 private:
  void on_bytes(Conversation& conversation, Instant now) override {
    if (conversation.input.ends_with("\r\n\r\n")) {
      ++requests;
    } else if (conversation.input.starts_with('\x16') && conversation.input.ends_with('\n')) {
      busy_until_ = std::max(busy_until_, now) + handshake_ns;
      longest_queue_ns = std::max(longest_queue_ns, busy_until_ - now);
      conversation.say("TLS ready\n", busy_until_ - now);
    } else {
      return;
    }
    conversation.input.clear();
  }

  Instant busy_until_{};
};

class HandshakeTurns : public testing::Test {
 protected:
  std::vector<CallId> start_burst(const CallLimits& limits = {.connect_ns = kSecond}) {
    server.start();
    std::vector<CallId> calls;
    while (calls.size() < 60)
      calls.push_back(process.start({.origin = {server.process().ip() + ":443", true}, .limits = limits}));
    return calls;
  }

  sim::World world{5, {}};
  BusyTlsServer server{world, world.make_disk("server"), "server", "0.0.0.0:443"};
  ClientProcess process{world, "client", {.handshakes_by_origin_max = 4}};
};

TEST_F(HandshakeTurns, ABurstIsNotHeldAgainstAServerThatWorksThroughIt) {
  const std::vector<CallId> calls = start_burst();
  world.run_for(10 * kSecond);
  EXPECT_EQ(server.requests, calls.size());
  EXPECT_LE(server.longest_queue_ns, 4 * server.handshake_ns);
  for (const CallId call : calls) EXPECT_FALSE(process.told(call).failed);
  EXPECT_TRUE(process.stop());
}

// The burst takes 6 s, and the server never responds.
TEST_F(HandshakeTurns, TheLimitOfAWholeCallStartsWithItsTurn) {
  const std::vector<CallId> calls = start_burst({.connect_ns = 3 * kSecond, .all_ns = 2 * kSecond});
  world.run_for(7 * kSecond);
  EXPECT_EQ(server.requests, calls.size());
  world.run_for(1'500 * kMillisecond);
  for (const CallId call : calls) EXPECT_EQ(process.told(call).text, "failed: head timed out");
  EXPECT_TRUE(process.stop());
}

TEST_F(HandshakeTurns, TheLimitOfAWholeCallEndsItsWaitForAServerThatHangs) {
  server.handshake_ns = 100 * kSecond;
  const std::vector<CallId> calls = start_burst({.all_ns = kSecond});
  world.run_for(kSecond + 10 * kMillisecond);
  for (const CallId call : calls) EXPECT_EQ(process.told(call).text, "failed: securing timed out");
  EXPECT_TRUE(process.stop());
}

TEST_F(HandshakeTurns, AServerThatHangsFailsAllOfThemInTime) {
  server.handshake_ns = 100 * kSecond;
  const std::vector<CallId> calls = start_burst();
  world.run_for(kSecond + 10 * kMillisecond);
  for (const CallId call : calls) EXPECT_EQ(process.told(call).text, "failed: securing timed out");
  EXPECT_TRUE(process.stop());
}

TEST_F(HandshakeTurns, CancelledCallsPassTheirTurnOn) {
  const std::vector<CallId> calls = start_burst();
  world.run_for(50 * kMillisecond);
  for (const std::size_t number : {0, 1, 2, 3, 4, 30}) process.client().cancel(calls[number]);
  process.poke();
  world.run_for(10 * kSecond);
  EXPECT_EQ(server.requests, calls.size() - 6);
  EXPECT_TRUE(process.stop());
}

}  // namespace
}  // namespace rq::http::test
