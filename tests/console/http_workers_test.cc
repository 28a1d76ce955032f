// A Channel's page shows each HTTP worker once, however many receives it has open on however many Brokers.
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
  EXPECT_EQ(column(http, "workers", "state"), (Texts{"working", "idle"}));

  world->run_for(30 * kSecond);
  receive(0, "192.0.2.7:1005", "mailer/2");
  EXPECT_EQ(column(json(get("/api/v1/clients?topic=t&channel=c")).at("http"), "workers", "state"), (Texts{"silent", "working"}));
}

}  // namespace
}  // namespace rq::console
