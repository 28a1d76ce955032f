// What a data directory gets only when it is created, by a first start or by an import.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "core/base/time.h"
#include "core/storage/format/types.h"

namespace rq::storage {

// An empty file, which is durable before FORMAT. Defaults that weaken a guarantee of 0.10.1 apply only to data that has it.
inline constexpr std::string_view kNewDataMarker = "created-since-0.11";
// The same for the defaults that would open a route on an upgrade.
inline constexpr std::string_view kNewInstallationMarker = "installed-since-0.17";

// 64 for each millisecond since 2026, so that a directory that replaces another one is unlikely to repeat its ids. Every later
// start goes on from at least there too, which covers a restore. Half of the sequence is left whatever the clock says.
constexpr std::uint64_t first_sequence_at(WallTime now) {
  constexpr std::int64_t kStartOf2026Ms = 1'767'225'600'000;
  return static_cast<std::uint64_t>(std::clamp<std::int64_t>(64 * (now.ns / kMillisecond - kStartOf2026Ms), 1, kSequenceEnd / 2));
}

}  // namespace rq::storage
