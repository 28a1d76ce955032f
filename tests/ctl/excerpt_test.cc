// Parts of bodies are cut between characters, and text is found however JSON has escaped it.
#include "core/ctl/common/excerpt.h"

#include <gtest/gtest.h>

#include <random>

#include "core/base/utf8.h"

namespace rq::ctl::test {
namespace {

TEST(Excerpt, NoCutSplitsACharacter) {
  const char* const characters[] = {"a", "é", "订", "😀", "\xe0\xa0\x80", "\xed\x9f\xbf", "\xf4\x8f\xbf\xbf"};
  std::mt19937 random(1);
  for (int round = 0; round < 200; ++round) {
    std::string body;
    for (int i = 0; i < 80; ++i) body += i == 40 ? "needle" : characters[random() % std::size(characters)];
    const std::string excerpt = excerpt_around(body, "needle").value();
    EXPECT_TRUE(is_utf8(excerpt) && body.find(excerpt) != std::string::npos && excerpt.size() > 80) << excerpt;
    const std::size_t cut = random() % body.size();
    const std::string_view start = whole_characters(std::string_view(body).substr(0, cut));
    EXPECT_TRUE(is_utf8(start) && start.size() + first_character(body.substr(start.size())).bytes > cut) << start;
  }
  EXPECT_EQ(whole_characters("a\xff\x80"), "a\xff\x80");
}

TEST(Excerpt, TextIsFoundHoweverJsonHasEscapedIt) {
  EXPECT_EQ(excerpt_around(R"({"name":"\u5f20\u4E09"})", "张三"), R"({"name":"张三"})");
  EXPECT_EQ(excerpt_around(R"("\ud83d\ude00 a\/b \u003cp\u003e \"x\"")", R"(😀 a/b <p> "x")"), R"("😀 a/b <p> "x"")");
  EXPECT_EQ(excerpt_around(R"({"p":"{\"n\":\"\\u5f20\"}"})", "张"), R"({"p":"{"n":"张"}"})");
  EXPECT_EQ(excerpt_around(R"(\u5f20)", R"(\u5f20)"), R"(\u5f20)");
  EXPECT_EQ(excerpt_around(R"(C:\dir \ud83d \u5f20 \u12)", "张"), R"(C:\dir \ud83d 张 \u12)");
  EXPECT_EQ(excerpt_around(R"(\u5f20\)", "三"), std::nullopt);
}

TEST(Excerpt, BrokenEscapesDoNotHideTheTextBehindThem) {
  constexpr std::string_view kBytes = "\\\\\\uu\"d8c0n\xe8\x80\xf0";
  std::mt19937 random(2);
  for (int round = 0; round < 20'000; ++round) {
    std::string body;
    for (std::size_t left = random() % 24; left > 0; --left) body += kBytes[random() % kBytes.size()];
    EXPECT_EQ(excerpt_around(body, "张"), std::nullopt) << body;
    EXPECT_TRUE(excerpt_around(body + "      \\u5f20", "张")) << body;
  }
}

}  // namespace
}  // namespace rq::ctl::test
