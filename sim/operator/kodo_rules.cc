// The order of the Kodo cutover, judged on each request of an operator:
//
//  JK1 Discovery is put into Kodo mode only after three Gateways were Ready together.
//  JK2 The discovery Service is switched only to a mode that has had two Ready Pods.
//  JK3 Under the profile a Broker is drained or deleted only when the stored advertisement is 630 s old, the Service has selected
//     Kodo mode throughout, and the nonce differs from the one that the spec had when the advertisement was stored.
//  JK4 While the profile is disabled without a confirmation, no existing object is changed.
//  JK5 The Gateways are deleted only when the Service selects direct mode and no discovery Pod in Kodo mode is left in service.
//  JK7 Under the profile no Broker is drained or deleted while the operator's watch shows fewer than three Ready Gateways.
//  JK8 Discovery leaves Kodo mode only when no Broker runs with the profile's configuration.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "core/base/utc.h"
#include "core/operator/operator.h"
#include "sim/operator/kodo_facts.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class KodoRules final : public Part {
 public:
  using Part::Part;

  void begin() override {
    if (site_.plan().kodo != 0) site_.on_change.emplace_back([this](const Change& change) { note(change); });
  }

  std::string defect_of(const Deed& deed, const kube::Json& queue) override {
    if (site_.plan().kodo == 0 || deed.kind() == "RustQueue" || deed.kind() == "Event") return {};
    const Object live = site_.k8s().find(deed.kind(), deed.name());
    if (live == nullptr) return {};
    if (is_blocked(queue) && !was_recreated(deed)) return "JK4: " + deed.text() + " while the decommission is not confirmed";
    if (deed.kind() == "Pod" && label_of(*live, "app.kubernetes.io/component") == "broker")
      return defect_of_disruption(deed.text(), deed.pass, queue);
    if (deed.kind() == "Deployment" && mode_in(deed.body) == "kodo" && !gateways_were_ready_)
      return "JK1: discovery is put into Kodo mode before three Gateways are Ready";
    if (deed.kind() == "Deployment" && mode_in(*live) == "kodo" && mode_in(deed.body) == "direct" && !was_recreated(deed))
      return defect_of_return();
    if (deed.kind() == "Service" && deed.name() == "q-discovery") return defect_of_switch(deed, *live);
    if (deed.method == "DELETE" && deed.name() == "q-kodo-gateway" && (route_ != "direct" || ready_in("kodo") > 0))
      return "JK5: the Gateways are deleted while discovery may still advertise them";
    return {};
  }

  std::string defect_of_call(const Tap::Request& call, const SeenPass& pass, const kube::Json& queue) override {
    if (site_.plan().kodo == 0) return {};
    if (call.target == "/v1/capabilities") shortage_ = {pass.began, gateway_shortage(queue)};  // a pass asks before it plans
    if (call.target != "/v1/drain" || call.body.find(R"("enabled":true)") == call.body.npos) return {};
    if (is_blocked(queue)) return "JK4: it drains a Broker while the decommission is not confirmed";
    return defect_of_disruption("it drains a Broker", pass, queue);
  }

 private:
  struct Advertisement {
    std::string nonce;  // when it was stored
    bool broken = false;
  };
  struct Shortage {
    Instant pass{};  // the beginning of the latest one that asked the Brokers
    std::optional<std::string> versions{};
  };

  static bool is_blocked(const kube::Json& queue) {
    return !is_kodo_enabled(queue) && !kube::flag_at(queue, {"spec", "kodoCompatibility", "decommissionConfirmed"}) &&
           has_condition(queue, "KodoGatewaysActive");
  }

  // The condition's lastTransitionTime; empty: it is not True.
  static std::string advertised_at(const kube::Json& queue) {
    for (const kube::Json& one : kube::list_at(queue, {"status", "conditions"}))
      if (kube::text_at(one, {"type"}) == "KodoGatewaysAdvertised" && kube::text_at(one, {"status"}) == "True")
        return std::string(kube::text_at(one, {"lastTransitionTime"}));
    return {};
  }

  // An operator whose watch lags may create a deleted Deployment a second time, or act on its absence.
  bool was_recreated(const Deed& deed) const {
    return deed.name() == "q-discovery" && deployment_deleted_ && deed.pass.began < *deployment_deleted_ + 120 * kSecond;
  }

  std::ptrdiff_t ready_in(std::string_view mode) {
    return std::ranges::count_if(site_.pods("discovery"), [&](const Object& pod) {
      return is_ready(*pod) && !is_going(*pod) && label_of(*pod, kDiscoveryModeLabel) == mode;
    });
  }

  void note(const Change& change) {
    const std::string_view kind = change.place.kind->name, name = change.place.name;
    if (kind == "Deployment" && name == "q-discovery" && change.after == nullptr) deployment_deleted_ = site_.world().now();
    if (change.after == nullptr) return;
    if (kind == "Pod" && name.starts_with("q-kodo-gateway"))
      gateways_were_ready_ |=
          std::ranges::count_if(site_.pods("kodo-gateway"), [](const Object& pod) { return is_ready(*pod); }) == 3;
    if (kind == "Pod" && name.starts_with("q-discovery"))
      if (const std::string mode(label_of(*change.after, kDiscoveryModeLabel)); ready_in(mode) >= 2) were_ready_.insert(mode);
    if (kind == "Service" && name == "q-discovery") route_ = route_in(*change.after);
    if (kind != "RustQueue" && kind != "Service") return;
    const Object queue = kind == "RustQueue" ? change.after : site_.queue();
    if (const std::string time = advertised_at(*queue); !time.empty())
      advertisements_.try_emplace(time, Advertisement{std::string(kodo_nonce_of(*queue))}).first->second.broken |=
          route_ != "kodo";
  }

  std::string defect_of_switch(const Deed& deed, const kube::Json& live) const {
    const std::string mode(route_in(deed.body));
    if (mode == route_in(live) || were_ready_.contains(mode) || was_recreated(deed)) return {};
    return fmt::format("JK2: the discovery Service is switched to \"{}\", which never had two Ready Pods", mode);
  }

  std::string defect_of_return() {
    for (const std::string& pod : site_.broker_pods())
      if (const broker::Broker* broker = site_.broker(pod); broker != nullptr && broker->config().security.publish_token_file)
        return fmt::format("JK8: discovery leaves Kodo mode while {} has the profile's configuration", pod);
    return {};
  }

  // The versions of the Gateways' Pods in the leader's watch, if too few of them are Ready.
  std::optional<std::string> gateway_shortage(const kube::Json& queue) {
    const auto leader = site_.operators().find(site_.holder());
    if (leader == site_.operators().end() || !leader->second->running()) return std::nullopt;
    const op::Observation seen = dynamic_cast<op::Operator&>(leader->second->program()).cache().look_at(queue);
    if (std::ranges::count_if(seen.gateways, [](const kube::Json* pod) { return is_ready(*pod); }) >= 3) return std::nullopt;
    std::string versions;
    for (const kube::Json* pod : seen.gateways) versions += fmt::format("{} ", kube::version_of(*pod));
    return versions;
  }

  std::string defect_of_disruption(const std::string& what, const SeenPass& pass, const kube::Json& queue) {
    if (!is_kodo_enabled(queue)) return {};
    const std::string time = advertised_at(queue);
    if (time.empty()) return "JK3: " + what + " while the Gateways are not advertised";
    if (shortage_.pass == pass.began && shortage_.versions && shortage_.versions == gateway_shortage(queue))
      return "JK7: " + what + " while a Gateway is not Ready";
    // The pass reads its clock after it has asked the Brokers, so its beginning is too early and the present is not.
    const std::int64_t wall_ns = pass.wall.ns + (site_.world().now() - pass.began);
    if (wall_ns - parse_rfc3339(time).value() * kSecond < kKodoGraceNs) return "JK3: " + what + " during the grace period";
    const Advertisement& it = advertisements_.at(time);
    if (it.broken) return "JK3: " + what + " although the Service left Kodo mode after the advertisement";
    return it.nonce == kodo_nonce_of(queue) ? "JK3: " + what + " with the nonce from before the advertisement" : "";
  }

  std::map<std::string, Advertisement> advertisements_;  // by their time
  std::set<std::string> were_ready_;                     // modes
  std::string route_;
  Shortage shortage_;
  std::optional<Instant> deployment_deleted_;
  bool gateways_were_ready_ = false;
};

}  // namespace

std::unique_ptr<Part> kodo_rules(Site& site, Traffic& traffic) { return std::make_unique<KodoRules>(site, traffic); }

}  // namespace rq::sim::ops
