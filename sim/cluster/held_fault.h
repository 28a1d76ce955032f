// The faults that a seed of the cluster or of the joint simulation can hold while diagnosis_trial.h judges the diagnosis.
#pragma once

#include <cstdint>

#include "io/sim/world.h"

namespace rq::sim::cluster {

// A plan names them by their numbers.
enum class Held : std::uint8_t {
  none,  // There is no trial.
  broker_dead = 1,
  broker_stands_still = 2,
  disk_hangs = 3,
  disk_full = 4,  // In the cluster simulation, it runs out of inodes in half of the seeds.
  broker_drained = 5,
  deliveries_frozen = 6,
  channel_paused = 7,
  proxy_dead = 8,
  proxy_stands_still = 9,
  proxy_loses_all_brokers = 10,
  discoveries_dead = 11,
  discoveries_lose_a_broker = 12,
  client_cut_off = 13,  // from one Broker
  leak_at_broker = 14,
  leak_at_proxy = 15,
  leak_through_proxy = 16,  // The Brokers reach their limits before the proxy does.
  auth_server_fails = 17,
  service_revoked = 18,  // It keeps trying from three hosts.
  broker_certificate_expires = 19,
  broker_certificate_loses_name = 20,
  broker_changes_ca = 21,
  proxy_certificate_expires = 22,
  proxy_certificate_loses_name = 23,
  proxy_changes_ca = 24,
  proxy_trusts_another_ca = 25,
  grant_misspelt = 26,
  size_limit_too_low = 27,
  quiet_topic_loses_consumer = 28,
  worker_rate_too_low = 29,
};

inline constexpr std::int64_t kLeakConnectionsMax = 80;  // the limit of the programs that a leak is to fill

constexpr bool concerns_certificates(Held fault) {
  return fault >= Held::broker_certificate_expires && fault <= Held::proxy_trusts_another_ca;
}
constexpr bool is_leak(Held fault) { return fault >= Held::leak_at_broker && fault <= Held::leak_through_proxy; }
constexpr bool leaks_into_brokers(Held fault) { return is_leak(fault) && fault != Held::leak_at_proxy; }
// The cluster itself is well meanwhile.
constexpr bool is_clients_own(Held fault) {
  return fault == Held::client_cut_off || fault == Held::service_revoked || fault >= Held::quiet_topic_loses_consumer;
}

// A certificate that is valid for a year from the start of the world.
inline Certificate good_certificate() {
  const WallTime start{WorldOptions().wall_start_ns};
  return {.validity = {start, {start.ns + 365 * 86'400 * kSecond}}};
}

// Does to a program's files what a fault that concerns certificates does.
inline void spoil_tls(Held fault, TlsFiles& files, WallTime now) {
  Certificate& own = files.certificate.value();
  if (fault == Held::broker_certificate_expires || fault == Held::proxy_certificate_expires) own.validity.expires = now;
  if (fault == Held::broker_certificate_loses_name || fault == Held::proxy_certificate_loses_name) own.has_names = false;
  if (fault == Held::broker_changes_ca || fault == Held::proxy_changes_ca) own.ca = "another";
  if (fault == Held::proxy_trusts_another_ca) files.trusted_ca = "another";
}

}  // namespace rq::sim::cluster
