#include "core/broker/node/latency_text.h"

#include <fmt/format.h>

#include "core/base/text.h"
#include "core/config/values.h"

namespace rq::broker {
namespace {

double as_fraction(std::uint64_t quantile) { return static_cast<double>(quantile) / static_cast<double>(queue::kWholeQuantile); }

std::string latency_with_unit(std::uint64_t ns) {
  const auto value = static_cast<double>(ns);
  if (ns > 1'000'000'000) return fmt::format("{:.1f}s", value / 1e9);
  if (ns > 1'000'000) return fmt::format("{:.1f}ms", value / 1e6);
  if (ns > 1'000) return fmt::format("{:.1f}us", value / 1e3);
  return fmt::format("{:.1f}ns", value);
}

}  // namespace

std::uint64_t quantile_percent(std::uint64_t quantile) {
  return parse_decimal(fmt::format("{:.0f}", as_fraction(quantile) * 100)).value_or(0);
}

std::string latency_json_elements(std::span<const std::uint64_t> quantiles, const queue::LatencyFigures& figures) {
  std::string out;
  for (std::size_t i = 0; i < quantiles.size(); ++i)
    out += fmt::format(R"({}{{"quantile":{},"value":{}}})", i > 0 ? "," : "", quantile_text(quantiles[i]), figures.value_ns(i));
  return out;
}

std::string latency_column(std::span<const std::uint64_t> quantiles, const queue::LatencyFigures& figures) {
  std::string out;
  for (std::size_t i = 0; i < quantiles.size(); ++i) out += (i > 0 ? ", " : "") + latency_with_unit(figures.value_ns(i));
  return out;
}

}  // namespace rq::broker
