// A settled cluster is to give up its last Broker, which has a message that nobody can take. Meanwhile `linger` events happen:
// rollouts, evictions, maintenance, and crashes of Brokers and operators.
//
//  JE1 A rollout reaches every other Broker, and then the leaving one if that has a Node.
//  JE2 Of two or more other Brokers, one can be evicted or maintained, and never two at once.
//  JE3 The leaving Broker is not returned to service, and takes no publish after a restart.
//  JE4 The condition Stalled reports the wait.
//  JE5 Once the message is gone, the Broker goes, even beside a paused rollout.
//  JE6 JE1 also holds while the Node of its local volume is drained.
//  JE7 While it has no Node and its volume can move, no eviction costs another Broker its Node.
//
// With `secure`, the user also requires credentials beside such a scale-down. That comes last, because the clients have none.
#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "sim/operator/errands.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class WaitingScaleDown final : public Part {
 public:
  using Part::Part;

  void probe() override {
    if (!choose_leaving()) return;
    const Object queue = site_.queue();
    const std::string as_before = fmt::format(R"({{"minBrokers":{},"maxBrokers":{},"rollout":{{"paused":false}}}})",
                                              kube::number_at(*queue, {"spec", "minBrokers"}).value(),
                                              kube::number_at(*queue, {"spec", "maxBrokers"}).value());
    Random draws = site_.world().random("waiting scale-down");
    bool well = begin_wait();
    const std::uint64_t taken = site_.ledger().acknowledged_by(leaving_);
    traffic_.add_producer({.host = "q-proxy", .topics = {traffic_.topics()[0]}, .http = true, .pause_ms = 2'000});
    for (std::int64_t i = 0; well && i < site_.plan().linger; ++i) well = happen(i == 0 ? 0 : draws.below(8), draws) && rests();
    traffic_.stop_producers();
    well = well && holds(site_.ledger().acknowledged_by(leaving_) == taken, "JE3: it has taken a publish");
    well = well && await([this] { return has_condition(*site_.queue(), "Stalled"); }, "JE4: it is not Stalled");
    holds_drain_ = false;
    if (well && (draws.chance(512) ? finish() : forget_message())) {
      site_.patch(as_before);
      await([this] { return site_.is_observed() && has_condition(*site_.queue(), "Ready"); },
            "JX1: it does not return to service");
      site_.count("scale-downs that waited");
    }
  }

  // true_status.cc judges the outcome.
  void audit() override {
    if (site_.plan().secure == 0 || !choose_leaving() || !begin_wait()) return;
    if (site_.plan().secure == 2) site_.label_node(std::string(node_of(*site_.k8s().find("Pod", leaving_))), false);
    site_.create("Secret", R"({"metadata":{"name":"tls"},"stringData":{"tls.crt":"0","tls.key":"k","ca.crt":"a"}})");
    if (site_.secret_name() == "good") site_.merge("Secret", "good", R"({"stringData":{"publish-token":"p1"}})");
    site_.patch(R"({"websocket":null})");  // Without users, a secured queue cannot have a live feed.
    const bool with_switch = site_.world().random("secure").chance(512);
    site_.patch(fmt::format(
        R"({{"requireCredentials":{},"clientTlsSecretName":"tls","clientTls":{{"clientAuth":"require-verify"}}}})", with_switch));
    if (rests()) site_.wait([] { return false; }, 30 * kSecond);
    site_.count("queues secured beside a scale-down");
  }

  void begin() override {
    site_.on_start.emplace_back([this](const std::string& pod, ProgramProcess&) {
      if (!holds_drain_ || pod != leaving_) return;
      site_.world().at(kMillisecond,
                       [this] { holds(site_.broker(leaving_) == nullptr || drains(leaving_), "JE3: it starts in service"); });
    });
  }

  std::string defect_of_call(const Tap::Request& call, const SeenPass&, const kube::Json&) override {
    if (!holds_drain_ || call.target != "/v1/drain" || call.method != "POST" || site_.broker_at(call.host) != leaving_) return {};
    const auto is_behind = [this](const Object& pod) { return kube::name_of(*pod) != leaving_ && site_.is_outdated(*pod); };
    if (call.body.find(R"("freeze_deliveries":true)") != call.body.npos && std::ranges::any_of(site_.pods("broker"), is_behind))
      return "JE1: it freezes the leaving " + leaving_ + " before the others are done";
    return call.body.find(R"("enabled":true)") == call.body.npos ? "JE3: it returns the leaving " + leaving_ + " to service" : "";
  }

 private:
  static constexpr std::int64_t kStepNs = 900 * kSecond;

  // With management, the Console would own the Topic.
  bool choose_leaving() {
    const Plan& plan = site_.plan();
    others_ = site_.replicas() - 1;
    if (plan.linger == 0 || plan.console == 2 || plan.lost != 0 || others_ < 1) return false;
    leaving_ = fmt::format("q-{}", others_);
    if (!errands_) errands_.emplace(site_).run([] {});
    return true;
  }

  bool holds(bool condition, std::string_view otherwise) {
    if (!condition) site_.fail(fmt::format("while the scale-down of {} waits: {}", leaving_, otherwise));
    return condition;
  }
  bool await(const std::function<bool()>& condition, std::string_view otherwise) {
    return holds(site_.wait(condition, kStepNs), otherwise);
  }
  bool drains(const std::string& pod) { return site_.broker(pod) != nullptr && site_.broker(pod)->draining(); }
  bool is_in(std::string_view phase) {
    return site_.is_observed() && kube::text_at(*site_.queue(), {"status", "phase"}) == phase;
  }
  std::string uid_of(const std::string& pod) {
    const Object found = site_.k8s().find("Pod", pod);
    return found == nullptr ? std::string() : std::string(kube::uid_of(*found));
  }
  std::string other(std::int64_t number) const { return fmt::format("q-{}", number % others_); }

  bool post(const std::string& target, const std::string& body = {}) {
    int status = 0;
    errands_->add({leaving_, "POST", target, [&status](const HttpReply& reply) { status = reply.status; }, body});
    site_.wait([this] { return errands_->idle(); }, kStepNs);
    errands_->abandon();
    return holds(status == 200, target + " fails");
  }

  bool others_serve() {
    for (std::int64_t i = 0; i < others_; ++i)
      if (!site_.k8s().ready(other(i)) || site_.broker(other(i)) == nullptr || drains(other(i))) return false;
    return true;
  }

  // The kubelets and the budget's controller get time to notice.
  bool rests() {
    const auto at_rest = [this] { return is_in("Draining") && drains(leaving_) && others_serve(); };
    site_.world().run_for(10 * kSecond);
    if (!await(at_rest, "JE3: it is not drained beside Brokers that serve")) return false;
    site_.world().run_for(10 * kSecond);
    return await(at_rest, "JE3: it does not stay drained");
  }

  bool begin_wait() {
    if (!post("/topic/create?topic=reminders") || !post("/channel/create?topic=reminders&channel=mail") ||
        !post("/pub?topic=reminders&defer=3500000", "later"))
      return false;
    site_.patch(fmt::format(R"({{"minBrokers":1,"maxBrokers":{},"rollout":{{"paused":false,"requireCanaryApproval":false,
                                "timeoutSeconds":1200,"allowLoneBrokerRestart":{}}}}})",
                            others_, others_ == 1));
    holds_drain_ = rests();
    return holds_drain_;
  }

  // Beside a single other Broker, the leaving one rightly serves when that is lost.
  bool happen(std::uint64_t kind, Random& draws) {
    const auto one = static_cast<std::int64_t>(draws.below(4));
    if (kind == 0) return roll_out();
    if (kind == 1) return crash_operator();
    if (kind == 2 || others_ == 1) {
      site_.crash(leaving_);
      return true;
    }
    if (kind == 3) return evict(other(one), other(one + 1));
    if (kind == 4) return maintain(other(one));
    if (kind != 6) return site_.plan().network == 0 ? roll_out_without_node() : evict_without_node(other(one));
    site_.crash(other(one));
    site_.crash(leaving_);
    return true;
  }

  bool roll_out() {
    const std::string before = uid_of(leaving_), node(node_of(*site_.k8s().find("Pod", leaving_)));
    std::set<std::string> old;
    for (std::int64_t i = 0; i < others_; ++i) old.insert(uid_of(other(i)));
    site_.patch(fmt::format(R"({{"rollout":{{"restartNonce":"{}"}}}})", site_.next_nonce()));
    const auto replaced = [&] {
      return std::ranges::none_of(site_.broker_pods(), [&](const std::string& pod) { return old.contains(uid_of(pod)); });
    };
    return await(replaced, "JE1: the rollout does not reach the others") &&
           (node.empty() || !site_.eligible(node) ||
            await([&] { return uid_of(leaving_) != before; }, "JE1: it is not replaced"));
  }

  bool roll_out_without_node() {
    const std::string node(node_of(*site_.k8s().find("Pod", leaving_))), before = uid_of(leaving_);
    site_.merge("Node", node, R"({"spec":{"unschedulable":true}})");
    site_.evict(leaving_);
    const auto is_pending = [&] { return !uid_of(leaving_).empty() && uid_of(leaving_) != before; };
    const bool well = await(is_pending, "JE6: it cannot be evicted") && roll_out();
    site_.merge("Node", node, R"({"spec":{"unschedulable":false}})");
    site_.count("rollouts beside a leaving Broker without a Node");
    return well;
  }

  bool evict_without_node(const std::string& staying) {
    const std::string node(node_of(*site_.k8s().find("Pod", leaving_))), before = uid_of(staying);
    site_.merge("Node", node, R"({"spec":{"unschedulable":true}})");
    site_.evict(leaving_);
    site_.wait([] { return false; }, 30 * kSecond);
    const auto is_back = [&] { return uid_of(staying) != before && site_.k8s().ready(staying); };
    const bool well = !site_.evict(staying) || holds(site_.wait(is_back, 120 * kSecond), "JE7: it takes the Node of " + staying);
    site_.merge("Node", node, R"({"spec":{"unschedulable":false}})");
    site_.count("evictions beside a leaving Broker without a Node");
    return well;
  }

  bool crash_operator() {
    ProgramProcess& leader = site_.operator_named(site_.holder());
    leader.kill();
    site_.world().run_for(20 * kSecond);
    leader.boot();
    return true;
  }

  bool evict(const std::string& first, const std::string& second) {
    return await([&] { return site_.evict(first); }, "JE2: the budget refuses the eviction of " + first) &&
           holds(!site_.evict(second), "JE2: the budget lets a second Broker go");
  }

  bool maintain(const std::string& pod) {
    site_.patch(fmt::format(R"({{"maintenance":{{"broker":"{}","enabled":true}}}})", pod));
    if (!await([&] { return drains(pod); }, "JE2: the maintenance does not begin")) return false;
    site_.world().run_for(10 * kSecond);
    return site_.patch(R"({"maintenance":null})");
  }

  bool forget_message() { return post("/topic/delete?topic=reminders"); }

  bool finish() {
    site_.patch(
        fmt::format(R"({{"rollout":{{"paused":true,"allowLoneBrokerRestart":true,"restartNonce":"{}"}}}})", site_.next_nonce()));
    return await([this] { return is_in("RolloutPaused"); }, "JE1: the rollout is not paused") && forget_message() &&
           await([this] { return uid_of(leaving_).empty(); }, "JE5: it stays");
  }

  std::optional<Errands> errands_;
  std::int64_t others_ = 0;
  std::string leaving_;
  bool holds_drain_ = false;
};

}  // namespace

std::unique_ptr<Part> waiting_scale_down(Site& site, Traffic& traffic) {
  return std::make_unique<WaitingScaleDown>(site, traffic);
}

}  // namespace rq::sim::ops
