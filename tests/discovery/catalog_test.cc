// The catalog beside a model that keeps whole documents and scans them for each answer.
#include "core/discovery/catalog.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <map>
#include <set>

namespace rq::discovery {
namespace {

using Who = Catalog::Who;

wire::Registry registry(std::uint64_t node_id, std::vector<wire::RegistryTopic> topics, std::uint64_t revision = 1) {
  wire::Registry made;
  made.head = {wire::kFormat, revision, node_id, true, true, true};
  made.broadcast_address = "b" + std::to_string(node_id);
  made.tcp_port = 4150;
  made.http_port = 4151;
  made.topics = std::move(topics);
  return made;
}

wire::RegistryTopic topic(std::string name, std::vector<std::string> channels = {}) {
  return {std::move(name), false, std::move(channels), 0};
}

std::string owners(const Catalog& catalog, std::string_view name) {
  std::string json;
  catalog.put_owners(json, name);
  return json;
}

std::string channels(const Catalog& catalog, std::string_view name) {
  std::string json;
  catalog.put_channels(json, name);
  return json;
}

std::string all_topics(const Catalog& catalog, std::size_t step = 2) {
  std::string json, after;
  while (catalog.put_next_topics(json, after, step)) {
  }
  return json;
}

// Node ids in the order in which they stand in a list of producers.
std::vector<std::uint64_t> ids_in(const std::string& json) {
  std::vector<std::uint64_t> ids;
  constexpr std::string_view kKey = "\"node_id\":";
  for (std::size_t at = json.find(kKey); at != std::string::npos; at = json.find(kKey, at + 1))
    ids.push_back(std::stoull(json.substr(at + kKey.size())));
  return ids;
}

TEST(Catalog, UnderTheKodoProfileAStallChangesNoList) {
  Catalog catalog("", false);
  wire::Registry first = registry(1, {});
  catalog.observe("a:1", first, {0});
  catalog.observe("a:2", registry(2, {}), {0});
  const auto answer = [&] {
    std::string json = std::to_string(catalog.revision());
    catalog.put_producers(json, Who::offered);
    return json;
  };
  const std::string before = answer();
  first.head.stalled = true;
  EXPECT_TRUE(catalog.observe("a:1", first.head, {0}));
  EXPECT_EQ(answer(), before);
}

TEST(Catalog, AHeadWithNothingNewNeedsNoRegistry) {
  Catalog catalog;
  const wire::Registry first = registry(1, {topic("t", {"c"})});
  EXPECT_FALSE(catalog.observe("a:1", first.head, {0}));
  EXPECT_TRUE(catalog.observe("a:1", first, {0}));
  EXPECT_TRUE(catalog.observe("a:1", first.head, {kSecond}));
  catalog.expire({kSecond});
  EXPECT_EQ(catalog.count(Who::all), 1u);
  wire::RegistryHead changed = first.head;
  changed.revision = 2;
  EXPECT_FALSE(catalog.observe("a:1", changed, {kSecond}));
  catalog.expire({kSecond + 1});
  EXPECT_EQ(catalog.count(Who::all), 0u);
  EXPECT_EQ(catalog.topics(), 0u);
}

// DS-08
TEST(Catalog, ABrokerThatTakesNoPublishesStaysInLookups) {
  Catalog catalog;
  wire::Registry one = registry(1, {topic("t")});
  catalog.observe("a:1", one, {});
  const std::uint64_t before = catalog.revision();
  one.head.publish_ready = false;
  EXPECT_TRUE(catalog.observe("a:1", one.head, {}));
  EXPECT_EQ(catalog.count(Who::publishers), 0u);
  EXPECT_EQ(ids_in(owners(catalog, "t")), std::vector<std::uint64_t>{1});
  EXPECT_NE(catalog.revision(), before);
  one.head.publish_ready = true;  // DS-18
  EXPECT_TRUE(catalog.observe("a:1", one.head, {}));
  EXPECT_EQ(catalog.revision(), before);
}

TEST(Catalog, AFrozenBrokerLeavesLookupsAndComesBackByItsHead) {
  Catalog catalog;
  wire::Registry one = registry(1, {topic("t", {"c"})});
  catalog.observe("a:1", one, {});
  one.head.ready = one.head.consume_ready = false;
  EXPECT_TRUE(catalog.observe("a:1", one.head, {}));
  EXPECT_EQ(owners(catalog, "t"), "[]");
  EXPECT_EQ(channels(catalog, "t"), "[]");
  EXPECT_EQ(all_topics(catalog), "");
  one.head.consume_ready = true;
  EXPECT_TRUE(catalog.observe("a:1", one.head, {}));
  EXPECT_EQ(channels(catalog, "t"), R"(["c"])");
  EXPECT_EQ(all_topics(catalog), R"("t")");
}

// DS-12
TEST(Catalog, OneBrokerAtTwoAddressesIsOneProducer) {
  for (const bool lowest_first : {true, false}) {
    Catalog catalog;
    for (const std::string host : {lowest_first ? "a" : "b", lowest_first ? "b" : "a"}) {
      catalog.observe(host + ":1", registry(7, {topic("t")}), {});
    }
    EXPECT_EQ(catalog.count(Who::consumers), 1u);
    EXPECT_EQ(ids_in(owners(catalog, "t")).size(), 1u);
    EXPECT_TRUE(catalog.duplicate_node_ids().empty());
    catalog.retain({"b:1"});
    EXPECT_EQ(ids_in(owners(catalog, "t")).size(), 1u);
  }
}

TEST(Catalog, BrokersThatShareOnlyTheNodeIdAreAllListed) {
  Catalog catalog;
  for (const std::string host : {"c", "a", "b"}) {
    wire::Registry one = registry(1, {topic("t")});
    one.broadcast_address = "at-" + host;
    catalog.observe(host + ":1", one, {});
  }
  catalog.check_invariants();
  EXPECT_EQ(ids_in(owners(catalog, "t")).size(), 3u);
  std::string publishers, nodes;
  catalog.put_producers(publishers, Who::publishers);
  EXPECT_EQ(publishers, owners(catalog, "t"));
  for (Catalog::NodeCursor cursor; catalog.put_next_node(nodes, cursor);) {
  }
  EXPECT_EQ(ids_in(nodes).size(), 3u);
  EXPECT_EQ(catalog.duplicate_node_ids().at(1), (std::vector<std::string>{"a:1", "b:1", "c:1"}));
}

TEST(Catalog, ProxiesDialThePodOfABrokerAndNotItsName) {
  Catalog catalog("brokers.prod.svc");
  wire::Registry pod = registry(1, {topic("t")}), outside = registry(2, {topic("t")});
  pod.broadcast_address = "q-0.brokers.prod.svc";
  outside.broadcast_address = "balancer.example";
  catalog.observe("10.0.0.1:4151", pod, {});
  catalog.observe("10.0.0.2:4151", outside, {});
  const std::uint64_t revision = catalog.revision();
  catalog.retain({"10.0.0.2:4151"});
  catalog.observe("[fd00::1]:4151", pod, {});
  EXPECT_NE(catalog.revision(), revision);
  std::string json = R"({"revision":1,"producers":)";
  catalog.put_producers(json, Who::publishers);
  const std::vector<wire::Producer> read = wire::read_producers(bytes_of(json += '}')).value().list;
  EXPECT_EQ(read.at(0).address, "fd00::1");
  EXPECT_EQ(read.at(1).address, "balancer.example");
  EXPECT_EQ(owners(catalog, "t").find("fd00"), std::string::npos);
}

// DS-14
TEST(Catalog, DataOfAnotherFormatIsNotTaken) {
  Catalog catalog;
  wire::Registry old = registry(1, {topic("t")});
  old.head.format = 6;
  EXPECT_FALSE(catalog.observe("a:1", old, {}));
  EXPECT_EQ(catalog.count(Who::all), 0u);
}

// DS-17
TEST(Catalog, ReplicasThatLearnedInAnotherOrderSayTheSame) {
  Catalog one, other;
  for (int i = 1; i <= 5; ++i) one.observe("a:" + std::to_string(i), registry(i, {}), {});
  for (int i = 5; i >= 1; --i) other.observe("a:" + std::to_string(i), registry(i, {}), {});
  EXPECT_EQ(one.revision(), other.revision());
  EXPECT_NE(one.revision(), Catalog().revision());
}

// DS-23
TEST(Catalog, FiveHundredOwnersComeByNodeId) {
  Catalog catalog;
  for (std::uint64_t i = 500; i >= 1; --i) catalog.observe("a:" + std::to_string(i), registry(i, {topic("t")}), {});
  const auto ids = ids_in(owners(catalog, "t"));
  EXPECT_EQ(ids.size(), 500u);
  EXPECT_TRUE(std::is_sorted(ids.begin(), ids.end()));
  catalog.retain({"a:250"});
  EXPECT_EQ(ids_in(owners(catalog, "t")), std::vector<std::uint64_t>{250});
  catalog.retain({});
  EXPECT_EQ(catalog.topics(), 0u);
}

TEST(Catalog, NodesCarryTheirTopics) {
  Catalog catalog;
  catalog.observe("a:1", registry(1, {topic("s"), topic("t")}), {});
  catalog.observe("a:2", registry(2, {}), {});
  std::string json;
  Catalog::NodeCursor after;
  while (catalog.put_next_node(json, after)) {
  }
  EXPECT_NE(json.find(R"("tombstones":[false,false],"topics":["s","t"]},{)"), std::string::npos) << json;
  EXPECT_TRUE(json.ends_with(R"("tombstones":[],"topics":[]})")) << json;
}

// --- beside the model

struct Known {
  wire::Registry registry;
  Instant seen_at;
};
using Model = std::map<std::string, Known>;

void compare(const Catalog& catalog, const Model& model) {
  catalog.check_invariants();
  const std::vector<std::string> names = {"a", "b", "c", "d"};
  std::string expected_topics;
  for (const std::string& name : names) {
    std::set<std::uint64_t> ids;
    std::set<std::string> found;
    for (const auto& [endpoint, known] : model) {
      if (!known.registry.head.consumes()) continue;
      for (const wire::RegistryTopic& one : known.registry.topics) {
        if (one.name != name) continue;
        ids.insert(known.registry.head.node_id);
        found.insert(one.channels.begin(), one.channels.end());
      }
    }
    RC_ASSERT(ids_in(owners(catalog, name)) == std::vector<std::uint64_t>(ids.begin(), ids.end()));
    std::string expected = "[";
    for (const std::string& channel : found) expected += (expected.size() > 1 ? ",\"" : "\"") + channel + "\"";
    RC_ASSERT(channels(catalog, name) == expected + "]");
    if (!ids.empty()) expected_topics += (expected_topics.empty() ? "\"" : ",\"") + name + "\"";
  }
  RC_ASSERT(all_topics(catalog) == expected_topics);
}

std::vector<wire::RegistryTopic> draw_topics() {
  std::vector<wire::RegistryTopic> topics;
  for (const std::string name : {"a", "b", "c", "d"}) {
    if (!*rc::gen::arbitrary<bool>()) continue;
    std::vector<std::string> found;
    for (const std::string channel : {"x", "y", "z"}) {
      if (*rc::gen::arbitrary<bool>()) found.push_back(channel);
    }
    topics.push_back(topic(name, std::move(found)));
  }
  return topics;
}

RC_GTEST_PROP(Catalog, AnswersAsAScanOfAllDocumentsWould, ()) {
  Catalog catalog;
  Model model;
  std::int64_t now = 0;
  const int steps = *rc::gen::inRange(1, 40);
  for (int i = 0; i < steps; ++i) {
    now += *rc::gen::inRange(0, 3);
    const std::string endpoint = "h:" + std::to_string(*rc::gen::inRange(1, 5));
    const int what = *rc::gen::inRange(0, 8);
    if (what < 4) {
      wire::Registry made = registry(*rc::gen::inRange(1, 4), draw_topics(), static_cast<std::uint64_t>(i));
      made.head.ready = made.head.consume_ready = *rc::gen::arbitrary<bool>();
      catalog.observe(endpoint, made, {now});
      model[endpoint] = {made, {now}};
    } else if (what < 6) {
      const auto known = model.find(endpoint);
      if (known == model.end()) continue;
      wire::RegistryHead head = known->second.registry.head;
      head.ready = head.consume_ready = *rc::gen::arbitrary<bool>();
      RC_ASSERT(catalog.observe(endpoint, head, {now}));
      known->second.registry.head = head;
      known->second.seen_at = {now};
    } else if (what == 6) {
      catalog.expire({now - 4});
      std::erase_if(model, [&](const auto& entry) { return entry.second.seen_at < Instant{now - 4}; });
    } else {
      Endpoints kept;
      for (const auto& [name, known] : model) {
        if (name != endpoint) kept.insert(name);
      }
      catalog.retain(kept);
      model.erase(endpoint);
    }
    compare(catalog, model);
  }
}

}  // namespace
}  // namespace rq::discovery
