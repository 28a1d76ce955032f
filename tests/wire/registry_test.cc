#include "core/wire/registry.h"

#include <gtest/gtest.h>

namespace rq::wire {
namespace {

constexpr std::string_view kHead = R"("format":7,"revision":12,"node_id":3,"ready":true)";
constexpr std::string_view kPlace = R"("broadcast_address":"b","tcp_port":4150,"http_port":4151)";

std::string document(std::string_view rest) {
  return "{" + std::string(kHead) + "," + std::string(kPlace) + std::string(rest) + "}";
}

std::string wrong(std::string_view json) {
  const auto read = read_registry(bytes_of(json));
  return read ? "" : read.error();
}

TEST(Registry, WhatADocumentLeavesOutIsEmpty) {
  const auto read = read_registry(bytes_of(document(R"(,"topics":[{"name":"t"}])")));
  ASSERT_TRUE(read) << read.error();
  EXPECT_EQ(read->head, (RegistryHead{7, 12, 3, true, false, false}));
  EXPECT_TRUE(read->head.consumes());
  EXPECT_EQ(read->topics.size(), 1u);
  EXPECT_TRUE(read->topics[0].channels.empty() && !read->topics[0].paused && !read->compatibility);
}

TEST(Registry, NamesComeInOrderAndOnce) {
  const auto read = read_registry(bytes_of(document(
      R"(,"new":{"key":[1]},"topics":[{"name":"z","channels":["b","a","b"]},{"name":"a","channels":[],"paused":true},{"name":"z"}])")));
  ASSERT_TRUE(read) << read.error();
  ASSERT_EQ(read->topics.size(), 2u);
  EXPECT_EQ(read->topics[0].name, "a");
  EXPECT_TRUE(read->topics[0].paused);
  EXPECT_EQ(read->topics[1].channels, (std::vector<std::string>{"a", "b"}));
}

TEST(Registry, WhatIsNoRegistrySaysWhy) {
  EXPECT_NE(wrong("<html>"), "");
  EXPECT_NE(wrong("{}"), "");
  EXPECT_NE(wrong(document("")), "") << "without topics";
  EXPECT_NE(wrong(document(R"(,"topics":[{}])")), "");
  EXPECT_NE(wrong(document(R"(,"topics":[{"name":"<b>"}])")).find("name"), std::string::npos);
  EXPECT_NE(wrong(document(R"(,"topics":[{"name":"t","channels":["a b"]}])")), "");
  EXPECT_NE(wrong(document(R"(,"topics":[],"compatibility":{"binary":{}})")), "");
  EXPECT_NE(wrong(std::string(kRegistryBytesMax + 1, ' ')).find("16 MiB"), std::string::npos);
}

TEST(Registry, AHeadNeedsAllOfIt) {
  const std::string whole = "{" + std::string(kHead) + R"(,"publish_ready":true,"consume_ready":false})";
  const auto head = read_registry_head(bytes_of(whole));
  ASSERT_TRUE(head) << head.error();
  EXPECT_TRUE(head->publish_ready && !head->consume_ready);
  EXPECT_FALSE(read_registry_head(bytes_of("{" + std::string(kHead) + "}")));
  EXPECT_FALSE(read_registry_head(bytes_of(std::string(kRegistryHeadBytesMax + 1, ' '))));
}

}  // namespace
}  // namespace rq::wire
