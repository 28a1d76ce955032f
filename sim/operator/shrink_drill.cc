// A settled cluster gives up its last Broker and gets it back, with a Topic that only this Broker has. With `shrink = 2` a first
// attempt is called off in the middle of the hand-over. With `shrink = 3` the Broker is frozen for a rollout when it has to go.
//
//  JH1 The scale-down ends, and a remaining Broker has the Topic with its TTL, its pause and its Channel.
//  JH2 If that Channel is deleted then, the retained volume does not bring it back.
//  JH3 A Broker whose removal was called off takes messages and delivers them again.
//  JH4 A deletion of the hand-over that arrives after the Broker has taken a message is refused.
//  JH5 A replay window of a day doesn't hold up the scale-down, whose status says that rewinds will miss it. When the Broker is
//     back, no Channel gets those messages again, and a rewind reaches all of them.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <optional>

#include "sim/operator/errands.h"
#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class ShrinkDrill final : public Part {
 public:
  using Part::Part;

  // With management, the Console would own the drill's Topic.
  void probe() override {
    const Plan& plan = site_.plan();
    brokers_ = site_.replicas();
    if (plan.shrink == 0 || plan.follow == 0 || plan.console == 2 || plan.lost != 0 || brokers_ < 2) return;
    last_ = fmt::format("q-{}", brokers_ - 1);
    const Object queue = site_.queue();
    as_before_ = fmt::format(R"({{"minBrokers":{},"maxBrokers":{}}})", kube::number_at(*queue, {"spec", "minBrokers"}).value(),
                             kube::number_at(*queue, {"spec", "maxBrokers"}).value());
    errands_.emplace(site_).run([] {});
    const bool replays = plan.replay != 0 && plan.declared == 0;
    const bool done = (!replays || fill_window()) && furnish() && (plan.shrink != 2 || call_off()) &&
                      (plan.shrink != 3 || freeze()) && shrink() && grow() && (!replays || judge_window());
    site_.count("shrink drills", done ? 1 : 0);
    errands_->stop();
  }

  std::string defect_of_call(const Tap::Request& call, const SeenPass&, const kube::Json&) override {
    if (late_deletion_.empty() && errands_ && call.target.starts_with("/channel/delete?topic=heirloom"))
      late_deletion_ = call.target;
    return {};
  }

 private:
  static constexpr std::int64_t kStepNs = 600 * kSecond;   // longer than any delay of a message and its bootstrap window
  static constexpr std::int64_t kDeferringPublishes = 24;  // of which one in eight is deferred
  static constexpr std::int64_t kWindowMessages = 3;

  bool holds(bool condition, std::string_view otherwise) {
    if (!condition) site_.fail(fmt::format("shrink drill of {}: {}", last_, otherwise));
    return condition;
  }
  bool await(const std::function<bool()>& condition, std::string_view otherwise) {
    return holds(site_.world().run_until(condition, kStepNs), otherwise) && !site_.failed();
  }
  bool drains() { return site_.broker(last_) != nullptr && site_.broker(last_)->draining(); }
  void ask_for_fewer() { site_.patch(fmt::format(R"({{"minBrokers":1,"maxBrokers":{}}})", brokers_ - 1)); }

  HttpReply ask(const std::string& pod, const char* method, const std::string& target, const std::string& body = {}) {
    HttpReply answer;
    errands_->add({pod, method, target, [&answer](const HttpReply& reply) { answer = reply; }, body});
    await([this] { return errands_->idle(); }, fmt::format("JX1: {} does not answer {}", pod, target));
    errands_->abandon();
    return answer;
  }

  // The drill's Topic as the registry of `pod` has it, if it has its Channel; null otherwise.
  kube::Json listed_by(const std::string& pod) {
    boost::system::error_code none;
    const kube::Json registry = boost::json::parse(ask(pod, "GET", "/v1/registry").body, none);
    for (const kube::Json& topic : kube::list_at(registry, {"topics"}))
      if (kube::text_at(topic, {"name"}) == "heirloom" && !kube::list_at(topic, {"channels"}).empty()) return topic;
    return nullptr;
  }

  bool furnish() {
    const auto done = [this](const char* target) { return holds(ask(last_, "POST", target).status == 200, target); };
    return done("/v1/topics/policy?topic=heirloom&create=true&delivery_mode=TTL_DISCARD&message_ttl_seconds=9") &&
           done("/channel/create?topic=heirloom&channel=c") && done("/topic/pause?topic=heirloom");
  }

  // The declared Channel is back first after the scale-up, so the other one returns as a later Channel.
  bool fill_window() {
    // The first declared Topic restarts the Brokers, and nobody is there to approve a canary.
    site_.patch(R"({"topics":[{"name":"audit","keepFinishedSeconds":86400,"channels":[{"name":"declared"}]}],)"
                R"("rollout":{"requireCanaryApproval":false}})");
    const auto applied = [this] { return serves() && has_condition(*site_.queue(), "TopicsApplied"); };
    if (!holds(site_.wait(applied, kStepNs), "JX1: spec.topics is not applied")) return false;
    const auto done = [this](const char* target, const char* body = "") {
      return holds(ask(last_, "POST", target, body).status == 200, target);
    };
    return done("/topic/create?topic=audit") && done("/channel/create?topic=audit&channel=other") &&
           done("/mpub?topic=audit", "a\nb\nc") && done("/channel/empty?topic=audit&channel=declared") &&
           done("/channel/empty?topic=audit&channel=other");
  }

  bool judge_window() {
    if (!holds(told_of_rewinds_, "JH5: the status does not say that rewinds will miss its replay window")) return false;
    boost::system::error_code none;
    for (const std::string channel : {"declared", "other"}) {
      const std::string names = "?topic=audit&channel=" + channel;
      ask(last_, "POST", "/channel/create" + names);
      const std::string preview = ask(last_, "POST", "/v1/channels/rewind" + names + "&since_ms=0&dry_run=true").body;
      const kube::Json rewound = boost::json::parse(preview, none);
      if (!holds(kube::number_at(rewound, {"messages"}) == kWindowMessages, "JH5: the replay window is gone: " + preview) ||
          !holds(kube::number_at(rewound, {"finished"}) == kWindowMessages, "JH5: Channel " + channel + " repeats: " + preview))
        return false;
    }
    return true;
  }

  bool publish(std::int64_t publishes) {
    const std::uint64_t before = site_.ledger().acknowledged_by(last_);
    const std::string ip(kube::text_at(*site_.k8s().find("Pod", last_), {"status", "podIP"}));
    const Actor<Producer> producer =
        traffic_.add_producer({.host = ip, .topics = {traffic_.topics()[0]}, .defer_ms = publishes > 1 ? 20'000 : 0});
    producer->burst(publishes);
    const bool answered = await([&] { return producer.get().idle(); }, "JX1: a publish gets no answer");
    producer->disconnect();  // or the Broker's removal would end its connection
    return answered && holds(site_.ledger().acknowledged_by(last_) > before, "JX1: it takes no message");
  }

  bool refuses_late_deletion() {
    ask(last_, "POST", "/channel/create?topic=heirloom&channel=c");
    return holds(ask(last_, "POST", late_deletion_).status == 409, "JH4: it accepts the late " + late_deletion_);
  }

  bool call_off() {
    ask_for_fewer();
    if (!await([this] { return !late_deletion_.empty() || site_.replicas() < brokers_; }, "JH1: the hand-over does not begin"))
      return false;
    site_.patch(as_before_);
    if (!await([this] { return serves(); }, "JH3: it does not return to service") || !publish(1) || !refuses_late_deletion())
      return false;
    site_.wait([this] { return site_.ledger().stranded(last_).empty(); }, kStepNs);
    if (const std::string left = site_.ledger().stranded(last_); !holds(left.empty(), "JH3: " + left)) return false;
    ask_for_fewer();
    return await([this] { return drains(); }, "JH1: it is not drained") && refuses_late_deletion();
  }

  // A rollout begins with the highest ordinal, which has deferred messages. The change is taken back before any Pod has it.
  bool freeze() {
    if (!publish(kDeferringPublishes)) return false;
    const std::int64_t topics = kube::number_at(*site_.queue(), {"spec", "maxTopics"}).value();
    site_.patch(fmt::format(R"({{"maxTopics":{},"rollout":{{"paused":false}}}})", topics + 1));
    if (!await([this] { return drains(); }, "JX1: the rollout does not begin")) return false;
    site_.patch(fmt::format(R"({{"maxTopics":{}}})", topics));
    return true;
  }

  bool shrink() {
    ask_for_fewer();
    const auto is_gone = [this] {
      const Object queue = site_.queue();
      told_of_rewinds_ |=
          kube::text_at(*queue, {"status", "currentOperation", "message"}).find("rewinds will miss") != std::string::npos;
      return site_.k8s().find("Pod", last_) == nullptr && site_.replicas() < brokers_;
    };
    if (!await(is_gone, "JH1: it stays")) return false;
    bool inherited = false;
    for (const std::string& pod : site_.broker_pods()) {
      const kube::Json topic = listed_by(pod);
      inherited |= kube::number_at(topic, {"message_ttl_seconds"}) == 9 && kube::flag_at(topic, {"paused"});
      ask(pod, "POST", "/channel/delete?topic=heirloom&channel=c");
    }
    return holds(inherited, "JH1: no Broker has its Topic with the TTL, the pause and the Channel");
  }

  bool serves() {
    const Object queue = site_.queue();
    return has_condition(*queue, "Ready") && site_.replicas() == brokers_ && site_.k8s().ready(last_) && !drains() &&
           kube::number_at(*queue, {"status", "observedGeneration"}) == kube::number_at(*queue, {"metadata", "generation"});
  }

  bool grow() {
    site_.patch(as_before_);
    return holds(site_.wait([this] { return serves(); }, kStepNs), "JX1: it does not come back") &&
           holds(listed_by(last_).is_null(), "JH2: it brings back a Channel that was deleted on every Broker");
  }

  std::optional<Errands> errands_;
  std::int64_t brokers_ = 0;
  std::string last_, as_before_;
  std::string late_deletion_;  // the first one that the operator sent in the drill
  bool told_of_rewinds_ = false;
};

}  // namespace

std::unique_ptr<Part> shrink_drill(Site& site, Traffic& traffic) { return std::make_unique<ShrinkDrill>(site, traffic); }

}  // namespace rq::sim::ops
