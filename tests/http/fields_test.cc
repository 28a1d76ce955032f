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
            "it is not UTF-8 text; save it as UTF-8");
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

TEST(RetryAfter, TakesEveryFormOfDate) {
  const auto seconds = [](std::string_view text, std::string_view now = "2027-01-05T08:00:00Z") {
    return retry_after_ns(text, WallTime{parse_rfc3339(now).value() * kSecond}).value_or(-kSecond) / kSecond;
  };
  for (const char* text : {"Tue, 05 Jan 2027 08:01:30 GMT", "Tuesday, 05-Jan-27 08:01:30 GMT", "Tue Jan  5 08:01:30 2027"})
    EXPECT_EQ(seconds(text), 90) << text;
  EXPECT_EQ(seconds("Fri Jan 15 08:00:07 2027", "2027-01-15T08:00:00Z"), 7);
  EXPECT_EQ(seconds("Tuesday, 05-Jan-77 08:00:00 GMT"), 86'400);
  EXPECT_EQ(seconds("Thursday, 05-Jan-78 08:00:00 GMT"), 0);
  EXPECT_EQ(seconds("Friday, 01-Jan-00 00:00:05 GMT", "2099-12-31T23:59:55Z"), 10);
  EXPECT_EQ(seconds("Tue, 05 Jan 2027 23:59:60 GMT"), 16 * 3'600);
  for (const char* text : {"Tue, 05 Jan 2027 08:01:30 CET", "Tue, 05 Jan 2027 08:01:30", "Tue Jan  5 08:01 2027"})
    EXPECT_EQ(seconds(text), -1) << text;
}

TEST(UrlWithUser, TheUserAndThePasswordBecomeBasicAuthentication) {
  const auto read = [](std::string_view text) {
    const auto split = parse_url_with_user(text);
    return split ? split->url.text() + " " + split->authorization : split.error();
  };
  EXPECT_EQ(read("https://Aladdin:open%20sesame@a:8/b@c"), "https://a:8/b@c Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
  EXPECT_EQ(read("http://u:p@:+@[::1]"), "http://[::1]/ Basic dTpwQDor");
  EXPECT_EQ(read("http://token@a"), "http://a/ Basic dG9rZW46");
  EXPECT_EQ(read("http://a?mail=b@c"), "http://a/?mail=b@c ");
  EXPECT_EQ(read("http://u:100%@a"), "has a % in its user or password that must be written as %25");
  EXPECT_EQ(read("http://u%3Av:p@a"), "has a colon in its user, which HTTP cannot carry");
  EXPECT_EQ(read("u:p@a"), "does not begin with http:// or https://");
}

}  // namespace
}  // namespace rq::http
