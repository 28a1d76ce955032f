#include "sim/bystanders/on_call.h"

#include <boost/json/parse.hpp>
#include <memory>
#include <utility>

#include "core/ctl/ctl.h"

namespace rq::sim::bystanders {

OnCall::OnCall(drills::BrokerScene& scene, const Plan& plan, Traffic& traffic, Record& record)
    : scene_(scene),
      plan_(plan),
      traffic_(traffic),
      record_(record),
      shell_(scene.world, "shell", scene.spare_disk,
             [this](io::Host& host, io::Turn&) { return std::make_unique<ctl::Ctl>(host, kube::Config{}, command_); }) {
  shell_.after_turn = [this](Now) { output_ += static_cast<ctl::Ctl&>(shell_.program()).terminal().take_output(); };
}

void OnCall::run(ctl::Command command) {
  command_ = std::move(command);
  command_.brokers = {"broker:4151"};
  command_.format = ctl::Format::json;
  command_.yes = true;
  RQ_CHECK(ctl::check(command_).empty());
  output_.clear();
  shell_.boot();
  traffic_.run_until(scene_.now() + 600'000, [this] { return shell_.ended.has_value(); });
  scene_.expect(shell_.ended.has_value(), "rustqueuectl ends");
  scene_.world.note("rustqueuectl: " + output_);
}

std::vector<Finding> OnCall::doctor() {
  run({.action = ctl::Action::doctor});
  scene_.has(output_, "\"findings\"", "a diagnosis");
  const kube::Json document = boost::json::parse(output_);
  std::vector<Finding> out;
  for (const kube::Json& row : kube::list_at(document, {"findings"})) {
    const auto text = [&](const char* key) { return std::string(kube::text_at(row, {key})); };
    out.push_back({text("code"), text("subject"), text("topic"), text("channel"), text("detail"), text("last_resort")});
  }
  return out;
}

void OnCall::follow(const Finding& finding) {
  const bool discards = plan_.discards > 0;
  if (finding.code == "dead_letters_refused" && plan_.discards == 1) {
    discard(ctl::Action::empty, finding);
  } else if (finding.code == "dead_letters" || finding.code == "dead_letters_refused") {
    discards ? discard(ctl::Action::letters_purge, finding) : change(ctl::Action::letters_redrive, finding);
  } else if (discards && finding.last_resort == "rustqueuectl channel delete " + finding.topic + " " + finding.channel) {
    change(ctl::Action::remove, finding);
    record_.readers.at(finding.subject).discarded_until = kNever;
  }
}

void OnCall::change(ctl::Action action, const Finding& finding) {
  run({.action = action, .argument = finding.topic, .channel = finding.channel, .with_refused = plan_.discards > 1});
  if (shell_.ended->status != 0) last_error_ = shell_.ended->reason;
}

void OnCall::discard(ctl::Action action, const Finding& finding) {
  Reader& reader = record_.readers.at(finding.subject);
  reader.discarded_until = kNever;
  change(action, finding);
  reader.discarded_until = scene_.now();
}

}  // namespace rq::sim::bystanders
