#include "core/wire/producers.h"

#include <gtest/gtest.h>

namespace rq::wire {
namespace {

std::string list(const std::vector<Producer>& producers) {
  std::string json = R"({"revision":18446744073709551615,"producers":[)";
  for (const Producer& producer : producers) json += (json.back() == '[' ? "" : ",") + open_producer_json(producer) + "}";
  return json + "]}";
}

TEST(Producers, WhatIsWrittenIsRead) {
  const std::vector<Producer> written = {
      {"10.0.0.1", 4150, 4151, 1}, {"fd00::2", 1, 65535, 2}, {"broker-3.example", 4150, 4151, 3}};
  const auto read = read_producers(bytes_of(list(written)));
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->revision, UINT64_MAX);
  EXPECT_EQ(read->list, written);
  EXPECT_NE(list(written).find(R"("remote_address":"[fd00::2]:1")"), std::string::npos);
}

TEST(Producers, BrokersThatShareANodeIdAreAllKept) {
  const auto read = read_producers(bytes_of(list({{"b", 1, 1, 2}, {"y", 1, 1, 1}, {"x", 1, 1, 1}, {"y", 1, 1, 1}})));
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->list, (std::vector<Producer>{{"x", 1, 1, 1}, {"y", 1, 1, 1}, {"b", 1, 1, 2}}));
}

TEST(Producers, AnUnusableAddressCostsOnlyItsOwnBroker) {
  const Producer good{"b", 1, 1, 2};
  for (const Producer& bad : {Producer{"", 1, 1, 1}, Producer{"a/b", 1, 1, 1}, Producer{"a", 0, 1, 1}, Producer{"a", 1, 0, 1}})
    EXPECT_EQ(read_producers(bytes_of(list({bad, good}))).value().list, std::vector{good}) << bad.address;
  EXPECT_FALSE(read_producers(bytes_of(R"({"revision":1})")));
  EXPECT_FALSE(read_producers(bytes_of(std::string(kProducersBytesMax + 1, ' '))));
}

TEST(Producers, AHeadIsARevision) {
  EXPECT_EQ(read_producers_head(bytes_of(R"({"revision":9007199254740993,"broker_count":3})")), 9007199254740993u);
  EXPECT_FALSE(read_producers_head(bytes_of(R"({"revision":1.5})")));
}

}  // namespace
}  // namespace rq::wire
