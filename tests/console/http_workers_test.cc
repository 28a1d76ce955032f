// A Channel's page shows each HTTP worker once, however many receives it has open on however many Brokers.
#include "core/console/clients.h"
#include "tests/console/letters_stage.h"

namespace rq::console {
namespace {

using HttpWorkerRows = WithFailedJobs;

TEST_F(HttpWorkerRows, ReceivesAreGroupedByAddressAndUserAgent) {
  begin_with_channel(2);
  const auto receive = [&](std::size_t broker, const char* address, const char* agent) {
    publish(broker, "t", 1);
    return ask(fmt::format("b{}:4151", broker + 1), "POST", "/v1/receive?topic=t&channel=c", "",
               {{"X-RustQueue-Worker", address}, {"User-Agent", agent}});
  };
  receive(0, "192.0.2.7:1001", "mailer/1");
  world->run_for(20 * kSecond);
  receive(1, "192.0.2.7:1002", "mailer/1");
  receive(1, "192.0.2.7:1003", "mailer/1");
  const std::string receipt = receive(0, "192.0.2.7:1004", "mailer/2").header("x-rustqueue-receipt");
  EXPECT_EQ(at(0, "/v1/finish?topic=t&channel=c&receipt=" + receipt).status, 200);

  const kube::Json shown = json(get("/api/v1/clients?topic=t&channel=c"));
  const kube::Json &http = shown.at("http"), &busy = http.at("workers").at(0), &idle = http.at("workers").at(1);
  EXPECT_EQ(column(http, "workers", "user_agent"), (Texts{"mailer/1", "mailer/2"}));
  EXPECT_EQ(busy.at("address"), "192.0.2.7");
  EXPECT_EQ(busy.at("in_flight"), 3);
  EXPECT_EQ((shown.at("collected_at_ms").as_int64() - busy.at("held_since_ms").as_int64()) / 10'000, 2);
  EXPECT_TRUE(idle.at("in_flight") == 0 && idle.at("held_since_ms").is_null()) << idle;
  EXPECT_EQ(http.at("finish_count"), 1);
  EXPECT_EQ(shown.at("connections"), 0);
  EXPECT_TRUE(shown.at("clients").as_array().empty());
  EXPECT_EQ(column(http, "workers", "state"), (Texts{"slow", "idle"}));

  world->run_for(30 * kSecond);
  receive(0, "192.0.2.7:1005", "mailer/2");
  EXPECT_EQ(column(json(get("/api/v1/clients?topic=t&channel=c")).at("http"), "workers", "state"), (Texts{"slow", "working"}));
}

TEST_F(HttpWorkerRows, AWorkerThatNeedNotRenewIsDeadOnlyOnceItsLeaseHasExpiredAndUntilItIsBack) {
  begin_with_channel(1);
  const auto shown = [&] { return json(get("/api/v1/clients?topic=t&channel=c")).at("http"); };
  const auto receive = [&] {
    return ask("b1:4151", "POST", "/v1/receive?topic=t&channel=c", "", {{"X-RustQueue-Worker", "192.0.2.7:1"}});
  };
  publish(0, "t", 1);
  ASSERT_EQ(receive().status, 200);
  world->run_for(58 * kSecond);
  EXPECT_EQ(column(shown(), "workers", "state"), Texts{"working"});
  world->run_for(60 * kSecond);
  EXPECT_EQ(column(shown(), "workers", "state"), Texts{"dead"});
  EXPECT_EQ(shown().at("count"), 0);
  ASSERT_EQ(receive().status, 200);
  EXPECT_EQ(column(shown(), "workers", "state"), Texts{"working"});
}

TEST_F(HttpWorkerRows, AChannelWithoutConsumersNamesItsDeadWorker) {
  begin_with_channel(1);
  publish(0, "t", 2);
  ASSERT_EQ(ask("b1:4151", "POST", "/v1/receive?topic=t&channel=c").status, 200);
  world->run_for(240 * kSecond);
  const kube::Json now = snapshot();
  ASSERT_EQ(column(now, "anomalies", "code"), Texts{"no_consumer"});
  EXPECT_TRUE(boost::json::serialize(now.at("anomalies")).contains("an HTTP worker has died")) << now.at("anomalies");
}

TEST(HttpWorkersOfAnOlderBroker, AreNotJudgedByFiguresThatItLacks) {
  const std::string stats = R"({"topics":[{"topic_name":"t","channels":[{"channel_name":"c","in_flight_count":2,"client_count":2,
      "http_clients":2,"oldest_lease_seconds":400,"last_finish_seconds":400,"clients":[
      {"client_id":"http-workers","version":"HTTP","lists_all_workers":true},
      {"client_id":"http-7","version":"HTTP","remote_address":"192.0.2.7:1","user_agent":"rustqueue-python/0.17.0",
       "in_flight_count":2,"connect_ts":1800000000}]}]}]})";
  const kube::Json page = boost::json::parse(clients_json("t", "c", 0, 60, {{"b1", Slice::copy_of(bytes_of(stats)), {}}}).json);
  EXPECT_EQ(page.at("http").at("workers").at(0).at("state"), "working");
  EXPECT_EQ(page.at("why"), "first_jobs");
  EXPECT_TRUE(page.at("job_ms").is_null());
}

}  // namespace
}  // namespace rq::console
