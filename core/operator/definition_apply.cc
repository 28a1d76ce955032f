#include "core/operator/definition_apply.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/operator/definitions.h"
#include "core/operator/objects/names.h"

namespace rq::op {

using kube::Json;

void DefinitionApply::start(Now now) {
  until_ = now.mono + kAllNs;
  next_at_ = now.mono;
}

void DefinitionApply::settle(Now now) {
  while (const auto event = client_.next())
    if (event->id == request_) {
      request_ = kube::RequestId::none;
      take(*event, now);
    }
  if (!ended_ && request_ == kube::RequestId::none && now.mono >= next_at_) ask(now);
  client_.settle(now);
}

Instant DefinitionApply::next_deadline() const {
  return request_ == kube::RequestId::none ? std::min(next_at_, client_.next_deadline()) : client_.next_deadline();
}

void DefinitionApply::ask(Now now) {
  const CustomKind& kind = *kCustomKinds[kind_];
  kube::Request request{.verb = kube::Verb::get, .resource = kDefinitions, .name = definition_name(kind)};
  if (step_ == Step::apply) {
    request.verb = kube::Verb::apply;
    request.body = definition_of(kind);
    request.manager = kManager;
  }
  request_ = client_.start(std::move(request), now);
}

void DefinitionApply::go_on(Step step, Now now, std::int64_t pause_ns) {
  step_ = step;
  next_at_ = now.mono + pause_ns;
}

void DefinitionApply::take(const kube::Event& event, Now now) {
  if (event.what != kube::Event::What::done) return take_failure(event.failure, now);
  if (step_ == Step::look) {
    version_ = kube::version_of(event.object);
    return go_on(Step::apply, now);
  }
  if (step_ == Step::apply) done_ = !version_ ? "created" : *version_ == kube::version_of(event.object) ? "unchanged" : "updated";
  on_definition(event.object, now);
}

void DefinitionApply::take_failure(const kube::Failure& failure, Now now) {
  using Kind = kube::Failure::Kind;
  if (step_ == Step::look && failure.kind == Kind::not_found) {
    version_.reset();
    return go_on(Step::apply, now);
  }
  const bool passes = failure.kind == Kind::unreachable || failure.kind == Kind::unavailable || failure.kind == Kind::throttled ||
                      failure.kind == Kind::conflict;
  std::string why = fmt::format("{}: {}", definition_name(*kCustomKinds[kind_]), failure.text());
  if (!passes || now.mono >= until_) {
    ended_ = io::End{1, std::move(why)};
    return;
  }
  if (why != waits_for_) output_ += fmt::format("{}; trying again\n", why);
  waits_for_ = std::move(why);
  go_on(step_, now, kPauseNs);
}

// Only what is established is served.
void DefinitionApply::on_definition(const Json& definition, Now now) {
  const std::string name = definition_name(*kCustomKinds[kind_]);
  std::string why;
  bool established = false;
  for (const Json& condition : kube::list_at(definition, {"status", "conditions"})) {
    const bool holds = kube::text_at(condition, {"status"}) == "True";
    if (kube::text_at(condition, {"type"}) == "Established") established = holds;
    if (!holds && kube::text_at(condition, {"type"}) == "NamesAccepted") why = kube::text_at(condition, {"message"});
  }
  if (established) {
    output_ += fmt::format("{} {}\n", name, done_);
    version_.reset();
    if (++kind_ == kCustomKinds.size()) {
      ended_ = io::End{};
      return;
    }
    return go_on(Step::look, now);
  }
  if (now.mono >= until_) {
    ended_ =
        io::End{1, fmt::format("{} was {}, and the API server does not serve it{}{}", name, done_, why.empty() ? "" : ": ", why)};
    return;
  }
  go_on(Step::wait, now, kPauseNs);
}

}  // namespace rq::op
