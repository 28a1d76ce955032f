#include "core/base/text_file.h"

#include <gtest/gtest.h>

namespace rq {
namespace {

TEST(TextFile, IsUtf8WithOrWithoutAByteOrderMark) {
  for (const std::string text : {"", "a\r\n", "é张😀\ufeff"})
    for (const std::string mark : {"", "\ufeff", "\ufeff\ufeff"}) EXPECT_EQ(utf8_text(mark + text), text);
}

TEST(TextFile, EveryOtherEncodingGetsTheSameError) {
  const std::string_view files[] = {{"\xff\xfez\0", 4}, {"\xfe\xff\0z", 4}, {"z\0", 2}, {"\0z", 2},
                                    {"z\0\0\0", 4},     "caf\xe9",          "\xd5\xc5"};
  for (const std::string_view content : files) {
    const auto text = utf8_text(content);
    ASSERT_FALSE(text) << content;
    EXPECT_STREQ(text.error(), "is not UTF-8 text; save it as UTF-8");
  }
}

}  // namespace
}  // namespace rq
