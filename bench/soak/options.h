// What a run of rustqueue-ledger does, and its limits.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bench/load/options.h"
#include "core/base/time.h"

namespace rq::soak {

using load::Credentials;

struct SoakOptions {
  std::string lookup;                // "host:port" of discovery, or of any nsqlookupd
  std::vector<std::string> tcp;      // Brokers: published to and consumed from
  std::vector<std::string> publish;  // published to only, such as the producer proxy
  std::int64_t duration_ns = 24 * 3'600 * kSecond;
  std::int64_t grace_ns = 120 * kSecond;
  std::int64_t rate = 1'000;  // messages a second in all; 0: as fast as acknowledgements allow
  std::string ready_file{};   // empty: none
  std::string state_file{};   // empty: the run ends with its process
  Credentials credentials{};

  // Those that are published to, in the order in which a message tries them.
  std::vector<std::string> publishers() const;
};

inline constexpr std::int64_t kRateMax = 1'000'000;
inline constexpr std::size_t kAddressesMax = 200;

// Why these options cannot be run, or nothing.
std::optional<std::string> refusal(const SoakOptions& options);

// As parse_nanoseconds(), with an optional sign.
std::optional<std::int64_t> parse_duration(std::string_view text);

}  // namespace rq::soak
