// What other programs read of a Broker (core/wire/registry.h) is what it wrote.
#include "core/wire/registry.h"

#include "core/base/hex.h"
#include "tests/broker/http_test_support.h"

namespace rq::sim {
namespace {

TEST(Registry, ItsReaderFindsEverythingThatABrokerWrites) {
  BrokerHarness h(1, [](broker::Config& c) {
    c.node.id = 7;
    c.node.broadcast_address = "broker-7";
  });
  ASSERT_TRUE(h.start());
  for (const char* target : {"/topic/create?topic=b", "/topic/create?topic=a", "/channel/create?topic=a&channel=y",
                             "/channel/create?topic=a&channel=x", "/topic/pause?topic=b"})
    ASSERT_EQ(h.http("POST", target).status, 200) << target;
  for (int i = 0; i < 3; ++i) ASSERT_EQ(h.publish("a", "x"), "OK");
  Client& consumer = h.consumer("a", "x");
  ASSERT_TRUE(consumer.wait_messages(1));

  const auto head = wire::read_registry_head(bytes_of(h.http("GET", "/v1/registry/head").body));
  ASSERT_TRUE(head) << head.error();
  const std::string body = h.http("GET", "/v1/registry").body;
  const auto read = wire::read_registry(bytes_of(body));
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->head, *head);
  EXPECT_EQ(read->head, (wire::RegistryHead{wire::kFormat, h.broker().engine().registry_revision(), 7, true, true, true,
                                            hex16(h.broker().engine().start_id()), false, true, false, true}));
  EXPECT_GT(read->head.revision, 0u);
  EXPECT_EQ(read->broadcast_address, "broker-7");
  EXPECT_EQ(read->tcp_port, 4150);
  EXPECT_EQ(read->http_port, 4151);
  EXPECT_EQ(read->stored_messages, 3u);
  EXPECT_EQ(read->depth, 6u);
  EXPECT_EQ(read->in_flight, 1u);

  ASSERT_EQ(read->topics.size(), 2u);
  EXPECT_EQ(read->topics[0].name, "a");
  EXPECT_FALSE(read->topics[0].paused);
  EXPECT_EQ(read->topics[0].channels, (std::vector<std::string>{"x", "y"}));
  EXPECT_EQ(read->topics[0].stored_messages, 3u);
  EXPECT_EQ(read->topics[1].name, "b");
  EXPECT_TRUE(read->topics[1].paused);

  ASSERT_TRUE(read->compatibility);
  const boost::json::value both = json_of(h.http("GET", "/v1/capabilities"));
  const auto number = [&](const char* part, const char* key) { return both.at(part).at(key).to_number<std::int64_t>(); };
  const wire::BrokerCapabilities& c = *read->compatibility;
  EXPECT_EQ(c.binary.version, RQ_VERSION);
  EXPECT_EQ(c.binary.format, number("binary", "data_format"));
  EXPECT_EQ(c.binary.least_reader, number("binary", "minimum_reader_feature_level"));
  EXPECT_EQ(c.binary.most_reader, number("binary", "maximum_reader_feature_level"));
  EXPECT_EQ(c.binary.most_writer, number("binary", "maximum_writer_feature_level"));
  EXPECT_EQ(c.storage.format, number("storage", "data_format"));
  EXPECT_EQ(c.storage.level, number("storage", "active_writer_feature_level"));
  EXPECT_EQ(c.storage.least_reader, number("storage", "minimum_reader_feature_level"));
  EXPECT_EQ(static_cast<std::int64_t>(c.storage.generation), number("storage", "generation"));
}

}  // namespace
}  // namespace rq::sim
