// The rule of availability, in every seed. Its only excuses are in the injector's record (troubles.h).
//
//  JO1 (timing) A publish succeeds if a Broker and the way to it have been untroubled for kPublishNs. A rollout may take one
//      Broker, so its turn excuses nothing while there are two.
//  JO2 (timing) A prompt consumer gets each message that has been due for kDeliverNs, if its Broker and the way to it have been
//      untroubled for as long. That includes a Broker that is full, in maintenance or leaving, and a consumer outside the
//      cluster.
//
// These are all the outages beyond the troubled part itself. docs/reference/operator.md lists the same under "Faults".
//  - A publish that meets a Broker's crash, or the onset of another fault, fails. A hang sets in when it holds a write.
//  - A Broker whose disk has hung stays stalled for 10 s more, and meanwhile gets no publish that the others refuse.
//  - A proxy that is replaced ends its connections.
//  - A Broker delivers nothing during its turn in a rollout.
//  - A drain outlasts its reason while the control plane is down.
//  - A Broker that starts needs discovery, the API server, DNS and the current tokens, and with management the Console.
//  - A discovery that starts during a rotation of the tokens sees a Broker only once that has the new ones.
//  - Nobody outside reads a Broker without a load balancer.
//  - A producer that dials a Broker itself, as Kodo does before its cutover, needs that very Broker.
#include <fmt/format.h>

#include <algorithm>

#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"
#include "sim/operator/producer_errors.h"

namespace rq::sim::ops {
namespace {

class Availability final : public Part {
 public:
  using Part::Part;

  void begin() override {
    // The record of a fault that lasts is up to a look behind.
    site_.on_publish_error = [this](const PublishError& error) {
      site_.world().at(kSecond, [this, error, text = std::string(error.text)] {
        judge({error.client, error.http, text, error.sent_at, error.broker});
      });
    };
    site_.on_crash = [this](const std::string& pod) {
      const broker::Broker* broker = site_.broker(pod);
      if (broker == nullptr) return;
      if (site_.plan().kodo != 0) site_.trouble(troubled::onset(pod), kSecond);  // A Gateway's connections name no producer.
      for (const std::string& client : traffic_.producer_addresses()) errors_.add_producer(client);
      errors_.on_crash([&](const std::string& client) { return broker->has_client(client); }, now() + 10 * kMillisecond);
    };
    site_.world().at(kSecond, [this] { look(); });
  }

  void audit() override { has_clients_ = false; }

 private:
  static constexpr std::int64_t kPublishNs = 10 * kSecond;  // the polls of discovery and the proxy, and a probe
  static constexpr std::int64_t kDeliverNs = 45 * kSecond;  // also two lookups, or a lease

  Instant now() { return site_.world().now(); }
  // The injected delays with which Kubernetes tells of a recovery.
  std::int64_t lag_ns() const { return (site_.plan().endpoint_lag_ms + site_.plan().api_lag_ms) * kMillisecond; }
  bool any_troubled(std::initializer_list<std::string> parts, Instant since) {
    return std::ranges::any_of(parts, [&](const std::string& part) { return site_.excuses.troubled(part, since, now()); });
  }

  bool demands_publish(Instant sent, bool refused = false) {
    using namespace troubled;
    // Without discovery a proxy keeps its Brokers, so only what was troubled meanwhile is excused for longer.
    Instant since = sent + -(kPublishNs + lag_ns());
    while (site_.excuses.troubled(kDiscovery, since, since + kPublishNs)) since = since + -kPublishNs;
    if (any_troubled({kProxy, kGateway, kObjects}, since)) return false;
    if (any_troubled({kDiscovery}, since) && any_troubled({kProxyConnections}, since)) return false;
    int well = 0;
    bool rolls = false;
    for (std::int64_t i = 0; i < brokers_; ++i) {
      const std::string pod = fmt::format("q-{}", i);
      if (any_troubled({pod, intake(pod), way_to(pod)}, since)) continue;
      if (refused && any_troubled({recovery(pod)}, since)) continue;
      ++well;
      rolls |= any_troubled({turn(pod)}, since);
    }
    return well > (rolls ? 1 : 0);
  }

  bool meets_an_onset(Instant sent) {
    for (std::int64_t i = 0; i < brokers_; ++i)
      if (any_troubled({troubled::onset(fmt::format("q-{}", i))}, sent)) return true;
    return false;
  }

  void judge(const PublishError& error) {
    if (!demands_publish(error.sent_at, error.text.contains("E_THROTTLED") || error.text.contains("E_DRAINING"))) return;
    if (const std::string& pod = error.broker;
        !pod.empty() && any_troubled({pod, troubled::intake(pod), troubled::way_to(pod)}, error.sent_at + -kPublishNs))
      return;
    if (error.text == PublishError::kConnectionEnded && any_troubled({troubled::kProxyConnections}, error.sent_at)) return;
    if (error.text.find("E_NO_BROKER") == error.text.npos && meets_an_onset(error.sent_at)) return;
    error.http ? errors_.on_http_error(error.text, error.sent_at) : errors_.on_tcp_error(error.client, error.text, error.sent_at);
    if (!errors_.finding().empty())
      site_.fail(fmt::format("JO1: {}; it was sent at {} ms", errors_.finding(), error.sent_at.ns / kMillisecond));
  }

  bool demands_delivery(const std::string& pod, const std::string& channel) {
    using namespace troubled;
    const Instant since = now() + -kDeliverNs;
    if (channel == kOutsideChannel && any_troubled({balancer(pod), balancer("lookup")}, since)) return false;
    return !any_troubled({pod, turn(pod), way_to(pod), kDiscovery, kObjects, consumers(traffic_.topics()[0], channel)}, since);
  }

  void judge_deliveries(const std::string& channel) {
    for (const auto& [pod, what] : site_.ledger().overdue(traffic_.topics()[0], channel, now() + -kDeliverNs))
      if (demands_delivery(pod, channel))
        site_.fail(fmt::format("JO2: {} does not deliver {} to {}, and no fault explains it", pod, what, channel));
  }

  void look() {
    if (!has_clients_) return;
    brokers_ = std::max(brokers_, site_.wanted());
    const std::int64_t demanded = demands_publish(now()) && !meets_an_onset(now()) ? 1 : 0;
    site_.count("seconds");
    site_.count("seconds that demand service", demanded);
    if (traffic_.steady()) {
      site_.count("seconds with steady producers");
      site_.count("seconds with steady producers that demand service", demanded);
    }
    if (now().ns / kSecond % 4 == 0) {
      judge_deliveries(traffic_.channels()[0]);
      if (site_.plan().external != 0) judge_deliveries(kOutsideChannel);
    }
    site_.world().at(kSecond, [this] { look(); });
  }

  ProducerErrors errors_;
  std::int64_t brokers_ = 0;  // the most that were ever wanted
  bool has_clients_ = true;
};

}  // namespace

std::unique_ptr<Part> availability(Site& site, Traffic& traffic) { return std::make_unique<Availability>(site, traffic); }

}  // namespace rq::sim::ops
