// The one table of what an entry can declare. The topics file, the CRD, the chart's schema and the reference page follow it.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "core/declared/declarations.h"

namespace rq::declared {

inline constexpr std::uint64_t kBacklogBytesMin = 8ull << 20;
inline constexpr std::uint64_t kDeliveriesMax = 65'534;  // The next attempt must still fit the protocol's 16 bits.
inline constexpr std::uint64_t kRunningMax = 65'534;
inline constexpr std::uint64_t kHomeMax = 65'535;  // the highest node ID
inline constexpr std::size_t kEntryChannelsMax = 1'024;
inline constexpr std::string_view kOverflowNames[] = {"refuse", "drop_oldest"};  // in the order of Overflow

enum class Kind : std::uint8_t {
  name,      // text, required
  size,      // a number of bytes, or text for parse_bytes()
  duration,  // a number of seconds, or text for parse_seconds()
  count,     // 0 to kDeliveriesMax
  slots,     // 1 to kRunningMax
  node,      // 1 to kHomeMax
  rate,      // text for parse_rate()
  schedule,  // text in cron's five fields
  overflow,  // one of kOverflowNames
  channels,  // a list of tables with channel_settings()
};

template <class Owner>
struct Setting {
  std::string_view key;    // in the file
  std::string_view field;  // in the CRD and the chart
  Kind kind;
  std::string_view about;
  // For the kinds that are numbers. `get` is empty while the setting has its default.
  std::optional<std::uint64_t> (*get)(const Owner&) = nullptr;
  void (*set)(Owner&, std::uint64_t) = nullptr;
  Rate Owner::* rate = nullptr;  // for that kind
};

std::span<const Setting<Entry>> entry_settings();
std::span<const Setting<Channel>> channel_settings();

}  // namespace rq::declared
