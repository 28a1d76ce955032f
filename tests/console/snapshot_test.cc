// What follows from what Brokers say: sums, rates, what is wrong. No world, no program.
#include "core/console/snapshot.h"

#include <gtest/gtest.h>

#include <boost/json/parse.hpp>

#include "core/base/bytes.h"
#include "tests/console/documents.h"

namespace rq::console {
namespace {

ConstBuf bytes(const std::string& text) { return std::as_bytes(std::span(text)); }

class Snapshots : public testing::Test {
 protected:
  // A round in which these Brokers answered; null: that one did not.
  void take(const std::vector<const Told*>& brokers, std::int64_t after_ms = 1'000) {
    std::vector<std::string> names;
    for (std::size_t i = 0; i < brokers.size(); ++i) names.push_back("b" + std::to_string(i) + ":1");
    at_ms += after_ms;
    Round round;
    round.at = {at_ms * kMillisecond};
    round.site = listed_site("queue", names);
    for (std::size_t i = 0; i < brokers.size(); ++i) {
      Heard heard;
      heard.name = names[i];
      heard.error = "silent";
      if (brokers[i] != nullptr) {
        heard.head = read_head(bytes(head_json(*brokers[i]))).value();
        if (with_catalogs) heard.catalog = read_catalog(bytes(catalog_json(*brokers[i]))).value();
        heard.error.clear();
      }
      round.heard.push_back(std::move(heard));
    }
    snapshot.take(std::move(round));
  }
  kube::Json seen(Form form = Form::whole) const { return boost::json::parse(snapshot.json(form)); }
  double last(const char* key) const {
    const kube::Json now = seen();
    return kube::find(kube::list_at(now, {"history"}).back(), {key})->to_number<double>();
  }
  const kube::Json topic() const { return kube::list_at(seen(), {"topics"}).at(0); }

  bool with_catalogs = true;
  std::int64_t at_ms = 1'000'000;
  Snapshot snapshot{3, "x"};
};

TEST_F(Snapshots, DeadLettersAreCountedBesideTheWaitingMessagesThatIncludeThem) {
  const Told told{.topics = {{.name = "t", .stored = 161, .channels = {{.depth = 161}}},
                             {.name = "t.c.DLQ", .stored = 37, .channels = {{"a", 37, 2}, {"b", 30}}}}};
  take({&told});
  EXPECT_EQ(kube::number_at(seen(), {"summary", "waiting"}), 161 + 65);
  EXPECT_EQ(kube::number_at(seen(), {"summary", "waiting_letters"}), 65);
  EXPECT_EQ(kube::number_at(seen(), {"summary", "dead_letters"}), 37);
  EXPECT_EQ(last("waiting_letters"), 65);
  EXPECT_FALSE(kube::flag_at(topic(), {"holds_dead_letters"}));
  EXPECT_TRUE(kube::flag_at(kube::list_at(seen(), {"topics"}).at(1), {"holds_dead_letters"}));

  take({nullptr});
  EXPECT_EQ(kube::number_at(seen(), {"summary", "dead_letters"}), 0);
  EXPECT_EQ(kube::number_at(seen(), {"summary", "missing", "dead_letters"}), 37);
  EXPECT_EQ(kube::number_at(seen(), {"summary", "missing", "waiting_letters"}), 65);
  EXPECT_EQ(last("waiting_letters"), 65);
}

TEST_F(Snapshots, TheCountOfDeadLettersFollowsTheHeadBetweenTwoCatalogs) {
  Told told{.dead_letters = 100, .waiting = 6, .topics = {{.name = "t.c.DLQ", .stored = 1}}};
  take({&told});
  EXPECT_EQ(last("waiting_letters"), 1);

  with_catalogs = false;
  told.dead_letters += 36;
  told.waiting = 42;
  take({&told});
  EXPECT_EQ(last("waiting_letters"), 37);
  EXPECT_EQ(kube::number_at(seen(), {"summary", "dead_letters"}), 37);

  told.waiting = 0;
  take({&told});
  EXPECT_EQ(last("waiting_letters"), 0);
  EXPECT_EQ(kube::number_at(seen(), {"summary", "dead_letters"}), 0);
}

// CO-20
TEST_F(Snapshots, RatesAreDifferencesASecond) {
  Told told;
  take({&told});
  EXPECT_EQ(last("publish_per_second"), 0);
  told.published = 10;
  take({&told});
  EXPECT_EQ(last("publish_per_second"), 10);
  told.published = 20;
  take({&told});
  EXPECT_EQ(last("publish_per_second"), 10);
  told.published = 21;
  take({&told}, 2'000);
  EXPECT_EQ(last("publish_per_second"), 0.5);
}

// CO-21
TEST_F(Snapshots, ABrokerThatComesOrGoesMakesAGapAndNoFall) {
  Told one, two;
  two.node_id = 2;
  take({&one});
  one.published = 10;
  two.published = 1'000'000;
  take({&one, &two});
  EXPECT_EQ(last("publish_per_second"), 10);
  EXPECT_TRUE(kube::flag_at(seen(), {"summary", "rates_partial"}));
  EXPECT_TRUE(kube::flag_at(kube::list_at(seen(), {"history"}).back(), {"gap"}));
  EXPECT_EQ(kube::list_at(seen(), {"history"}).size(), 2u);
  one.published = 15;
  take({&one, nullptr});
  EXPECT_EQ(last("publish_per_second"), 5);
  EXPECT_TRUE(kube::flag_at(kube::list_at(seen(), {"history"}).back(), {"partial"}));
}

// CO-22
TEST_F(Snapshots, ACounterThatBeganAnewHasNoRate) {
  Told told;
  told.published = 100;
  take({&told});
  told.published = 3;
  take({&told});
  EXPECT_EQ(last("publish_per_second"), 0);
}

// CO-23
TEST_F(Snapshots, TheOldestSampleMakesRoom) {
  const Told told;
  for (int i = 0; i < 5; ++i) take({&told});
  const kube::Json now = seen();
  ASSERT_EQ(kube::list_at(now, {"history"}).size(), 3u);
  EXPECT_EQ(kube::number_at(kube::list_at(now, {"history"})[0], {"at_ms"}), at_ms - 2'000);
}

// CO-25
TEST_F(Snapshots, ATopicOfTwoBrokersIsOne) {
  Told one, two;
  one.topics = {{.name = "t", .stored = 5, .channels = {{.depth = 5, .in_flight = 1}}}};
  two.topics = {{.name = "t", .stored = 7, .paused = true, .channels = {{.depth = 7, .deferred = 2}}}};
  take({&one, &two});
  ASSERT_EQ(kube::list_at(seen(), {"topics"}).size(), 1u);
  EXPECT_EQ(kube::list_at(topic(), {"owners"}).size(), 2u);
  EXPECT_TRUE(kube::flag_at(topic(), {"paused"}));
  EXPECT_EQ(kube::number_at(topic(), {"stored_messages"}), 12);
  EXPECT_EQ(kube::number_at(topic(), {"waiting"}), 9);
  EXPECT_EQ(kube::number_at(seen(), {"summary", "depth"}), 12);
}

// CO-26
TEST_F(Snapshots, WithoutABrokerTheDisksAreUnknown) {
  take({nullptr, nullptr});
  const kube::Json now = seen();
  EXPECT_EQ(kube::number_at(now, {"storage", "total_bytes"}), 0);
  EXPECT_TRUE(now.at("storage").at("used_percent").is_null());
  EXPECT_TRUE(kube::list_at(now, {"storage", "fsync", "buckets"}).empty());
  EXPECT_FALSE(kube::flag_at(now, {"complete"}));
  take({});
  EXPECT_FALSE(kube::flag_at(seen(), {"complete"}));
}

bool has_key(const kube::Json& value, std::string_view key) {
  if (const auto* object = value.if_object()) {
    for (const auto& [name, member] : *object)
      if (std::string_view(name.data(), name.size()) == key || has_key(member, key)) return true;
  }
  if (const auto* array = value.if_array()) {
    for (const kube::Json& element : *array)
      if (has_key(element, key)) return true;
  }
  return false;
}

// CO-06
TEST_F(Snapshots, WhatNobodyAskedForIsLeftOut) {
  const Told told;  // has a "body"
  take({&told});
  EXPECT_TRUE(has_key(boost::json::parse(head_json(told)), "body"));
  EXPECT_FALSE(has_key(seen(), "body"));
}

TEST_F(Snapshots, AChannelNamesItsDeadLetterTopicAlsoWhereThatNameIsShortened) {
  Told told;
  told.topics = {{.name = "customer-notifications.order-confirmation-emails.v2",
                  .channels = {{.name = "sms"}, {.name = "transactional-mail-sender-eu-west"}}}};
  take({&told});
  const auto letters = [&](std::size_t channel) {
    return std::string(kube::text_at(kube::list_at(topic(), {"channels"})[channel], {"dead_letter_topic"}));
  };
  EXPECT_EQ(letters(0), "customer-notifications.order-confirmation-emails.v2.sms.DLQ");
  EXPECT_EQ(letters(1), "customer-notifications.order-confirmation-emails.v2.5f78dbcf.DLQ");
}

TEST_F(Snapshots, AChannelSaysHowFastItShrinksAndWhenItIsEmpty) {
  Told told;
  told.topics = {{.stored = 900, .published = 900, .channels = {{.depth = 900}}}};
  take({&told});
  EXPECT_TRUE(kube::find(kube::list_at(topic(), {"channels"})[0], {"empty_in_seconds"})->is_null());
  told.at_ms += 10'000;
  told.finished = 400;
  told.topics = {{.stored = 1'000, .published = 1'000, .channels = {{.depth = 600, .finished = 400}}}};
  take({&told}, 10'000);
  const kube::Json channel = kube::list_at(topic(), {"channels"})[0];
  EXPECT_EQ(kube::find(topic(), {"published_per_second"})->to_number<double>(), 10);
  EXPECT_EQ(kube::find(channel, {"finished_per_second"})->to_number<double>(), 40);
  EXPECT_EQ(kube::find(channel, {"depth_change_per_second"})->to_number<double>(), -30);
  EXPECT_EQ(kube::number_at(channel, {"empty_in_seconds"}), 20);
  // Emptied: its cursor went ahead, and nobody finished anything.
  told.at_ms += 10'000;
  told.topics[0].channels[0] = {.depth = 0, .finished = 1'000};
  take({&told}, 10'000);
  EXPECT_TRUE(kube::find(kube::list_at(topic(), {"channels"})[0], {"finished_per_second"})->is_null());
}

TEST_F(Snapshots, ASilentBrokersBacklogIsNoLargerThanItsLastTotal) {
  Told told;
  told.topics = {{.stored = 5'000, .channels = {{.depth = 5'000}}}};
  take({&told});
  const std::int64_t counted_at_ms = at_ms;
  with_catalogs = false;
  told.waiting = 7;
  take({&told}, 5'000);
  take({nullptr});
  const kube::Json missing = seen().at("missing_topics").at(0).at("channels").at(0).at("missing");
  EXPECT_EQ(missing.at("waiting"), 7);
  EXPECT_EQ(missing.at("counted_at_ms"), counted_at_ms);
}

TEST_F(Snapshots, APartOfAChannelGivesNoForecastAndNoAdviceToDeleteIt) {
  Told one, two;
  two.node_id = 2;
  one.topics = two.topics = {{.stored = 900, .published = 900, .channels = {{.depth = 900}}}};
  take({&one, &two});
  one.at_ms += 10'000;
  one.finished = 400;
  one.topics[0].channels[0] = {.depth = 500, .finished = 400, .more = R"(,"waiting_seconds":120)"};
  take({&one, nullptr}, 10'000);
  take({&one, nullptr});
  one.at_ms += 10'000;
  one.finished = 500;
  one.topics[0].channels[0].depth = 400;
  one.topics[0].channels[0].finished = 500;
  take({&one, nullptr}, 10'000);
  const kube::Json now = seen(), channel = topic().at("channels").at(0);
  EXPECT_EQ(channel.at("depth_change_per_second").to_number<double>(), -10);
  EXPECT_TRUE(channel.at("empty_in_seconds").is_null());
  const kube::Json& advice = kube::list_at(now, {"anomalies"}).back();
  EXPECT_TRUE(kube::text_at(advice, {"detail"}).starts_with("it has at least 400 waiting messages")) << advice;
  EXPECT_TRUE(advice.at("last_resort").is_null());
}

TEST_F(Snapshots, AChannelThatNobodyConsumesIsReportedAfterTwoMinutes) {
  Told told;
  told.topics = {{.stored = 5, .channels = {{.depth = 5}}}};
  take({&told});
  told.at_ms += 119'000;
  told.topics[0].channels[0].more = R"(,"waiting_seconds":119)";
  take({&told}, 119'000);
  EXPECT_TRUE(kube::list_at(seen(), {"anomalies"}).empty());
  told.at_ms += 1'000;
  told.topics[0].channels[0].more = R"(,"waiting_seconds":120)";
  take({&told}, 1'000);
  const kube::Json now = seen();
  ASSERT_EQ(kube::list_at(now, {"anomalies"}).size(), 1u);
  EXPECT_EQ(kube::text_at(kube::list_at(now, {"anomalies"})[0], {"code"}), "no_consumer");
  EXPECT_EQ(kube::text_at(kube::list_at(now, {"anomalies"})[0], {"channel"}), "c");
}

TEST_F(Snapshots, EachTroubleOfABrokerIsAnAnomaly) {
  Told full, broken;
  full.pressure = true;
  full.healthy = false;
  broken.healthy = false;
  take({&full, &broken, nullptr});
  const kube::Json now = seen();
  std::string codes;
  for (const kube::Json& anomaly : kube::list_at(now, {"anomalies"}))
    codes += std::string(kube::text_at(anomaly, {"code"})) + " ";
  EXPECT_EQ(codes, "storage_unhealthy disk_pressure storage_unhealthy broker_unreachable ");
}

TEST(Observations, ADocumentThatIsNoneSaysWhatIsWrong) {
  EXPECT_EQ(read_head(bytes("[]")).error(), "no JSON object");
  EXPECT_EQ(read_head(bytes("{")).error(), "not a JSON document");
  EXPECT_EQ(read_head(bytes("{}")).error(), "missing key schema_version");
  std::string text = head_json({});
  text.replace(text.find("\"id\":1"), 6, "\"id\":-");
  EXPECT_FALSE(read_head(bytes(text)));
  EXPECT_NE(read_catalog(bytes(head_json({}))).error().find("storage"), std::string::npos);
  EXPECT_FALSE(read_catalog(bytes(R"({"collected_at_ms":1,"storage":{},"queue":{"topics":[{"name":"t"}]}})")));
}

}  // namespace
}  // namespace rq::console
