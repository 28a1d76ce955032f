// The second listener, for consumers outside the cluster.
#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

#include "core/discovery/external_addresses.h"
#include "tests/discovery/owners_stage.h"

namespace rq::sim {
namespace {

using discovery::ExternalAddresses;

TEST(ExternalAddressesFile, IsReadAsPeopleSaveIt) {
  const auto read =
      ExternalAddresses::parse("\xEF\xBB\xBF# outside\r\n\r\n a\tone.example:1 # any port\r\na:4250  [2001:db8::7]:2");
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->of({"a", 4150, 4151, 7}), (wire::Producer{"one.example", 1, 0, 7}));
  EXPECT_EQ(read->of({"a", 4250, 4251, 8}), (wire::Producer{"2001:db8::7", 2, 0, 8}));
  EXPECT_FALSE(read->of({"b", 4150, 4151, 9}));
}

TEST(ExternalAddressesFile, MustBeUtf8) {
  EXPECT_EQ(ExternalAddresses::parse({"#\0\n\0", 4}).error(), "it is not UTF-8 text; save it as UTF-8");
}

TEST(ExternalAddressesFile, AWrongLineIsNamed) {
  for (const char* line : {"b", "b host", "b host:0", "b http://host:1", "b host:1 more", "a host:2"}) {
    const auto read = ExternalAddresses::parse(std::string("a host:1\n") + line);
    ASSERT_FALSE(read) << line;
    EXPECT_TRUE(read.error().starts_with("line 2 ")) << read.error();
  }
}

class SecondListener : public OtherOwners {
 protected:
  SecondListener() {
    discovery::Options options{};
    options.address = "127.0.0.1:4171";
    options.external = {"127.0.0.1:4172", "/brokers.txt"};
    for (int i = 0; i < kBrokers; ++i) options.brokers.insert(address_of(i));
    second = std::make_unique<ProgramProcess>(h.world(), "second", disk, [options](io::Host& host, io::Turn&) {
      return std::make_unique<discovery::Discovery>(host, options);
    });
    second->boot();
    for (int i = 0; i < kBrokers; ++i) create(i, "c");
    run(5);
    inside = ask("127.0.0.1:4171", "GET", "/lookup?topic=t").body;
  }
  // Gives the first Brokers an address.
  void publish_addresses(int count) {
    const boost::json::value answer = boost::json::parse(inside);
    std::string text;
    for (int i = 0; i < count; ++i) {
      const boost::json::value& broker = answer.at("producers").at(static_cast<std::size_t>(i));
      text += fmt::format("{}:{} out.example:{}\n", broker.at("broadcast_address").as_string().c_str(),
                          broker.at("tcp_port").as_int64(), 30'000 + i);
    }
    disk.put("/brokers.txt", text);
    run(3);
  }
  HttpReply outside(const std::string& target, std::string_view method = "GET") { return ask("127.0.0.1:4172", method, target); }
  boost::json::array found() { return boost::json::parse(outside("/lookup?topic=t").body).at("producers").as_array(); }

  SimDisk& disk = h.world().make_disk("second");
  std::unique_ptr<ProgramProcess> second;
  std::string inside;
};

TEST_F(SecondListener, GivesEveryStandardFieldAndNoInternalAddress) {
  publish_addresses(3);
  const boost::json::array owners = found();
  ASSERT_EQ(owners.size(), 3U);
  boost::json::object first = owners[0].as_object();
  EXPECT_EQ(first.erase("version"), 1U);
  EXPECT_EQ(first, boost::json::parse(R"({"remote_address":"out.example:30000","hostname":"out.example",
      "broadcast_address":"out.example","tcp_port":30000,"http_port":0,"node_id":1})"));
  EXPECT_TRUE(outside("/lookup?topic=t").body.starts_with(R"({"channels":["c"],)"));
  EXPECT_EQ(outside("/lookup?topic=other").body, R"({"channels":[],"producers":[]})");
  EXPECT_EQ(ask("127.0.0.1:4171", "GET", "/lookup?topic=t").body, inside);
}

TEST_F(SecondListener, ServesNothingElse) {
  publish_addresses(3);
  EXPECT_EQ(outside("/ping").body, "OK");
  EXPECT_EQ(outside("/lookup").status, 400);
  EXPECT_EQ(outside("/lookup?topic=t", "POST").status, 405);
  for (const char* path : {"/info", "/topics", "/channels?topic=t", "/nodes", "/metrics", "/v1/health", "/v1/brokers",
                           "/v1/owners", "/v1/publishers"})
    EXPECT_EQ(outside(path).status, 404) << path;
}

TEST_F(SecondListener, AnOwnerWithoutAnAddressIsLeftOutAndNamedUntilItHasOne) {
  const auto metrics = [&] { return ask("127.0.0.1:4171", "GET", "/metrics").body; };
  publish_addresses(2);
  EXPECT_EQ(found().size(), 2U);
  EXPECT_TRUE(has(metrics(), "node_id=\"2\"} 0\n") && has(metrics(), "node_id=\"3\"} 1\n")) << metrics();
  publish_addresses(3);
  EXPECT_EQ(found().size(), 3U);
  EXPECT_TRUE(has(metrics(), "node_id=\"3\"} 0\n"));
  EXPECT_FALSE(has(of_discovery("/metrics"), "external_address"));
}

TEST_F(SecondListener, AWrongFileChangesNothingAndNoFileIsNoEmptyAnswer) {
  EXPECT_EQ(outside("/lookup?topic=t").status, 503);
  publish_addresses(3);
  disk.put("/brokers.txt", "half a line");
  run(5);
  EXPECT_EQ(found().size(), 3U);
}

}  // namespace
}  // namespace rq::sim
