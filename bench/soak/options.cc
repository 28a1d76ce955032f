#include "bench/soak/options.h"

#include <fmt/format.h>

#include "core/base/host_port.h"

namespace rq::soak {
namespace {

struct Unit {
  std::string_view name;
  std::int64_t ns;
};
// A longer name before one that it begins with.
constexpr Unit kUnits[] = {{"ns", 1},      {"us", kMicrosecond}, {"\xc2\xb5s", kMicrosecond}, {"ms", kMillisecond},
                           {"s", kSecond}, {"m", 60 * kSecond},  {"h", 3'600 * kSecond}};

__extension__ using Wide = __int128;
constexpr Wide kMost = INT64_MAX;

// Takes "12", "1.5" or ".5" and its unit from the front of the text, in nanoseconds.
std::optional<Wide> take_part(std::string_view& text) {
  Wide whole = 0, fraction = 0, scale = 1;
  bool digits = false, point = false;
  for (; !text.empty(); text.remove_prefix(1)) {
    const char c = text.front();
    if (c == '.' && !point) {
      point = true;
    } else if (c < '0' || c > '9') {
      break;
    } else if (digits = true; !point) {
      whole = whole * 10 + (c - '0');
      if (whole > kMost) return {};
    } else if (scale < 1'000'000'000'000) {
      fraction = fraction * 10 + (c - '0');
      scale *= 10;
    }
  }
  if (!digits) return {};
  for (const Unit& unit : kUnits) {
    if (!text.starts_with(unit.name)) continue;
    text.remove_prefix(unit.name.size());
    return whole * unit.ns + fraction * unit.ns / scale;
  }
  return {};
}

}  // namespace

std::vector<std::string> SoakOptions::publishers() const {
  std::vector<std::string> all = tcp;
  all.insert(all.end(), publish.begin(), publish.end());
  return all;
}

std::optional<std::int64_t> parse_duration(std::string_view text) {
  const bool negative = text.starts_with('-');
  if (negative || text.starts_with('+')) text.remove_prefix(1);
  if (text == "0") return 0;
  if (text.empty()) return {};
  Wide sum = 0;
  while (!text.empty()) {
    const std::optional<Wide> part = take_part(text);
    if (!part) return {};
    sum += *part;
    if (sum > kMost) return {};
  }
  return static_cast<std::int64_t>(negative ? -sum : sum);
}

std::optional<std::string> refusal(const SoakOptions& o) {
  if (o.duration_ns <= 0) return "--duration must be above 0";
  if (o.grace_ns <= 0) return "--grace must be above 0";
  if (o.rate < 0 || o.rate > kRateMax) return fmt::format("--rate must be between 0 and {}, not {}", kRateMax, o.rate);
  if (!is_host_port(o.lookup)) return fmt::format("--lookup \"{}\" is not a valid HOST:PORT", o.lookup);
  if (o.credentials.certificate_file.empty() != o.credentials.key_file.empty()) return "--tls-cert and --tls-key need each other";
  if (!o.credentials.key_file.empty() && o.credentials.ca_file.empty()) return "--tls-cert needs --tls-ca";
  const std::vector<std::string> all = o.publishers();
  if (all.empty()) return "no address to publish to: set --tcp or --publish";
  if (all.size() > kAddressesMax) return fmt::format("more than {} addresses to publish to", kAddressesMax);
  for (const std::string& address : all)
    if (!is_host_port(address)) return fmt::format("\"{}\" in --tcp or --publish is not a valid HOST:PORT", address);
  return {};
}

}  // namespace rq::soak
