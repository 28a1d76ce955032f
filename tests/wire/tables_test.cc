#include "core/wire/tables.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <random>

namespace rq::wire {
namespace {

// Makes documents in which every row of a table has a random value. It knows no row, so it also covers one that is added later.
class Documents {
 public:
  explicit Documents(unsigned seed) : random_(seed) {}

  // A table that others contain has to come first.
  template <class Row>
  void check() {
    std::vector<std::string> members;
    const Fields<Row> fields = fields_of(Row{});
    for (const Field<Row>& one : fields) {
      const std::vector<std::string> all = candidates(one.name);
      const auto found = std::ranges::find_if(all, [&](const std::string& text) { return round_trip(one, text) == text; });
      ASSERT_NE(found, all.end()) << "no value of the row '" << one.name << "' is written as it was read";
      members.push_back(*found);
    }
    objects_.push_back(fmt::format("{}", fmt::join(members, ",")));
    const std::string document = "{" + objects_.back() + "}";
    const auto row = read_object<Row>(bytes_of(document), kDetail);
    ASSERT_TRUE(row) << row.error() << " in " << document;
    EXPECT_EQ(json_of(*row), document);
    const auto empty = read_object<Row>(bytes_of(json_of(Row{})));
    ASSERT_TRUE(empty) << empty.error();
    EXPECT_EQ(json_of(*empty), json_of(Row{}));
  }

 private:
  std::string text() { return fmt::format(R"("a\"\\é{}")", random_()); }

  std::vector<std::string> candidates(std::string_view key) {
    std::vector<std::string> all;
    if (key.empty()) {
      all = objects_;
      all.push_back(fmt::format(R"("delivery_mode":"TTL_DISCARD","message_ttl_seconds":{})", 1 + random_() % 1'000'000));
      return all;
    }
    for (const unsigned shift : {1U, 48U, 56U}) all.push_back(std::to_string(random_() >> shift | 1));
    all.insert(all.end(), {random_() % 2 == 0 ? "false" : "true", "true", text(), "[" + text() + "," + text() + "]"});
    for (const std::string& object : objects_)
      all.insert(all.end(), {"{" + object + "}", fmt::format("[{{{0}}},{{{0}}}]", object)});
    for (std::string& value : all) value = fmt::format(R"("{}":{})", key, value);
    return all;
  }

  template <class Row>
  static std::string round_trip(const Field<Row>& one, const std::string& members) {
    Row row{};
    JsonObject reader;
    one.add(reader, one, row, kRequired);
    std::string out;
    JsonWriter json(out);
    if (!read_json(bytes_of("{" + members + "}"), reader)) one.put(json, one, row, kIfSet);
    return out;
  }

  std::mt19937_64 random_;
  std::vector<std::string> objects_;  // the members of one document of each table so far
};

template <class... Rows>
void check_tables(unsigned seed) {
  Documents documents(seed);
  (documents.check<Rows>(), ...);
}

TEST(Tables, EveryRowIsWrittenAsItWasRead) {
  for (unsigned seed = 0; seed < 50 && !HasFailure(); ++seed)
    check_tables<LostWorker, Home, ChannelCounts, DeclaredFigures, Rewound, TopicFigures, TopicCounts, Statistics, BacklogTotals,
                 Capabilities, StoredLevels, ProcessState, BrokerCapabilities, RegistryHead, Claim, Share, RegistryTopic,
                 Registry, Owners, Holding, DrainState, PubCount, Outcomes>(seed);
}

TEST(Tables, AnElementInheritsNothingFromTheOneBefore) {
  const auto owners = read_owners(bytes_of(std::string_view(R"({"revision":1,"complete":true,"age_ms":0,"topics":[
      {"name":"a","paused":true,"channels":["c"],"delivery_mode":"TTL_DISCARD","message_ttl_seconds":5},{"name":"b"}]})")));
  ASSERT_TRUE(owners) << owners.error();
  EXPECT_EQ(json_of(owners->topics->at(1)), R"({"name":"b","paused":false,"channels":[],"stored_messages":0})");
}

TEST(Tables, ADefectNamesItsCause) {
  const auto defect = [](std::string_view json) {
    const auto topic = read_object<RegistryTopic>(bytes_of(json));
    return topic ? "" : topic.error();
  };
  EXPECT_EQ(defect(R"({"name":"t","later":[1.5],"delivery_mode":"LATER"})"), "");
  EXPECT_EQ(defect(R"({"paused":true})"), "missing key name");
  EXPECT_EQ(defect(R"({"name":"t","name":"t"})"), "name: repeated key name");
  EXPECT_EQ(defect(R"({"name":"t","paused":1})"), "paused: value of the wrong type");
  EXPECT_EQ(defect(R"({"name":"t","stored_messages":-1})"), "stored_messages: value of the wrong type");
  EXPECT_EQ(defect(R"({"name":"t","delivery_mode":"TTL_DISCARD"})"), "a TTL Topic without a valid TTL");
  EXPECT_EQ(read_object<Registry>(bytes_of(std::string_view(R"({"tcp_port":65536})"))).error(), "tcp_port: number out of range");
}

TEST(Tables, NsqStatisticsRepeatSomeKeysForNsqsToolsAndAreReadAsTheyWereWritten) {
  StatsChannel channel{{.name = "c", .in_flight_count = 2, .last_finish_seconds = 0}, 5, {.finished = 7}};
  channel.clients.emplace_back().tls = true;
  const NsqStats stats{"1.3.0", "OK", 9, {{.name = "t", .depth = 3, .channels = {channel}}}};
  const std::string text = json_of(stats);
  for (const char* part : {R"("channel_name":"c","depth":5,"backend_depth":5,"in_flight_count":2,)",
                           R"("tls_negotiated_protocol":"","tls_negotiated_protocol_is_mutual":true})",
                           R"("last_finish_seconds":0,"outcomes":{"finished":7,)", R"("name":"t","memory_depth":0})"})
    EXPECT_NE(text.find(part), std::string::npos) << part << " in " << text;
  EXPECT_EQ(json_of(read_nsq_stats(bytes_of(text)).value()), text);
  EXPECT_EQ(read_nsq_stats(bytes_of(std::string_view("{}"))).error(), "missing key topics");
}

TEST(Tables, HealthIsReadFromItsNestedObjects) {
  const Health health{.finished_messages = 4, .disk_pressure = true, .frozen = true, .volume = {.total_bytes = 9, .id = "v"}};
  std::string text = json_of(health);
  const Health read = read_health(bytes_of(text)).value();
  EXPECT_TRUE(read.disk_pressure && read.frozen && read.finished_messages == 4 && read.volume.id == "v") << text;
  EXPECT_EQ(json_of(read), text);
  EXPECT_FALSE(read_health(bytes_of(text.replace(text.find("pressure"), 1, "x"))));
}

TEST(Tables, AListThatIsWrittenInPiecesGivesTheSameDocument) {
  const RegistryTopic topic{.name = "t", .channels = {"a", "b"}, .policy = DeliveryPolicy{}, .paused_channels = {"b"}};
  std::string out;
  JsonWriter json(out);
  open_list(json, topic, "channels");
  close_list(json.value("a").value("b"), topic, "channels");
  EXPECT_EQ(out, json_of(topic));
}

}  // namespace
}  // namespace rq::wire
