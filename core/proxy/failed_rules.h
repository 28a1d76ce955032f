// The stateless rules for listing, retrying and discarding dead letters through the proxy. A list asks every Broker, and a
// request with an id asks the Broker that it names.
//
//  I1 A page is `partial` unless every Broker has contributed to it, or has said that it lacks the Topic or the Channel.
//  I2 The cursor has a position for each Broker, and passes only the dead letters that a page has shown. So paging shows each one
//     once, whatever the Brokers' clocks say, and also if a Broker misses some pages.
//  I3 A page ends where the first Broker's own page ends, because that Broker's next dead letter could be the oldest.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "core/proxy/http_rules.h"
#include "core/wire/producers.h"

namespace rq::proxy {

// The node id in the request's first id. The Broker judges the others.
std::optional<std::uint64_t> node_named_by(const http::Target& target);

// `results` has one entry for each of `brokers`. Any further ones stand for Brokers that could not be asked.
http::Response merge_failed_pages(const http::Target& target, std::span<const wire::Producer> brokers,
                                  std::span<const BrokerResult> results);
http::Response relay_failed_change(const wire::Producer& broker, const BrokerResult& result);

}  // namespace rq::proxy
