// Peek, dead letters, an empty with a tail and a Topic's policy, over HTTP.
#include "tests/broker/on_call.h"

namespace rq::sim {
namespace {

TEST(HttpPeek, ShowsTheStateOfEachUnfinishedMessageAndChangesNothing) {
  OnCall s;
  s.create("t", {"c"});
  s.publish("t", {"held", "done", "requeued"});
  Client& consumer = s.h.consumer("t", "c", 3, R"({"client_id":"worker"})");
  ASSERT_TRUE(consumer.wait_messages(3));
  consumer.rdy(0);
  consumer.fin(consumer.messages()[1].id);
  consumer.req(consumer.messages()[2].id, 600'000);
  s.h.run_for(100);
  ASSERT_EQ(s.h.http("POST", "/pub?topic=t&defer=600000", "delayed").status, 200);
  s.publish("t", {"waits"});
  const auto digest = [&] {
    Hasher hasher;
    s.h.broker().engine().digest(hasher);
    return hasher.value;
  };
  const auto before = digest();

  const std::string peek = "/v1/peek?topic=t&channel=c";
  EXPECT_EQ(s.column(peek + "&limit=1"), (Texts{"held", "requeued", "delayed", "waits"}));
  EXPECT_EQ(s.column(peek, "state"), (Texts{"in_flight", "deferred", "deferred", "waiting"}));
  EXPECT_EQ(s.column(peek + "&state=in_flight"), Texts{"held"});
  EXPECT_EQ(s.column(peek + "&state=deferred"), (Texts{"requeued", "delayed"}));
  EXPECT_EQ(s.column(peek + "&state=waiting"), Texts{"waits"});
  EXPECT_EQ(s.column(peek + "&id=" + consumer.messages()[2].id), Texts{"requeued"});
  EXPECT_EQ(s.column(peek + "&id=" + consumer.messages()[1].id), Texts{});
  EXPECT_EQ(s.column("/v1/peek?topic=t&scope=log").size(), 5u);
  EXPECT_EQ(s.column("/v1/peek?topic=t"), Texts{});

  const boost::json::object page = s.object("GET", peek + "&body_bytes=2");
  EXPECT_EQ(page.at("depth"), 4);
  const boost::json::value& held = page.at("messages").at(0);
  EXPECT_EQ(std::string(held.at("id").as_string()), consumer.messages()[0].id);
  EXPECT_EQ(held.at("attempts"), 1);
  EXPECT_EQ(held.at("holder").at("client_id"), "worker");
  EXPECT_EQ(held.at("body_base64"), "aGU=");
  EXPECT_EQ(held.at("truncated"), true);
  const boost::json::value& requeued = page.at("messages").at(1);
  const std::int64_t delay_ms = requeued.at("due_at_ms").as_int64() - requeued.at("timestamp_ns").as_int64() / kMillisecond;
  EXPECT_TRUE(delay_ms >= 600'000 && delay_ms < 605'000) << delay_ms;
  EXPECT_EQ(digest(), before);
}

TEST(HttpPeek, BodiesNeedTheAdminToken) {
  OnCall guarded;
  guarded.publish("t", {"secret"});
  EXPECT_EQ(result_of(guarded.h.http("GET", "/v1/peek?topic=t")), "401 E_UNAUTHORIZED");
  EXPECT_EQ(guarded.column("/v1/peek?topic=t"), Texts{"secret"});

  OnCall open(false);
  open.publish("t", {"secret"});
  open.publish("t.c.DLQ", {"secret"});
  for (const char* target : {"/v1/peek?topic=t", "/v1/dead-letters?topic=t&channel=c"}) {
    const boost::json::object page = open.object("GET", target);
    EXPECT_EQ(page.at("bodies"), false);
    EXPECT_EQ(page.at("messages").at(0).at("size"), 6);
    EXPECT_FALSE(page.at("messages").at(0).as_object().contains("body_base64"));
  }
}

TEST(HttpPeek, ALargeBodyAndAnEphemeralTopicAreShownWhole) {
  OnCall s;
  const std::string large(100'001, 'x');
  s.publish("t", {large, "small"});
  EXPECT_EQ(s.column("/v1/peek?topic=t&body_bytes=200000"), (Texts{large, "small"}));
  s.publish("e#ephemeral", {"a", "b"});
  EXPECT_EQ(s.column("/v1/peek?topic=e%23ephemeral"), (Texts{"a", "b"}));
}

TEST(HttpPeek, WrongArgumentsAreNamed) {
  OnCall s;
  s.create("t", {"c"});
  const std::pair<const char*, const char*> rows[] = {
      {"/v1/peek", "400 MISSING_ARG_TOPIC"},
      {"/v1/peek?topic=u", "404 TOPIC_NOT_FOUND"},
      {"/v1/peek?topic=t&channel=d", "404 CHANNEL_NOT_FOUND"},
      {"/v1/peek?topic=t&channel=a%20b", "400 INVALID_ARG_CHANNEL"},
      {"/v1/peek?topic=t&limit=1001", "400 E_BAD_ARGUMENT"},
      {"/v1/peek?topic=t&state=gone", "400 E_BAD_ARGUMENT"},
      {"/v1/peek?topic=t&id=12", "400 E_BAD_ARGUMENT"},
      {"/v1/peek?topic=t&scope=log&channel=c", "400 E_BAD_ARGUMENT"},
      {"/v1/dead-letters?topic=t", "400 MISSING_ARG_CHANNEL"},
      {"/v1/dead-letters?topic=t&channel=c", "200"},
  };
  for (const auto& [target, result] : rows) EXPECT_EQ(result_of(s.call("GET", target)), result) << target;
}

TEST(HttpParameters, OneThatWouldBeIgnoredIsRefusedByName) {
  OnCall s;
  s.create("t", {"c"});
  s.publish("t", {"kept"});
  const std::tuple<const char*, const char*, const char*> rows[] = {
      {"GET", "/v1/peek?topic=t&chanel=c", "parameter chanel; it takes only topic, channel, scope"},
      {"GET", "/v1/peek?topic=t&via=c", "parameter via"},
      {"GET", "/v1/peek?topic=t&limit=1&limit=2", "give limit at most once"},
      {"GET", "/v1/peek?topic=t&%ff%22=1", "parameter %FF%22"},
      {"GET", "/v1/dead-letters?topic=t&channel=c&scope=log", "parameter scope"},
      {"GET", "/v1/find?topic=t&id=0001000000000001&id=0001000000000002", "give id at most once"},
      {"GET", "/v1/stats?topics=t", "parameter topics"},
      {"POST", "/v1/storage/scrub?topic=t", "parameter topic; it takes none"},
      {"POST", "/v1/drain?enabled=false", "parameter enabled"},
      {"POST", "/channel/empty?topic=t&channel=c&since_ms=5", "argument since_ms"},
  };
  for (const auto& [method, target, cause] : rows) {
    const HttpReply reply = s.call(method, target);
    EXPECT_EQ(result_of(reply), "400 E_BAD_ARGUMENT") << target;
    EXPECT_NE(reply.body.find(cause), std::string::npos) << reply.body;
  }
  const HttpReply misspelt = s.h.http("POST", "/v1/drain", R"({"enable":false})",
                                      {{"Authorization", "Bearer admin"}, {"Content-Type", "application/json"}});
  EXPECT_EQ(result_of(misspelt), "422 E_BAD_BODY");
  EXPECT_FALSE(s.h.broker().draining());
  EXPECT_EQ(s.column("/v1/peek?topic=t&channel=c"), Texts{"kept"});
  EXPECT_EQ(result_of(s.h.http("GET", "/v1/peek?x=1")), "401 E_UNAUTHORIZED");
  for (const char* lenient : {"/ping?x=1", "/stats?x=1", "/lookup?topic=t&x=1", "/v1/health?x=1", "/metrics?x=1"})
    EXPECT_EQ(s.call("GET", lenient).status, 200) << lenient;
}

TEST(HttpEmpty, ATailKeepsNewerMessagesAcrossARestartAndANewTopicOfTheSameName) {
  OnCall s;
  s.create("t", {"c"});
  s.publish("t", Texts(9, "old"));
  s.publish("unrouted", Texts(9, "old"));
  const std::string tail = "&tail=" + s.tail();
  s.publish("t", Texts(7, "new"));
  s.publish("unrouted", Texts(7, "new"));
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(s.post("/channel/empty?topic=t&channel=c" + tail), "200");
    EXPECT_EQ(s.post("/topic/empty?topic=unrouted" + tail), "200");
    ASSERT_TRUE(s.h.restart());
    EXPECT_EQ(s.column("/v1/peek?topic=t&channel=c"), Texts(7, "new"));
    EXPECT_EQ(s.column("/v1/peek?topic=unrouted"), Texts(7, "new"));
  }
  EXPECT_EQ(s.post("/topic/delete?topic=unrouted"), "200");
  s.publish("unrouted", {"reborn"});
  EXPECT_EQ(s.post("/topic/empty?topic=unrouted" + tail), "200");
  EXPECT_EQ(s.column("/v1/peek?topic=unrouted"), Texts{"reborn"});

  EXPECT_EQ(s.post("/topic/empty?topic=unrouted&tail=0002000000000001"), "409 E_BAD_TAIL");
  EXPECT_EQ(s.post("/topic/empty?topic=unrouted&tail=0001ffffffffffff"), "409 E_BAD_TAIL");
  EXPECT_EQ(s.post("/topic/empty?topic=unrouted" + tail + "-7"), "400 E_BAD_ARGUMENT");
  EXPECT_EQ(s.post("/topic/empty?topic=unrouted&tail=7"), "400 E_BAD_ARGUMENT");
}

TEST(HttpEmpty, AManagedEmptyCarriesATail) {
  BrokerHarness h(1, [](broker::Config& config) { config.security.console_management_enabled = true; });
  ASSERT_TRUE(h.start());
  const std::vector<std::pair<std::string, std::string>> json{{"Content-Type", "application/json"}};
  ASSERT_EQ(h.http("POST", "/v1/manage/fences/sync", "{}", json).status, 200);
  ASSERT_EQ(h.publish("t", "old"), "OK");
  ASSERT_EQ(h.http("POST", "/channel/create?topic=t&channel=c").status, 200);
  const boost::json::value head = json_of(h.http("GET", "/v1/observe/head"));
  ASSERT_EQ(h.publish("t", "new"), "OK");
  boost::json::object request{{"operation_id", "0123456789abcdef"},
                              {"expected_start_id", "0000000000000001"},
                              {"topic", "t"},
                              {"expected_revision", head.at("registry_revision")},
                              {"tail", head.at("tail")}};
  EXPECT_EQ(result_of(h.http("POST", "/v1/manage/topics/empty", boost::json::serialize(request), json)),
            "409 E_REVISION_CONFLICT");
  request["expected_start_id"] = head.at("start_id");
  ASSERT_EQ(result_of(h.http("POST", "/v1/manage/topics/empty", boost::json::serialize(request), json)), "200");
  EXPECT_EQ(drain(h, "t", "c"), Texts{"new"});
}

TEST(HttpHandOver, ADeletionWithATailNeedsADrainingBrokerWithoutNewerMessages) {
  OnCall s;
  s.create("t", {"c"});
  const std::string remove = "/channel/delete?topic=t&channel=c&if_tail=", stale = s.tail();
  s.publish("t", {"newer"});
  EXPECT_EQ(s.post(remove + s.tail()), "409 E_CHANNEL_NOT_IDLE");
  s.h.broker().set_drain(true, false);
  EXPECT_EQ(s.post(remove + stale), "409 E_CHANNEL_NOT_IDLE");
  EXPECT_EQ(s.post(remove + s.tail()), "200");
  Client& returning = s.h.connect();
  returning.sub("t", "c");
  EXPECT_TRUE(returning.wait_closed());
  EXPECT_FALSE(s.h.broker().engine().has_channel("t", "c"));
  s.h.broker().set_drain(false, false);
  s.h.consumer("t", "c");
  EXPECT_TRUE(s.h.broker().engine().has_channel("t", "c"));
}

TEST(HttpPolicy, TheAdminTokenSetsItWithoutConsoleManagement) {
  OnCall s;
  const std::string ttl = "/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD&message_ttl_seconds=5";
  EXPECT_EQ(result_of(s.h.http("POST", ttl)), "401 E_UNAUTHORIZED");
  EXPECT_EQ(s.post(ttl), "404 TOPIC_NOT_FOUND");
  EXPECT_EQ(s.object("POST", ttl + "&create=true").at("changed"), true);
  EXPECT_EQ(s.object("POST", ttl).at("changed"), false);
  EXPECT_EQ(s.post("/v1/topics/policy?topic=t&delivery_mode=TTL_DISCARD"), "400 E_BAD_TOPIC_POLICY");
  EXPECT_EQ(s.post("/v1/topics/policy?topic=t"), "400 E_BAD_TOPIC_POLICY");
  ASSERT_TRUE(s.h.restart());
  s.publish("t", {"expires"});
  s.h.run_for(6'000);
  EXPECT_EQ(first_topic(json_of(s.h.http("GET", "/v1/stats"))).at("ttl_discarded_messages"), 1);
}

TEST(HttpDeadLetters, ARedriveReachesOnlyItsChannelAndLeavesNewerLetters) {
  OnCall s;
  s.create("t", {"billing", "shipping"});
  Client& shipping = s.h.consumer("t", "shipping", 10);
  s.publish("t.billing.DLQ", {"a", "b", "c"});
  const std::string letters = "?topic=t&channel=billing";
  const boost::json::object first = s.object("POST", "/v1/dead-letters/redrive" + letters + "&limit=2");
  EXPECT_EQ(first.at("dead_letter_topic"), "t.billing.DLQ");
  EXPECT_EQ(first.at("moved"), 2);
  EXPECT_EQ(first.at("remaining"), 1);
  s.publish("t.billing.DLQ", {"newer"});
  const std::string again = "/v1/dead-letters/redrive" + letters + "&tail=" + std::string(first.at("tail").as_string());
  EXPECT_EQ(s.object("POST", again).at("moved"), 1);
  EXPECT_EQ(s.object("POST", again).at("moved"), 0);
  EXPECT_TRUE(shipping.messages().empty());

  s.h.power_loss();
  ASSERT_TRUE(s.h.start());
  EXPECT_EQ(s.column("/v1/dead-letters" + letters), Texts{"newer"});
  EXPECT_EQ(drain(s.h, "t", "billing"), (Texts{"a", "b", "c"}));
  EXPECT_EQ(drain(s.h, "t", "shipping"), Texts{});
  EXPECT_FALSE(s.h.broker().engine().has_channel("t.billing.DLQ", "billing"));
  EXPECT_EQ(s.object("POST", "/v1/dead-letters/purge" + letters).at("purged"), 1);
  EXPECT_EQ(s.column("/v1/dead-letters" + letters), Texts{});
}

TEST(HttpDeadLetters, LettersThatAChannelHoldsAreFinishedInTheOneThatIsNamed) {
  OnCall s;
  s.create("t", {"c"});
  s.create("t.c.DLQ", {"archive", "keep"});
  s.publish("t.c.DLQ", {"a", "b"});
  Client& holder = s.h.consumer("t.c.DLQ", "keep", 1);
  ASSERT_TRUE(holder.wait_messages(1));
  const HttpReply refused = s.call("POST", "/v1/dead-letters/redrive?topic=t&channel=c");
  EXPECT_EQ(result_of(refused), "409 E_VIA_REQUIRED");
  EXPECT_NE(refused.body.find("archive, keep"), std::string::npos);
  EXPECT_EQ(s.object("POST", "/v1/dead-letters/redrive?topic=t&channel=c&via=keep").at("moved"), 2);
  EXPECT_EQ(s.h.broker().engine().metrics().in_flight_messages, 0u);
  EXPECT_EQ(drain(s.h, "t", "c"), (Texts{"a", "b"}));
  EXPECT_EQ(s.column("/v1/dead-letters?topic=t&channel=c&via=keep"), Texts{});
  EXPECT_EQ(s.object("POST", "/v1/dead-letters/purge?topic=t&channel=c&via=archive").at("purged"), 2);
}

TEST(HttpDeadLetters, ARedriveRefusesAMissingChannelATtlTopicAndAnAmbiguousName) {
  OnCall s;
  s.create("a.b", {"c"});
  s.create("a", {"b.c"});
  s.create("ttl", {"c"});
  ASSERT_EQ(s.post("/v1/topics/policy?topic=ttl&delivery_mode=TTL_DISCARD&message_ttl_seconds=5"), "200");
  for (const char* topic : {"a.b.c.DLQ", "a.gone.DLQ", "ttl.c.DLQ"}) s.publish(topic, {"letter"});
  EXPECT_EQ(s.post("/v1/dead-letters/redrive?topic=a&channel=gone"), "404 CHANNEL_NOT_FOUND");
  EXPECT_EQ(s.post("/v1/dead-letters/redrive?topic=ttl&channel=c"), "409 E_TTL_TOPIC");
  EXPECT_EQ(s.post("/v1/dead-letters/redrive?topic=a&channel=b.c"), "409 E_AMBIGUOUS_NAME");
  EXPECT_EQ(s.post("/v1/dead-letters/purge?topic=a.b&channel=c"), "409 E_AMBIGUOUS_NAME");
  for (const char* topic : {"a.b.c.DLQ", "a.gone.DLQ", "ttl.c.DLQ"})
    EXPECT_EQ(s.column(std::string("/v1/peek?topic=") + topic), Texts{"letter"});
  EXPECT_EQ(s.object("POST", "/v1/dead-letters/purge?topic=a&channel=gone").at("purged"), 1);
}

TEST(HttpDeadLetters, AMoveTakesOneMessageInAnyStateAndFreesItsConsumer) {
  OnCall s;
  s.create("t", {"c", "other"});
  s.publish("t", {"held", "next", "waits"});
  Client& hung = s.h.consumer("t", "c", 1);
  ASSERT_TRUE(hung.wait_messages(1));
  const Texts ids = s.column("/v1/peek?topic=t&channel=c", "id");
  const std::string move = "/v1/dead-letters/move?topic=t&channel=c&id=";
  EXPECT_EQ(s.object("POST", move + ids[2]).at("moved"), 1);
  EXPECT_EQ(s.object("POST", move + ids[0]).at("moved"), 1);
  ASSERT_TRUE(hung.wait_messages(2));
  EXPECT_EQ(hung.messages()[1].body, "next");
  EXPECT_EQ(s.post(move + ids[0]), "404 E_MESSAGE_NOT_FOUND");
  EXPECT_EQ(s.post(move + "0007000000000001"), "404 E_MESSAGE_NOT_FOUND");

  s.h.power_loss();
  ASSERT_TRUE(s.h.start());
  EXPECT_EQ(s.column("/v1/dead-letters?topic=t&channel=c"), (Texts{"waits", "held"}));
  EXPECT_EQ(s.column("/v1/peek?topic=t&channel=c"), Texts{"next"});
  EXPECT_EQ(s.column("/v1/peek?topic=t&channel=other").size(), 3u);
}

TEST(HttpBacklog, ADestructiveRouteRefusesAnArgumentThatWouldNarrowIt) {
  OnCall s;
  s.create("t", {"c"});
  s.publish("t", {"a", "b"});
  s.publish("t.c.DLQ", {"x", "y"});
  const std::string id = "&id=" + s.column("/v1/dead-letters?topic=t&channel=c", "id").at(0);
  const std::string tail = std::string(s.object("GET", "/v1/stats").at("tail").as_string());
  const std::string purge = "/v1/dead-letters/purge?topic=t&channel=c", redrive = "/v1/dead-letters/redrive?topic=t&channel=c";
  for (const std::string& target :
       Texts{purge + id, purge + "&id=", purge + "&limit=1", purge + "&ID=1", purge + "&tail=" + tail + "&tail=0000000000000001",
             redrive + id, redrive + "&from=2", "/v1/dead-letters/move?topic=t&channel=c&state=deferred" + id,
             "/channel/empty?topic=t&channel=c" + id, "/channel/empty?topic=t&channel=c&state=deferred",
             "/channel/empty?topic=t&channel=c&if_tail=" + tail, "/channel/delete?topic=t&channel=c&tail=" + tail,
             "/topic/empty?topic=t.c.DLQ&limit=1", "/topic/empty?topic=t.c.DLQ&channel=c", "/topic/delete?topic=t&channel=c",
             "/topic/delete?topic=t&if_tail=" + tail, "/topic/delete?topic=t&dry_run=true",
             "/v1/topics/policy?topic=t&channel=c&delivery_mode=TTL_DISCARD&message_ttl_seconds=1"})
    EXPECT_EQ(s.post(target), "400 E_BAD_ARGUMENT") << target;
  for (const std::string& target : {purge, redrive})
    EXPECT_EQ(result_of(s.h.http("POST", target, id.substr(1), {{"Authorization", "Bearer admin"}})), "400 E_BAD_ARGUMENT");
  EXPECT_EQ(s.column("/v1/peek?topic=t&channel=c").size(), 2u);
  EXPECT_EQ(s.column("/v1/dead-letters?topic=t&channel=c").size(), 2u);

  EXPECT_EQ(s.h.http("POST", purge, "{}", {{"Authorization", "Bearer admin"}}).status, 200);
  EXPECT_EQ(s.post("/topic/delete?topic=t&channel=&node=host:4151&x=y"), "200") << "as with nsqd";
}

TEST(HttpBacklog, WithoutALimitOnAttemptsNoMessageBecomesADeadLetter) {
  BrokerHarness h(1, [](broker::Config& config) { config.queue.max_delivery_attempts = 0; });
  ASSERT_TRUE(h.start());
  Client& consumer = h.consumer("t", "c", 1);
  EXPECT_EQ(h.publish("t", "m"), "OK");
  for (int attempt = 1; attempt <= 20; ++attempt) {
    const auto message = consumer.message(1'000);
    ASSERT_TRUE(message) << attempt;
    consumer.send("REQ " + message->id + " 0\n");
  }
  EXPECT_EQ(h.http("GET", "/topics").body.find("DLQ"), std::string::npos);
}

}  // namespace
}  // namespace rq::sim
