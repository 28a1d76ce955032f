// The ids of --id, as people and their tools write them.
#include "core/ctl/common/id_list.h"

#include <gtest/gtest.h>

namespace rq::ctl {
namespace {

using IdsRead = std::expected<std::vector<std::uint64_t>, std::string>;

IdsRead read_bytewise(std::string_view text) {
  IdList list("standard input");
  for (const char& c : text) list.add({&c, 1});
  return std::move(list).finish();
}

TEST(IdList, TakesTheFormsInWhichToolsSaveAList) {
  const std::string lines = "000100000000000B\r\n000100000000000a\r\n";
  for (const std::string& text :
       {lines, "\xef\xbb\xbf" + lines, lines + lines, std::string("\n 000100000000000a,000100000000000b"),
        std::string("[\n  \"000100000000000a\",\n  \"000100000000000b\"\n]\n")})
    EXPECT_EQ(read_bytewise(text), (IdsRead{{0x000100000000000a, 0x000100000000000b}})) << text;
  EXPECT_TRUE(read_bytewise(" \n[]\n").value().empty());
}

TEST(IdList, Utf16IsRefusedWithOrWithoutItsMark) {
  std::string little, big;
  for (const char c : std::string_view("000100000000000a\r\n")) {
    little += {c, '\0'};
    big += {'\0', c};
  }
  for (const std::string& text : {little, big, "\xff\xfe" + little, "\xfe\xff" + big})
    EXPECT_EQ(read_bytewise(text).error(), "standard input is not UTF-8 text; save it as UTF-8; nothing was changed");
  EXPECT_NE(read_bytewise("张三张三张三张三张三张三张三张三").error().find("is not a message id"), std::string::npos);
}

TEST(IdList, AnythingElseIsAnErrorThatNamesItsLine) {
  EXPECT_EQ(read_bytewise("000100000000000a\nnull\n").error(),
            "standard input, line 2: \"null\" is not a message id of 16 hexadecimal digits; nothing was changed");
  for (const char* text : {"ID AGE\n000100000000000a 5s", R"({"id":"000100000000000a"})", "000100000000000a0", "\x1b[2J"})
    EXPECT_EQ(read_bytewise(text).error().find('\x1b'), std::string::npos);
}

TEST(IdList, AHugeWordEndsTheReading) {
  IdList list("standard input");
  EXPECT_FALSE(list.add(std::string(1 << 20, 'a')));
  EXPECT_LT(std::move(list).finish().error().size(), 200u);
}

}  // namespace
}  // namespace rq::ctl
