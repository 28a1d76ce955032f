// What a change of the users file does to a running Broker and its clients.
#include "tests/users/with_users.h"

namespace rq::sim {
namespace {

TEST_F(WithUsers, AMissingOrInvalidFileRefusesAStart) {
  h.disk().put("users.toml", "nsq-key");
  EXPECT_TRUE(h.start_expecting_refusal().starts_with("users file users.toml: line 1"));
  h.config().security.users_file = "absent.toml";
  EXPECT_EQ(h.start_expecting_refusal(), "users file absent.toml: it does not exist");
}

TEST_F(WithUsers, TheLastValidFileStays) {
  start();
  const wire::Health before = health();
  save("");
  EXPECT_EQ(publish(member()), "OK");
  EXPECT_EQ(logged("users_file_invalid"), 1);
  EXPECT_EQ(findings(), "users_file_invalid");
  save();
  EXPECT_EQ(findings(&before), "");
  save("users = []");
  EXPECT_EQ(findings(&before), "users_file_differs");
  EXPECT_EQ(auth(h.connect(), "nsq-key"), "E_UNAUTHORIZED AUTH no authorizations found");
  EXPECT_EQ(post("/topic/delete?topic=t", "root-key"), 401);
}

TEST_F(WithUsers, ARotationEndsOnlyWhatUsesTheOldSecret) {
  app.secrets.push_back(users::digest_of("new-key"));
  save();
  start();
  Client &producer = member(), &consumer = subscriber("c"), &renewed = subscriber("c", "new-key");
  Feed& old_feed = ready("t", Feed::with(bearer("nsq-key")));
  Feed& new_feed = ready("t", Feed::with(bearer("new-key")));
  const auto first_secret = [&] {
    return json_of(h.http("GET", "/v1/users", "", bearer("root-key"))).at("users").at(0).at("secrets").at(0);
  };
  EXPECT_EQ(first_secret().at("connections"), 3);
  app.secrets.erase(app.secrets.begin());
  save();
  EXPECT_TRUE(consumer.closed());
  EXPECT_EQ(consumer.answer().payload, R"(E_UNAUTHORIZED AUTH failed for SUB on "t" "c")");
  EXPECT_EQ(old_feed.ended(0), "E_AUTH_FAILED 1008");
  EXPECT_TRUE(producer.frames().empty() && !producer.closed());
  EXPECT_EQ(publish(producer), R"(E_UNAUTHORIZED AUTH failed for PUB on "t" "")");
  EXPECT_EQ(logged(R"(user="app" reason="the secret was revoked")"), 3);
  EXPECT_EQ(first_secret().at("connections"), 2);
  EXPECT_TRUE(first_secret().at("last_used_at_ms").is_number());
  EXPECT_EQ(publish(member("new-key"), "t", "later"), "OK");
  EXPECT_EQ(renewed.message().value().body, "later");
  EXPECT_EQ(new_feed.heard(), "message later");
}

TEST_F(WithUsers, TokensOverlapInARotation) {
  start();
  const auto statuses = [&] { return std::vector{post("/pub?topic=t", "http-key", "m"), post("/pub?topic=t", "new-key", "m")}; };
  app.tokens.push_back(users::digest_of("new-key"));
  save();
  EXPECT_EQ(statuses(), (std::vector{200, 200}));
  app.tokens.erase(app.tokens.begin());
  save();
  EXPECT_EQ(statuses(), (std::vector{401, 200}));
}

TEST_F(WithUsers, ChangedGrantsReachOpenConnections) {
  start();
  Client &producer = member(), &kept = subscriber("kept"), &lost = subscriber("lost");
  Feed& live = ready("t", Feed::with(bearer("nsq-key")));
  app.publish = {"u"};
  app.subscribe = {"t/kept"};
  save();
  EXPECT_TRUE(lost.closed() && !kept.closed());
  EXPECT_EQ(live.ended(0), "E_UNAUTHORIZED 1008");
  EXPECT_EQ(publish(producer, "u"), "OK");
  EXPECT_TRUE(publish(producer, "t").starts_with("E_UNAUTHORIZED"));
  for (const std::string grant : {"publish t", "subscribe t/lost", "subscribe t/websocket#ephemeral"})
    EXPECT_EQ(logged("missing grant: " + grant), 1) << grant;
}

TEST_F(WithUsers, ASlowBodyDoesNotOutlastARevocation) {
  start();
  Client &over_nsq = member(), &over_http = h.client();
  over_nsq.send(std::string("PUB t\n\0\0\0\x01", 10));
  const std::string request = http_request("POST", "/pub?topic=t", "m", bearer("http-key"));
  ASSERT_TRUE(over_http.connect(h.http_address(), ""));
  over_http.send(request.substr(0, request.size() - 1));
  save("users = []");
  over_http.send("m");
  h.run_for(1'000);
  EXPECT_TRUE(over_nsq.answer().payload.starts_with("E_UNAUTHORIZED"));
  EXPECT_TRUE(over_http.raw().starts_with("HTTP/1.1 401"));
  EXPECT_EQ(counters().publish_messages, 0u);
  EXPECT_EQ(h.broker().publish_bytes_in_flight(), 0u);
}

TEST_F(WithUsers, ASlowReaderDoesNotOutlastARevocation) {
  start();
  subscriber("c").stop_reading(true);
  EXPECT_EQ(post("/pub?topic=t", "http-key", std::string(2 << 20, 'x')), 200);
  save("users = []");
  EXPECT_EQ(h.broker().tcp_connections(), 0u);
  save();
  EXPECT_TRUE(subscriber("c").message());
}

TEST_F(WithUsers, TheTokenFilesWorkBesideTheUsers) {
  h.disk().put("admin", "admin-key");
  h.disk().put("publish", "publish-key");
  h.config().security.admin_token_file = "admin";
  h.config().security.publish_token_file = "publish";
  start();
  for (const char* token : {"admin-key", "root-key"}) EXPECT_EQ(post("/topic/pause?topic=t", token), 200);
  for (const char* token : {"publish-key", "http-key"}) EXPECT_EQ(post("/pub?topic=t", token, "m"), 200);
  EXPECT_EQ(logged("admin_change", "token=admin"), 1);
  EXPECT_EQ(post("/pub?topic=t", "root-key", "m"), 403);
  EXPECT_EQ(h.http("GET", "/v1/registry").status, 200);
}

TEST_F(WithUsers, TheGuardAndTheRouteReadTheSameTopic) {
  start();
  for (const char* query :
       {"topic=u&topic=t", "%74opic=u&topic=t", "topic=t;topic=u", "topic=&topic=u", "topic=t%00u", "x=%zz&topic=u"})
    for (const std::string route : {"/pub?", "/mpub?", "/topic/create?"})
      EXPECT_EQ(post(route + query, "http-key", "m") / 100, 4) << route << query;
}

}  // namespace
}  // namespace rq::sim
