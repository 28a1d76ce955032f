#include "sim/operator/access_rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/base/base64.h"
#include "core/base/text.h"
#include "core/operator/objects/names.h"

namespace rq::sim::ops {

namespace {

using kube::Json;

std::string token_in(const Json& secret, std::string_view key) {
  std::string text(kube::text_at(secret, {"stringData", key}));
  if (text.empty()) text = from_base64(kube::text_at(secret, {"data", key})).value_or("");
  return std::string(trimmed(text, " \n"));
}

bool has_three_tokens(const Json& secret) {
  const std::set<std::string> tokens{token_in(secret, "admin-token"), token_in(secret, "registry-token"),
                                     token_in(secret, "console-token")};
  return tokens.size() == 3 && !tokens.contains("");
}

// A user's Secret is valid or invalid for good, so no watch can be behind about that.
bool names_bad_secret(Site& site, const Json& queue) {
  const std::string_view name = kube::text_at(queue, {"spec", "registrySecretName"});
  if (name.empty()) return false;
  const Object secret = site.k8s().find("Secret", name);
  return secret == nullptr || !has_three_tokens(*secret);
}

bool hits_stranger(Site& site, const Deed& deletion) {
  const Object pod = site.k8s().find("Pod", deletion.name());
  const std::string_view uid = kube::text_at(deletion.body, {"preconditions", "uid"});
  return pod != nullptr && kube::list_at(*pod, {"metadata", "ownerReferences"}).empty() &&
         (uid.empty() || uid == kube::uid_of(*pod));
}

}  // namespace

std::string defect_of_access(Site& site, const Deed& deed, const Json& queue) {
  if (deed.asked.place.name_space != kube::text_at(queue, {"metadata", "namespace"}))
    return "JA1: " + deed.text() + " is outside its namespace";
  if (deed.kind() == "Pod" && deed.method == "DELETE" && hits_stranger(site, deed))
    return "JA2: " + deed.text() + " hits somebody else's";
  if (deed.kind() == "Secret") {
    if (deed.name() != op::generated_secret_name(kQueueName)) return "JA3: " + deed.text() + " changes a user's";
    if (deed.method == "POST" && !has_three_tokens(deed.body)) return "JA3: it makes a Secret without three tokens";
  }
  const bool reports = deed.kind() == "Event" || deed.asked.subresource == "status";
  const bool closed_to_producers =
      deed.name() == "q-external" && kube::text_at(queue, {"spec", "proxyService", "type"}) != "LoadBalancer";
  const bool protects = (deed.method == "DELETE" && (deed.name().starts_with("q-ext-") || closed_to_producers)) ||
                        (deed.method == "PATCH" && deed.kind() == "PodDisruptionBudget") ||
                        deed.body == boost::json::object{{"data", {{"leaving-broker", nullptr}}}};
  if (!reports && !protects && names_bad_secret(site, queue)) return "JA4: " + deed.text() + " without three tokens";
  return {};
}

std::string defect_of_call(Site& site, const Tap::Request& call, const Json& queue) {
  if (call.target == "/v1/health") return call.token.empty() ? "" : "JA5: GET /v1/health shows a token";
  const std::string_view key = call.method == "POST" ? "admin-token" : "registry-token";
  const auto has_it = [&](const Object& secret) { return token_in(*secret, key) == call.token; };
  const bool retired = site.retired_tokens.contains(fmt::format("{} {}", key, call.token));
  if (call.token.empty() || (!retired && std::ranges::none_of(site.k8s().store().all(kind_named("Secret")), has_it)))
    return fmt::format("JA5: {} {} shows no {}", call.method, call.target, key);
  const auto thaws = [&] {
    return call.body.find(R"("freeze_deliveries":true)") == call.body.npos && site.is_leaving(site.broker_at(call.host));
  };
  if (call.body.find(R"("enabled":true)") != call.body.npos && !thaws() && names_bad_secret(site, queue))
    return "JA4: it drains a Broker without three tokens";
  return {};
}

}  // namespace rq::sim::ops
