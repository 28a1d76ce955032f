#include "core/http/web_pages.h"

#include <algorithm>

#include "core/base/host_port.h"
#include "core/base/text.h"

namespace rq::http {

bool is_from_foreign_page(const Request& request, std::span<const std::string> allowed_origins) {
  if (request.headers.find("Origin") == nullptr) return false;
  return std::ranges::find(allowed_origins, request.headers.joined("Origin")) == allowed_origins.end();
}

bool is_foreign_host(std::string_view host, std::span<const std::string> own_names,
                     std::span<const std::string> allowed_origins) {
  const std::string_view name = trimmed(host_of(host), "[]");
  if (name.find('.') == std::string_view::npos || is_ipv4(name) || is_ipv6(name)) return false;
  const auto is_name = [&](std::string_view own) { return equal_ignoring_case(name, own); };
  const auto has_name = [&](std::string_view origin) { return is_name(host_of(origin.substr(origin.rfind('/') + 1))); };
  return std::ranges::none_of(own_names, is_name) && std::ranges::none_of(allowed_origins, has_name);
}

}  // namespace rq::http
