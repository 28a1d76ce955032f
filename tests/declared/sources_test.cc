// Several topics files: how they merge, whose change is refused, and a directory of them under a running Broker.
#include "core/declared/sources.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "core/declared/agreement.h"
#include "services/program/topics_file.h"
#include "services/program/topics_sources.h"
#include "tests/declared/declared_broker.h"

namespace rq::declared {
namespace {

std::string entry_text(std::string_view name, std::string_view lines = "") {
  return fmt::format("[[topics]]\nname = '{}'\n{}\n", name, lines);
}

// The merged file, or the error. It also checks that the order of the files doesn't matter.
std::string merged_text(const std::vector<std::string>& texts) {
  Directory directory{.dead_letter_suffix = ".DLQ"};
  for (const std::string& text : texts) directory.files.push_back({fmt::format("{}.toml", directory.files.size()), text});
  const auto outcome = [&] {
    const Parsed parsed = service::parse_topics_file(directory.packed());
    if (!parsed) return parsed.error();
    std::vector<Entry> entries = parsed->declarations.entries();
    for (Entry& entry : entries) entry.origins = {};
    return file_text(Declarations(std::move(entries)));
  };
  const std::string forward = outcome();
  std::ranges::reverse(directory.files);
  EXPECT_EQ(outcome(), forward);
  return forward;
}

std::string canonical(const std::string& text) { return file_text(service::parse_topics_file(text).value().declarations); }

constexpr const char* kLimited = "channels = [{ name = 'c', max_running = 1 }]";

TEST(Sources, AConsumersTeamAddsItsChannelAndUsesTheOwnersHome) {
  EXPECT_EQ(merged_text({entry_text("t", "home = 2\nschedule = '@daily'\nchannels = ['own']"), entry_text("t", kLimited)}),
            canonical(entry_text("t", "home = 2\nschedule = '@daily'\nchannels = [{ name = 'c', max_running = 1 }, 'own']")));
  EXPECT_TRUE(merged_text({entry_text("t"), entry_text("t", kLimited)}).starts_with(R"("t": home is missing in 0.toml, 1.toml)"));
}

TEST(Sources, AnExactNameHidesItsOwnFilesPrefixButInheritsFromAnothers) {
  const std::string wide = entry_text("*", "max_backlog_bytes = '1GiB'\nkeep_finished_seconds = 5");
  const std::string narrow = entry_text("a*", "home = 1\nchannels = [{ name = 'c', rate = '1/s' }]");
  const std::string exact = entry_text("ab", "keep_finished_seconds = 9\nchannels = [{ name = 'c', max_deliveries = 2 }]");
  EXPECT_EQ(merged_text({wide + exact}), canonical(wide + exact));
  EXPECT_EQ(
      merged_text({wide + narrow, exact}),
      canonical(wide + narrow +
                entry_text("ab", "home = 1\nkeep_finished_seconds = 9\nchannels = [{name='c', max_deliveries=2, rate='1/s'}]")));
  EXPECT_EQ(merged_text({wide, entry_text("a*")}),
            canonical(wide + entry_text("a*", "max_backlog_bytes = '1GiB'\nkeep_finished_seconds = 5")));
  EXPECT_EQ(merged_text({wide, entry_text("a.c.DLQ")}), canonical(wide + entry_text("a.c.DLQ")));
}

TEST(Sources, TwoThatDisagreeConflict) {
  const std::tuple<const char*, const char*, const char*> cases[] = {
      {"home = 1", "home = 2", "home"},
      {"home = 1\nschedule = '@daily'", "schedule = '@hourly'", "schedule"},
      {"channels = ['c']", "channels = [{ name = 'c', max_deliveries = 1 }]", R"(the Channel "c")"},
      {"ttl_seconds = 5", "", "ttl_seconds, which discards jobs"},
      {"max_backlog_bytes = '1GiB'\noverflow = 'drop_oldest'", "", "overflow, which discards jobs"}};
  for (const auto& [one, other, what] : cases) {
    const std::string error = merged_text({entry_text("t", one), entry_text("t", other)});
    EXPECT_TRUE(error.starts_with(fmt::format(R"("t": 0.toml and 1.toml disagree about {})", what))) << error;
    EXPECT_EQ(merged_text({entry_text("t", one), entry_text("t", one)}), canonical(entry_text("t", one)));
  }
}

TEST(Sources, TheOperatorsFileCarriesTheOriginsOfItsEntries) {
  const Directory maps{.dead_letter_suffix = ".DLQ",
                       .files = {{"shop/topics.toml", entry_text("t")}, {"platform/all.toml", entry_text("*", "home = 1")}}};
  const std::string merged = file_text(service::parse_topics_file(maps.packed()).value().declarations);
  const auto origins = [](const std::string& text) {
    return service::parse_topics_file(text).value().declarations.find("t", ".DLQ")->origins.names;
  };
  const std::string heading = std::string(kOperatorsComment) + ".\n";
  EXPECT_EQ(origins(heading + merged), (sim::Bodies{"shop/topics.toml", "platform/all.toml"}));
  EXPECT_EQ(origins(heading + canonical(entry_text("t"))), sim::Bodies{"spec.topics"});
  EXPECT_EQ(origins(merged), sim::Bodies{});
}

TEST(Sources, DropOldestIsNotInherited) {
  const std::string lossy = entry_text("logs.*", "max_backlog_bytes = '1GiB'\noverflow = 'drop_oldest'");
  EXPECT_EQ(merged_text({lossy, entry_text("logs.audit")}),
            canonical(lossy + entry_text("logs.audit", "max_backlog_bytes = '1GiB'")));
}

class Agreeing : public testing::Test {
 protected:
  // The names of the refused sources.
  std::string offer(const std::map<std::string, std::string>& texts) {
    Sources offered;
    for (const auto& [name, text] : texts)
      offered[name] = {{{name, service::parse_topics_source(text).value().declarations}}, text.size()};
    last = agree(last.sources, last.merged.kept_homes, offered, room);
    const Agreement again = agree(last.sources, last.merged.kept_homes, offered, room);
    EXPECT_EQ(again.merged.declarations, last.merged.declarations);
    EXPECT_EQ(again.refusals, last.refusals);
    std::string refused;
    for (const auto& [name, why] : last.refusals) refused += name;
    return refused;
  }
  std::uint64_t home() const { return last.merged.declarations.find("t", ".DLQ")->home; }
  bool has(std::string_view topic) const { return last.merged.declarations.find(topic, ".DLQ") != nullptr; }

  Room room{.dead_letter_suffix = ".DLQ"};
  Agreement last;
};

TEST_F(Agreeing, OnlyTheSourceThatCausesAConflictIsRefused) {
  const std::string owner = entry_text("t", "home = 1");
  ASSERT_EQ(offer({{"a", entry_text("old")}, {"b", owner}}), "");
  EXPECT_EQ(offer({{"a", entry_text("t", "home = 2")}, {"b", owner + entry_text("new")}}), "a");
  EXPECT_TRUE(home() == 1 && has("old") && has("new"));
}

TEST_F(Agreeing, TwoSourcesMoveTheirHomeTogetherBesideAThirdOnesMistake) {
  room.home_max = 3;
  const std::string first = entry_text("t", "home = 1"), second = entry_text("t", "home = 2");
  ASSERT_EQ(offer({{"a", first}, {"b", first}}), "");
  EXPECT_EQ(offer({{"a", second}, {"b", first}}), "a");
  EXPECT_EQ(offer({{"a", second}, {"b", second}, {"c", entry_text("u", "home = 4")}}), "c");
  EXPECT_EQ(home(), 2u);
  EXPECT_EQ(last.refusals.at("c"), R"("u": home: Broker 4 can't exist with at most 3 Brokers)");
}

TEST_F(Agreeing, AHomeOutlivesItsSourceForAsLongAsALimitNeedsIt) {
  const std::string limit = entry_text("t", kLimited);
  ASSERT_EQ(offer({{"a", limit}, {"b", entry_text("t*", "home = 2")}}), "");
  EXPECT_EQ(offer({{"a", limit}, {"b", "topics = []"}}), "b");
  EXPECT_EQ(offer({{"a", limit}}), "");
  EXPECT_TRUE(home() == 2 && !has("tt"));
  EXPECT_EQ(offer({{"a", limit + entry_text("u")}}), "");
  EXPECT_EQ(home(), 2u);
  EXPECT_EQ(offer({{"a", entry_text("t")}}), "");
  EXPECT_EQ(home(), 0u);
  EXPECT_EQ(offer({{"a", limit}}), "a");
}

TEST_F(Agreeing, ALimitRefusesOnlyGrowth) {
  room.topics_max = 3;
  const std::string two = entry_text("a1") + entry_text("a2");
  EXPECT_EQ(offer({{"a", two}, {"b", entry_text("b1") + entry_text("b2")}, {"c", entry_text("t", "home = 3")}}), "b");
  room = {.topics_max = 1, .bytes_max = 10, .home_max = 1, .dead_letter_suffix = ".DLQ"};
  EXPECT_EQ(offer({{"a", entry_text("a1")}, {"c", entry_text("t", "home = 3")}, {"d", entry_text(std::string(60, 'd') + '*')}}),
            "d");
  EXPECT_TRUE(last.refusals.at("d").contains("there is room for 10"));
  EXPECT_TRUE(home() == 3 && has("a1") && !has("a2"));
}

TEST(TopicsDirectory, ABrokerMergesItsFilesAndIgnoresAnEditWithABadOne) {
  sim::DeclaredBroker b("");
  b.h.config().queue.topics_file = "topics.d";
  b.h.disk().put("topics.d/shop.toml", entry_text("t", "channels = ['mail']"));
  b.h.disk().put("topics.d/billing.toml", entry_text("t", "channels = ['invoice']"));
  for (const char* ignored : {"topics.d/README.md", "topics.d/.#shop.toml"}) b.h.disk().put(ignored, "no TOML");
  ASSERT_TRUE(b.h.restart()) << b.h.last_exit_reason();
  b.publish("t", 1, 1);
  EXPECT_EQ(b.channels("t"), (sim::Bodies{"invoice", "mail"}));
  EXPECT_EQ(b.topic("t").declared->sources, (sim::Bodies{"billing.toml", "shop.toml"}));
  b.h.disk().put("topics.d/billing.toml", entry_text("t", "chanels = []"));
  b.h.disk().put("topics.d/new.toml", entry_text("u", "channels = ['c']"));
  b.h.run_for(3'000);
  EXPECT_TRUE(b.doctor_says("topics_file_invalid", "billing.toml: line 3"));
  EXPECT_EQ(b.channels("u"), sim::Bodies{});
  b.h.disk().remove("topics.d/billing.toml");
  b.h.run_for(3'000);
  EXPECT_EQ(b.channels("u"), sim::Bodies{"c"});
  EXPECT_EQ(b.post("/channel/delete?topic=t&channel=invoice"), "200");
  for (const char* file : {"topics.d/shop.toml", "topics.d/new.toml"}) b.h.disk().remove(file);
  b.h.run_for(3'000);
  EXPECT_TRUE(b.doctor_says("topics_file_invalid", "it has no .toml file"));
  EXPECT_EQ(b.post("/channel/delete?topic=t&channel=mail"), "409 E_DECLARED");
}

}  // namespace
}  // namespace rq::declared
