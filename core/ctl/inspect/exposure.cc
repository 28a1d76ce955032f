#include "core/ctl/inspect/exposure.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "core/base/utc.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {
namespace {

struct Access {
  bool tls, tls_required, verifies, auth, live_feed, publish_token, admin_token;
  bool wholly_open() const { return !tls && !auth && !publish_token && !admin_token; }
};

Access access_of(const kube::Json& from) {
  const auto has = [&](std::string_view name) { return kube::flag_at(from, {name}); };
  return {has("tls"),           has("tls_required"), has("verifies_certificates"), has("auth"), has("live_feed"),
          has("publish_token"), has("admin_token")};
}

struct Opening {
  bool (*applies)(const Access&);
  std::string_view what, setting;  // `setting` closes it without Kubernetes
};

constexpr Opening kOpenings[] = {
    {[](const Access& it) { return it.verifies && !it.tls_required; }, "NSQ clients can skip their certificate by not using TLS",
     "security.tls.required"},
    {[](const Access& it) { return it.auth && !it.verifies && !it.tls_required; },
     "NSQ clients can send their AUTH secret in clear text", "security.tls.required"},
    {[](const Access& it) { return !it.auth && !it.verifies; }, "NSQ clients can publish and consume without credentials",
     "security.users_file, security.tls.client_auth or security.auth_http_addresses"},
    {[](const Access& it) { return !it.publish_token; }, "anyone can publish over HTTP",
     "security.users_file or security.publish_token_file"},
    {[](const Access& it) { return !it.admin_token; }, "anyone can empty and delete Topics over HTTP",
     "security.users_file or security.admin_token_file"},
    {[](const Access& it) { return it.live_feed && !it.auth; }, "anyone can read live feeds",
     "security.users_file or security.auth_http_addresses"},
};

std::string some_names(const std::set<std::string>& brokers) {
  constexpr std::size_t kNamedMax = 5;
  std::vector<std::string> names(brokers.begin(), brokers.end());
  if (names.size() <= kNamedMax) return fmt::format("{}", fmt::join(names, ", "));
  names.resize(kNamedMax);
  return fmt::format("{} and {} more", fmt::join(names, ", "), brokers.size() - kNamedMax);
}

}  // namespace

void Exposure::add(const std::string& broker, const kube::Json& observation) {
  const kube::Json* access = kube::find(observation, {"access"});
  access_[broker] = access == nullptr ? kube::Json() : *access;
  if (kube::flag_at(observation, {"follows_nobody"})) following_nobody_.insert(broker);
  if (kube::flag_at(observation, {"follows_names_only"})) following_names_only_.insert(broker);
  note_expiry(broker,
              {.certificate_expires_at = kube::number_at(observation, {"access", "certificate_expires_at"}),
               .certificate_lifetime_seconds = kube::number_at(observation, {"access", "certificate_lifetime_seconds"})},
              kube::number_at(observation, {"collected_at_ms"}).value_or(0));
  const kube::Json* doubts = kube::find(observation, {"configuration_doubts"});
  if (doubts == nullptr || !doubts->is_array()) return;
  for (const kube::Json& doubt : doubts->as_array())
    if (doubt.is_string()) doubts_[printable(std::string_view(doubt.as_string()))].insert(broker);
}

void Exposure::add_proxy(const std::string& proxy, const wire::ProxyStatus& status) {
  note_expiry("proxy " + proxy, status.access, static_cast<std::int64_t>(status.collected_at_ms));
}

// A certificate that has already expired is a finding.
void Exposure::note_expiry(const std::string& name, const wire::AccessState& access, std::int64_t now_ms) {
  if (!access.certificate_expires_soon(now_ms / 1'000)) return;
  doubts_[fmt::format("the certificate expires at {}; renew it before then", rfc3339_seconds(*access.certificate_expires_at))]
      .insert(name);
}

std::vector<std::string> Exposure::warnings(const kube::Json& queue) const {
  std::vector<std::string> out;
  warn_of_access(queue, out);
  // A lone Broker has no other owners, and the Kodo profile cannot follow them.
  if (!following_nobody_.empty() && access_.size() > 1 && !kube::flag_at(queue, {"spec", "kodoCompatibility", "enabled"}))
    out.push_back(
        fmt::format("no discovery is followed by {}, so a Channel whose consumers are away can miss the messages there; set {}",
                    some_names(following_nobody_), queue.is_object() ? "queue.followOwners" : "node.discovery_urls"));
  if (!following_names_only_.empty() && access_.size() > 1)
    out.push_back(
        fmt::format("{} can't verify discovery, so a pause isn't inherited there, and a Channel whose consumers are away loses "
                    "messages to a size limit or disk pressure; set security.registry_token_file or node.discovery_urls",
                    some_names(following_names_only_)));
  for (const auto& [doubt, brokers] : doubts_) out.push_back(fmt::format("{}: {}", some_names(brokers), doubt));
  return out;
}

std::string Exposure::clear_text() const {
  if (std::ranges::none_of(access_, [](const auto& broker) { return access_of(broker.second).tls; })) return {};
  return "these stay in clear text: applications that use http://; HTTP from the operator, discovery, the Console and "
         "rustqueuectl without --tls-ca, including tokens, error texts and peeked bodies; and live feeds, lookups, statistics "
         "and metrics";
}

void Exposure::warn_of_access(const kube::Json& queue, std::vector<std::string>& out) const {
  const bool is_switched_on = kube::flag_at(queue, {"spec", "requireCredentials"});
  const auto remedy = [&](std::string_view setting) {
    if (is_switched_on) return std::string("queue.requireCredentials closes this when the rollout has replaced them");
    if (kube::flag_at(queue, {"spec", "kodoCompatibility", "enabled"}))
      return std::string("under the Kodo profile only NetworkPolicies prevent this");
    return fmt::format("set {}", queue.is_object() ? std::string_view("queue.requireCredentials") : setting);
  };
  const bool manages = kube::flag_at(queue, {"spec", "consoleManagementEnabled"});
  std::set<std::string> wholly_open;
  std::vector<Access> guarded;
  for (const auto& [broker, access] : access_) {
    if (access_of(access).wholly_open()) {
      wholly_open.insert(broker);
    } else {
      guarded.push_back(access_of(access));
    }
  }
  if (!wholly_open.empty())
    out.push_back(fmt::format("anyone who reaches {} can publish, consume and delete; {}", some_names(wholly_open),
                              remedy("tokens and TLS in [security] (docs/operations/security.md)")));
  for (const Opening& opening : kOpenings)
    if (const auto open = std::ranges::count_if(guarded, opening.applies); open > 0)
      out.push_back(fmt::format("{} on {} of {} Brokers; {}", opening.what, open, access_.size(), remedy(opening.setting)));
  const kube::Json* policies = kube::find(queue, {"spec", "networkPolicy", "enabled"});
  if ((manages || kube::flag_at(queue, {"spec", "consoleDeadLetters"})) && policies != nullptr && *policies == false)
    out.push_back(fmt::format("every Pod can {} through the Console, which has no login; set queue.networkPolicy.enabled",
                              manages ? "delete Topics" : "discard dead letters"));
}

}  // namespace rq::ctl
