#include "services/program/kube_proxy.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "core/base/host_port.h"
#include "core/base/text.h"
#include "core/http/query.h"

namespace rq::service {
namespace {

// The 4 or 16 bytes of an IP address; empty for a name.
std::string address_bytes(std::string_view host) {
  const std::string text(host);
  std::array<char, 16> bytes{};
  if (::inet_pton(AF_INET, text.c_str(), bytes.data()) == 1) return {bytes.data(), 4};
  if (::inet_pton(AF_INET6, text.c_str(), bytes.data()) == 1) return {bytes.data(), 16};
  return {};
}

bool in_range(std::string_view host, std::string_view network, std::string_view prefix_bits) {
  const std::string address = address_bytes(host), first = address_bytes(network);
  const auto bits = parse_decimal(prefix_bits);
  if (address.empty() || address.size() != first.size() || !bits || *bits > 8 * address.size()) return false;
  for (std::size_t bit = 0; bit < *bits; ++bit)
    if (((address[bit / 8] ^ first[bit / 8]) & (0x80 >> bit % 8)) != 0) return false;
  return true;
}

// "example.com" covers itself and its subdomains, and ".example.com" only the subdomains.
bool is_exempt_by(const http::Url& server, std::string_view rule) {
  if (rule == "*") return true;
  if (const std::size_t slash = rule.find('/'); slash != rule.npos)
    return in_range(server.host, rule.substr(0, slash), rule.substr(slash + 1));
  if (const auto with_port = split_host_port(rule)) {
    if (with_port->port != server.port) return false;
    rule = with_port->host;
  }
  if (const std::string address = address_bytes(server.host); !address.empty()) return address == address_bytes(rule);
  if (rule.starts_with("*.")) rule.remove_prefix(1);
  const std::string host = lower(server.host), domain = lower(rule);
  return !domain.empty() && (host == domain || host.ends_with(domain.starts_with('.') ? domain : "." + domain));
}

bool is_exempt(const http::Url& server, std::string_view rules) {
  while (!rules.empty()) {
    const std::size_t end = std::min(rules.find(','), rules.size());
    if (is_exempt_by(server, trimmed(rules.substr(0, end), " \t"))) return true;
    rules.remove_prefix(std::min(end + 1, rules.size()));
  }
  return is_loopback(server.host);
}

std::string percent_decoded(std::string_view text) { return http::percent_decode(text, false).value_or(std::string(text)); }

// [scheme://][user[:password]@]host[:port][/]
std::expected<http::ForwardProxy, std::string> read_proxy(std::string_view source, std::string_view text) {
  const std::size_t scheme_end = text.find("://");
  const std::string scheme = scheme_end == text.npos ? "http" : lower(text.substr(0, scheme_end));
  if (scheme_end != text.npos) text.remove_prefix(scheme_end + 3);
  const bool socks = scheme == "socks5" || scheme == "socks5h";
  if (!socks && scheme != "http")
    return std::unexpected(
        fmt::format("{}: only http:// and socks5:// proxies are supported; run `kubectl proxy` and connect to that", source));
  http::ForwardProxy out{.kind = socks ? http::ForwardProxy::Kind::socks5 : http::ForwardProxy::Kind::http};
  if (const std::size_t at = text.rfind('@'); at != text.npos) {
    const std::string_view login = text.substr(0, at);
    const std::size_t colon = login.find(':');
    out.user = percent_decoded(login.substr(0, colon));
    if (colon != login.npos) out.password = percent_decoded(login.substr(colon + 1));
    text.remove_prefix(at + 1);
  }
  const auto url = http::parse_url("http://" + std::string(text));
  if (!url) return std::unexpected(fmt::format("{}: {}", source, url.error()));
  out.address = socks && !split_host_port(url->authority) ? join_host_port(url->host, 1080) : url->address();
  return out;
}

}  // namespace

bool is_loopback(std::string_view host) {
  return lower(host) == "localhost" || in_range(host, "127.0.0.0", "8") || in_range(host, "::1", "128");
}

std::expected<http::ForwardProxy, std::string> choose_proxy(const http::Url& server, std::string_view proxy_url,
                                                            const ProxyVariables& variables) {
  if (!proxy_url.empty()) return read_proxy("proxy-url", proxy_url);
  const std::string_view chosen = trimmed(server.https ? variables.https : variables.http, " \t\r\n");
  if (chosen.empty() || is_exempt(server, variables.except)) return http::ForwardProxy{};
  return read_proxy(server.https ? "HTTPS_PROXY" : "HTTP_PROXY", chosen);
}

}  // namespace rq::service
