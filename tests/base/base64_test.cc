#include "core/base/base64.h"

#include <gtest/gtest.h>

#include <utility>

namespace rq {
namespace {

TEST(Base64, VectorsOfRfc4648) {
  const std::pair<const char*, const char*> vectors[] = {{"", ""},
                                                         {"f", "Zg=="},
                                                         {"fo", "Zm8="},
                                                         {"foo", "Zm9v"},
                                                         {"foob", "Zm9vYg=="},
                                                         {"fooba", "Zm9vYmE="},
                                                         {"foobar", "Zm9vYmFy"}};
  for (const auto& [plain, encoded] : vectors) {
    EXPECT_EQ(to_base64(plain), encoded);
    EXPECT_EQ(from_base64(encoded), plain);
  }
  EXPECT_EQ(to_base64(std::string_view("\xff\xfe\x00", 3)), "//4A");
  EXPECT_EQ(from_base64("//4A"), std::string("\xff\xfe\x00", 3));
}

TEST(Base64, SpareBitsAreIgnored) { EXPECT_EQ(from_base64("Zh=="), "f"); }

TEST(Base64, WhatIsNoneGivesNothing) {
  for (const char* bad : {"Zg", "Zg=", "Z===", "====", "Zm 9", "Zg==Zg==", "Zm9-", "Zm=v", "=m9v", "    Zm9v", "Zm9v\r\n\r\n",
                          "Zm9v----", "Zm9\xff"})
    EXPECT_EQ(from_base64(bad), std::nullopt) << bad;
}

}  // namespace
}  // namespace rq
