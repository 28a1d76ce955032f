#include "core/operator/objects/cutover.h"

#include "core/base/check.h"

namespace rq::op {
namespace {

using enum DiscoveryMode;

// A deleted Deployment had the mode that its Service still selects.
DiscoveryMode live_mode(const CutoverInputs& in) { return in.deployment == none ? in.route : in.deployment; }

// Any one sign is enough, so that deleting an object by hand is no way around the decommission.
bool gateways_in_use(const CutoverInputs& in) {
  return in.gateways.value_or(0) > 0 || live_mode(in) == kodo || in.was_active || in.advertised_since.has_value();
}

bool all_ready_in(const CutoverInputs& in, DiscoveryMode mode) {
  return (mode == kodo ? in.ready_kodo : in.ready_direct) >= in.discovery_replicas;
}

// Discovery Pods from before the mode label still serve: a selector with that label would match none of them.
bool is_adopting(const CutoverInputs& in) {
  if (in.deployment == none || in.route != none) return false;
  return !in.template_labelled || (in.ready_unlabelled > 0 && !all_ready_in(in, in.deployment));
}

DiscoveryMode next_mode(const CutoverInputs& in, bool gateways_ready) {
  if (is_adopting(in)) return in.deployment;
  if (!in.enabled) return live_mode(in) == kodo && gateways_in_use(in) && !in.brokers_current ? kodo : direct;
  return live_mode(in) == kodo || gateways_ready ? kodo : direct;
}

// The status says "advertised", but the Service led to direct Pods meanwhile: somebody edited it, or an operator switched it back
// and died before it could store that.
bool has_unrecorded_loss(const CutoverInputs& in) {
  return in.enabled && in.advertised_since && (in.route == direct || (in.route == none && in.ready_direct > 0));
}

DiscoveryMode next_route(const CutoverInputs& in, DiscoveryMode mode) {
  if (is_adopting(in)) return none;
  if (in.deployment == none || (!in.enabled && !gateways_in_use(in))) return mode;
  // The Service is the only record of that loss, so it stays as it is until the status has it.
  if (has_unrecorded_loss(in) && all_ready_in(in, direct)) return in.route;
  if (all_ready_in(in, mode)) return mode;
  if (const DiscoveryMode other = mode == kodo ? direct : kodo; all_ready_in(in, other)) return other;
  return in.route == none ? in.deployment : in.route;
}

bool has_grace_elapsed(const CutoverInputs& in) {
  return in.advertised_since && in.now.ns - in.advertised_since->ns >= in.grace_seconds * kSecond;
}

void set_fence(const CutoverInputs& in, Cutover& out) {
  if (!out.advertised) return;
  out.grace_elapsed = has_grace_elapsed(in);
  out.baseline = in.baseline.value_or(in.nonce);
  out.restart_confirmed = *out.baseline != in.nonce;
}

}  // namespace

bool is_decommission_blocked(const CutoverInputs& in) { return !in.enabled && !in.decommission_confirmed && gateways_in_use(in); }

Cutover next_cutover(const CutoverInputs& in) {
  RQ_CHECK(!is_decommission_blocked(in));
  Cutover out;
  out.gateways_active = in.enabled && (gateways_in_use(in) || (in.brokers >= 2 && in.brokers_ready >= 2));
  out.gateways_ready =
      in.gateways.value_or(0) > 0 && in.gateways_updated == kGatewayCount && in.gateways_current == kGatewayCount;

  Topology& next = out.topology;
  next.mode = next_mode(in, out.gateways_ready);
  next.route = next_route(in, next.mode);
  out.advertised = in.enabled && next.mode == kodo && next.route == kodo && all_ready_in(in, kodo) && !has_unrecorded_loss(in);
  set_fence(in, out);

  // The observed route counts here, not the one that this pass is about to write.
  const bool left_kodo_mode =
      next.mode == direct && in.deployment == direct && in.route == direct && in.deployment_available && all_ready_in(in, direct);
  out.retained = !in.enabled && gateways_in_use(in) && !left_kodo_mode;
  out.direct_advertised = !in.enabled && !out.retained;
  next.profile = in.enabled || out.retained;
  next.gateways = out.gateways_active || out.retained ? kGatewayCount : 0;

  out.disruptions_allowed = !in.enabled || (out.gateways_ready && out.grace_elapsed && out.restart_confirmed);
  return out;
}

Topology current_topology(const CutoverInputs& in) {
  const bool in_use = gateways_in_use(in);
  Topology out;
  out.mode = live_mode(in) != none ? live_mode(in) : in_use ? kodo : direct;
  out.route = is_adopting(in) ? none : in.route != none && in_use ? in.route : out.mode;
  out.profile = in_use || (in.enabled && in.gateways);
  out.gateways = in_use ? kGatewayCount : 0;
  out.frozen = out.profile;
  return out;
}

}  // namespace rq::op
