// Redrives and purges of the dead letters that a request names by their ids.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/storage/format/retention_files.h"
#include "tests/broker/on_call.h"

namespace rq::sim {
namespace {

// The parameter says whether a Channel of the dead-letter Topic holds the letters.
class ChosenLetters : public testing::TestWithParam<bool>, public OnCall {
 protected:
  ChosenLetters() : OnCall(true, [](broker::Config& config) { config.storage.max_segment_bytes = 1 << 20; }) {
    create("t", {"c"});
    if (GetParam()) create("t.c.DLQ", {"keep"});
  }
  std::string target(std::string_view action, const Texts& chosen) const {
    return fmt::format("/v1/dead-letters/{}-ids{}&id={}", action, of_channel, fmt::join(chosen, ","));
  }
  Texts listed(std::string_view key = "body_base64") { return column("/v1/dead-letters" + of_channel + "&limit=1000", key); }
  void crash() {
    h.power_loss();
    ASSERT_TRUE(h.start());
  }

  const std::string of_channel = GetParam() ? "?topic=t&channel=c&via=keep" : "?topic=t&channel=c";
};
INSTANTIATE_TEST_SUITE_P(Holders, ChosenLetters, testing::Bool());

TEST_P(ChosenLetters, AreNeitherListedNorRedrivenAgain) {
  publish("t.c.DLQ", {"a", "b", "c", "d", "e", "f"});
  const Texts letters = listed("id");
  EXPECT_EQ(object("POST", target("redrive", {letters[3], letters[1]})).at("moved"), 2);
  const boost::json::object purged = object("POST", target("purge", {letters[4], letters[1]}));
  EXPECT_EQ(purged.at("purged"), 1);
  EXPECT_EQ(purged.at("not_found"), boost::json::array({letters[1]}));
  crash();
  EXPECT_EQ(listed(), (Texts{"a", "c", "f"}));
  EXPECT_EQ(post(target("redrive", {letters[1], letters[4]})), "404 E_MESSAGE_NOT_FOUND");
  EXPECT_EQ(object("POST", "/v1/dead-letters/redrive" + of_channel).at("moved"), 3);
  EXPECT_EQ(drain(h, "t", "c"), (Texts{"b", "d", "a", "c", "f"}));
}

TEST_P(ChosenLetters, AreNamedByTheirFirstIdsToo) {
  publish("t", {"a", "b", "c"});
  const Texts first = ids("t");
  for (const std::string& id : first) ASSERT_EQ(post("/v1/dead-letters/move?topic=t&channel=c&id=" + id), "200");
  EXPECT_EQ(object("POST", target("purge", {first[1]})).at("purged"), 1);
  EXPECT_EQ(object("POST", target("redrive", {first[2], listed("id").at(1)})).at("moved"), 1) << "both ids name one letter";
  EXPECT_EQ(listed(), Texts{"a"});
}

TEST_P(ChosenLetters, ARequestWithoutIdsTakesNone) {
  publish("t.c.DLQ", {"a"});
  for (const char* action : {"redrive", "purge"})
    for (const Texts& chosen : {Texts{}, Texts{"", ""}, Texts{listed("id").at(0), "all"}})
      EXPECT_EQ(post(target(action, chosen)), "400 E_BAD_ARGUMENT");
  EXPECT_EQ(listed(), Texts{"a"});
}

TEST_P(ChosenLetters, TheFirstChannelOfTheLettersGetsOnlyTheRest) {
  if (GetParam()) return;
  publish("t.c.DLQ", {"a", "b", "c"});
  ASSERT_EQ(post(target("purge", {listed("id").at(1)})), "200");
  EXPECT_EQ(drain(h, "t.c.DLQ", "archive"), (Texts{"a", "c"}));
}

TEST_P(ChosenLetters, AChoiceThatCannotBeRememberedIsRefusedAndNoOlderOneIsForgotten) {
  if (GetParam()) return;
  const std::size_t count = 2 * storage::kChosenRunsMax + 4;
  std::string lines;
  for (std::size_t i = 0; i < count; ++i) lines += "x\n";
  ASSERT_EQ(h.http("POST", "/mpub?topic=t.c.DLQ", lines).status, 200);
  const Texts letters = listed("id");
  Texts chosen;
  for (std::size_t i = 1; i < count - 4; i += 2) {
    chosen.push_back(letters[i]);
    if (chosen.size() == 256) {
      ASSERT_EQ(post(target("purge", std::exchange(chosen, {}))), "200") << i;
    }
  }
  for (const char* action : {"purge", "redrive"}) EXPECT_EQ(post(target(action, {letters[count - 2]})), "409 E_TOO_MANY_GAPS");
  EXPECT_EQ(drain(h, "t", "c"), Texts{});
  crash();
  EXPECT_EQ(listed("id").size(), storage::kChosenRunsMax + 4);
  EXPECT_EQ(post(target("purge", {letters[2]})), "200") << "it joins two runs";
  EXPECT_EQ(post(target("purge", {letters[count - 2]})), "200");
}

}  // namespace
}  // namespace rq::sim
