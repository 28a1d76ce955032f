// A redrive copies a dead letter once, and the original ID names every copy.
#include <fmt/format.h>

#include "core/wire/cancellation.h"
#include "tests/declared/declared_broker.h"

namespace rq::sim {
namespace {

constexpr const char* kRedrive = "/v1/dead-letters/redrive?topic=t&channel=c";

// Job 1 is a dead letter of the Channel c.
struct FailedJob : DeclaredBroker {
  explicit FailedJob(const BrokerHarness::Tweak& tweak = {})
      : DeclaredBroker("[[topics]]\nname = 't'\nchannels = ['c']", 3, tweak) {}

  void fail_job() {
    id = h.http("POST", "/pub?topic=t", body(1)).header("x-rustqueue-message-id");
    ASSERT_EQ(post("/v1/dead-letters/move?topic=t&channel=c&id=" + id), "200");
  }
  std::string cancel() {
    return wire::read_cancellation(h.http("POST", "/topic/cancel?topic=t&id=" + id).body).value().results.at(0).result;
  }
  Client& begin(const std::string& request) {
    Client& client = h.client();
    client.connect(h.http_address(), "");
    client.send(request);
    return client;
  }

  std::string id;
};

// The Console pauses the Topic at every moment of a redrive.
TEST(RedrivenCopies, AManagedOperationDoesNotMakeARedriveCopyALetterTwice) {
  const std::vector<std::pair<std::string, std::string>> console = {{"Content-Type", "application/json"},
                                                                    {"X-RustQueue-Token", "console"}};
  FailedJob b;
  b.h.disk().put("token", "console");
  b.h.config().security.console_token_file = "token";
  b.h.config().security.console_management_enabled = true;
  ASSERT_TRUE(b.h.restart());
  ASSERT_EQ(b.h.http("POST", "/v1/manage/fences/sync", "{}", console).status, 200);
  int operations = 0;
  const auto managed = [&](std::string_view action, std::string_view topic) {
    const std::string json = fmt::format(R"({{"operation_id":"operation-{:08}","expected_revision":{},"topic":"{}"}})",
                                         ++operations, b.h.broker().engine().registry_revision(), topic);
    return http_request("POST", fmt::format("/v1/manage/topics/{}", action), json, console);
  };
  for (const char* topic : {"t", "t.c.DLQ"}) {
    for (int lead_us = 0; lead_us <= 3'000; lead_us += 100) {
      b.fail_job();
      b.begin(http_request("POST", kRedrive, "", {}));
      b.h.world().run_for(lead_us * kMicrosecond);
      b.begin(managed("pause", topic));
      b.h.run_for(500);
      b.begin(managed("unpause", topic));
      b.h.run_for(500);
      ASSERT_EQ(b.post(kRedrive), "200");
      ASSERT_EQ(b.consume("t", "c"), "1") << topic << " " << lead_us;
    }
  }
}

}  // namespace
}  // namespace rq::sim
