// The metrics of a program's wire::AccessState. The Broker and the proxy export the same ones, each under its own names.
#pragma once

#include <string_view>

#include "core/base/metrics_text.h"
#include "core/wire/access_state.h"

namespace rq::access {

struct MetricNames {
  std::string_view admits_nobody, refuses_some, refusals, expiry, lifetime;
};

// Those of the certificate are left out without one, because a 0 would have expired long ago.
inline void put_metrics(MetricsText& out, const MetricNames& names, const wire::AccessState& state) {
  out.gauge(names.admits_nobody, "1 while every new NSQ client is turned away.", state.refused_in_a_row > 0 ? 1 : 0);
  out.gauge(names.refuses_some, "1 while some clients keep being refused, and the fault may be their own.",
            state.partly_refused > 0 || !state.failing_requests.empty() ? 1 : 0);
  out.counter(names.refusals, "Attempts of NSQ clients to connect that were turned away.", state.refusals_total);
  if (!state.certificate_expires_at) return;
  out.gauge(names.expiry, "When the TLS certificate, or the first of its chain, expires.",
            static_cast<std::uint64_t>(*state.certificate_expires_at));
  out.gauge(names.lifetime, "For how long that certificate was issued.",
            static_cast<std::uint64_t>(state.certificate_lifetime_seconds.value_or(0)));
}

}  // namespace rq::access
