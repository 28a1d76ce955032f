// The text of a REQ or a REJ that makes a dead letter, and who may see it.
#include "core/nsq/last_error.h"

#include <algorithm>

#include "core/queue/jobs/recent_letters.h"
#include "tests/broker/on_call.h"

namespace rq::sim {
namespace {

class LastError : public testing::Test, public OnCall {
 protected:
  static constexpr const char* kFile = "data/dead-letters.errors";
  static constexpr const char* kRejects = R"({"feature_negotiation":true,"reject":true})";

  LastError() : OnCall(true, [](broker::Config& config) { config.queue.max_delivery_attempts = 3; }) { create("t", {"c", "d"}); }

  // The Channel's next message is delivered once for each answer, such as "REQ HTTP 500".
  void fail(std::string_view channel, const Texts& answers, const char* wishes = kRejects) {
    Client& consumer = h.consumer("t", channel, 1, wishes);
    for (const std::string& answer : answers)
      consumer.send(answer.substr(0, 4) + consumer.message().value().id + " 0" + answer.substr(3) + "\n");
    h.run_for(2'000);
    consumer.close();
  }
  Texts errors(const std::string& channel, const std::string& more = "") {
    Texts out;
    const boost::json::object page = object("GET", "/v1/dead-letters?topic=t&channel=" + channel + more);
    for (const boost::json::value& letter : page.at("messages").as_array())
      out.emplace_back(letter.as_object().contains("error") ? std::string(letter.at("error").as_string()) : "none");
    return out;
  }
};

TEST_F(LastError, EachLetterHasTheTextOfItsLastDelivery) {
  publish("t", {"job"});
  fail("c", {"REQ HTTP 500: first", "REQ HTTP 502: no such  customer"});
  fail("d", {"REJ exit status 65"});
  for (int run = 0; run < 2; ++run) {
    EXPECT_EQ(errors("c"), Texts{"HTTP 502: no such  customer"});
    EXPECT_EQ(errors("d"), Texts{"exit status 65"});
    ASSERT_TRUE(h.restart());
  }
  EXPECT_EQ(h.disk().content(kFile).find("first"), std::string::npos);
  EXPECT_TRUE(std::ranges::none_of(h.log, [](const std::string& line) { return line.find("customer") != line.npos; }));
}

TEST_F(LastError, ItIsKeptOnlyWhereRejectWasNegotiated) {
  publish("t", {"job"});
  fail("c", {"REQ one", "REQ two"}, "");
  EXPECT_EQ(errors("c"), Texts{"none"});
}

TEST_F(LastError, ItIsEscapedAndCutBetweenCharacters) {
  std::string text = "\x1b[2J\xff";
  while (text.size() < 400) text += "ü";
  publish("t", {"job"});
  fail("c", {"REJ " + text});
  const std::string shown = errors("c").at(0);
  EXPECT_TRUE(shown.starts_with(R"(\x1b[2J\xff)") && shown.ends_with("ü")) << shown;
  EXPECT_NEAR(static_cast<double>(shown.size()), nsq::kLastErrorBytesMax - 0.5, 0.5);
}

TEST_F(LastError, ADamagedFileOfAnOlderReleaseCostsOnlyTheTexts) {
  publish("t", {"one"});
  fail("c", {"REJ first"});
  publish("t", {"two"});
  fail("c", {"REJ second"});
  const std::string whole = h.disk().content(kFile);
  const std::pair<std::string, Texts> rows[] = {{whole.substr(0, whole.size() - 1), {"first", "none"}},
                                                {std::string(whole.size(), 'x'), {"none", "none"}},
                                                {"", {"none", "none"}}};
  for (const auto& [content, left] : rows) {
    h.kill();
    h.disk().put(kFile, content);
    forget_letter_log(h);
    ASSERT_TRUE(h.start());
    EXPECT_EQ(errors("c"), left);
    EXPECT_EQ(column("/v1/dead-letters?topic=t&channel=c", "cause"), Texts(2, "rejected"));
  }
}

TEST_F(LastError, TheFileForOlderReleasesIsBoundedAndCostsNoLetterItsText) {
  constexpr int kBatches = 20, kBatch = 2'000;
  h.config().storage.max_segment_bytes = h.config().storage.entry_cache_bytes = 8 << 20;
  ASSERT_TRUE(h.restart());
  std::string lines;
  for (int i = 0; i < kBatch; ++i) lines += "x\n";
  Client& consumer = h.consumer("t", "c", kBatch, kRejects);
  for (int batch = 0; batch < kBatches; ++batch) {
    ASSERT_EQ(h.http("POST", "/mpub?topic=t", lines).status, 200);
    std::string answers;
    for (int i = 0; i < kBatch; ++i) answers += "REJ " + consumer.message().value().id + " 0 " + std::string(256, 'e') + "\n";
    consumer.send(answers);
    h.run_for(2'000);
    EXPECT_LE(h.disk().content(kFile).size(), 2 * queue::RecentErrors::kBytesMax + (1 << 20));
  }
  ASSERT_TRUE(h.restart());
  EXPECT_EQ(errors("c", "&limit=1"), Texts{std::string(256, 'e')});
  EXPECT_EQ(errors("c", "&limit=1&from=" + std::to_string(kBatches * kBatch)), Texts{std::string(256, 'e')});
}

TEST_F(LastError, ItIsShownOnlyWhereBodiesAre) {
  publish("t", {"job"});
  fail("c", {"REJ private"});
  EXPECT_EQ(errors("c", "&body_bytes=0"), Texts{"none"});
  const auto shown = [&] {
    EXPECT_TRUE(h.restart());
    const boost::json::object page = object("GET", "/v1/dead-letters?topic=t&channel=c");
    const boost::json::object& letter = page.at("messages").at(0).as_object();
    EXPECT_EQ(letter.contains("error"), letter.contains("body_base64"));
    return letter.contains("error");
  };
  broker::Config::Security& security = h.config().security;
  security.admin_token_file.reset();
  EXPECT_FALSE(shown());
  security.open_bodies = true;
  EXPECT_TRUE(shown());
  security.auth_http_addresses = {"auth:80"};
  security.leaves_http_open = true;  // Otherwise the route itself is closed.
  EXPECT_FALSE(shown());
}

}  // namespace
}  // namespace rq::sim
