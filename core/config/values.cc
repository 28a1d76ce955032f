#include "core/config/values.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/http/fields.h"
#include "core/queue/api/stats.h"

namespace rq::broker {

std::optional<AuthServer> parse_auth_server(std::string_view text) {
  if (!std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; })) return std::nullopt;
  std::string url(text.substr(0, text.find('#')));
  if (text.find("://") == std::string_view::npos) {
    if (url.ends_with('/')) url.pop_back();
    url = "http://" + url + "/auth";
  }
  auto parsed = http::parse_url_with_user(url);
  if (!parsed) return std::nullopt;
  return AuthServer{std::move(parsed->url), std::move(parsed->authorization)};
}

std::optional<http::Url> parse_discovery_url(std::string_view text) {
  auto url = http::parse_url(is_host_port(text) ? "http://" + std::string(text) : std::string(text));
  if (!url || url->target.find('?') != std::string::npos) return std::nullopt;
  while (url->target.ends_with('/')) url->target.pop_back();
  return std::move(*url);
}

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

std::optional<LogLevel> parse_log_level(std::string_view text) {
  const std::string name = lower(text);
  if (name == "debug") return LogLevel{io::Level::debug};
  if (name == "info") return LogLevel{io::Level::info};
  if (name == "warn") return LogLevel{io::Level::warn};
  if (name == "error") return LogLevel{io::Level::error};
  if (name == "fatal") return LogLevel{std::nullopt};
  return std::nullopt;
}

}  // namespace rq::broker
