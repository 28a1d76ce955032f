// Amounts as the diagnoses and rustqueuectl print them for people.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace rq::diagnosis {

std::string grouped(std::uint64_t value);                          // 1,234,567
std::string count_of(std::uint64_t count, std::string_view what);  // "1 Broker", "2 Brokers"
std::string bytes_text(std::uint64_t bytes);                       // "512 B", "9.5 KiB", "157 MiB"
std::string age_text(std::uint64_t seconds);                       // "88 s", "15 min", "3 h"
std::string rate_text(std::uint64_t per_hour);                     // as --rate takes it: "10/s", "90/m", "5/h"

}  // namespace rq::diagnosis
