// What a Controller does when it knows enough: the steps of a plan, then the status and Events.
#include <fmt/format.h>

#include <algorithm>

#include "core/api/phase.h"
#include "core/api/scale_down.h"
#include "core/base/check.h"
#include "core/base/json_writer.h"
#include "core/kube/object_event.h"
#include "core/operator/controller.h"
#include "core/operator/objects/live.h"

namespace rq::op {
namespace {

// "apply statefulsets/q"
std::string text_of_step(const Step& step) {
  if (!step.command.target.empty()) return fmt::format("POST {} on {}", step.command.target, step.command.pod);
  if (step.what == Step::What::command)
    return fmt::format("{} {}", step.command.drain ? "taking out of service" : "putting back into service", step.command.pod);
  const kube::Request& request = step.request;
  const std::string_view name = request.name.empty() ? kube::name_of(request.body) : request.name;
  const std::string_view verb = request.verb == kube::Verb::create   ? "creating"
                                : request.verb == kube::Verb::remove ? "deleting"
                                                                     : "writing";
  return fmt::format("{} {}/{}", verb, request.resource.plural, name);
}

}  // namespace

void Controller::plan(Now now) {
  const Observation seen = look(now);
  if (fresh_ && seen.sourced != nullptr && !sources_) {  // The first source has appeared during this pass.
    object_ = nullptr;
    return begin(now);
  }
  Plan plan = reconcile(seen);
  if (plan.look_first) {
    RQ_CHECK(!fresh_);
    fresh_ = true;
    object_ = nullptr;
    return begin(now);
  }
  adopt(std::move(plan));
  if (!plan_.unseen.empty()) return look_up_unseen(now);
  for (Event& event : topic_sources_.take_events(seen, now.mono)) plan_.events.push_back(std::move(event));
  ++passes_;
  step(now);
}

void Controller::look_up_unseen(Now now) {
  if (plan_.unseen.empty()) return plan(now);
  stage_ = Stage::reading;
  start(Asked::unseen, {.verb = kube::Verb::get, .resource = plan_.unseen.back().first, .name = plan_.unseen.back().second}, now);
}

void Controller::on_unseen(kube::Event& event, Now now) {
  const bool done = event.what == kube::Event::What::done;
  const auto [resource, name] = plan_.unseen.back();
  if (!done && event.failure.kind != kube::Failure::Kind::not_found)
    return fail(fmt::format("reading {}/{}: {}", resource.plural, name, event.failure.text()), now);
  looked_up_[{resource.plural, name}] = done ? std::move(event.object) : Json();
  plan_.unseen.pop_back();
  look_up_unseen(now);
}

void Controller::adopt(Plan plan) {
  plan_ = std::move(plan);
  next_step_ = next_event_ = 0;
  told_ = false;
  stage_ = Stage::stepping;
}

void Controller::step(Now now) {
  if (next_step_ == plan_.steps.size()) {
    stage_ = Stage::telling;
    return tell(now);
  }
  const Step& step = plan_.steps[next_step_];
  if (step.what == Step::What::write) {
    host_.log.log(io::Level::info, "changing", fmt::format("queue={} what=\"{}\"", queue_, text_of_step(step)));
    return start(Asked::step, step.request, now);
  }
  if (!interview_.commanded()) {
    host_.log.log(io::Level::info, "changing", fmt::format("queue={} what=\"{}\"", queue_, text_of_step(step)));
    const Observation seen = look(now);
    const auto pod = std::ranges::find(seen.brokers, step.command.pod, &Pod::name);
    if (pod != seen.brokers.end() && !pod->ip.empty()) return interview_.tell(step.command, pod->ip, tokens_[pod->name]);
    return step_ended("the Pod has no address", now);
  }
  const std::string refusal = interview_.take_refusal();
  const auto pod = std::ranges::find(asked_pods_, step.command.pod, &Pod::name);
  if (refusal.empty() && pod != asked_pods_.end()) history_.note(*pod, step.command, now.mono);
  step_ended(refusal, now);
}

// An API server that lacks the field responds with 500, and one that lacks the value with 422. Both name the field, and the
// 500 has no reason or cause that would tell it from any other fault.
// The Service keeps the signature of what was wanted, so no pass tries again until it changes or the operator restarts.
bool Controller::drop_refused_preference(const kube::Failure& failure) {
  Step& step = plan_.steps[next_step_];
  if (step.request.resource != kServices || step.request.verb != kube::Verb::apply) return false;
  if (failure.message.find(kTrafficDistribution) == std::string::npos) return false;
  if (step.request.body.at("spec").as_object().erase(to_json(kTrafficDistribution)) == 0) return false;
  const std::string why =
      fmt::format("spec.proxyPreferSameNode has no effect, because the API server refuses it: {}", failure.message);
  host_.log.log(io::Level::warn, "step_failed", fmt::format("queue={} reason={}", queue_, json_quoted(why)));
  plan_.events.push_back({"SameNodeNotSupported", why, true});
  return true;
}

void Controller::on_step(kube::Event& event, Now now) {
  const bool done = event.what == kube::Event::What::done;
  if (!done && drop_refused_preference(event.failure)) return step(now);
  const kube::Request& request = plan_.steps[next_step_].request;
  if (request.resource == kSecrets) new_tokens_.clear();  // The API server may have stored them, so they are not new any more.
  const bool going = done && kube::find(event.object, {"metadata", "deletionTimestamp"}) != nullptr;
  const bool absent = !done && event.failure.kind == kube::Failure::Kind::not_found;
  if (request.verb == kube::Verb::remove && !going && (done || absent)) {
    cache_.forget(request.resource, request.name, kube::text_at(request.body, {"preconditions", "uid"}));
  } else if (done) {
    if (request.verb == kube::Verb::apply) admitted_[{request.resource.plural, request.name}] = content_of(event.object);
    cache_.learn(request.resource, std::move(event.object));
  }
  step_ended(done || (absent && request.verb == kube::Verb::remove) ? std::string() : event.failure.text(), now);
}

void Controller::step_ended(const std::string& trouble, Now now) {
  const Step& step = plan_.steps[next_step_];
  if (!trouble.empty()) {
    const std::string why = fmt::format("{}: {}", text_of_step(step), trouble);
    if (!step.best_effort) return fail(why, now);
    host_.log.log(io::Level::warn, "step_failed", fmt::format("queue={} reason={}", queue_, json_quoted(why)));
  }
  ++next_step_;
  this->step(now);
}

void Controller::fail(const std::string& why, Now now) {
  ++failures_;
  host_.log.log(io::Level::warn, "pass_failed", fmt::format("queue={} reason={}", queue_, json_quoted(why)));
  const bool again = std::exchange(failing_, true);
  adopt(after_failure(look(now), why));
  if (again) plan_.steps.clear();  // only the status is left to try
  step(now);
}

// ---- telling

void Controller::tell(Now now) {
  if (!told_) {
    if (!plan_.status.empty())
      return start(Asked::status,
                   {.verb = kube::Verb::merge,
                    .resource = kRustQueues,
                    .name = queue_,
                    .subresource = "status",
                    .body = plan_.status,
                    .manager = std::string(kManager)},
                   now);
    told_ = true;
  }
  if (next_event_ < plan_.events.size()) return start(Asked::event, event_of(plan_.events[next_event_++], now), now);
  end(now);
}

void Controller::on_told(kube::Event& event, Now now) {
  if (event.what != kube::Event::What::done) {
    host_.log.log(io::Level::warn, "status_not_written",
                  fmt::format("queue={} reason={}", queue_, json_quoted(event.failure.text())));
  } else if (asked_ == Asked::status) {
    cache_.learn(kRustQueues, std::move(event.object));
  }
  told_ = true;
  tell(now);
}

kube::Request Controller::event_of(const Event& event, Now now) {
  const bool about_queue = event.config_map.empty();
  return kube::event_request({.api_version = about_queue ? api::kApiVersion : "v1",
                              .kind = about_queue ? "RustQueue" : "ConfigMap",
                              .name = about_queue ? queue_ : event.config_map,
                              .uid = about_queue ? kube::uid_of(object_) : event.config_map_uid,
                              .name_space = client_.config().name_space,
                              .component = kManager,
                              .reason = event.reason,
                              .message = event.message,
                              .warning = event.warning},
                             now.wall, ++events_);
}

void Controller::end(Now now) {
  const Json written(plan_.status);
  const Json* status = kube::find(plan_.status.empty() ? object_ : written, {"status"});
  if (status != nullptr) {
    phase_ = kube::text_at(*status, {"phase"});
    stall_.clear();
    doubts_volumes_ = false;
    external_ready_.reset();
    for (const Json& condition : kube::list_at(*status, {"conditions"})) {
      const std::string_view type = kube::text_at(condition, {"type"}), reason = kube::text_at(condition, {"reason"});
      const bool holds = kube::text_at(condition, {"status"}) == "True";
      if (type == "Stalled" && holds) stall_ = reason;
      if (type == api::kOrphans) doubts_volumes_ = reason == api::kMayHoldMessages;
      if (type == "ExternalAccessReady" && reason != "Disabled") external_ready_ = holds;
    }
    ready_ = api::parse_phase(phase_) == api::Phase::ready &&
             kube::number_at(*status, {"readyBrokers"}) == kube::number_at(*status, {"desiredBrokers"});
  }
  if (plan_.down) down_ = *plan_.down;
  stage_ = Stage::resting;
  fresh_ = false;
  object_ = nullptr;
  ended_at_ = now.mono;
  next_at_ = now.mono + plan_.again_ns;
  // Who failed is not hurried.
  if (failing_) woken_ = false;
}

}  // namespace rq::op
