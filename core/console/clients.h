// Who consumes one Channel, and why its messages wait, from what its Brokers answer to /stats.
//
//  I1 At most kRowsMax connections and kRowsMax HTTP workers are listed: those that have held messages for longest. Totals count
//     them all.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/slice.h"

namespace rq::console {

inline constexpr std::uint32_t kStatsBytesMax = 32 * 1024 * 1024;

struct StatsAnswer {
  std::string broker;
  Slice body;         // of /stats?format=json for that Channel
  std::string error;  // instead
  bool lacks_topic = false;
  Slice refusal{};  // the body of an error
};

struct ClientsText {
  bool found = false;  // a Broker has the Channel, or one that did not answer may have it
  std::string json;
};
inline constexpr std::size_t kRowsMax = 200;
ClientsText clients_json(std::string_view topic, std::string_view channel, std::int64_t now_ms, std::uint64_t grace_seconds,
                         const std::vector<StatsAnswer>& answers);

}  // namespace rq::console
