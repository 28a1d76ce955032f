#include "core/console/own_hosts.h"

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/text.h"

namespace rq::console {

bool is_host_name(std::string_view text) {
  if (text.empty() || text.starts_with('.') || text.ends_with('.') || text.find("..") != std::string_view::npos) return false;
  return std::ranges::all_of(text, [](char c) {
    return (lower(c) >= 'a' && lower(c) <= 'z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '.';
  });
}

OwnHosts::OwnHosts(const std::string& queue, const std::string& name_space, std::vector<std::string> listed)
    : names_(std::move(listed)) {
  // Not SERVICE.NAMESPACE: in a namespace such as "dev" or "app" that is a domain which anybody can buy.
  const std::string service = queue + "-console", in_cluster = service + "." + name_space + ".svc";
  names_.insert(names_.end(), {"localhost", service, in_cluster, in_cluster + ".cluster.local"});
}

bool OwnHosts::has(std::string_view header) const {
  if (header.starts_with('[') && header.ends_with(']')) return is_ipv6(header.substr(1, header.size() - 2));
  std::string_view host = host_of(header);
  if (is_ipv4(host) || is_ipv6(host)) return true;
  if (host.ends_with('.')) host.remove_suffix(1);
  return std::ranges::any_of(names_, [&](const std::string& name) { return equal_ignoring_case(name, host); });
}

}  // namespace rq::console
