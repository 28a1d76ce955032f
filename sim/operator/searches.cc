// A developer looks for recent messages of the regular traffic with `rustqueuectl find`, by id or by content, and the ledger of
// the message's Broker judges each answer (L17).
#include <algorithm>
#include <optional>

#include "sim/operator/ctl_shell.h"
#include "sim/operator/part.h"

namespace rq::sim::ops {
namespace {

class Searches final : public Part {
 public:
  Searches(Site& site, Traffic& traffic) : Part(site, traffic), draws_(site.world().random("searches")) {}

  void begin() override {
    if (site_.plan().ctl != 2) return;
    shell_.emplace(site_, "developer");
    rest();
  }

 private:
  using Sought = ledger::Ledger::Sought;

  void rest() {
    if (!site_.calm) site_.world().at(static_cast<std::int64_t>(draws_.between(1, 2'000)) * kMillisecond, [this] { search(); });
  }

  void search() {
    const std::vector<std::string> pods = site_.broker_pods();
    if (pods.empty()) return rest();
    const std::string pod = pods[draws_.below(pods.size())];
    const std::uint64_t reach = draws_.chance(768) ? 4 : 200;
    const std::optional<Sought> sought = site_.ledger().of(pod).recent_message(draws_.below(reach));
    if (!sought) return rest();
    ctl::Command command{.action = ctl::Action::find, .argument = sought->topic, .in_pod = draws_.chance(512), .id = sought->id};
    if (sought->id.empty()) command.contains = sought->label;
    shell_->run(std::move(command), [=, this, asked = site_.world().now()](const CtlShell::Result& result) {
      judge(pod, *sought, asked, result.output);
      rest();
    });
  }

  void judge(const std::string& pod, const Sought& sought, Instant asked, const kube::Json& output) {
    const auto is_its = [&](const kube::Json& row) { return kube::text_at(row, {"broker"}) == pod; };
    const auto covers = [&](const kube::Json& row) { return is_its(row) && kube::flag_at(row, {"complete"}); };
    const std::string verdict(kube::text_at(output, {"result"}));
    site_.count("find: " + (verdict.empty() ? "no output" : verdict));
    if (!site_.lost_broker.empty()) return;
    if (std::ranges::none_of(kube::list_at(output, {"covered"}), covers)) {
      if (verdict == "no_longer_stored")
        site_.fail("L17: find calls " + sought.id + " no longer stored without an answer of " + pod);
      return;
    }
    std::map<std::string, std::string> states;
    for (const kube::Json& message : kube::list_at(output, {"messages"}))
      for (const kube::Json& fate : kube::list_at(message, {"channels"}))
        if (is_its(message)) states.emplace(kube::text_at(fate, {"channel"}), kube::text_at(fate, {"state"}));
    for (const auto& [channel, state] : states) site_.count("find: " + state);
    site_.count("L17 checks",
                static_cast<std::int64_t>(site_.ledger().of(pod).searched(sought.ref, states, asked, site_.k8s().now())));
  }

  Random draws_;
  std::optional<CtlShell> shell_;
};

}  // namespace

std::unique_ptr<Part> searches(Site& site, Traffic& traffic) { return std::make_unique<Searches>(site, traffic); }

}  // namespace rq::sim::ops
