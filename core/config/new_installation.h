// Pulling is on by default, but an upgrade must not open a route unasked. This is the only place where a Broker looks at the age
// of its data. On Kubernetes, the operator also turns pulling off for the empty volumes of an older cluster.
//
//  I1 Data that was created before 0.17.0 never counts as new, whatever runs on it later.
#pragma once

#include "core/config/config.h"

namespace rq::broker {

// `has_older_data` says that the data directory has FORMAT, but no storage::kNewInstallationMarker.
inline void choose_installation_defaults(Config& config, bool has_older_data) {
  config.new_installation = !has_older_data;
  if (!config.gives("queue.http_consumers")) config.queue.http_consumers = !has_older_data;
}

}  // namespace rq::broker
