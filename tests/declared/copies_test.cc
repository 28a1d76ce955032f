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

// The Console pauses the Topic at every moment of a redrive. Returns how often the job was then not delivered exactly once.
int pause_during_redrives(const char* topic, const char* bug = nullptr) {
  const std::vector<std::pair<std::string, std::string>> console = {{"Content-Type", "application/json"},
                                                                    {"X-RustQueue-Token", "console"}};
  FailedJob b;
  b.h.disk().put("token", "console");
  b.h.config().security.console_token_file = "token";
  b.h.config().security.console_management_enabled = true;
  if (bug != nullptr) b.plant(bug);
  EXPECT_TRUE(b.h.restart());
  EXPECT_EQ(b.h.http("POST", "/v1/manage/fences/sync", "{}", console).status, 200);
  int operations = 0, failures = 0;
  const auto manage = [&](std::string_view action) {
    const std::string json = fmt::format(R"({{"operation_id":"operation-{:08}","expected_revision":{},"topic":"{}"}})",
                                         ++operations, b.h.broker().engine().registry_revision(), topic);
    EXPECT_EQ(b.h.http("POST", fmt::format("/v1/manage/topics/{}", action), json, console).status, 200);
    b.h.run_for(500);
  };
  for (int lead_us = 0; lead_us <= 3'000; lead_us += 100) {
    b.fail_job();
    b.begin(http_request("POST", kRedrive, "", {}));
    b.h.world().run_for(lead_us * kMicrosecond);
    manage("pause");
    manage("unpause");
    EXPECT_EQ(b.post(kRedrive), "200");
    if (b.consume("t", "c") != "1") ++failures;
  }
  return failures;
}

TEST(RedrivenCopies, AManagedOperationDoesNotMakeARedriveCopyALetterTwice) {
  for (const char* topic : {"t", "t.c.DLQ"}) {
    EXPECT_EQ(pause_during_redrives(topic), 0) << topic;
    EXPECT_GT(pause_during_redrives(topic, "a_managed_operation_ends_a_redrive"), 0) << topic;
  }
}

// Two Channels hold the dead letter, and each is redriven.
void redrive_twice(FailedJob& b) {
  b.fail_job();
  const Bodies holders = {"support", "archive"};
  for (const std::string& holder : holders) ASSERT_EQ(b.post("/channel/create?topic=t.c.DLQ&channel=" + holder), "200");
  for (const std::string& holder : holders)
    ASSERT_EQ(json_of(b.h.http("POST", std::string(kRedrive) + "&via=" + holder)).at("moved"), 1);
}

void keep_the_window_open(broker::Config& config) { config.queue.bootstrap_retention_seconds = 3'600; }

TEST(RedrivenCopies, ACancelKnowsEveryCopyOfALetter) {
  FailedJob b(keep_the_window_open);
  redrive_twice(b);
  EXPECT_EQ(b.cancel(), "cancelled");
  EXPECT_EQ(b.consume("t", "c"), "");
}

// The first change after a start rewrites the file.
TEST(RedrivenCopies, EarlierCopiesSurviveRestartsAndANewFile) {
  FailedJob b(keep_the_window_open);
  redrive_twice(b);
  const std::string first = b.id;
  ASSERT_TRUE(b.h.restart());
  b.fail_job();
  ASSERT_TRUE(b.h.restart());
  b.id = first;
  EXPECT_EQ(b.cancel(), "cancelled");
  EXPECT_EQ(b.consume("t", "c"), "");
}

TEST(RedrivenCopies, TheOriginalIdFindsTheLetterOfAnEarlierCopy) {
  FailedJob b(keep_the_window_open);
  redrive_twice(b);
  const boost::json::value page = json_of(b.h.http("GET", "/v1/peek?topic=t&channel=c&body_bytes=0"));
  const std::string earlier(page.at("messages").at(0).at("id").as_string());
  ASSERT_EQ(b.post("/v1/dead-letters/move?topic=t&channel=c&id=" + earlier), "200");
  EXPECT_EQ(b.cancel(), "dead_letter");
  const boost::json::value letters = json_of(b.h.http("GET", "/v1/dead-letters?topic=t&channel=c&via=support&id=" + b.id));
  EXPECT_EQ(letters.at("messages").at(0).at("first_id").as_string(), b.id);
}

TEST(RedrivenCopies, ACancelFindsACopyThatAnotherChannelHasGot) {
  FailedJob b(keep_the_window_open);
  b.fail_job();
  ASSERT_EQ(b.post(kRedrive), "200");
  ASSERT_TRUE(b.h.stop());
  b.h.disk().remove("data/topics/74/redriven.json");
  ASSERT_TRUE(b.h.start());
  ASSERT_EQ(b.post("/channel/create?topic=t&channel=late"), "200");
  ASSERT_EQ(json_of(b.h.http("GET", "/v1/peek?topic=t&channel=late&body_bytes=0")).at("messages").as_array().size(), 2u);
  EXPECT_EQ(b.cancel(), "cancelled");
  EXPECT_EQ(b.consume("t", "late"), "");
}

TEST(RedrivenCopies, ACleanStopSavesTheRecordsThatAnEarlierWriteCouldNot) {
  FailedJob b([](broker::Config& config) { config.queue.http_consumers = config.security.open_bodies = true; });
  const Bodies obstacles = {"data/dead-letters.origins.tmp/x", "data/dead-letters.errors.tmp/x"};
  for (const std::string& obstacle : obstacles) b.h.disk().put(obstacle, "x");
  b.fail_job();
  ASSERT_EQ(b.post(kRedrive), "200");
  const std::string receipt = b.h.http("POST", "/v1/receive?topic=t&channel=c").header("x-rustqueue-receipt");
  ASSERT_EQ(b.h.http("POST", "/v1/reject?topic=t&channel=c&receipt=" + receipt, "no such user").status, 200);
  b.h.run_for(1'000);
  ASSERT_EQ(b.logged("warn retention_file_failed"), 2u);
  for (const std::string& obstacle : obstacles) {
    b.h.disk().remove(obstacle);
    b.h.disk().remove(obstacle.substr(0, obstacle.rfind('/')));
  }
  ASSERT_TRUE(b.h.stop() && b.h.start());
  const boost::json::value letters = json_of(b.h.http("GET", "/v1/dead-letters?topic=t&channel=c"));
  EXPECT_EQ(letters.at("messages").at(0).at("first_id").as_string(), b.id);
  EXPECT_EQ(letters.at("messages").at(0).at("error").as_string(), "no such user");
}

}  // namespace
}  // namespace rq::sim
