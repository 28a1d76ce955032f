// spec.externalAccess in a cloud whose load balancers come late, are refused, or do not come at all. A consumer outside knows
// only their names. Sometimes the user turns the access off or changes its type, with or without a mistake in another field.
#include <fmt/format.h>

#include <algorithm>

#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class Cloud final : public Part {
 public:
  using Part::Part;

  void begin() override {
    const Plan& plan = site_.plan();
    if (plan.external == 0) return;
    open();
    traffic_.add_consumer({.topic = traffic_.topics()[0], .channel = kOutsideChannel, .lookup = host_of("lookup") + ":4162"});
    if (plan.missing == 1) withheld_ = fmt::format("q-{}", draws_.below(static_cast<std::uint64_t>(plan.nodes)));
    if (plan.missing == 2) refuse_for(40 * kSecond);
    site_.timetable().every("doors", plan.door_ms, [this](Random& draws) { close_for_a_while(draws); });
    look();
  }

  // The missing one stays away for long enough that the status has to show it.
  void heal() override {
    if (withheld_.empty()) return;
    site_.disturb(kWhileNs);
    site_.world().at(kWhileNs, [this] { withheld_.clear(); });
  }

 private:
  static constexpr std::int64_t kWhileNs = 60 * kSecond;

  static std::string host_of(const std::string& owner) { return owner + ".outside.example"; }

  void open() {
    site_.patch(fmt::format(R"({{"externalAccess":{{"enabled":true,"type":"LoadBalancer","sourceRanges":["203.0.113.0/24"],
                                "hostTemplate":"{}"}}}})",
                            site_.plan().external == 2 ? host_of("q-{ordinal}") : ""));
  }

  void refuse_for(std::int64_t ns) {
    site_.k8s().store().refuses_balancers = true;
    site_.disturb(ns);
    site_.world().at(ns, [this] { site_.k8s().store().refuses_balancers = false; });
  }

  void close_for_a_while(Random& draws) {
    if (std::exchange(closed_, true)) return;
    const std::uint64_t how = draws.below(3);
    const std::string certificate(kube::text_at(*site_.queue(), {"spec", "clientTlsSecretName"}));
    site_.patch(how == 0 ? R"({"externalAccess":{"type":"NodePort"}})" : R"({"externalAccess":{"enabled":false}})");
    if (how == 0) refuse_for(kWhileNs + 20 * kSecond);
    if (how == 1) {
      site_.patch(R"({"clientTlsSecretName":"deleted"})");
      site_.trouble(troubled::kSpec, kWhileNs);
    }
    site_.disturb(kWhileNs + kSecond);
    site_.world().at(kWhileNs, [this, certificate] {
      closed_ = false;
      site_.patch(certificate.empty() ? R"({"clientTlsSecretName":null})"
                                      : fmt::format(R"({{"clientTlsSecretName":"{}"}})", certificate));
      open();
    });
  }

  // True once this Service has its load balancer.
  bool provide(const std::string& owner, const kube::Json& service) {
    const std::string uid(kube::uid_of(service));
    const bool wanted = kube::text_at(service, {"spec", "type"}) == "LoadBalancer" && owner != withheld_;
    if (!wanted || !due_.contains(uid))
      due_[uid] = site_.world().now() +
                  static_cast<std::int64_t>(draws_.below(static_cast<std::uint64_t>(site_.plan().balancer_s) + 1)) * kSecond;
    const bool has = wanted && site_.world().now() >= due_[uid];
    if (has != kube::list_at(service, {"status", "loadBalancer", "ingress"}).empty()) return has;
    boost::json::array ingress;
    if (has) ingress.push_back(boost::json::object{{"hostname", host_of(owner)}});
    site_.k8s().store().merge({&kind_named("Service"), "default", std::string(kube::name_of(service))},
                              boost::json::object{{"status", {{"loadBalancer", {{"ingress", std::move(ingress)}}}}}},
                              {.manager = "cloud", .subresource = "status", .now = site_.k8s().now().wall});
    return has;
  }

  std::vector<std::string> processes_behind(const std::string& service) {
    std::vector<std::string> out;
    for (const Object& slice : site_.k8s().store().all(kind_named("EndpointSlice"))) {
      if (label_of(*slice, "kubernetes.io/service-name") != service) continue;
      for (const kube::Json& endpoint : kube::list_at(*slice, {"endpoints"}))
        for (const kube::Json& address : kube::list_at(endpoint, {"addresses"}))
          if (kube::flag_at(endpoint, {"conditions", "ready"}))
            out.push_back(site_.k8s().machines().names.at(std::string(kube::text_at(address, {}))));
    }
    return out;
  }

  // An address reaches discovery through the operator and a kubelet.
  void route(const std::string& owner, const std::string& name) {
    const Object service = site_.k8s().find("Service", name);
    const bool has = service != nullptr && provide(owner, *service);
    if (auto behind = has ? processes_behind(name) : std::vector<std::string>(); behind != routes_[owner])
      site_.world().name(host_of(owner), routes_[owner] = std::move(behind));
    if (service != nullptr && !has) site_.disturb(10 * kSecond);
    const Instant now = site_.world().now();
    Instant& known_at = known_at_[owner];
    const bool absent = !has && (service != nullptr || site_.k8s().store().refuses_balancers || site_.was_troubled(owner, 0));
    const bool held_up = now < known_at && (site_.was_troubled(troubled::kControl, 0) || site_.was_troubled(troubled::kSpec, 0));
    if (closed_ || absent || held_up || site_.was_troubled(troubled::kObjects, kSecond))
      known_at = now + (site_.plan().secret_lag_s + 20) * kSecond;
    site_.set_troubled(troubled::balancer(owner), now < known_at);
  }

  void look() {
    brokers_ = std::max(brokers_, site_.wanted());
    route("lookup", "q-ext-lookup");
    for (std::int64_t i = 0; i < brokers_; ++i) route(fmt::format("q-{}", i), fmt::format("q-ext-{}", i));
    site_.world().at(kSecond, [this] { look(); });
  }

  Random draws_ = site_.world().random("cloud");
  std::map<std::string, Instant> due_;       // by the uid of the Service
  std::map<std::string, Instant> known_at_;  // These two are by Broker, or "lookup".
  std::map<std::string, std::vector<std::string>> routes_;
  std::string withheld_;
  std::int64_t brokers_ = 0;
  bool closed_ = false;
};

}  // namespace

std::unique_ptr<Part> cloud(Site& site, Traffic& traffic) { return std::make_unique<Cloud>(site, traffic); }

}  // namespace rq::sim::ops
