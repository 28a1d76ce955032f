// What a drain promises, checked after every turn of every Broker:
//
//  JD1 A draining Broker takes no message, over NSQ or HTTP. It only completes the publishes that it had admitted before.
//  JD2 A frozen Broker delivers nothing.
#include <fmt/format.h>

#include <optional>

#include "sim/operator/part.h"
#include "sim/operator/pod_facts.h"

namespace rq::sim::ops {
namespace {

class DrainRules final : public Part {
 public:
  using Part::Part;

  void begin() override {
    site_.on_start.emplace_back([this](const std::string& pod, ProgramProcess& process) {
      if (!is_broker(pod)) return;
      process.after_turn = [this, pod, &process, before = Standstill{}](Now) mutable {
        // The Pod runs no Broker if its image is broken or its configuration is refused.
        if (const auto* broker = dynamic_cast<broker::Broker*>(&process.program())) before = judge(pod, *broker, before);
      };
    });
  }

 private:
  // The counters that must not move in the next turn, unless that turn opens their gate.
  struct Standstill {
    std::optional<std::uint64_t> published, delivered;
  };

  bool is_broker(const std::string& pod) {
    return label_of(*site_.k8s().find("Pod", pod), "app.kubernetes.io/component") == "broker";
  }

  Standstill judge(const std::string& pod, const broker::Broker& broker, const Standstill& before) {
    if (!broker.draining()) return {};
    const std::uint64_t published = broker.counters().publish_messages, delivered = broker.counters().delivered_messages;
    if (before.published.value_or(published) != published)
      site_.fail(fmt::format("JD1: {} takes a message while it drains", pod));
    if (broker.frozen() && before.delivered.value_or(delivered) != delivered)
      site_.fail(fmt::format("JD2: {} delivers while it is frozen", pod));
    Standstill next;
    if (before.published || broker.publish_bytes_in_flight() == 0) next.published = published;
    if (broker.frozen()) next.delivered = delivered;
    return next;
  }
};

}  // namespace

std::unique_ptr<Part> drain_rules(Site& site, Traffic& traffic) { return std::make_unique<DrainRules>(site, traffic); }

}  // namespace rq::sim::ops
