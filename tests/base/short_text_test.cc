#include "core/base/short_text.h"

#include <gtest/gtest.h>

namespace rq {
namespace {

TEST(ShortText, EndsWithTheLastCharacterThatFits) {
  const std::string_view text = "aé张😀";
  const char* const expected[] = {"", "a", "a", "aé", "aé", "aé", "aé张", "aé张", "aé张", "aé张", "aé张😀", "aé张😀"};
  for (std::size_t bytes = 0; bytes < std::size(expected); ++bytes) {
    EXPECT_EQ(shortened(text, bytes), expected[bytes]);
    EXPECT_EQ(clean_utf8(text, bytes), expected[bytes]);
  }
}

TEST(ShortText, BytesThatAreNotUtf8CountOneByOne) { EXPECT_EQ(shortened("\x80\x80\x80\x80\x80", 3), "\x80\x80\x80"); }

TEST(ShortText, CleanTextIsValidAndBounded) {
  EXPECT_EQ(clean_utf8("a\xffz", 10), "a\ufffdz");
  EXPECT_EQ(clean_utf8("a\xffz", 3), "a");
  EXPECT_EQ(clean_utf8("\xed\xa0\x80", 10), "\ufffd\ufffd\ufffd") << "a surrogate is no character";
}

}  // namespace
}  // namespace rq
