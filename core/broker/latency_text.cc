#include "core/broker/latency_text.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "core/base/text.h"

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

std::optional<std::uint64_t> parse_quantile(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || !(value > 0 && value <= 1)) return std::nullopt;
  const auto halves = static_cast<std::uint64_t>(value * 2 * static_cast<double>(queue::kWholeQuantile));
  return std::max<std::uint64_t>(1, (halves + 1) / 2);
}

std::vector<std::uint64_t> parse_quantiles(const std::vector<std::string>& texts) {
  std::vector<std::uint64_t> out;
  for (const std::string& text : texts) out.push_back(parse_quantile(text).value_or(queue::kWholeQuantile));
  return out;
}

std::string quantile_text(std::uint64_t quantile) {
  if (quantile >= queue::kWholeQuantile) return "1";
  const std::string digits = fmt::format("{:09}", quantile);
  return "0." + digits.substr(0, digits.find_last_not_of('0') + 1);
}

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
