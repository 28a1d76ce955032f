#include "bench/soak/options.h"

#include <fmt/format.h>

#include "core/base/host_port.h"
#include "core/base/quantities.h"

namespace rq::soak {

std::vector<std::string> SoakOptions::publishers() const {
  std::vector<std::string> all = tcp;
  all.insert(all.end(), publish.begin(), publish.end());
  return all;
}

std::optional<std::int64_t> parse_duration(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  const auto ns = parse_nanoseconds(text);
  return ns && negative ? -*ns : ns;
}

std::optional<std::string> refusal(const SoakOptions& o) {
  if (o.duration_ns <= 0) return "--duration must be above 0";
  if (o.grace_ns <= 0) return "--grace must be above 0";
  if (o.rate < 0 || o.rate > kRateMax) return fmt::format("--rate must be between 0 and {}, not {}", kRateMax, o.rate);
  if (!is_host_port(o.lookup)) return fmt::format("--lookup \"{}\" is not a valid HOST:PORT", o.lookup);
  if (auto why = load::refusal(o.credentials)) return why;
  const std::vector<std::string> all = o.publishers();
  if (all.empty()) return "no address to publish to: set --tcp or --publish";
  if (all.size() > kAddressesMax) return fmt::format("more than {} addresses to publish to", kAddressesMax);
  for (const std::string& address : all)
    if (!is_host_port(address)) return fmt::format("\"{}\" in --tcp or --publish is not a valid HOST:PORT", address);
  return {};
}

}  // namespace rq::soak
