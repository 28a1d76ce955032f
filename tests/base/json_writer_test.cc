#include "core/base/json_writer.h"

#include <gtest/gtest.h>

namespace rq {
namespace {

TEST(JsonWriter, ThousandthsHaveThreeDecimalsAndKeepTheirSign) {
  std::string out;
  JsonWriter json(out);
  json.begin_array();
  for (const std::int64_t number : {0L, -5L, 1'050L, INT64_MIN}) json.thousandths(number);
  json.thousandths(UINT64_MAX).end_array();
  EXPECT_EQ(out, "[0.000,-0.005,1.050,-9223372036854775.808,18446744073709551.615]");
}

}  // namespace
}  // namespace rq
