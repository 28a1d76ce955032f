#include "core/ctl/inspect/doctor_conditions.h"

#include <fmt/format.h>

#include <algorithm>
#include <span>
#include <string>

#include "core/api/conditions.h"
#include "core/api/phase.h"
#include "core/api/scale_down.h"

namespace rq::ctl {
namespace {

using Diagnosed = std::span<const diagnosis::Finding>;

// The reasons that only repeat what is wrong with the Brokers in their message, and the findings that say the same.
constexpr std::string_view kBrokerReasons[] = {"AdmitsNobody", "BrokerUnavailable",  api::kCertificateLacksName,
                                               "DiskPressure", "MaintenanceBlocked", "StorageStalled"};
constexpr std::string_view kBrokerCodes[] = {"admits_nobody",      "broker_fences_stale",    "broker_not_ready",
                                             "broker_unreachable", "certificate_lacks_name", "disk_pressure",
                                             "storage_stalled",    "storage_unhealthy"};
// Likewise for a backlog that holds up a drain.
constexpr std::string_view kBacklogReasons[] = {"BacklogNotConsumed", "DeadLettersRemain"};
constexpr std::string_view kBacklogCodes[] = {"dead_letters", "no_channel", "no_consumer", "paused"};

bool is_among(std::span<const std::string_view> list, std::string_view text) { return std::ranges::count(list, text) > 0; }

// As a whole name: q-1 is neither in q-10 nor in data-q-1.
bool has_name(std::string_view message, std::string_view name) {
  const auto continues = [message](std::size_t at) {
    const char c = at < message.size() ? message[at] : ' ';
    return c == '-' || c == '_' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
  };
  if (name.empty()) return false;
  for (std::size_t at = message.find(name); at != message.npos; at = message.find(name, at + 1))
    if ((at == 0 || !continues(at - 1)) && !continues(at + name.size())) return true;
  return false;
}

// The operator may fail to reach a Broker that answers us, so each one in the message needs a finding.
bool explain_brokers(Diagnosed findings, std::span<const std::string> brokers, std::string_view message) {
  bool any = false;
  for (const std::string& broker : brokers) {
    if (!has_name(message, broker)) continue;
    const auto explains = [&](const diagnosis::Finding& each) {
      return each.subject == broker && is_among(kBrokerCodes, each.code);
    };
    if (std::ranges::none_of(findings, explains)) return false;
    any = true;
  }
  return any;
}

bool explain_backlog(Diagnosed findings, std::string_view message) {
  return std::ranges::any_of(findings, [message](const diagnosis::Finding& each) {
    return is_among(kBacklogCodes, each.code) && has_name(message, each.topic);
  });
}

}  // namespace

void add_operator_findings(const kube::Json& queue, std::span<const std::string> brokers, std::string_view flags,
                           std::vector<diagnosis::Finding>& findings) {
  const std::string name(kube::name_of(queue));
  std::string detail;
  // A reconcile error is a phase that sets Degraded. Where both conditions give the same cause, that one has the fuller message.
  for (const std::string_view type : {api::kDegraded, std::string_view("Stalled")}) {
    const kube::Json* condition = api::find_condition(queue, type);
    if (condition == nullptr || kube::text_at(*condition, {"status"}) != "True") continue;
    const std::string_view reason = kube::text_at(*condition, {"reason"}), message = kube::text_at(*condition, {"message"});
    const bool waits_for_brokers = reason == "NoProgress" && api::phase_of(queue) == api::Phase::preflight;
    if ((is_among(kBrokerReasons, reason) || waits_for_brokers) && explain_brokers(findings, brokers, message)) continue;
    if (is_among(kBacklogReasons, reason) && explain_backlog(findings, message)) continue;
    if (detail.empty() || detail.find(message) == detail.npos)
      detail += fmt::format("{} {}: {}", detail.empty() ? "the operator reports" : "; and", reason, message);
  }
  if (!detail.empty())
    findings.push_back({.severity = diagnosis::kWarning,
                        .code = "cluster_not_ready",
                        .subject = name,
                        .detail = std::move(detail),
                        .fix = fmt::format("rustqueuectl status{}{}", flags.empty() ? "" : " ", flags)});
  for (const kube::Json& condition : kube::list_at(queue, {"status", "conditions"}))
    if (kube::text_at(condition, {"reason"}) == api::kMayHoldMessages)
      findings.push_back({diagnosis::kWarning, "volume_not_read", name, std::string(kube::text_at(condition, {"message"}))});
}

}  // namespace rq::ctl
