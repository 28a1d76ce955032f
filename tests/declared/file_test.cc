// The topics file as people write it, and what its entries match.
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <boost/json.hpp>
#include <map>

#include "services/program/topics_file.h"

namespace rq::declared {
namespace {

using service::parse_topics_file;

std::string error_of(std::string_view text) {
  const Parsed parsed = parse_topics_file(text);
  return parsed ? "" : parsed.error();
}

TEST(TopicsText, ALetterBeyondAsciiIsASyntaxErrorOnlyOutsideStringsAndComments) {
  for (const std::string letter : {"\u00e9", "\u044f", "\u3042", "\ufe8d"}) {
    EXPECT_TRUE(error_of(letter + " = 1").starts_with("line 1, column 1: ")) << letter;
    EXPECT_TRUE(error_of("[[topics]]\nname = " + letter).starts_with("line 2, column 8: ")) << letter;
    EXPECT_EQ(error_of("[[topics]] # " + letter + "\nname = 'orders'"), "") << letter;
  }
}

TEST(TopicsText, AKeyOfEndlessPartsIsRefusedButDotsInStringsAndCommentsDoNotCount) {
  for (const char* part : {"a.", "'a=' . ", R"("\",#".)"}) {
    std::string key;
    for (int i = 0; i < 200'000; ++i) key += part;
    for (const std::string& line : {key + "a = 1", "[" + key + "a]", R"(t = { s = """x"""", )" + key + "a = 1 }"}) {
      const std::string error = error_of("# it's\n" + line);
      EXPECT_TRUE(error.starts_with("line 2, ") && error.find("too many dots") != error.npos) << error;
    }
  }
  const std::string name = "a" + std::string(40, '.');
  for (const std::string quote : {"'", "\"", "'''", R"(""")"})
    EXPECT_EQ(error_of("[[topics]] # " + name + "\nname = " + quote + name + quote), "") << quote;
}

TEST(TopicsText, EveryKeyIsReadAlsoAsWindowsSavesIt) {
  const Parsed parsed = parse_topics_file(
      "\xef\xbb\xbf# ours\r\n[[topics]]\r\nname = 'orders'\r\nmax_backlog_bytes = \"10GiB\"\r\noverflow = \"drop_oldest\"\r\n"
      "keep_finished_seconds = \"1d\"\r\nttl_seconds = 0\r\nchannels = [{ name = \"billing\", max_deliveries = 5 }, "
      "\"audit\"]\r\n");
  ASSERT_TRUE(parsed) << parsed.error();
  const Entry expected{"orders", 10ull << 30, Overflow::drop_oldest, 86'400, 0, {{"audit"}, {"billing", 5}}};
  EXPECT_EQ(parsed->declarations.entries(), std::vector{expected});
  EXPECT_TRUE(parsed->warnings.empty());
  EXPECT_TRUE(parse_topics_file("topics = []")->declarations.entries().empty());
}

TEST(TopicsText, AnErrorNamesTheEntryAndTheKey) {
  const auto second = [](const std::string& lines) { return error_of("[[topics]]\nname = \"a\"\n[[topics]]\n" + lines); };
  const std::pair<const char*, const char*> cases[] = {
      {"name = 'b'\nmax_backlog_bytes = '1MiB'", R"(topics[1] "b": max_backlog_bytes: expected a size of at least 8MiB)"},
      {"name = 'b'\nmax_backlog_bytes = -1", "max_backlog_bytes: expected a size"},
      {"name = 'b'\nmax_backlog_bytes = 10GiB", "line 5, column 23: max_backlog_bytes = 10GiB: "},
      {"name = 'b'\nmax_backlog_bytes = 10GiB", "need quotes"},
      {"name = 'b'\noverflow = 'drop'", R"(topics[1] "b": overflow: expected refuse or drop_oldest, found "drop")"},
      {"name = 'b'\nkeep_finished_seconds = '500ms'", "keep_finished_seconds: expected whole seconds"},
      {"name = 'b'\nmaxBacklogBytes = '1GiB'", "maxBacklogBytes: this key is spelled max_backlog_bytes here"},
      {"name = 'b*'\nttl_seconds = 5", R"(topics[1] "b*": ttl_seconds: only an exact name)"},
      {"name = 'a'", R"(topics[1] "a": name: an earlier entry has the same name)"},
      {"name = 'b*c'", "with * only at the end"},
      {"name = 'b#ephemeral'", "an ephemeral name cannot be declared"},
      {"ttl_seconds = 1", "topics[1]: name is missing"},
      {"name = 'b'\nchannels = 'c'", R"(topics[1] "b": channels: expected a list)"},
      {"name = 'b'\nchannels = [{name = 'c', max_deliveries = 65535}]", R"(channels[0] "c": max_deliveries: expected a number)"},
      {"name = 'b'\nhome = 0", R"(topics[1] "b": home: expected a Broker's node ID, from 1 to 65535, found 0)"},
      {"name = 'b'\nhome = 65536", "home: expected a Broker's node ID"},
      {"name = 'b'\nhome = 'rustqueue-0'", "home: expected a Broker's node ID"},
      {"name = 'b'\nhome = '1m'", "home: expected a Broker's node ID"},
      {"name = 'b'\nschedule = '@daily'", R"(topics[1] "b": home is missing: its schedule needs a home)"},
      {"name = 'b*'\nhome = 1\nschedule = '@daily'", "schedule: only an exact name"},
      {"name = 'b'\nchannels = [{name = 'c', rate = '5/s'}]", R"(home is missing: the limit of Channel "c" needs a home)"},
      {"name = 'b'\nchannels = [{name = 'c', max_running = 1}]", "such as home = 1"},
      {"name = 'b'\nhome = 1\nchannels = [{name = 'c', rate = 5}]", R"(channels[0] "c": rate: expected a rate such as 10/s)"},
      {"name = 'b'\nhome = 1\nchannels = [{name = 'c', rate = '0/s'}]", "rate: expected a rate"},
      {"name = 'b'\nhome = 1\nchannels = [{name = 'c', rate = '0.5/s'}]", "rate: expected a rate"},
      {"name = 'b'\nhome = 1\nchannels = [{name = 'c', rate = '5/d'}]", "rate: expected a rate"},
      {"name = 'b'\nhome = 1\nchannels = [{name = 'c', rate = '1000001/s'}]", "rate: expected a rate"},
      {"name = 'b'\nhome = 1\nchannels = [{name = 'c', max_running = 0}]", "max_running: expected a number from 1 to 65534"},
      {"name = 'b'\nhome = 1\nchannels = [{name = 'c', max_running = 65535}]", "max_running: expected a number from 1"},
      {"name = 'b'\nchannels = ['c', 'c']", "the same name"},
  };
  for (const auto& [lines, part] : cases)
    EXPECT_NE(second(lines).find(part), std::string::npos) << lines << "\n" << second(lines);
  EXPECT_EQ(error_of("[topics]\nname = 'a'"), "line 1: topics: each entry begins with [[topics]], not [topics]");
  EXPECT_EQ(error_of("\xff\xfe["), "it is not UTF-8 text; save it as UTF-8");
}

TEST(TopicsText, DevIsTheHomeOfEveryTopicButRefusesWhatProductionWould) {
  EXPECT_FALSE(service::parse_dev_topics_file("[[topics]]\nname = 'a'\nchannels = [{ name = 'c', rate = '5/Min' }]"));
  const Parsed parsed = service::parse_dev_topics_file(
      "[[topics]]\nname = 'a'\nhome = 2\nchannels = [{ name = 'c', rate = '5/Min' }]\n[[topics]]\nname = 'b'\nhome = 3");
  ASSERT_TRUE(parsed) << parsed.error();
  EXPECT_EQ(parsed->declarations.entries()[0].channels[0].rate, (Rate{5, 60 * kSecond}));
  EXPECT_TRUE(parsed->declarations.entries()[1].at_home_on(1));
}

TEST(TopicsText, ASlipIsRefusedWithItsLineAndWhatWasMeant) {
  const std::pair<const char*, const char*> cases[] = {
      {"ttl = 5", R"(line 4: topics[0] "a": unknown key "ttl"; did you mean ttl_seconds?)"},
      {"HOME = 2", R"(line 4: topics[0] "a": unknown key "HOME"; did you mean home?)"},
      {"max_running = 1", R"(line 4: topics[0] "a": unknown key "max_running"; max_running belongs to a Channel in)"},
      {"colour = 1", R"(line 4: topics[0] "a": unknown key "colour"; a Topic has name, max_backlog_bytes, )"},
      {"channels = [\n'b',\n{ name = 'c', max_runing = 1 }]",
       R"(line 6: topics[0] "a": channels[1] "c": unknown key "max_runing"; did you mean max_running?)"},
      {"[[topics.channels]]\nname = 'c'\nttl_seconds = 1",
       R"(line 6: topics[0] "a": channels[0] "c": unknown key "ttl_seconds"; ttl_seconds belongs to the Topic)"},
      {"[[topic]]\nname = 'b'", R"(line 4: unknown key "topic"; the file holds only entries that begin with [[topics]])"},
      {"ttl_seconds = '1M'", R"(line 4: topics[0] "a": ttl_seconds: "1M" could mean months or minutes; write m)"},
      {"channels = [{ name = 'c', rate = '1000/M' }]", R"(line 4: topics[0] "a": channels[0] "c": rate: expected a rate)"},
      {"\n[[topics]]\nhome = 1", "line 5: topics[1]: name is missing"},
      {"[[topics]]\nname = 'b'\nschedule = '@daily'", R"(line 5: topics[1] "b": home is missing)"},
  };
  for (const auto& [lines, beginning] : cases) {
    const std::string error = error_of(std::string("[[topics]]\nname = 'a'\nhome = 1\n") + lines);
    EXPECT_TRUE(error.starts_with(beginning)) << error;
  }
  EXPECT_TRUE(error_of("topics = []\n[[topics]]\nname = 'a'").ends_with("remove topics = [] when you add an entry"));
}

TEST(TopicsText, OnlyInAPodDoCommentsAloneDeclareNothing) {
  constexpr std::string_view kOfTheOlderOperator = "# Written by the operator from spec.topics.\n";
  for (const std::string_view text : {std::string_view(), std::string_view(" \r\n"), kOfTheOlderOperator}) {
    EXPECT_EQ(error_of(text), "it is empty; write topics = [] to declare no Topics");
    EXPECT_EQ(service::parse_pod_topics_file(text).has_value(), text == kOfTheOlderOperator);
  }
  EXPECT_FALSE(service::parse_pod_topics_file("# ours\n[[topic]]\nname = 'a'"));
  EXPECT_EQ(file_text({}), "topics = []\n");
}

TEST(TopicsText, AnOverflowWithoutALimitOnlyWarns) {
  EXPECT_EQ(parse_topics_file("[[topics]]\nname = 'a'\noverflow = 'drop_oldest'").value().warnings,
            std::vector<std::string>{R"(topics[0] "a": overflow has no effect without a size limit)"});
}

TEST(TopicsText, AnObjectHasCamelCaseAndTheNumbersOfHelm) {
  const Parsed parsed = read_entries(boost::json::parse(R"([{"name":"a","maxBacklogBytes":1.073741824e9,"ttlSeconds":null}])"),
                                     {.spelling = Reading::Spelling::object});
  ASSERT_TRUE(parsed) << parsed.error();
  EXPECT_EQ(parsed->declarations.entries(), (std::vector{Entry{"a", 1 << 30}}));
}

TEST(Matching, TheExactNameWinsAndThenTheLongestPrefix) {
  const Declarations all({{"*"}, {"logs.*"}, {"logs.web*"}, {"logs.web"}, {"a.b.DLQ"}});
  const std::pair<const char*, const char*> cases[] = {
      {"logs.web", "logs.web"}, {"logs.web2", "logs.web*"}, {"logs.", "logs.*"},     {"logs", "*"},
      {"a.b.DLQ", "a.b.DLQ"},   {"logs.c.DLQ", ""},         {"logs.x#ephemeral", ""}};
  for (const auto& [topic, name] : cases) {
    const Entry* entry = all.find(topic, ".DLQ");
    EXPECT_EQ(entry != nullptr ? entry->name : "", name) << topic;
  }
}

RC_GTEST_PROP(TopicsText, WhatIsWrittenIsReadAgain, (const std::map<std::uint8_t, std::uint32_t>& numbers)) {
  std::vector<Entry> entries;
  for (const auto& [key, number] : numbers) {
    Entry& entry = entries.emplace_back(Entry{"t" + std::to_string(key) + (number & 1 ? "*" : "")});
    if (number & 2) entry.max_backlog_bytes = kBacklogBytesMin + number;
    if (number & 4) entry.overflow = Overflow::drop_oldest;
    if (number & 8) entry.keep_finished_seconds = number;
    if (number & 16 && entry.exact()) entry.ttl_seconds = number & 32 ? number : 0;
    for (std::uint32_t i = 0; i < number % 3; ++i)
      entry.channels.push_back({"c" + std::to_string(i), number & 64 ? std::optional<std::uint64_t>(i) : std::nullopt});
    if (!(number & 128)) continue;
    entry.home = 1 + number % kHomeMax;
    if (number & 256 && entry.exact()) entry.ticks = Schedule::parse(entry.schedule = "*/5 * * * *").value();
    if (number & 4'096) entry.unique_seconds = number % 3;
    for (Channel& channel : entry.channels) {
      if (number & 512) channel.rate = {1 + number % Rate::kRunsMax, number & 1'024 ? kSecond : 3'600 * kSecond};
      if (number & 2'048) channel.max_running = 1 + number % kRunningMax;
    }
  }
  const Declarations written(std::move(entries));
  const Parsed read = parse_topics_file(file_text(written));
  RC_ASSERT(read && read->declarations == written);
}

}  // namespace
}  // namespace rq::declared
