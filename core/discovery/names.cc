#include "core/discovery/names.h"

#include <algorithm>
#include <utility>

#include "core/base/host_port.h"

namespace rq::discovery {

bool is_pod_name(std::string_view name, std::string_view service_domain) {
  const std::size_t dot = name.find('.');
  if (dot == std::string_view::npos || service_domain.empty()) return false;
  const std::string_view parent = name.substr(dot + 1);
  return parent.starts_with(service_domain) && (parent.size() == service_domain.size() || parent[service_domain.size()] == '.');
}

Names::Names(io::Host& host, const Endpoints& listed) : host_(host) {
  for (const std::string& text : listed) {
    const std::string_view listed_host = host_of(text);
    if (is_ipv4(listed_host) || is_ipv6(listed_host)) {
      addresses_.insert(text);
      continue;
    }
    Name& name = *names_.emplace_back(std::make_unique<Name>());
    name.text = text;
    io::bind<&Names::on_found>(name.op, this);
    name.op.tag = names_.size() - 1;
  }
}

void Names::ask(Now now) {
  for (const auto& name : names_)
    if (!name->op.in_flight) host_.net.look_up(name->op, name->text, now.mono + kLimitNs, name->found);
}

bool Names::asking() const {
  return std::any_of(names_.begin(), names_.end(), [](const auto& name) { return name->op.in_flight; });
}

// The port gives addresses of IPv4 first. A Broker behind a name with both kinds has one of each, and is to be asked once.
void Names::on_found(io::Op& op) {
  Name& name = *names_[op.tag];
  if (op.error || name.found.empty()) return;
  const bool ipv6 = name.found.front().starts_with('[');
  std::erase_if(name.found, [&](const std::string& address) { return address.starts_with('[') != ipv6; });
  std::swap(name.addresses, name.found);
}

Endpoints Names::endpoints() const {
  Endpoints all = resolved();
  for (const auto& name : names_)
    if (name->addresses.empty()) all.insert(name->text);
  return all;
}

Endpoints Names::resolved() const {
  Endpoints all = addresses_;
  for (const auto& name : names_) all.insert(name->addresses.begin(), name->addresses.end());
  return all;
}

void Names::forget() {
  for (const auto& name : names_) name->addresses.clear();
}

}  // namespace rq::discovery
