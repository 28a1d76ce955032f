#include "core/base/hex.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace rq {
namespace {

TEST(Hex16, EveryByteInEveryPlaceIsItsDigitOrRefused) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  for (std::size_t place = 0; place < 16; ++place) {
    for (int byte = 0; byte < 256; ++byte) {
      std::string text = "f09a1e8b2d7c3645";
      text[place] = static_cast<char>(byte);
      const std::optional<std::uint64_t> value = parse_hex16(text);
      ASSERT_EQ(value.has_value(), kDigits.find(text[place]) != std::string_view::npos) << text;
      if (!value) continue;
      EXPECT_EQ(fmt::format("{:016x}", *value), text);
      EXPECT_EQ(hex16(*value), text);
    }
  }
}

}  // namespace
}  // namespace rq
