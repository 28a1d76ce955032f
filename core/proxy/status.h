// What the standard proxy and the Gateway both report about themselves.
#pragma once

#include <string_view>

#include "core/base/metrics_text.h"
#include "core/http/response.h"
#include "core/proxy/sources.h"
#include "core/proxy/tcp_context.h"

namespace rq::proxy {

// Ends a round of the inventory, and logs a change in the number of Brokers that accept publishes.
void end_round(Inventory& inventory, io::LogSink& log, Instant now);

// The response to /ping or /v1/health. `brokers` take publishes.
http::Response probe_response(std::string_view path, std::size_t brokers, bool stopping);

// `counters` include what the HTTP port has to add to them.
void put_metrics(MetricsText& text, std::size_t brokers, const Inventory& inventory, const Sources& sources,
                 const TcpCounters& counters, std::size_t tcp_connections, const wire::AccessState& access, bool gateway);

}  // namespace rq::proxy
