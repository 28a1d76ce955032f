// Errors quote a client's bytes with fmt's {:?}. Frames, JSON and logs rely on what it does with them, in every version of fmt.
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include "core/base/utf8.h"
#include "core/nsq/numbers.h"

namespace rq::nsq {
namespace {

std::string quote(std::string_view text) { return fmt::format("{:?}", text); }

TEST(Quote, PrintableTextLooksAsInTheErrorsOfNsqd) {
  EXPECT_EQ(quote({}), R"("")");
  EXPECT_EQ(quote("c\"\\x"), R"("c\"\\x")");
  EXPECT_EQ(quote("a b~'{}é中😀"), "\"a b~'{}é中😀\"");
}

TEST(Quote, ControlsAndInvalidUtf8AreEscaped) {
  EXPECT_EQ(quote({"\0\a\n\r\t\x7f", 6}), R"("\x00\x07\n\r\t\x7f")");
  EXPECT_EQ(quote("\u200b\u2028\u202e\U000e0001"), R"("\u200b\u2028\u202e\U000e0001")");
  EXPECT_EQ(quote("\xff\x01"), R"("\xff\x01")");
  EXPECT_EQ(quote("\xc3\""), R"("\xc3\"")");
  EXPECT_EQ(quote("\xf0\x9f\x98"), R"("\xf0\x9f\x98")");
  EXPECT_EQ(quote("\xed\xa0\x80"), R"("\xed\xa0\x80")") << "a surrogate is no character";
}

RC_GTEST_PROP(Quote, AnyBytesBecomeUtf8WithoutControls, (const std::vector<char>& bytes)) {
  const std::string text = quote({bytes.data(), bytes.size()});
  RC_ASSERT(escaped_controls(text) == text);
}

TEST(Numbers, DigitsOnlyEmptyIsZeroAndOverflowWraps) {
  EXPECT_EQ(parse_number(""), 0u);
  EXPECT_EQ(parse_number("007"), 7u);
  EXPECT_EQ(parse_number("18446744073709551616"), 0u);
  EXPECT_FALSE(parse_number("-1"));
  EXPECT_FALSE(parse_number("+1"));
  EXPECT_FALSE(parse_number("1.0"));
}

}  // namespace
}  // namespace rq::nsq
