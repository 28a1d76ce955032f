// Any bytes as a Broker's /stats: the sum of a valid document is itself a valid document.
#include <cstdint>
#include <string>

#include "core/base/check.h"
#include "core/gateway/stats_sum.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace rq;
  gateway::StatsSum first, second;
  if (!first.add({reinterpret_cast<const std::byte*>(data), size})) return 0;
  const std::string text = first.json({kSecond});
  RQ_CHECK(second.add(bytes_of(text)));
  return 0;
}
