// Header fields: order and case are kept, repeated names are one list, and nothing written can end its line early.
#include "core/http/headers.h"

#include <gtest/gtest.h>

#include <cstdio>

#include "core/base/check.h"

namespace rq::http {
namespace {

std::string lines_of(const Headers& headers) {
  std::string out;
  headers.write(out);
  return out;
}

Headers three() {
  Headers headers;
  headers.add("Host", "a");
  headers.add("X-Part", "1");
  headers.add("x-part", "2, 3");
  return headers;
}

TEST(Headers, KeepTheirOrderAndTheirCase) {
  EXPECT_EQ(lines_of(three()), "Host: a\r\nX-Part: 1\r\nx-part: 2, 3\r\n");
  EXPECT_EQ(three().size(), 3U);
}

TEST(Headers, AreFoundWithoutCaseAndJoinedWhenRepeated) {
  const Headers headers = three();
  ASSERT_NE(headers.find("HOST"), nullptr);
  EXPECT_EQ(*headers.find("HOST"), "a");
  EXPECT_EQ(*headers.find("X-PART"), "1") << "the first";
  EXPECT_EQ(headers.find("X-Par"), nullptr);
  EXPECT_EQ(headers.joined("X-Part"), "1, 2, 3");
  EXPECT_EQ(headers.joined("Cookie"), "");
}

TEST(Headers, AnEmptyValueIsPresent) {
  Headers headers;
  headers.add("Accept", "");
  headers.add("Accept", "b");
  ASSERT_NE(headers.find("accept"), nullptr);
  EXPECT_EQ(headers.joined("accept"), ", b");
}

TEST(Headers, SetReplacesAllOfTheNameInThePlaceOfTheFirst) {
  Headers headers = three();
  headers.add("Via", "x");
  headers.set("X-PART", "4");
  headers.set("Accept", "*/*");
  EXPECT_EQ(lines_of(headers), "Host: a\r\nX-Part: 4\r\nVia: x\r\nAccept: */*\r\n");
}

TEST(Headers, RemoveTakesAllOfTheName) {
  Headers headers = three();
  EXPECT_EQ(headers.remove("X-part"), 2U);
  EXPECT_EQ(headers.remove("X-part"), 0U);
  EXPECT_EQ(lines_of(headers), "Host: a\r\n");
}

TEST(Headers, ListsAreSearchedElementByElement) {
  Headers headers;
  headers.add("Connection", "keep-alive ,\tUpgrade");
  headers.add("Connection", "X-Foo,,");
  for (const char* item : {"upgrade", "Keep-Alive", "x-foo"}) EXPECT_TRUE(headers.lists("connection", item)) << item;
  for (const char* item : {"keep", "close", "x-foo,"}) EXPECT_FALSE(headers.lists("connection", item)) << item;
}

TEST(Headers, AValueCannotEndItsLine) {
  Headers headers;
  headers.add("Location", std::string("/a\r\nSet-Cookie: b\0c", 19));
  EXPECT_EQ(lines_of(headers), "Location: /a  Set-Cookie: b c\r\n");
}

TEST(Headers, ANameIsAToken) {
  for (const char* good : {"Host", "X-RustQueue-CSRF", "a_b.c~!#$%&'*+^`|1"}) EXPECT_TRUE(is_token(good)) << good;
  for (const char* bad : {"", "a b", "a:", "a\r\n", "\xC3\xA4", "(a)"}) EXPECT_FALSE(is_token(bad)) << bad;
  set_check_handler([](const char*, int, const char* expression) { std::fprintf(stderr, "%s\n", expression); });
  EXPECT_DEATH(Headers().add("a: b\r\nc", "d"), "is_token");
  set_check_handler(nullptr);
}

TEST(Headers, TheSchemeOfATokenHasNoCase) {
  for (const char* good : {"Bearer abc", "bearer abc", "BEARER   abc"}) EXPECT_EQ(bearer_token(good), "abc") << good;
  EXPECT_EQ(bearer_token("Bearer "), "");
  for (const char* bad : {"", "Bearer", "Basic abc", "Bearerabc", "abc"}) EXPECT_EQ(bearer_token(bad), std::nullopt) << bad;
}

}  // namespace
}  // namespace rq::http
