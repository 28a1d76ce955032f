// The metrics of a program's wire::AccessState. The Broker and the proxy export the same ones, each under its own names.
#pragma once

#include <string_view>

#include "core/base/metrics_text.h"
#include "core/wire/access_state.h"

namespace rq::access {

struct Family {
  std::string_view name, help;
};

struct Families {
  Family admits_nobody, refuses_some, refusals, expiry, lifetime;
};

// Those of the certificate are left out without one, because a 0 would have expired long ago.
inline void put_metrics(MetricsText& out, const Families& families, const wire::AccessState& state) {
  const auto gauge = [&](const Family& family, std::uint64_t value) { out.gauge(family.name, family.help, value); };
  gauge(families.admits_nobody, state.refused_in_a_row > 0 ? 1 : 0);
  gauge(families.refuses_some, state.partly_refused > 0 || !state.failing_requests.empty() ? 1 : 0);
  out.counter(families.refusals.name, families.refusals.help, state.refusals_total);
  if (!state.certificate_expires_at) return;
  gauge(families.expiry, static_cast<std::uint64_t>(*state.certificate_expires_at));
  gauge(families.lifetime, static_cast<std::uint64_t>(state.certificate_lifetime_seconds.value_or(0)));
}

}  // namespace rq::access
