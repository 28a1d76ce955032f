#include "core/operator/pass/users_secret.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/api/conditions.h"
#include "core/base/base64.h"
#include "core/base/check.h"
#include "core/base/crc32c.h"
#include "core/operator/objects/names.h"

namespace rq::op {

using api::kUsersApplied;

UsersSecret::UsersSecret(const Observation& seen) : seen_(seen), name_(kube::text_at(seen.queue, {"spec", "usersSecretName"})) {
  if (name_.empty()) return;
  RQ_CHECK(seen.users_parser != nullptr);
  const std::string subject = fmt::format("Secret {} of spec.usersSecretName", name_);
  const Json* secret = seen.object(kSecrets, name_);
  if (secret == nullptr || kube::find(*secret, {"data", kUsersKey}) == nullptr) {
    defect_ = secret == nullptr ? subject + " does not exist" : fmt::format("{} has no {}", subject, kUsersKey);
    return;
  }
  const std::string text = from_base64(kube::text_at(*secret, {"data", kUsersKey})).value_or("");
  if (const users::Parsed parsed = seen.users_parser(text); !parsed)
    defect_ = fmt::format("{} has an invalid {}: {}", subject, kUsersKey, parsed.error());
  version_ = kube::version_of(*secret);
  crc32c_ = crc32c(bytes_of(text));
}

bool UsersSecret::awaits_template() const {
  const Json* set = seen_.object(kStatefulSets, kube::name_of(seen_.queue));
  const auto has_users = [](const Json& volume) { return kube::text_at(volume, {"name"}) == kUsersVolume; };
  return !name_.empty() &&
         (set == nullptr || std::ranges::none_of(kube::list_at(*set, {"spec", "template", "spec", "volumes"}), has_users));
}

// A kubelet refreshes a mounted Secret about once a minute, and at once when the Pod changes.
std::vector<Step> UsersSecret::steps() const {
  constexpr std::size_t kStepsMax = 32;  // Each change of a Pod brings the next pass.
  std::vector<Step> out;
  if (name_.empty() || !defect_.empty()) return out;
  for (const Pod& pod : seen_.brokers) {
    const Answer* answer = seen_.answer(pod);
    const bool lags = answer != nullptr && answer->users_crc32c.value_or(crc32c_) != crc32c_;
    if (!lags || pod.terminating || pod.users_mark == version_ || out.size() == kStepsMax) continue;
    Object annotations;
    annotations[to_json(kUsersAnnotation)] = to_json(version_);
    out.push_back({.request = {.verb = kube::Verb::merge,
                               .resource = kPods,
                               .name_space = std::string(kube::text_at(seen_.queue, {"metadata", "namespace"})),
                               .name = pod.name,
                               .body = Object{{"metadata", Object{{"annotations", std::move(annotations)}}}},
                               .manager = std::string(kManager)},
                   .best_effort = true});
  }
  return out;
}

Condition UsersSecret::applied(std::int64_t brokers) const {
  if (name_.empty()) return {kUsersApplied, true, "NoUsers", "spec.usersSecretName is empty"};
  if (!defect_.empty()) return {kUsersApplied, false, "Invalid", defect_};
  if (std::ssize(seen_.brokers) < std::max<std::int64_t>(brokers, 1))
    return {kUsersApplied, false, "Pending", "not all Broker Pods exist"};
  for (const Pod& pod : seen_.brokers) {
    const Answer* answer = seen_.answer(pod);
    if (answer == nullptr || !answer->trouble.empty()) return {kUsersApplied, false, "Pending", pod.name + " does not answer"};
    if (!answer->users_crc32c) return {kUsersApplied, false, "Pending", pod.name + " has no users file until it is replaced"};
    if (answer->users_crc32c != crc32c_) return {kUsersApplied, false, "Pending", pod.name + " has another users file"};
  }
  return {kUsersApplied, true, "InForce", fmt::format("every Broker has version {} of Secret {}", version_, name_)};
}

void UsersSecret::add_conditions(std::int64_t brokers, std::vector<Condition>& out) const {
  if (!name_.empty() || shows_condition(seen_.queue, kUsersApplied)) out.push_back(applied(brokers));
}

}  // namespace rq::op
