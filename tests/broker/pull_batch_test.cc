// Workers that take and answer several jobs with one request.
#include <rapidcheck/gtest.h>

#include "core/base/base64.h"
#include "core/base/utf8.h"
#include "core/pull/batch.h"
#include "tests/broker/pull_fixture.h"

namespace rq::sim {
namespace {

using PullBatches = Pulling;

TEST_F(PullBatches, ABatchTakesWhatWaitsAndItsFinishSurvivesAPowerLoss) {
  start();
  publish_many(130);
  const boost::json::array full = receive_batch(100), rest = receive_batch(100);
  ASSERT_EQ(full.size(), 100u);
  ASSERT_EQ(rest.size(), 30u);
  EXPECT_EQ(field(full[99], "body"), "job");
  EXPECT_EQ(field(full[99], "attempts"), "1");
  EXPECT_EQ(field(full[99], "lease_ms"), "60000");
  EXPECT_TRUE(shows("/metrics", "rustqueue_http_leases 130\n"));
  EXPECT_TRUE(shows("/metrics", "rustqueue_http_receives_total 2\n"));
  EXPECT_EQ(answer_all("finish", full).body.find("410"), std::string::npos);
  h.power_loss();
  ASSERT_TRUE(h.start());
  EXPECT_EQ(receive_batch(100).size(), 30u);
}

TEST_F(PullBatches, EachReceiptGetsItsOwnResultInTheOrderOfTheRequest) {
  start();
  publish_many(4);
  const boost::json::array first = receive_batch(3, "&lease=2000"), second = receive_batch(3);
  h.http("POST", "/topic/cancel?topic=t&id=" + field(first[0], "id"));
  EXPECT_EQ(answer_all("extend", {first[1], first[0]}, "&lease=9000").body,
            R"({"results":[{"status":200,"lease_ms":9000},{"status":410,"reason":"removed"}]})");
  h.run_for(2'100);
  EXPECT_EQ(answer_all("finish", {second[0], first[2], first[1]}).body,
            R"({"results":[{"status":200},{"status":410,"reason":"expired"},{"status":200}]})");
  const boost::json::array again = receive_batch(3);
  ASSERT_EQ(again.size(), 1u);
  EXPECT_EQ(field(again[0], "id"), field(first[2], "id"));
  EXPECT_EQ(answer_all("finish", {first[2], again[0]}).body, R"({"results":[{"status":410,"reason":"expired"},{"status":200}]})");
  EXPECT_TRUE(shows("/stats?format=json", R"("client_count":1)"));
}

TEST_F(PullBatches, OneDelayAndOneErrorApplyToAll) {
  h.config().security.open_bodies = true;
  start();
  publish_many(3);
  EXPECT_EQ(answer_all("requeue", receive_batch(3), "&defer=3000").status, 200);
  EXPECT_TRUE(receive_batch(3).empty());
  h.run_for(3'100);
  EXPECT_EQ(answer_all("reject", receive_batch(3), "", "no such table").status, 200);
  ASSERT_TRUE(h.run_until([&] { return shows("/v1/dead-letters?topic=t&channel=c", R"("depth":3)"); }));
  const boost::json::value letters = boost::json::parse(h.http("GET", "/v1/dead-letters?topic=t&channel=c").body);
  for (const boost::json::value& letter : letters.at("messages").as_array()) EXPECT_EQ(field(letter, "error"), "no such table");
}

TEST_F(PullBatches, ALargeMessageEndsABatchAndThenArrivesAlone) {
  start();
  for (const std::size_t bytes : {100'000, 100'000, 100'000, 300'000, 1})
    ASSERT_EQ(h.http("POST", "/pub?topic=t", std::string(bytes, 'x')).status, 200);
  EXPECT_EQ(receive_batch(100).size(), 2u);
  EXPECT_EQ(receive_batch(100).size(), 1u);
  const HttpReply large = receive("&max=100");
  EXPECT_EQ(large.header("content-type"), "application/octet-stream");
  EXPECT_EQ(large.header("x-rustqueue-broker"), large.header("x-rustqueue-message-id").substr(0, 4));
  EXPECT_EQ(large.body.size(), 300'000u);
  EXPECT_EQ(receive_batch(100).size(), 1u);
  EXPECT_EQ(h.broker().engine().metrics().delivery_bytes, 0u);
}

TEST_F(PullBatches, OnlyAChannelWithoutLimitsAndWithFiveDeliveriesPermitsReceivingAhead) {
  const std::pair<std::string, std::string> cases[] = {
      {"max_deliveries = 5", "true"},
      {"max_deliveries = 0", "true"},
      {"max_deliveries = 4", ""},
      {"max_deliveries = 9, max_running = 1000", ""},
      {"max_deliveries = 9, max_running_per_key = 1000", ""},
      {"max_deliveries = 9, rate = \"1000/s\"", ""},
      {"max_deliveries = 9, rate_per_key = \"1000/s\"", ""},
  };
  std::string topics = "[[topics]]\nname = \"t\"\nhome = 1\nchannels = [\n";
  for (std::size_t i = 0; i < std::size(cases); ++i)
    topics += "{ name = \"c" + std::to_string(i) + "\", " + cases[i].first + " },\n";
  h.config().storage.feature_level = 4;
  h.config().queue.max_delivery_attempts = 5;  // four deliveries
  h.config().queue.topics_file = "topics.toml";
  h.disk().put("topics.toml", topics + "]\n");
  start();
  publish_many(2);
  const auto permission = [&](const std::string& channel) {
    const HttpReply reply = h.http("POST", "/v1/receive?topic=t&max=1&wait=1000&channel=" + channel);
    EXPECT_EQ(reply.status, 200) << channel;
    return reply.header("x-rustqueue-receive-ahead");
  };
  for (std::size_t i = 0; i < std::size(cases); ++i)
    EXPECT_EQ(permission("c" + std::to_string(i)), cases[i].second) << cases[i].first;
  EXPECT_EQ(permission("c"), "");
  h.config().queue.max_delivery_attempts = 6;
  ASSERT_TRUE(h.restart());
  EXPECT_EQ(permission("c"), "true");
}

TEST_F(PullBatches, GivingJobsBackCountsAgainstTheHandlerOnlyIfItGoesOnWithoutAFinish) {
  const auto give_back = [&] {
    const boost::json::array held = receive_batch(20);
    h.run_for(100);
    EXPECT_EQ(answer_all("requeue", held, "&attempt=false").status, 200);
  };
  const auto is_blamed = [&] { return shows("/stats?format=json", "requeues_since_finish"); };
  start();
  publish_many(30);
  for (int round = 0; round < 2; ++round) {
    give_back();
    give_back();
    h.run_for(5'000);
    EXPECT_FALSE(is_blamed());
    give_back();
    EXPECT_TRUE(is_blamed());
    answer_all("finish", receive_batch(1));
  }
}

// A batch that is too large for the socket's buffers, on its way to a worker that doesn't read yet.
class StalledBatch : public Pulling {
 protected:
  void receive_without_reading() {
    worker_ = &h.client();
    worker_->connect(h.http_address(), "");
    worker_->stop_reading(true);
    worker_->send(http_request("POST", "/v1/receive?topic=t&channel=c&max=3", "", {}));
    h.run_for(100);
    EXPECT_TRUE(shows("/metrics", "rustqueue_http_leases 3\n"));
    EXPECT_TRUE(shows("/metrics", "rustqueue_http_receives_total 0\n"));
  }
  std::string read_and_finish() {
    worker_->stop_reading(false);
    if (!h.run_until([&] { return reply_of(*worker_).status == 200; }, 2'000)) return "the response was cut";
    return answer_all("finish", boost::json::parse(reply_of(*worker_).body).at("messages").as_array()).body;
  }
  void set_ttl(int seconds) {
    const std::string target = "/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds=";
    ASSERT_EQ(h.http("POST", target + std::to_string(seconds)).status, 200);
  }

  const std::string large_ = std::string(80'000, 'x');
  Client* worker_ = nullptr;
};

TEST_F(StalledBatch, LosesOnlyTheJobThatExpires) {
  start();
  set_ttl(10);
  publish_many(1, large_);
  h.run_for(9'000);
  publish_many(2, large_);
  receive_without_reading();
  h.run_for(1'500);
  EXPECT_EQ(read_and_finish(), R"({"results":[{"status":410,"reason":"removed"},{"status":200},{"status":200}]})");
}

TEST_F(StalledBatch, OutlastsAChangeOfPolicy) {
  start();
  publish_many(3, large_);
  receive_without_reading();
  set_ttl(600);
  EXPECT_EQ(read_and_finish(), R"({"results":[{"status":200},{"status":200},{"status":200}]})");
}

TEST_F(StalledBatch, ComesBackAtOnceIfItsWorkerLeavesAfterOneJobWasCancelled) {
  start();
  const std::string id = h.http("POST", "/pub?topic=t", large_).header("x-rustqueue-message-id");
  publish_many(2, large_);
  receive_without_reading();
  ASSERT_EQ(h.http("POST", "/topic/cancel?topic=t&id=" + id).status, 200);
  EXPECT_TRUE(shows("/metrics", "rustqueue_http_leases 2\n"));
  worker_->close();
  h.run_for(1'000);
  EXPECT_EQ(receive_batch(3).size(), 2u);
}

TEST_F(PullBatches, ABadListChangesNothing) {
  start();
  publish_many(101);
  for (const char* max : {"0", "101", "-1", "ten", ""})
    EXPECT_NE(receive(std::string("&max=") + max).body.find("from 1 to 100"), std::string::npos) << max;
  boost::json::array all = receive_batch(100);
  all.push_back(receive_batch(100).at(0));
  const boost::json::value foreign{{"receipt", "ffff" + field(all[0], "receipt").substr(4)}}, blank{{"receipt", ""}};
  const std::pair<boost::json::array, const char*> cases[] = {
      {all, "at most 100"},
      {{all[0], all[1], all[0]}, "twice"},
      {{all[0], foreign}, "different Brokers"},
      {{all[0], blank}, "comma-separated"},
  };
  for (const auto& [messages, cause] : cases) {
    const HttpReply reply = answer_all("finish", messages);
    EXPECT_EQ(reply.status, 400);
    EXPECT_NE(reply.body.find(cause), std::string::npos) << reply.body;
  }
  EXPECT_TRUE(shows("/metrics", "rustqueue_http_leases 101\n"));
}

TEST_F(PullBatches, MaxRdyCountLimitsReceivesAndNotJobs) {
  h.config().limits.max_rdy_count = 2;
  start();
  publish_many(30);
  EXPECT_EQ(receive_batch(10).size(), 10u);
  EXPECT_EQ(receive_batch(10).size(), 10u);
  EXPECT_EQ(receive("&max=10").status, 429);
}

TEST_F(PullBatches, OnlyTheProxyGetsTheReceiptsInAHeader) {
  start();
  publish_many(4);
  EXPECT_EQ(receive("&max=2").header("x-rustqueue-receipts"), "");
  const HttpReply reply = h.http("POST", "/v1/receive?topic=t&channel=c", "", {{"X-RustQueue-Max", "2"}});
  const boost::json::array messages = boost::json::parse(reply.body).at("messages").as_array();
  EXPECT_EQ(reply.header("x-rustqueue-receipts"), field(messages.at(0), "receipt") + "," + field(messages.at(1), "receipt"));
}

bool is_ordinary_text(std::string_view text) {
  for (Character next; !text.empty(); text.remove_prefix(next.bytes)) {
    next = first_character(text);
    const bool is_blank = next.code == '\t' || next.code == '\n' || next.code == '\r';
    if (!next.valid || (next.code < 0x20 && !is_blank) || (next.code >= 0x7f && next.code <= 0x9f)) return false;
  }
  return true;
}

RC_GTEST_PROP(PullBatchJson, AnyBodyComesBackUnchanged, ()) {
  const auto piece = rc::gen::weightedOneOf<std::string>(
      {{30, rc::gen::element<std::string>("a", "plain text ", "~ !#[]", "\"", "\\", "\n", "\r\t", "é", "日本", "😀")},
       {1, rc::gen::map(rc::gen::inRange(0, 256), [](int byte) { return std::string(1, static_cast<char>(byte)); })},
       {1, rc::gen::element<std::string>("\x7f", "\xc2\x85", "\xed\xa0\x80", "\xff")}});
  std::string body;
  for (const std::string& each : *rc::gen::container<std::vector<std::string>>(piece)) body += each;
  const pull::BatchMessage message{.receipt = {1, 2, 3}, .body = body};
  const boost::json::value parsed = boost::json::parse(pull::batch_json(std::span(&message, 1))).at("messages").at(0);
  if (is_ordinary_text(body)) {
    RC_ASSERT(std::string(parsed.at("body").as_string()) == body);
  } else {
    RC_ASSERT(from_base64(parsed.at("body_base64").as_string()).value() == body);
  }
}

}  // namespace
}  // namespace rq::sim
