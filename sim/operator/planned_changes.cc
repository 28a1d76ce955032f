// Seeds in which Brokers change only as planned: rollouts, another Secret, maintenance and scaling, and with `planned = 2` also
// crashes. The API server and the operators still fail. Every error that a producer sees goes to cluster::ProducerErrors, which
// has the rules.
//
// Two things excuse an error. No Broker has been ready for long enough that its name resolves and discovery lists it; or a proxy
// Pod is being replaced, which ends its connections but fails no publish that it has forwarded.
#include <fmt/format.h>

#include <algorithm>

#include "sim/cluster/producer_errors.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class PlannedChanges final : public Part {
 public:
  using Part::Part;

  void begin() override {
    if (site_.plan().planned == 0) return;
    site_.on_publish_error = [this](const PublishError& error) { judge(error); };
    site_.timetable().every("planned changes", 20'000, [this](Random& draws) { change(draws); });
    if (site_.plan().planned == 2) site_.timetable().every("planned crashes", 12'000, [this](Random& draws) { crash(draws); });
    site_.on_change.emplace_back([this](const Change& change) {
      const Object& pod = change.after != nullptr ? change.after : change.before;
      const bool goes = change.place.kind->name == "Pod" && (change.after == nullptr || is_going(*pod));
      if (goes && label_of(*pod, "app.kubernetes.io/component") == "proxy") proxy_going_until_ = now() + kProxyEndNs;
    });
    look();
  }

 private:
  static constexpr std::int64_t kLookNs = 250 * kMillisecond;
  static constexpr std::int64_t kRecoveryNs = 30 * kSecond;  // of lists, readiness probes, endpoints and backoff after an outage
  static constexpr std::int64_t kProxyEndNs = 45 * kSecond;  // its Pod's grace period

  Instant now() { return site_.world().now(); }

  void change(Random& draws) {
    traffic_.stir();
    const std::uint64_t kind = draws.below(6), which = draws.below(3);
    if (kind < 2) site_.patch(fmt::format(R"({{"rollout":{{"restartNonce":"{}"}}}})", site_.next_nonce()));
    if (kind == 2) site_.patch(fmt::format(R"({{"image":"rq:{}"}})", 1 + which));
    if (kind == 3) site_.patch(fmt::format(R"({{"maxBrokers":{}}})", 2 + which));
    if (kind == 4) site_.patch(fmt::format(R"({{"maintenance":{{"broker":"q-{}","enabled":true}}}})", which));
    // The Console mounts one Secret, so with management a Broker that crashes meanwhile would wait for its replacement.
    if (kind == 5 && site_.plan().console != 2)
      site_.patch(site_.secret_name() == "good" ? R"({"registrySecretName":null})" : R"({"registrySecretName":"good"})");
    if (kind != 4) site_.patch(R"({"maintenance":null})");
  }

  // Half of the crashes meet a burst of publishes.
  void crash(Random& draws) {
    const std::string pod = fmt::format("q-{}", draws.below(3));
    if (draws.chance(512)) traffic_.stir();
    site_.world().at(static_cast<std::int64_t>(draws.below(100)) * kMillisecond, [this, pod] {
      const broker::Broker* broker = site_.broker(pod);
      if (site_.calm || broker == nullptr) return;
      for (const std::string& client : traffic_.producer_addresses()) errors_.add_producer(client);
      errors_.on_crash([&](const std::string& client) { return broker->has_client(client); }, now() + 10 * kMillisecond);
      site_.k8s().crash(pod);
    });
  }

  void look() {
    const Plan& plan = site_.plan();
    const std::int64_t known_ns = plan.dns_lag_ms * kMillisecond + (plan.api_ms + plan.api_trouble > 0 ? 10 : 4) * kSecond;
    bool usable = false;
    for (std::int64_t ordinal = 0; ordinal < plan.nodes; ++ordinal) {
      broker::Broker* broker = site_.broker(fmt::format("q-{}", ordinal));
      if (broker == nullptr || !broker->serving() || broker->draining() || !broker->engine().fences_ready()) {
        ready_since_.erase(ordinal);
      } else if (now() - ready_since_.try_emplace(ordinal, now()).first->second >= known_ns) {
        usable = true;
      }
    }
    installed_ = installed_ || has_condition(*site_.queue(), "Ready");
    if (!usable || !installed_) errors_.excuse_until(now() + kRecoveryNs);
    if (!site_.calm && !errors_.excused(now())) site_.count("ms in which a publish error is a finding", kLookNs / kMillisecond);
    site_.world().at(kLookNs, [this] { look(); });
  }

  void judge(const PublishError& error) {
    if (error.text == PublishError::kConnectionEnded && now() <= proxy_going_until_) return;
    error.http ? errors_.on_http_error(error.text, error.sent_at, now())
               : errors_.on_tcp_error(error.client, error.text, error.sent_at, now());
    if (!errors_.finding().empty()) site_.fail(errors_.finding());
  }

  cluster::ProducerErrors errors_;
  std::map<std::int64_t, Instant> ready_since_;  // by ordinal
  Instant proxy_going_until_{-1};
  bool installed_ = false;
};

}  // namespace

std::unique_ptr<Part> planned_changes(Site& site, Traffic& traffic) { return std::make_unique<PlannedChanges>(site, traffic); }

}  // namespace rq::sim::ops
