// A connection keeps its decoder for as long as it lives, so a decoder must not keep the memory of its largest chunk.
#include <gtest/gtest.h>
#include <malloc.h>

#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/codec/codec.h"

namespace rq::codec {
namespace {

TEST(IdleBuffers, ASnappyDecoderGivesBackTheMemoryOfALargeChunk) {
  Random random(1);
  std::string plain, encoded;
  while (plain.size() < 60'000) plain += std::to_string(random.below(1'000)) + " and so on ";
  const ConstBuf piece = bytes_of(plain);
  snappy_encoder()->encode({&piece, 1}, encoded);
  const auto decoder = snappy_decoder();
  std::vector<std::byte> out(1'000);
  const std::size_t before = ::mallinfo2().uordblks;
  ConstBuf rest = bytes_of(encoded);
  for (std::size_t made = 0; made < plain.size();) {
    const auto step = decoder->decode(rest.first(std::min(rest.size(), out.size())), out);
    ASSERT_GT(step.used + step.made, 0u);
    rest = rest.subspan(step.used);
    made += step.made;
  }
  EXPECT_LT(::mallinfo2().uordblks, before + 8'192);
}

}  // namespace
}  // namespace rq::codec
