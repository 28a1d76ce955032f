#include "core/diagnosis/words.h"

#include <fmt/format.h>

namespace rq::diagnosis {

std::string grouped(std::uint64_t value) {
  std::string out = std::to_string(value);
  for (std::size_t at = out.size(); at > 3;) out.insert(at -= 3, ",");
  return out;
}

std::string count_of(std::uint64_t count, std::string_view what) {
  return grouped(count).append(" ").append(what).append(count == 1 ? "" : "s");
}

std::string bytes_text(std::uint64_t bytes) {
  if (bytes < 1'024) return fmt::format("{} B", bytes);
  std::size_t unit = 0;
  for (; bytes >= 1'024 * 1'024; bytes /= 1'024) ++unit;
  const std::uint64_t tenths = bytes * 10 / 1'024;
  const char prefix = std::string_view("KMGTPE")[unit];
  return tenths < 100 ? fmt::format("{}.{} {}iB", tenths / 10, tenths % 10, prefix) : fmt::format("{} {}iB", tenths / 10, prefix);
}

std::string age_text(std::uint64_t seconds) {
  if (seconds < 120) return fmt::format("{} s", seconds);
  return seconds < 7'200 ? fmt::format("{} min", seconds / 60) : fmt::format("{} h", seconds / 3'600);
}

std::string rate_text(std::uint64_t per_hour) {
  if (per_hour % 3'600 == 0) return fmt::format("{}/s", per_hour / 3'600);
  return per_hour % 60 == 0 ? fmt::format("{}/m", per_hour / 60) : fmt::format("{}/h", per_hour);
}

}  // namespace rq::diagnosis
