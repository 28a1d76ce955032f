// Receives with `max` at the proxy.
#include "tests/proxy/receiving.h"

namespace rq::proxy::test {
namespace {

TEST_F(Receiving, ABatchIsRelayedWithoutItsListOfReceipts) {
  begin_with({Mood::backlog});
  for (const std::size_t bytes : {100, 500'000}) {
    const std::string body(bytes, 'x');
    supply(500, batch_headers(100), body);
    const sim::HttpReply reply = begin_receive("&max=100").reply();
    EXPECT_TRUE(reply.body == body);
    EXPECT_EQ(reply.header("x-rustqueue-broker"), "0001");
    EXPECT_EQ(reply.header("x-rustqueue-receipts"), "");
  }
  EXPECT_EQ(forwarder().receives().messages(), 200u);
  EXPECT_EQ(forwarder().receives().batches(), 2u);
}

TEST_F(Receiving, MaxTravelsInAHeader) {
  begin_with({Mood::backlog});
  const sim::HttpReply reply = begin_receive("&max=7").reply();
  EXPECT_EQ(reply.body, "0");
  EXPECT_EQ(reply.header("x-rustqueue-broker"), "");
  EXPECT_NE(servers[0]->heads.back().find("X-RustQueue-Max: 7\r\n"), std::string::npos);
  EXPECT_EQ(servers[0]->heads.back().find("max="), std::string::npos);
  EXPECT_EQ(receive().header("x-rustqueue-broker"), "broker-0:4151");
  EXPECT_EQ(servers[0]->heads.back().find("X-RustQueue-Max"), std::string::npos);
}

TEST_F(Receiving, OnlyAsManyBatchesAreAskedForAsTheBacklogFills) {
  begin_with({Mood::backlog});
  supply(250, batch_headers(100), "{}");
  servers[0]->late_ns = [] { return 300 * kMillisecond; };
  for (int i = 0; i < 8; ++i) begin_receive("&max=100");
  world.run_for(500 * kMillisecond);
  EXPECT_EQ(requests("POST ").size(), 3u);
}

TEST_F(Receiving, TheLeasesOfABatchAreExtendedWhileItArrives) {
  begin_with({Mood::backlog});
  supply(500, batch_headers(100), std::string(500'000, 'x'));
  Caller& caller = begin_receive("&max=100");
  world.run_until([&] { return !caller.link().inbox.empty(); }, kSecond);
  process->stand_still(200 * kMillisecond);
  EXPECT_EQ(caller.reply().body.size(), 500'000u);
  world.run_for(kSecond);
  EXPECT_EQ(requests("POST /v1/extend?topic=t&channel=c&receipts=" + receipts(100) + " ").size(), 1u);
}

}  // namespace
}  // namespace rq::proxy::test
