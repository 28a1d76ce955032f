#include "sim/operator/errands.h"

#include <utility>

#include "core/base/base64.h"
#include "core/base/text.h"

namespace rq::sim::ops {

Errands::Errands(Site& site, const std::string& name) : site_(site), caller_(site.world(), site.world().make_disk(name), name) {}

void Errands::run(std::function<void()> when_idle) {
  when_idle_ = std::move(when_idle);
  next(kSecond);
}

bool Errands::exists(const std::string& pod) const {
  const std::uint64_t ordinal = parse_decimal(std::string_view(pod).substr(pod.rfind('-') + 1)).value();
  return pod != site_.lost_broker && static_cast<std::int64_t>(ordinal) < site_.replicas();
}

void Errands::next(std::int64_t delay_ns) {
  if (!stopped_) site_.world().at(delay_ns, [this] { send(); });
}

void Errands::send() {
  if (!script_.empty() && !exists(script_.front().pod)) abandon();
  if (script_.empty()) when_idle_();
  if (script_.empty()) return next(kSecond);
  Errand& errand = script_.front();
  if (errand.delay_ns > 0) return next(std::exchange(errand.delay_ns, 0));
  const Object pod = site_.k8s().find("Pod", errand.pod);
  const std::string ip(pod == nullptr ? std::string_view() : kube::text_at(*pod, {"status", "podIP"}));
  // A Pod without a Node may be waiting for a scale-down, which waits for the leftovers of this errand.
  if (pod != nullptr && kube::text_at(*pod, {"spec", "nodeName"}).empty()) abandon();
  if (ip.empty()) return next(kSecond);
  const std::string bearer = "Bearer " + token(*pod, errand.target == "/v1/registry" ? "registry-token" : "admin-token");
  caller_.ask(ip + ":4151", http_request(errand.method, errand.target, errand.body, {{"Authorization", bearer}}), 5 * kSecond,
              [this](const HttpReply& reply) { take(reply); });
}

void Errands::take(const HttpReply& reply) {
  if (script_.empty()) return next(kSecond);  // it was abandoned meanwhile
  const std::string& target = script_.front().target;
  const bool may_arrive_late = reply.status == 0 && (target.starts_with("/pub") || target.starts_with("/channel/create"));
  if (!script_.front().once) {
    if (may_arrive_late || reply.body.find("E_DRAINING") != std::string::npos) abandon();
    if (reply.status != 200 && reply.status != 404 && reply.status != 409) return next(kSecond);
  }
  const Errand errand = std::move(script_.front());
  script_.pop_front();
  if (errand.then) {
    errand.then(reply);
  } else if (reply.status != 200) {
    abandon();
  }
  next(0);
}

// A Broker keeps the Secret that its Pod mounts, whichever one the spec names by now.
std::string Errands::token(const kube::Json& pod, std::string_view key) const {
  Object secret;
  for (const kube::Json& volume : kube::list_at(pod, {"spec", "volumes"}))
    if (kube::text_at(volume, {"name"}) == "auth")
      secret = site_.k8s().find("Secret", kube::text_at(volume, {"secret", "secretName"}));
  if (secret == nullptr) return {};
  std::string text(kube::text_at(*secret, {"stringData", key}));
  if (text.empty()) text = from_base64(kube::text_at(*secret, {"data", key})).value_or("");
  return std::string(trimmed(text, " \n"));
}

}  // namespace rq::sim::ops
