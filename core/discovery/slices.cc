#include "core/discovery/slices.h"

#include <algorithm>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "core/base/host_port.h"
#include "core/base/text.h"

namespace rq::discovery {
namespace {

std::uint16_t port_of(const kube::Json& slice, std::uint16_t fallback) {
  const auto& ports = kube::list_at(slice, {"ports"});
  const kube::Json* chosen = ports.empty() ? nullptr : &ports.front();
  for (const kube::Json& port : ports) {
    if (kube::text_at(port, {"name"}) == "http") chosen = &port;
  }
  const std::int64_t number = chosen == nullptr ? 0 : kube::number_at(*chosen, {"port"}).value_or(0);
  return number >= 1 && number <= UINT16_MAX ? static_cast<std::uint16_t>(number) : fallback;
}

}  // namespace

Endpoints endpoints_of(const std::vector<kube::Json>& slices, std::uint16_t fallback_port) {
  Endpoints found;
  std::map<std::string_view, std::string> pods;  // by uid
  for (const kube::Json& slice : slices) {
    const std::uint16_t port = port_of(slice, fallback_port);
    for (const kube::Json& endpoint : kube::list_at(slice, {"endpoints"})) {
      if (kube::flag_at(endpoint, {"conditions", "terminating"})) continue;
      const std::string_view pod = kube::text_at(endpoint, {"targetRef", "uid"});
      for (const kube::Json& address : kube::list_at(endpoint, {"addresses"})) {
        if (!address.is_string()) continue;
        const std::string_view ip(address.get_string().data(), address.get_string().size());
        if (!is_ipv4(ip) && !is_ipv6(ip)) continue;
        std::string place = join_host_port(ip, port);
        if (pod.empty()) {
          found.insert(std::move(place));
        } else if (const auto [at, fresh] = pods.try_emplace(pod, place); !fresh) {
          at->second = std::min(at->second, place);
        }
      }
    }
  }
  for (auto& [pod, place] : pods) found.insert(std::move(place));
  return found;
}

std::optional<std::size_t> expected_brokers_of(const std::vector<kube::Json>& slices) {
  std::optional<std::size_t> expected;
  for (const kube::Json& slice : slices)
    if (const auto count = parse_decimal(kube::text_at(slice, {"metadata", "labels", kExpectedBrokersLabel})))
      expected = std::max<std::size_t>(expected.value_or(0), *count);
  return expected;
}

}  // namespace rq::discovery
