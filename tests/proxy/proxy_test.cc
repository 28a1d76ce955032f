// The whole proxy behind a discovery that says what a test wants.
#include "core/proxy/proxy.h"

#include "sim/kit/program_process.h"
#include "tests/proxy/front.h"

namespace rq::proxy {
namespace {

class WholeProxy : public testing::Test {
 protected:
  WholeProxy()
      : source(world, world.make_disk("source"), "source", "0.0.0.0:4161"),
        process(world, "proxy", world.make_disk("proxy"), [this](io::Host& host, io::Turn&) {
          Options options;
          options.discoveries = {*http::parse_url("http://" + source.process().ip() + ":4161/base/")};
          options.grace_ns = 5 * kSecond;
          options.linger_ns = linger_ns;
          return std::make_unique<Proxy>(host, options);
        }) {
    source.answer = [this](const std::string& head) {
      const bool brokers = head.starts_with("GET /base/v1/brokers ");
      if (head.starts_with("GET /base/v1/publishers/head ")) return sim::WebServer::document(R"({"revision":5})");
      return sim::WebServer::document(R"({"revision":)" + std::to_string(brokers ? brokers_revision : 5) +
                                      R"(,"producers":[{"broadcast_address":"b","tcp_port":1,"http_port":1,"node_id":)" +
                                      (brokers ? "2" : "1") + "}]}");
    };
    source.start();
  }
  const Inventory& inventory() { return static_cast<Proxy&>(process.program()).inventory(); }

  sim::World world{31, {}};
  sim::WebServer source;
  sim::ProgramProcess process;
  std::uint64_t brokers_revision = 5;
  std::int64_t linger_ns = 0;
};

// P-12
TEST_F(WholeProxy, ListsOfTwoMomentsAreNotTaken) {
  brokers_revision = 6;
  process.boot();
  world.run_for(3 * kSecond);
  EXPECT_TRUE(inventory().publishers().empty());
  brokers_revision = 5;
  world.run_for(3 * kSecond);
  EXPECT_EQ(inventory().publishers().size(), 1u);
  EXPECT_EQ(inventory().all().front().node_id, 2u);
}

// P-23
TEST_F(WholeProxy, ConnectionsMayGoOnForTheGrace) {
  sim::WebServer broker(world, world.make_disk("b"), "b", "0.0.0.0:1");
  broker.start();
  world.name("b", {"b"});
  process.boot();
  world.run_for(kSecond);
  test::Caller caller(world, "caller"), late(world, "late");
  caller.open(process.process().ip() + ":4150");
  world.run_for(kSecond);
  process.request_stop();
  world.run_for(4 * kSecond);
  EXPECT_FALSE(caller.link().ended());
  EXPECT_FALSE(process.ended.has_value());
  late.open(process.process().ip() + ":4150");
  world.run_for(1'500 * kMillisecond);
  EXPECT_TRUE(late.link().ended());
  EXPECT_TRUE(caller.link().ended());
  ASSERT_TRUE(process.ended.has_value());
  EXPECT_EQ(process.ended->status, 0);
}

TEST_F(WholeProxy, AfterSigtermItIsUnreadyButStillServes) {
  sim::WebServer broker(world, world.make_disk("b"), "b", "0.0.0.0:1");
  broker.answer = [](const std::string&) { return sim::WebServer::status(200, "OK"); };
  broker.start();
  world.name("b", {"b"});
  linger_ns = 2 * kSecond;
  process.boot();
  world.run_for(kSecond);
  process.request_stop();
  world.run_for(kSecond);
  test::Caller probe(world, "probe"), producer(world, "producer");
  probe.open(process.process().ip() + ":4151");
  probe.send("GET /v1/health HTTP/1.1\r\nHost: p\r\n\r\n");
  EXPECT_EQ(probe.reply().status, 503);
  producer.open(process.process().ip() + ":4151");
  producer.send("POST /pub?topic=t HTTP/1.1\r\nHost: p\r\nContent-Length: 1\r\n\r\nx");
  const auto reply = producer.reply();
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.header("connection"), "close");
  world.run_for(1'100 * kMillisecond);
  EXPECT_TRUE(process.ended.has_value());
}

TEST_F(WholeProxy, ItSaysWhetherItKnowsABroker) {
  process.boot();
  test::Caller early(world, "early"), later(world, "later");
  const std::string health = "GET /v1/health HTTP/1.1\r\nHost: p\r\n\r\n";
  source.stop();
  world.run_for(kSecond);
  early.open(process.process().ip() + ":4151");
  early.send(health);
  EXPECT_EQ(early.reply().body, R"({"status":"not_ready","brokers":0})");
  source.start();
  world.run_for(3 * kSecond);
  later.open(process.process().ip() + ":4151");
  later.send(health);
  const auto reply = later.reply();
  EXPECT_EQ(reply.status, 200);
  EXPECT_EQ(reply.body, R"({"status":"ready","brokers":1})");
}

}  // namespace
}  // namespace rq::proxy
