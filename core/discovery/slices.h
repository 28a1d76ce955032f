// What the EndpointSlices of the Brokers' Service say about where they listen.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/discovery/catalog.h"
#include "core/kube/json.h"

namespace rq::discovery {

// The port is the one named "http", else the first, else `fallback_port`. Brokers that are not ready are among them, since one
// that drains has to be found; those whose Pod is being deleted are not. A Pod with an address of each family is
// there once, with the lowest. Addresses that are no IP address are left out.
Endpoints endpoints_of(const std::vector<kube::Json>& slices, std::uint16_t fallback_port);

// A label of the Service, which Kubernetes copies to its EndpointSlices: the number of Brokers that may hold data.
inline constexpr std::string_view kExpectedBrokersLabel = "rustqueue.io/expected-brokers";
// While the slices are being relabelled it is the highest of their numbers.
std::optional<std::size_t> expected_brokers_of(const std::vector<kube::Json>& slices);

}  // namespace rq::discovery
