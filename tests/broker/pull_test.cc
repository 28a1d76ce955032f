// Workers that pull from one Broker.
#include <deque>
#include <set>

#include "core/pull/request.h"
#include "tests/broker/pull_fixture.h"

namespace rq::sim {
namespace {

TEST_F(Pulling, AFinishSurvivesAPowerLossWhateverUnsyncedFinishesSays) {
  h.config().queue.unsynced_finishes = 64;
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  EXPECT_EQ(message.body, "job");
  EXPECT_EQ(message.header("x-rustqueue-attempts"), "1");
  EXPECT_EQ(message.header("x-rustqueue-lease"), "60000");
  EXPECT_EQ(answer("finish", message).body, "OK");
  h.power_loss();
  ASSERT_TRUE(h.start());
  EXPECT_EQ(receive().status, 204);
}

TEST_F(Pulling, AnExtendedLeaseOutlastsItsFirstEndButNotTheLimit) {
  h.config().queue.message_timeout_ms = 2'000;
  h.config().queue.max_message_timeout_ms = 5'000;
  start();
  h.publish("t", "job");
  const HttpReply message = receive();
  for (const int remaining : {2'000, 2'000, 500}) {
    h.run_for(1'500);
    EXPECT_NEAR(std::stoi(answer("extend", message).body), remaining, 20);
    EXPECT_EQ(receive().status, 204);
  }
  h.run_for(600);
  EXPECT_EQ(result_of(answer("finish", message)), "limit");
  EXPECT_EQ(receive().header("x-rustqueue-attempts"), "2");
  EXPECT_TRUE(shows("/metrics", "rustqueue_http_stale_receipts_total 1\n"));
}

TEST_F(Pulling, AReceiptEndsWithARestartACancelAndARewind) {
  start();
  h.publish("t", "job");
  const HttpReply before = receive();
  ASSERT_TRUE(h.restart());
  const HttpReply after = receive();
  EXPECT_EQ(answer("finish", before).status, 410);
  EXPECT_EQ(h.http("POST", "/v1/channels/rewind?topic=t&channel=c&since_ms=0").status, 200);
  EXPECT_EQ(answer("finish", after).status, 410);
  const HttpReply again = receive();
  EXPECT_EQ(h.http("POST", "/topic/cancel?topic=t&id=" + again.header("x-rustqueue-message-id")).status, 200);
  EXPECT_EQ(answer("requeue", again).status, 410);
  EXPECT_EQ(receive().status, 204);
}

TEST_F(Pulling, AnExtensionCanChangeTheLeaseFromThenOn) {
  start();
  h.publish("t", "job");
  const HttpReply message = receive("&lease=1000");
  EXPECT_EQ(answer("extend", message, "&lease=5000").body, "5000");
  h.run_for(4'000);
  EXPECT_EQ(answer("extend", message).body, "5000");
  EXPECT_EQ(answer("extend", message, "&lease=900001").status, 400);
  h.run_for(5'100);
  EXPECT_EQ(result_of(answer("extend", message)), "expired");
}

TEST_F(Pulling, A410SaysWhyTheLeaseIsOver) {
  start();
  publish_many(2);
  const HttpReply finished = receive(), cancelled = receive();
  const std::string finish = "/v1/finish?topic=t&channel=c&receipt=" + finished.header("x-rustqueue-receipt");
  Client &first = h.client(), &second = h.client();
  for (Client* client : {&first, &second}) client->connect(h.http_address(), "");
  h.run_for(20);
  for (Client* client : {&first, &second}) client->send(http_request("POST", finish, "", {}));
  h.run_for(100);
  EXPECT_EQ((std::set{result_of(reply_of(first)), result_of(reply_of(second))}), (std::set<std::string>{"200", "answered"}));
  EXPECT_EQ(result_of(answer("extend", finished)), "answered");
  EXPECT_EQ(result_of(h.http("POST", "/v1/finish?topic=t&channel=other&receipt=" + finished.header("x-rustqueue-receipt"))),
            "unknown");
  h.http("POST", "/topic/cancel?topic=t&id=" + cancelled.header("x-rustqueue-message-id"));
  EXPECT_EQ(result_of(answer("finish", cancelled)), "removed");
}

TEST_F(Pulling, ARequeueGetsItsDelayOrIsToldTheShorterOne) {
  constexpr std::int64_t kHourMs = 3'600'000;
  h.config().queue.topics_file = "topics.toml";
  h.disk().put("topics.toml", "[[topics]]\nname = \"t\"\nmax_defer_seconds = 10800\n");
  start();
  publish_many(3);
  const auto requeue = [&](std::int64_t hours, const std::string& more) {
    const HttpReply reply = answer_all("requeue", receive_batch(1), "&defer=" + std::to_string(hours * kHourMs) + more);
    EXPECT_EQ(reply.body, R"({"results":[{"status":200}]})");
    return reply.header("x-rustqueue-defer-shortened");
  };
  EXPECT_EQ(requeue(2, ""), "");
  EXPECT_EQ(requeue(3, "&attempt=false"), "");
  EXPECT_EQ(requeue(24, ""), "10800000");
  ASSERT_TRUE(h.restart());
  for (const std::size_t due : {0, 1, 2}) {
    h.run_for(kHourMs + 1'000);
    const boost::json::array jobs = receive_batch(3);
    EXPECT_EQ(jobs.size(), due);
    answer_all("finish", jobs);
  }
}

TEST_F(Pulling, WaitingReceivesAndAnNsqConsumerTakeTurns) {
  start();
  Client& consumer = h.consumer("t", "c", 100);
  std::deque<Client*> waiting;
  for (int round = 0; round < 12; ++round) {
    while (waiting.size() < 3) waiting.push_back(&begin("POST", "/v1/receive?topic=t&channel=c"));
    h.publish("t", "job");
    h.run_for(20);
    if (reply_of(*waiting.front()).status == 200) waiting.pop_front();
    for (const Client* later : waiting) EXPECT_EQ(reply_of(*later).status, 0) << "the oldest receive comes first";
  }
  EXPECT_EQ(consumer.messages().size(), 3u);
}

TEST_F(Pulling, AJobThatIsGivenBackKeepsItsOnlyAttempt) {
  h.config().queue.max_delivery_attempts = 2;  // one delivery
  start();
  h.publish("t", "job");
  EXPECT_EQ(answer("requeue", receive(), "&attempt=false").status, 200);
  EXPECT_EQ(answer("requeue", receive(), "&attempt=false&defer=5000").status, 200);
  h.power_loss();
  ASSERT_TRUE(h.start());
  EXPECT_EQ(receive().status, 204);
  const HttpReply last = receive("&wait=6000");
  EXPECT_EQ(last.header("x-rustqueue-attempts"), "1");
  EXPECT_EQ(answer("requeue", last, "&attempt=no").status, 400);
}

TEST_F(Pulling, AReceiveWhoseCloseIsQueuedBehindItUsesNoAttempt) {
  start();
  publish_many(2);
  answer("finish", receive());
  Client& client = h.client();
  client.connect(h.http_address(), "");
  h.run_for(20);
  h.process().stand_still(kSecond);
  client.send(http_request("POST", "/v1/receive?topic=t&channel=c", "", {}));
  client.shutdown_write();
  h.run_for(2'000);
  EXPECT_EQ(receive().header("x-rustqueue-attempts"), "1");
}

TEST_F(Pulling, ARejectionKeepsTheStartOfAHugeError) {
  h.config().security.open_bodies = true;
  start();
  h.publish("t", "job");
  EXPECT_EQ(answer("reject", receive(), "", "line one\nline two" + std::string(3'000'000, 'x')).status, 200);
  ASSERT_TRUE(h.run_until([&] { return shows("/v1/dead-letters?topic=t&channel=c", "line two"); }));
  EXPECT_LT(h.http("GET", "/v1/dead-letters?topic=t&channel=c").body.size(), 1'000u);
}

TEST_F(Pulling, BadArgumentsNameTheirCauseAndTakeNoMessage) {
  start();
  h.publish("t", "job");
  const std::pair<const char*, const char*> cases[] = {
      {"&wait=20001", "wait must be"},
      {"&wait=-1", "wait must be"},
      {"&wait=1.5", "wait must be"},
      {"&lease=30", "at least 1000"},
      {"&lease=99999999999999999999", "queue.max_message_timeout_ms"},
      {"&count=10", "does not take the parameter count; it takes only topic"},
      {"&wait=0&wait=0", "at most once"},
      {"%23ephemeral", "NSQ connection"},
  };
  for (const auto& [more, cause] : cases) {
    const HttpReply reply = receive(more);
    EXPECT_EQ(reply.status, 400) << more;
    EXPECT_NE(reply.body.find(cause), std::string::npos) << reply.body;
  }
  EXPECT_EQ(h.http("POST", "/v1/receive?topic=t&channel=c", "wait=0").status, 400);
  EXPECT_EQ(h.http("POST", "/v1/finish?topic=t&channel=c&receipt=1").status, 400);
  const HttpReply message = receive();
  EXPECT_EQ(message.header("x-rustqueue-attempts"), "1");
  EXPECT_EQ(answer("requeue", message, "&defer=soon").status, 400);
  EXPECT_EQ(answer("finish", message, "%0D").status, 200);
}

// Behind a load balancer, the connection of a client that has timed out stays open.
TEST_F(Pulling, AReceiveIsOverBeforeAnHttpClientWouldGiveUp) {
  start();
  const Client& worker = begin("POST", "/v1/receive?topic=t&channel=c");
  h.run_for(1'900);
  EXPECT_EQ(reply_of(worker).status, 0);
  h.run_for(200);
  EXPECT_EQ(reply_of(worker).status, 204);
}

TEST_F(Pulling, AWorkerThatHasLeftUsesNoAttempt) {
  start();
  begin("POST", "/v1/receive?topic=t&channel=c").close();
  h.run_for(20);
  h.publish("t", "job");
  EXPECT_EQ(receive().header("x-rustqueue-attempts"), "1");
}

TEST_F(Pulling, AWorkerThatCameBeforeItsTopicFindsItsJobsAfterALongAbsence) {
  ASSERT_TRUE(h.start());
  const HttpReply early = receive();
  EXPECT_EQ(early.status, 204);
  EXPECT_EQ(early.header("x-rustqueue-no-topic"), "");
  h.power_loss();
  ASSERT_TRUE(h.start());
  publish_many(20);
  h.http("POST", "/channel/create?topic=t&channel=other");
  h.http("POST", "/channel/empty?topic=t&channel=other");
  h.run_for(100'000);
  EXPECT_EQ(receive_batch(100).size(), 20u);
}

TEST_F(Pulling, AWatchCreatesNothingAndHearsOfATopicThatAReceiveCreates) {
  ASSERT_TRUE(h.start());
  EXPECT_EQ(h.http("GET", "/v1/waiting?topic=t&channel=c&wait=0").header("x-rustqueue-no-topic"), "true");
  const Client& same = begin("GET", "/v1/waiting?topic=t&channel=c");
  const Client& other = begin("GET", "/v1/waiting?topic=t&channel=watched");
  EXPECT_FALSE(h.broker().engine().has_topic("t"));
  EXPECT_EQ(receive().status, 204);
  for (const Client* watch : {&same, &other}) EXPECT_EQ(reply_of(*watch).body, R"({"waiting":1})");
  EXPECT_FALSE(h.broker().engine().has_channel("t", "watched"));
}

TEST_F(Pulling, AReceiveCreatesNoTopicBehindAFenceOrBeyondTheLimit) {
  h.config().queue.max_topics = 1;
  ASSERT_TRUE(h.start());
  h.broker().engine().sync_fences({.revision = {}, .topics = {{"t", INT64_MAX}}, .channels = {{"u", "c", INT64_MAX}}}, {});
  h.process().poke();
  h.run_for(100);
  const auto receive_from = [this](const std::string& topic) {
    return h.http("POST", "/v1/receive?channel=c&wait=0&topic=" + topic);
  };
  EXPECT_NE(receive_from("t").body.find("E_TOPIC_TOMBSTONED"), std::string::npos);
  EXPECT_NE(receive_from("u").body.find("E_CHANNEL_TOMBSTONED"), std::string::npos);
  EXPECT_EQ(receive_from("v").status, 204);
  EXPECT_NE(receive_from("w").body.find("queue.max_topics"), std::string::npos);
  for (const char* topic : {"t", "u", "w"}) EXPECT_FALSE(h.broker().engine().has_topic(topic)) << topic;
}

TEST_F(Pulling, AWatchIgnoresPausedAndDelayedMessages) {
  start();
  h.http("POST", "/pub?topic=t&defer=3000", "later");
  const Client& watch = begin("GET", "/v1/waiting?topic=t&channel=c&wait=20000");
  h.http("POST", "/channel/pause?topic=t&channel=c");
  h.run_for(5'000);
  EXPECT_EQ(reply_of(watch).status, 0);
  h.http("POST", "/channel/unpause?topic=t&channel=c");
  h.run_for(20);
  EXPECT_EQ(reply_of(watch).body, R"({"waiting":1})");
  EXPECT_EQ(receive().header("x-rustqueue-attempts"), "1");
}

TEST_F(Pulling, ADrainDeliversAndAFreezeWaitsForTheLease) {
  start();
  h.publish("t", "job");
  h.broker().set_drain(true, false);
  const HttpReply message = receive();
  const Client& idle = begin("POST", "/v1/receive?topic=t&channel=c");
  h.broker().set_drain(true, true);
  EXPECT_TRUE(shows("/v1/drain", R"("quiesced":false)"));
  EXPECT_EQ(reply_of(idle).status, 503);
  EXPECT_EQ(answer("finish", message).status, 200);
  EXPECT_TRUE(shows("/v1/drain", R"("quiesced":true)"));
}

TEST_F(Pulling, WaitingRequestsLeaveRoomForPublishersAndNsqClients) {
  h.config().limits.max_connections = 8;
  h.config().limits.max_http_connections = 2;
  h.config().limits.max_channel_consumers = 1;
  start();
  for (int i = 0; i < 4; ++i) EXPECT_EQ(reply_of(begin("POST", "/v1/receive?topic=t&channel=c")).status, 0);
  EXPECT_EQ(receive("").status, 429);
  EXPECT_EQ(h.http("POST", "/pub?topic=u", "m").status, 200);
  EXPECT_EQ(h.publish("u", "m"), "OK");
}

TEST_F(Pulling, AChannelHasAtMostMaxRdyCountLeases) {
  h.config().limits.max_rdy_count = 2;
  start();
  h.http("POST", "/mpub?topic=t", "a\nb\nc");
  const HttpReply first = receive();
  receive();
  EXPECT_NE(receive().body.find("limits.max_rdy_count"), std::string::npos);
  answer("finish", first);
  EXPECT_EQ(receive().body, "c");
}

TEST_F(Pulling, ItsRowsNameTheWorkerAndGoWhenItHasStopped) {
  start();
  h.publish("t", "job");
  const HttpReply message = h.http("POST", "/v1/receive?topic=t&channel=c", "",
                                   {{"Via", "1.1 rustqueue-proxy-1"}, {"X-RustQueue-Worker", "10.1.2.3:44"}});
  EXPECT_TRUE(shows("/stats?format=json", R"("hostname":"10.1.2.3","version":"HTTP")"));
  EXPECT_TRUE(shows("/v1/find?topic=t&id=" + message.header("x-rustqueue-message-id"), "10.1.2.3:44"));
  answer("finish", message);
  h.run_for(32'000);
  EXPECT_TRUE(shows("/stats?format=json", R"("client_count":0)"));
}

TEST_F(Pulling, AUserAgentThatIsNoUtf8LeavesTheStatisticsValid) {
  start();
  h.publish("t", "job");
  h.http("POST", "/v1/receive?topic=t&channel=c", "", {{"User-Agent", "caf\xe9"}});
  EXPECT_NO_THROW(boost::json::parse(h.http("GET", "/stats?format=json").body));
}

// The statuses of a receive and of a cancel of an unknown id, without a token and with the admin's.
TEST(PullAccess, FollowsTheBrokersOtherCredentials) {
  struct Case {
    bool on, admin_token, publish_token, auth_server;
    std::vector<int> statuses;
    const char* says;
  };
  const Case cases[] = {
      {false, false, false, false, {403, 403, 404, 404}, "queue.http_consumers"},
      {false, true, false, false, {403, 403, 401, 404}, "queue.http_consumers"},
      {true, false, false, false, {204, 204, 404, 404}, ""},
      {true, true, false, false, {204, 204, 404, 404}, ""},
      {true, true, true, false, {401, 204, 401, 404}, "the admin token"},
      {true, true, false, true, {401, 204, 401, 404}, "the admin token"},
      {true, false, true, false, {403, 403, 403, 403}, "security.admin_token_file"},
      {true, false, false, true, {403, 403, 403, 403}, "security.users_file"},
  };
  for (const Case& each : cases) {
    BrokerHarness h;
    h.config().queue.http_consumers = each.on;
    h.disk().put("admin", "admin-secret");
    h.disk().put("publish", "publish-secret");
    if (each.admin_token) h.config().security.admin_token_file = "admin";
    if (each.publish_token) h.config().security.publish_token_file = "publish";
    if (each.auth_server) h.config().security.auth_http_addresses = {"127.0.0.1:1"};
    ASSERT_TRUE(h.start());
    std::vector<int> statuses;
    for (const char* target : {"/v1/receive?topic=t&channel=c&wait=0", "/topic/cancel?topic=t&id=0001000000000001"}) {
      for (const char* token : {"", "admin-secret"}) {
        const HttpReply reply = h.http("POST", target, "", {{"X-RustQueue-Token", token}});
        statuses.push_back(reply.status);
        const bool refused = reply.status == 401 || reply.status == 403;
        EXPECT_TRUE(!refused || reply.body.find(each.says) != std::string::npos) << reply.body;
      }
    }
    EXPECT_EQ(statuses, each.statuses) << &each - cases;
  }
}

TEST_F(Pulling, ATokenThatIsReplacedDuringTheWaitGetsNoMessage) {
  h.disk().put("token", "old");
  h.config().security.admin_token_file = h.config().security.publish_token_file = "token";
  ASSERT_TRUE(h.start());
  const Client& worker = begin("POST", "/v1/receive?topic=t&channel=c&wait=20000", "old");
  h.disk().put("token", "new");
  h.run_for(3'000);
  h.publish("t", "job");
  h.run_for(100);
  EXPECT_EQ(reply_of(worker).status, 401);
  EXPECT_EQ(h.http("POST", "/v1/receive?topic=t&channel=c", "", {{"X-RustQueue-Token", "new"}}).header("x-rustqueue-attempts"),
            "1");
}

}  // namespace
}  // namespace rq::sim
