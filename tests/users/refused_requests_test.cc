// What `doctor` says about clients that a Broker admits, and whose requests it then refuses.
#include <functional>

#include "tests/users/with_users.h"

namespace rq::sim {
namespace {

class RefusedRequests : public WithUsers {
 protected:
  void repeat_for_two_minutes(const std::function<void()>& request) {
    for (int i = 0; i < 5; ++i) {
      if (i > 0) h.run_for(31'000);
      request();
    }
    h.run_for(100);
  }
  std::string publish_once(std::string_view topic, std::string_view body = "m") {
    Client& client = member();
    std::string response = publish(client, topic, body);
    client.close();
    return response;
  }
  std::string details() {
    const wire::Health own = health();
    const diagnosis::BrokerReport brokers[] = {{"a", &own}, {"b", &own}};
    std::string out;
    for (const auto& finding : diagnosis::diagnose(brokers, {}, {}))
      out += std::string(finding.code) + " " + finding.subject + ": " + finding.detail;
    return out;
  }
  bool gauge_is_set() { return h.http("GET", "/metrics").body.find("\nrustqueue_refuses_some_clients 1") != std::string::npos; }
};

TEST_F(RefusedRequests, AMisspeltGrantIsNamedWithItsUserUntilAPublishSucceeds) {
  start();
  repeat_for_two_minutes([&] { EXPECT_TRUE(publish_once("orders").starts_with("E_UNAUTHORIZED")); });
  EXPECT_EQ(details(),
            "clients_refused cluster: all 10 publishes to orders by user app have failed on a and b for 2 min; give that user "
            R"(the grant, or fix the client: E_UNAUTHORIZED AUTH failed for PUB on "orders" "")");
  EXPECT_TRUE(gauge_is_set());
  app.publish.emplace_back("orders");
  save();
  EXPECT_EQ(post("/pub?topic=orders", "http-key", "m"), 200);
  EXPECT_EQ(details(), "");
  EXPECT_FALSE(gauge_is_set());
}

TEST_F(RefusedRequests, DeniedSubscriptionsAndReceivesAreNamed) {
  h.config().queue.http_consumers = true;
  start();
  repeat_for_two_minutes([&] {
    Client& client = member();
    client.sub("orders", "billing");
    EXPECT_TRUE(client.answer().payload.starts_with("E_UNAUTHORIZED"));
    EXPECT_EQ(post("/v1/receive?topic=mails&channel=sender&wait=0", "http-key"), 403);
  });
  EXPECT_NE(details().find("subscriptions to orders/billing by user app"), std::string::npos) << details();
  EXPECT_NE(details().find("subscriptions to mails/sender by user app"), std::string::npos) << details();
}

TEST_F(RefusedRequests, ALimitIsNamedByItsKey) {
  app.publish = {"*"};
  h.disk().put("users.toml", users::file_text({app, root}));
  h.config().queue.max_topics = 1;
  h.config().queue.max_message_bytes = 4;
  start();
  EXPECT_EQ(publish_once("t"), "OK");
  repeat_for_two_minutes([&] {
    EXPECT_TRUE(publish_once("second").starts_with("E_PUB_RETRY"));
    EXPECT_EQ(post("/pub?topic=third", "http-key", "m"), 429);
    EXPECT_TRUE(publish_once("t", "too big").starts_with("E_BAD_MESSAGE"));
  });
  for (const char* part : {"to second have", "to third have", "queue.max_topics", "too big 7 > 4 (queue.max_message_bytes)"})
    EXPECT_NE(details().find(part), std::string::npos) << details();
}

TEST_F(RefusedRequests, OversizedMessagesAmongGoodOnesAndADrainAreNoSeries) {
  h.config().queue.max_message_bytes = 4;
  start();
  repeat_for_two_minutes([&] {
    EXPECT_EQ(publish_once("t"), "OK");
    EXPECT_EQ(post("/pub?topic=t", "http-key", "too big"), 413);
  });
  EXPECT_EQ(details(), "");
  EXPECT_EQ(post("/v1/drain", "root-key", R"({"enabled":true})"), 200);
  repeat_for_two_minutes([&] {
    EXPECT_TRUE(publish_once("t").starts_with("E_DRAINING"));
    EXPECT_EQ(post("/pub?topic=t", "http-key", "m"), 503);
  });
  EXPECT_FALSE(gauge_is_set());
}

}  // namespace
}  // namespace rq::sim
