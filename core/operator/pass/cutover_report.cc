#include "core/operator/pass/cutover_report.h"

#include <fmt/format.h>

#include "core/base/utc.h"

namespace rq::op {
namespace {

std::string brokers_needed(const CutoverInputs& in) {
  return fmt::format("the Kodo Gateways start when 2 Brokers are Ready; {} are", in.brokers_ready);
}

std::string gateways_needed(const CutoverInputs& in) {
  return fmt::format("{} of {} Kodo Gateways are Ready on the current revision",
                     std::min(in.gateways_updated, in.gateways_current), kGatewayCount);
}

std::string discovery_needed(const CutoverInputs& in) {
  if (in.ready_kodo >= in.discovery_replicas) return "the discovery Service does not select the Pods in Kodo mode yet";
  return fmt::format("the Kodo Gateways are advertised when {} discovery Pods are Ready in Kodo mode; {} are",
                     in.discovery_replicas, in.ready_kodo);
}

// The text names the end instead of counting down, so that it causes no status writes.
std::string grace_needed(const CutoverInputs& in) {
  const std::int64_t end = in.advertised_since.value_or(in.now).ns / kSecond + in.grace_seconds;
  return fmt::format("Kodo has until {} to discover the Gateways (a grace period of {} s)", rfc3339_seconds(end),
                     in.grace_seconds);
}

std::string restart_needed(const Cutover& cutover) {
  return fmt::format(
      "restart every Kodo publisher, wait until it is Ready, and then change spec.kodoCompatibility.producerRestartNonce; "
      "\"{}\" was set before the Gateways were advertised and does not count",
      cutover.baseline.value_or(""));
}

std::string decommission_stage(const CutoverInputs& in, const Cutover& cutover) {
  if (cutover.topology.mode == DiscoveryMode::kodo) return "the Kodo Gateways stay until all Brokers are on the desired revision";
  if (cutover.topology.route != DiscoveryMode::direct)
    return fmt::format("the Kodo Gateways stay until {} discovery Pods are Ready in direct mode; {} are", in.discovery_replicas,
                       in.ready_direct);
  return fmt::format("the Kodo Gateways stay until the discovery Pods in direct mode have been Ready for {} s",
                     in.grace_seconds + 30);
}

std::vector<Condition> conditions_when_disabled(const CutoverInputs& in, const Cutover& cutover) {
  std::vector<Condition> out;
  for (const std::string_view type : {"KodoGatewaysActive", "KodoGatewaysReady", "KodoGatewaysAdvertised", "KodoCutoverReady",
                                      "KodoProducerRestartConfirmed", "KodoCleanupActive"})
    out.push_back({type, false, "Disabled", ""});
  out.push_back({"KodoDirectBrokersAdvertised", cutover.direct_advertised,
                 cutover.direct_advertised ? "Advertised" : "WaitingForSafeInventory",
                 cutover.direct_advertised ? "" : decommission_stage(in, cutover)});
  out.push_back(
      {"KodoDecommissionConfirmed", in.decommission_confirmed, in.decommission_confirmed ? "Confirmed" : "NotRequired", ""});
  return out;
}

}  // namespace

CutoverWait cutover_wait(const CutoverInputs& in, const Cutover& cutover, std::string_view gateway_trouble) {
  if (cutover.retained) return {Phase::disabling_kodo, decommission_stage(in, cutover)};
  if (cutover.disruptions_allowed) return {};
  if (!cutover.gateways_active) return {Phase::waiting_for_kodo_gateways, brokers_needed(in)};
  if (!cutover.gateways_ready)
    return {Phase::waiting_for_kodo_gateways,
            fmt::format("{}{}{}", gateways_needed(in), gateway_trouble.empty() ? "" : "; ", gateway_trouble)};
  if (!cutover.advertised) return {Phase::waiting_for_kodo_advertisement, discovery_needed(in)};
  if (cutover.grace_elapsed) return {Phase::waiting_for_kodo_producer_restart, restart_needed(cutover)};
  return {Phase::waiting_for_kodo_cutover, grace_needed(in) + (cutover.restart_confirmed ? "" : "; " + restart_needed(cutover))};
}

std::vector<Condition> cutover_conditions(const CutoverInputs& in, const Cutover& cutover) {
  if (!in.enabled) return conditions_when_disabled(in, cutover);
  const auto condition = [](std::string_view type, bool holds, const char* yes, const char* no, std::string missing) {
    return Condition{type, holds, holds ? yes : no, holds ? std::string() : std::move(missing)};
  };
  const std::string before_grace = !cutover.gateways_ready ? gateways_needed(in) : discovery_needed(in);
  return {
      condition("KodoGatewaysActive", cutover.gateways_active, "Active", "WaitingForBrokers", brokers_needed(in)),
      condition("KodoGatewaysReady", cutover.gateways_active && in.gateways_updated == kGatewayCount, "AllReady",
                "PodsUnavailable", gateways_needed(in)),
      condition("KodoGatewaysAdvertised", cutover.advertised, "Advertised", "WaitingForGateways", before_grace),
      condition("KodoCutoverReady", cutover.gateways_ready && cutover.grace_elapsed, "DiscoveryGraceElapsed",
                "WaitingForDiscoveryGrace", cutover.gateways_ready && cutover.advertised ? grace_needed(in) : before_grace),
      condition("KodoProducerRestartConfirmed", cutover.restart_confirmed, "NonceChangedAfterAdvertisement",
                cutover.advertised ? "WaitingForRestart" : "WaitingForAdvertisement",
                cutover.advertised ? restart_needed(cutover) : "a restart counts only after KodoGatewaysAdvertised is True"),
      {"KodoDirectBrokersAdvertised", false, "GatewayMode", ""},
      {"KodoCleanupActive", false, "NotRequested", ""},
      {"KodoDecommissionConfirmed", false, "CompatibilityActive", ""},
  };
}

}  // namespace rq::op
