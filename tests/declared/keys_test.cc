// Keys and trace contexts at one Broker. sim/drills/keys.cc checks order and overlap under load and crashes.
#include <boost/json/parse.hpp>

#include "core/storage/format/envelope.h"
#include "tests/declared/keyed_broker.h"

namespace rq::sim {
namespace {

const std::string kTrace = "00-0123456789abcdef0123456789abcdef-0123456789abcdef-01";

TEST(Keys, AJobKeepsItsSlotBetweenRetries) {
  KeyedBroker b;
  b.add("&key=a", "a1\na2");
  b.add("&key=b", "b1");
  b.add("", "x\ny");
  EXPECT_EQ(b.start(), "a1 x b1 y");
  b.end("a1", "requeue?defer=5000");
  EXPECT_EQ(b.start(), "");
  EXPECT_EQ(b.channel().waiting_for_key, 1u);
  EXPECT_EQ(b.channel().limited_by, "max_running_per_key");
  for (const char* body : {"x", "b1", "y"}) b.end(body);
  ASSERT_TRUE(b.h.stop() && b.h.start());
  EXPECT_EQ(b.start(), "");
  b.h.run_for(5'000);
  EXPECT_EQ(b.start(), "a1");
  b.end("a1");
  EXPECT_EQ(b.start(), "a2");
}

TEST(Keys, ADeadLetterFreesItsSlotAndItsRedriveJoinsTheEnd) {
  KeyedBroker b;
  b.add("&key=a", "a1\na2\na3");
  EXPECT_EQ(b.start(), "a1");
  b.end("a1", "reject?");
  EXPECT_EQ(b.start(), "a2");
  b.post("/v1/dead-letters/redrive?topic=t&channel=c");
  b.end("a2");
  EXPECT_EQ(b.start(), "a3");
  b.end("a3");
  EXPECT_EQ(b.start(), "a1");
}

TEST(Keys, ADelayedJobJoinsWhenItIsDueAndACancelledOneLeaves) {
  KeyedBroker b;
  b.add("&key=a&defer=5000", "late");
  b.add("&key=a", "a1");
  const std::string second = b.add("&key=a", "a2");
  b.add("&key=a", "a3\na4");
  EXPECT_EQ(b.start(), "a1");
  b.post("/topic/cancel?topic=t&id=" + second);
  b.end("a1");
  EXPECT_EQ(b.start(), "a3");
  b.h.run_for(5'000);
  EXPECT_EQ(b.start(), "");
  b.end("a3");
  EXPECT_EQ(b.start(), "late");
}

TEST(Keys, ALimitThatIsAddedCountsTheRunningJobsAndOneThatIsRemovedFreesTheLines) {
  KeyedBroker b("");
  b.add("&key=a", "a1\na2");
  EXPECT_EQ(b.start(), "a1 a2");
  b.rewrite(KeyedBroker::file(", max_running_per_key = 2"));
  b.add("&key=a", "a3\na4\na5");
  EXPECT_EQ(b.start(), "");
  b.end("a2");
  EXPECT_EQ(b.start(), "a3");
  b.rewrite(KeyedBroker::file(""));
  EXPECT_EQ(b.start(), "a4 a5");
}

TEST(Keys, UnderARateAnotherKeyPassesALongBacklog) {
  KeyedBroker b(", rate = '60/m', max_running_per_key = 50");
  b.add("&key=big", repeated("big", 10'000));
  Client& consumer = b.h.consumer("t", "c", 100);
  b.h.run_for(2'500);
  b.add("&key=small", "small");
  consumer.take_frames();
  b.h.run_for(3'000);
  EXPECT_EQ(std::ranges::count(consumer.messages(), "small", &Message::body), 1);
}

TEST(Keys, ManyDifferentKeysStayWithinTheBudgetForGaps) {
  KeyedBroker b(", max_running_per_key = 1", 4, [](broker::Config& config) { config.limits.node_gap_bytes = 20'000; });
  for (int number = 1; number <= 300; ++number) b.add("&key=" + std::to_string(number), std::to_string(number));
  EXPECT_LT(b.channel().gap_percent, 50u);
  EXPECT_EQ(b.consume("t", "c"), "1-300");
}

TEST(Keys, DoctorNamesTheJobThatBlocksOthersButNotItsKey) {
  KeyedBroker b;
  const std::string id = b.add("&key=secret", "bad\nnext\nlast");
  for (int attempt = 1; attempt <= 3; ++attempt) {
    EXPECT_EQ(b.start(), "bad");
    b.end("bad", attempt < 3 ? "requeue?defer=0" : "requeue?defer=600000");
  }
  b.h.run_for(130'000);
  EXPECT_TRUE(b.doctor_says("key_blocked", "job " + id + " has had 3 attempts, with 2 waiting messages"));
  EXPECT_NE(b.h.http("GET", "/metrics").body.find(R"(rustqueue_channel_waiting_for_key{topic="t",channel="c"} 2)"),
            std::string::npos);
  EXPECT_TRUE(b.h.http("GET", "/metrics").body.contains(R"(rustqueue_channel_blocked_keys{topic="t",channel="c"} 1)"));
  for (const char* path : {"/metrics", "/v1/observe", "/stats"})
    EXPECT_EQ(b.h.http("GET", path).body.find("secret"), std::string::npos);
  EXPECT_EQ(b.logged("secret"), 0u);
}

// --- attributes

std::string body_like_an_envelope() {
  Slice stored = Slice::copy_of(bytes_of(std::string_view("job")));
  const Attributes attributes{"other"};
  storage::add_envelopes({&stored, 1}, {&attributes, 1});
  return std::string(text_of(stored.bytes()));
}

// Returns the first stage after which the message differs.
std::string first_change(const std::string& body, const std::string& parameters, const Attributes& wanted,
                         const char* bug = nullptr) {
  KeyedBroker b;
  if (bug != nullptr) b.plant(bug);
  EXPECT_EQ(b.h.http("POST", "/pub?topic=t" + parameters, body).status, 200);
  const auto is_intact = [&](const std::string& verb) {
    if (b.start() != body) return false;
    b.end(body, verb);
    return Attributes{b.running[body].key, b.running[body].traceparent} == wanted;
  };
  if (!is_intact("reject?")) return "the publish";
  b.h.run_for(1'000);
  const auto letter = boost::json::parse(b.h.http("GET", "/v1/dead-letters?topic=t&channel=c").body).at("messages").at(0);
  const boost::json::value* key = letter.as_object().if_contains("key");
  if (letter.at("size") != body.size() || (key != nullptr ? std::string_view(key->as_string()) : "") != wanted.key)
    return "a peek";
  b.post("/v1/dead-letters/redrive?topic=t&channel=c");
  if (!is_intact("finish?")) return "a redrive";
  b.publish("t", 1, 20);
  EXPECT_EQ(b.consume("t", "c"), "1-20");
  b.post("/v1/channels/rewind?topic=t&channel=c&since_ms=0");
  b.h.power_loss();
  for (const std::string& path : b.h.disk().files())
    if (path.ends_with(".rqidx")) b.h.disk().remove(path);
  EXPECT_TRUE(b.h.start());
  b.running.clear();
  b.start();
  return b.running.contains(body) && b.running[body].key == wanted.key ? "" : "a rewind without sidecars";
}

TEST(Attributes, SurviveDeadLettersRedrivesRewindsAndLostSidecars) {
  EXPECT_EQ(first_change("job", "&key=a+%22%C3%A9%22+%3Cb%3E&traceparent=" + kTrace, {"a \"é\" <b>", kTrace}), "");
  EXPECT_EQ(first_change("job", "&traceparent=" + kTrace, {"", kTrace}), "");
  EXPECT_EQ(first_change(body_like_an_envelope(), "&key=own", {"own"}), "");
}

TEST(Attributes, ABodyThatBeginsWithTheMarkerArrivesUnchanged) {
  EXPECT_EQ(first_change(body_like_an_envelope(), "", {}), "");
  EXPECT_EQ(first_change(body_like_an_envelope(), "", {}, "store_the_marker_unescaped"), "the publish");
}

TEST(Attributes, KeysStillLimitAfterTheirSidecarsAreRebuilt) {
  KeyedBroker b;
  for (int number = 1; number <= 12; ++number) b.add("&key=a", DeclaredBroker::body(number));
  b.h.power_loss();
  for (const std::string& path : b.h.disk().files())
    if (path.ends_with(".rqidx")) b.h.disk().remove(path);
  ASSERT_TRUE(b.h.start());
  EXPECT_EQ(b.start(), DeclaredBroker::body(1));
}

TEST(Attributes, AnNsqClientGetsThePlainBodyAndASingleReceiveGetsHeaders) {
  KeyedBroker b("");
  b.add("&key=a%20b&traceparent=" + kTrace, "one\ntwo");
  const HttpReply reply = b.h.http("POST", "/v1/receive?topic=t&channel=c");
  EXPECT_EQ(reply.body, "one");
  EXPECT_EQ(reply.header("x-rustqueue-key"), "a%20b");
  EXPECT_EQ(reply.header("x-rustqueue-traceparent"), kTrace);
  EXPECT_EQ(b.h.consumer("t", "c", 1).message().value().body, "two");
}

TEST(Attributes, ABodyOfTheLargestSizeCanHaveThemButABatchCountsThem) {
  KeyedBroker b("", 4, [](broker::Config& config) { config.queue.max_message_bytes = config.limits.max_body_bytes = 900; });
  const std::string parameters = "?topic=t&key=" + std::string(128, 'k') + "&traceparent=" + kTrace, body(900, 'x');
  EXPECT_EQ(b.h.http("POST", "/pub" + parameters, body).status, 200);
  EXPECT_EQ(b.start(), body);
  EXPECT_EQ(b.h.http("POST", "/mpub" + parameters, repeated("x", 7)).status, 413);
}

TEST(Attributes, ABadTraceContextIsDroppedAndCounted) {
  const std::string later = "01" + kTrace.substr(2);
  const std::pair<std::string, std::string> kept[] = {
      {"", ""},
      {later + "-more", later},
      {later + "more", ""},
      {later + "-more," + later, ""},
      {kTrace + "-more", ""},
      {kTrace + "," + kTrace, ""},
      {kTrace + "&traceparent=" + kTrace + "&traceparent=" + kTrace, ""},
      {kTrace + "&traceparent=", kTrace},
      {kTrace.substr(1), ""},
      {"ff" + kTrace.substr(2), ""},
      {"00-" + std::string(32, '0') + kTrace.substr(35), ""},
      {"%00%FF%0A", ""},
  };
  KeyedBroker b("");
  std::uint64_t dropped = 0;
  for (const auto& [given, wanted] : kept) {
    b.add("&key=k&traceparent=" + given, "one\ntwo");
    ASSERT_EQ(b.start(), "one two");
    EXPECT_EQ(b.running["two"].key + b.running["two"].traceparent, "k" + wanted) << given;
    dropped += wanted.empty() && !given.empty() ? 2 : 0;
    EXPECT_EQ(b.h.broker().counters().dropped_trace_contexts, dropped) << given;
  }
  EXPECT_TRUE(b.h.http("GET", "/metrics").body.contains("\nrustqueue_dropped_trace_contexts_total 18\n"));
  EXPECT_TRUE(b.h.http("GET", "/v1/stats").body.contains(R"("dropped_trace_contexts":18)"));
}

TEST(Attributes, ATraceContextGivesWayToTheFeatureLevelAndToTheSizeOfABatch) {
  for (const std::uint64_t level : {1, 3, 4}) {
    KeyedBroker b("", level, [](broker::Config& config) { config.queue.max_message_bytes = config.limits.max_body_bytes = 100; });
    b.add("&traceparent=" + kTrace, "one\ntwo");
    b.add("&traceparent=" + kTrace, "alone");
    ASSERT_EQ(b.start(), "one two alone");
    EXPECT_EQ(b.running["one"].traceparent, "");
    EXPECT_EQ(b.running["alone"].traceparent, level == 4 ? kTrace : "");
    EXPECT_EQ(b.h.broker().counters().dropped_trace_contexts, level == 4 ? 2u : 3u);
  }
}

TEST(Attributes, BadKeysAreRefusedWithoutBeingRepeated) {
  KeyedBroker b;
  for (const std::string& bad : {std::string("key="), "key=" + std::string(129, 'k'), std::string("key=a%0Ab"),
                                 std::string("key=%FF"), std::string("key=a&key=b")}) {
    const HttpReply reply = b.h.http("POST", "/pub?topic=t&" + bad, "job");
    EXPECT_EQ(reply.status, 400) << bad;
    EXPECT_NE(reply.body.find(bad.substr(0, 3)), std::string::npos) << reply.body;
  }
  using std::string_literals::operator""s;
  const auto status_of = [&](const std::string& batch) {
    return b.h.http("POST", "/mpub?topic=t&binary=attributes", batch).status;
  };
  EXPECT_EQ(status_of("\0\0\0\0\0\0\0\1\0\0\0\4\1k\0x"s), 200);
  EXPECT_EQ(status_of("\0\0\0\0\0\0\0\1\0\0\0\4\1\n\0x"s), 400);
  EXPECT_EQ(status_of("\0\0\0\0\0\0\0\1\0\0\0\3\1k\0"s), 413);
  EXPECT_EQ(status_of("\0\0\0\1\0\0\0\4\1k\0x"s), 400);
  EXPECT_EQ(b.start(), "x");
}

TEST(Attributes, BelowLevel4TheRefusalNamesTheSettingAndARaiseKeepsTheOlderJobs) {
  for (const std::uint64_t level : {1, 2, 3}) {
    KeyedBroker b(", max_running_per_key = 1", level);
    const std::string marked = std::string(storage::kEnvelopeMarker) + "and more bytes";
    ASSERT_EQ(b.h.publish("t", marked), "OK");
    const HttpReply refusal = b.h.http("POST", "/pub?topic=t&key=a", "job");
    EXPECT_EQ(refusal.status, 409);
    EXPECT_NE(refusal.body.find("set storage.feature_level to 4"), std::string::npos) << refusal.body;
    b.h.config().storage.feature_level = 4;
    ASSERT_TRUE(b.h.restart());
    b.add("&key=a", "a1\na2");
    EXPECT_EQ(b.start(), marked + " a1");
  }
}

// --- what a worker is told of a delivery

TEST(Deliveries, SayWhenTheyAreTheLastAndWhenTwoLeasesHaveExpired) {
  KeyedBroker b(", max_deliveries = 4");
  b.add("", "job");
  const auto marks = [&](const std::string& verb) {
    const HttpReply reply = b.h.http("POST", "/v1/receive?topic=t&channel=c&lease=1000");
    b.running["job"].receipt = reply.header("x-rustqueue-receipt");
    verb.empty() ? b.h.run_for(1'500) : b.end("job", verb);
    return reply.header("x-rustqueue-run-alone") + "/" + reply.header("x-rustqueue-last-attempt");
  };
  EXPECT_EQ(marks(""), "/");
  EXPECT_EQ(marks(""), "/");
  EXPECT_EQ(marks("requeue?defer=0&attempt=false"), "true/");
  EXPECT_EQ(marks("requeue?defer=0"), "true/");
  EXPECT_EQ(marks("finish?"), "/true");
}

}  // namespace
}  // namespace rq::sim
