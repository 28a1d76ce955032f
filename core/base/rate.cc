#include "core/base/rate.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/check.h"
#include "core/base/text.h"

namespace rq {
namespace {

struct RateUnit {
  std::string_view name;
  std::int64_t ns;
};
constexpr RateUnit kRateUnits[] = {{"s", kSecond},         {"sec", kSecond},         {"second", kSecond},
                                   {"m", 60 * kSecond},    {"min", 60 * kSecond},    {"minute", 60 * kSecond},
                                   {"h", 3'600 * kSecond}, {"hour", 3'600 * kSecond}};

}  // namespace

std::optional<Rate> parse_rate(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == text.npos) return std::nullopt;
  const auto runs = parse_decimal(trimmed(text.substr(0, slash), " \t\r\n"));
  const std::string_view written = trimmed(text.substr(slash + 1), " \t\r\n");
  if (written == "M") return std::nullopt;  // It could be a monthly quota.
  const std::string name = lower(written);
  const RateUnit* unit = std::ranges::find(kRateUnits, std::string_view(name), &RateUnit::name);
  if (!runs || *runs == 0 || *runs > Rate::kRunsMax || unit == std::end(kRateUnits)) return std::nullopt;
  return Rate{*runs, unit->ns};
}

std::string rate_text(Rate rate) {
  const RateUnit* unit = std::ranges::find(kRateUnits, rate.per_ns, &RateUnit::ns);
  RQ_CHECK(unit != std::end(kRateUnits));
  return fmt::format("{}/{}", rate.runs, unit->name);
}

}  // namespace rq
