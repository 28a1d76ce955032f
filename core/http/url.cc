#include "core/http/url.h"

#include <algorithm>

#include "core/base/host_port.h"
#include "core/base/text.h"

namespace rq::http {
namespace {

constexpr std::string_view kHttp = "http://", kHttps = "https://";

bool starts_with_scheme(std::string_view text, std::string_view scheme) {
  return equal_ignoring_case(text.substr(0, scheme.size()), scheme);
}

std::unexpected<std::string> fault(const char* what) { return std::unexpected<std::string>(what); }

}  // namespace

std::string Url::address() const { return join_host_port(host, port); }

std::string Url::text() const { return std::string(https ? kHttps : kHttp) + authority + target; }

std::expected<Url, std::string> parse_url(std::string_view text) {
  if (!std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; }))
    return fault("has a character that a URL cannot have");
  Url url;
  url.https = starts_with_scheme(text, kHttps);
  if (!url.https && !starts_with_scheme(text, kHttp)) return fault("does not begin with http:// or https://");
  text.remove_prefix(url.https ? kHttps.size() : kHttp.size());
  text = text.substr(0, text.find('#'));
  const std::size_t path = std::min(text.find_first_of("/?"), text.size());
  url.authority = text.substr(0, path);
  url.target = text.substr(path);
  if (!url.target.starts_with('/')) url.target.insert(0, "/");
  if (url.authority.find('@') != std::string::npos) return fault("has a user or password, which is not allowed here");

  const std::size_t colon = url.authority.rfind(':');
  const bool has_port = colon != std::string::npos && url.authority.find(']', colon) == std::string::npos;
  const std::string address = has_port ? url.authority : url.authority + (url.https ? ":443" : ":80");
  if (!is_host_port(address)) return fault("has no usable host and port");
  const HostPort parts = *split_host_port(address);
  url.host = parts.host;
  url.port = parts.port;
  return url;
}

}  // namespace rq::http
