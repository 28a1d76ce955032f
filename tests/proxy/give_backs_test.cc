// The jobs that reach the proxy when nobody waits for them.
#include "tests/proxy/receiving.h"

namespace rq::proxy::test {
namespace {

TEST_F(Receiving, JobsThatArriveAfterTheTimeoutAreGivenBack) {
  begin_with({Mood::backlog, Mood::backlog});
  supply(500, batch_headers(3), "late");
  const auto receive_with_token = [&] {
    return ask(sim::http_request("POST", std::string(kReceive) + "&max=3", "", {{"Authorization", "Bearer secret"}})).body;
  };
  while (receive_with_token() != "1" || requests("POST ").empty()) continue;
  servers[0]->process().stand_still(20 * kSecond);
  EXPECT_EQ(receive_with_token(), "1");
  EXPECT_EQ(forwarder().receives().timeouts(), 1u);
  world.run_for(25 * kSecond);
  const auto requeues = requests("POST /v1/requeue?topic=t&channel=c&receipts=" + receipts(3) + "&attempt=false ");
  ASSERT_EQ(requeues.size(), 1u);
  EXPECT_NE(requeues[0].find("Authorization: Bearer secret"), std::string::npos);
  EXPECT_EQ(forwarder().receives().given_back(), 2u);
}

TEST_F(Receiving, AJobIsGivenBackIfItsWorkerHasLeft) {
  begin_with({Mood::backlog});
  for (const std::size_t bytes : {1, 500'000}) {
    supply(5, "X-RustQueue-Receipt: " + receipts(1) + "\r\n", std::string(bytes, 'x'));
    EXPECT_EQ(receive().status, 200);
    servers[0]->heads.clear();
    servers[0]->process().stand_still(500 * kMillisecond);
    Caller& caller = begin_receive();
    world.run_for(100 * kMillisecond);
    caller.end_output();
    world.run_for(kSecond);
    EXPECT_EQ(requests("POST /v1/requeue?topic=t&channel=c&receipts=" + receipts(1) + "&attempt=false ").size(), 1u);
  }
  EXPECT_EQ(forwarder().receives().messages(), 2u);
}

TEST_F(Receiving, AJobWhoseBodyBreaksOffIsGivenBack) {
  begin_with({Mood::backlog});
  supply(5, "X-RustQueue-Receipt: " + receipts(1) + "\r\n", "whole");
  servers[0]->answer = [whole = servers[0]->answer](const std::string& head) {
    const std::string response = whole(head);
    return response.ends_with("whole") ? response.substr(0, response.size() - 1) : response;
  };
  EXPECT_EQ(receive().status, 503);
  world.run_for(kSecond);
  EXPECT_EQ(requests("POST /v1/requeue").size(), 1u);
}

}  // namespace
}  // namespace rq::proxy::test
