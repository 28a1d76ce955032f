#include "core/ctl/exposure.h"

#include <fmt/format.h>

#include <string_view>

namespace rq::ctl {
namespace {

struct Access {
  bool tls_required, verifies, auth, live_feed, publish_token, admin_token;
};

Access access_of(const kube::Json& from) {
  const auto has = [&](std::string_view name) { return kube::flag_at(from, {name}); };
  return {has("tls_required"), has("verifies_certificates"), has("auth"),
          has("live_feed"),    has("publish_token"),         has("admin_token")};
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
     "security.tls.client_auth or security.auth_http_addresses"},
    {[](const Access& it) { return !it.publish_token; }, "anyone can publish over HTTP", "security.publish_token_file"},
    {[](const Access& it) { return !it.admin_token; }, "anyone can empty and delete Topics over HTTP",
     "security.admin_token_file"},
    {[](const Access& it) { return it.live_feed && !it.auth; }, "anyone can read live feeds", "security.auth_http_addresses"},
};

}  // namespace

void Exposure::add(const std::string& broker, const kube::Json& observation) {
  const kube::Json* access = kube::find(observation, {"access"});
  access_[broker] = access == nullptr ? kube::Json() : *access;
}

std::vector<std::string> Exposure::warnings(const kube::Json& queue) const {
  const bool is_switched_on = kube::flag_at(queue, {"spec", "requireCredentials"});
  const auto remedy = [&](std::string_view setting) {
    if (is_switched_on) return std::string("queue.requireCredentials closes this when the rollout has replaced them");
    if (kube::flag_at(queue, {"spec", "kodoCompatibility", "enabled"}))
      return std::string("under the Kodo profile only NetworkPolicies prevent this");
    return fmt::format("set {}", queue.is_object() ? std::string_view("queue.requireCredentials") : setting);
  };
  const bool manages = kube::flag_at(queue, {"spec", "consoleManagementEnabled"});
  std::vector<std::string> out;
  for (const Opening& opening : kOpenings) {
    std::size_t open = 0;
    for (const auto& [broker, access] : access_) open += access.is_object() && opening.applies(access_of(access)) ? 1 : 0;
    if (open > 0)
      out.push_back(fmt::format("{} on {} of {} Brokers; {}", opening.what, open, access_.size(), remedy(opening.setting)));
  }
  std::size_t silent = 0;
  for (const auto& [broker, access] : access_) silent += access.is_object() ? 0 : 1;
  if (is_switched_on && silent > 0)
    out.push_back(
        fmt::format("{} of {} Brokers do not confirm that they require credentials: they have an older image, or the "
                    "rollout has not replaced them yet",
                    silent, access_.size()));
  if (manages && !is_switched_on)
    out.emplace_back("every Pod can delete Topics through the Console, which has no login, unless console.allowedFrom is set");
  return out;
}

}  // namespace rq::ctl
