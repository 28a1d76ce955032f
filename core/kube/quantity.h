// Amounts as Kubernetes writes them: "100Gi", "250m", "1.5".
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace rq::kube {

// Digits with an optional fraction, and K, M, G, T, P, E, Ki, Mi, Gi, Ti, Pi, Ei or nothing. Parts of a byte count as one.
std::optional<std::uint64_t> storage_bytes(std::string_view text);

// The same sizes with any number of digits. It keeps parts of a byte, and amounts beyond 64 bits.
std::optional<double> approximate_bytes(std::string_view text);

// CPU in thousandths, rounded up; the suffix is m, u, n or nothing.
std::optional<std::uint64_t> cpu_of(std::string_view text);

// "1000m" and "1", "1024Mi" and "1Gi" are the same amount: a server may write back either.
bool same_amount(std::string_view a, std::string_view b);

}  // namespace rq::kube
