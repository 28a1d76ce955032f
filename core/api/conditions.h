// The conditions of a RustQueue by which rustqueuectl decides whether a rollout has succeeded.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>
#include <string_view>

#include "core/kube/json.h"

namespace rq::api {

inline constexpr std::string_view kDegraded = "Degraded", kUsersApplied = "UsersApplied";
inline constexpr std::string_view kCertificateLacksName = "CertificateLacksName";  // a reason of Degraded

// A Secret changes no generation, so this condition says which version of each one the status describes. It is no field of the
// status, because an older CRD would drop that.
inline constexpr std::string_view kSecretsObserved = "SecretsObserved";
using SecretVersions = std::map<std::string, std::string>;  // by name

// "q-auth=12 q-tls=40"
inline std::string versions_text(const SecretVersions& versions) {
  std::string out;
  for (const auto& [name, version] : versions) out += fmt::format("{}{}={}", out.empty() ? "" : " ", name, version);
  return out;
}

inline SecretVersions read_versions(std::string_view text) {
  SecretVersions out;
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find(' '));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    if (const std::size_t equal = word.find('='); equal != word.npos) out.emplace(word.substr(0, equal), word.substr(equal + 1));
  }
  return out;
}

// Null: the status has none of this type.
inline const kube::Json* find_condition(const kube::Json& queue, std::string_view type) {
  const auto& all = kube::list_at(queue, {"status", "conditions"});
  const auto found = std::ranges::find_if(all, [&](const kube::Json& each) { return kube::text_at(each, {"type"}) == type; });
  return found == all.end() ? nullptr : &*found;
}

}  // namespace rq::api
