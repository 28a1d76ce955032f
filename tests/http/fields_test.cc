// A file of headers as people save it, and the two forms of Retry-After.
#include "core/http/fields.h"

#include <gtest/gtest.h>

#include "core/base/utc.h"

namespace rq::http {
namespace {

TEST(HeaderFile, LineEndsMarksCommentsAndBlanksChangeNothing) {
  Headers expected;
  expected.add("Authorization", "Bearer a:b #c");
  expected.add("X-Name", "张三");
  for (const char* text : {"Authorization: Bearer a:b #c\nX-Name: 张三", "Authorization:Bearer a:b #c\rX-Name: 张三\r",
                           "\xef\xbb\xbf# comment\r\n\r\n  Authorization :\tBearer a:b #c \r\nX-Name: 张三\r\n\r\n"})
    EXPECT_EQ(read_header_file(text), expected) << text;
}

TEST(HeaderFile, AnErrorNamesTheLineAndShowsNoValue) {
  EXPECT_EQ(read_header_file("A: b\r\nBearer secret").error(), "line 2 is not \"Name: value\"");
  EXPECT_EQ(read_header_file("Bearer se:cret").error(), "line 1 is not \"Name: value\"");
  EXPECT_EQ(read_header_file("content-length: 3").error(), "line 1: content-length cannot be set");
  EXPECT_EQ(read_header_file("A: \x1b").error(), "line 1: the value of A contains a control character");
  EXPECT_EQ(read_header_file(std::string_view("\xff\xfe"
                                              "A\0:\0",
                                              6))
                .error(),
            "it contains NUL bytes; save it as UTF-8");
}

TEST(RetryAfter, IsSecondsOrADateAndHasALimit) {
  constexpr std::int64_t kNow = 1'800'000'000;
  const auto seconds = [](std::string_view text) {
    return retry_after_ns(text, WallTime{kNow * kSecond}).value_or(-kSecond) / kSecond;
  };
  EXPECT_EQ(seconds(" 007 "), 7);
  EXPECT_EQ(seconds("99999999999999999999999"), 86'400);
  EXPECT_EQ(seconds(http_date(kNow + 90)), 90);
  EXPECT_EQ(seconds(http_date(kNow - 90)), 0);
  for (const char* text : {"", "-1", "1.5", "soon", "Fri, 15 Foo 2027 08:01:00 GMT", "Fri, 32 Jan 2027 08:01:00 GMT"})
    EXPECT_EQ(seconds(text), -1) << text;
}

}  // namespace
}  // namespace rq::http
