#include "core/ctl/ctl.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/api/names.h"
#include "core/base/utc.h"
#include "core/ctl/change/change.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/ctl/summary.h"

namespace rq::ctl {

using kube::Json;
using kube::Verb;

Ctl::Ctl(io::Host& host, kube::Config config, Command command)
    : command_(std::move(command)),
      api_(host, std::move(config), {}),
      lookup_(host, command_),
      calls_(host, api_.config(), command_),
      session_{
          .host = host, .command = command_, .terminal = terminal_, .calls = calls_, .queue = queue_, .tokens = command_.tokens} {
}

void Ctl::start(Now now) {
  if (command_.wait_ns) wait_until_ = now.mono + *command_.wait_ns;
  on_kubernetes(command_) ? get_queue(Step::queue, now) : find_brokers(now);
}

void Ctl::request_stop() {
  if (ended()) return;
  if (task_) task_->interrupt();
  if (!task_ || !task_->winds_down()) end(kInterrupted);
}

// ---- the turn

void Ctl::expire(Now now) {
  api_.expire(now);
  lookup_.expire(now);
  calls_.expire(now);
}

void Ctl::settle(Now now) {
  while (!ended()) {
    auto event = api_.next();
    if (!event) break;
    if (event->id != request_) continue;
    request_ = kube::RequestId::none;
    take(std::move(*event), now);
  }
  if (ended()) return;
  if (now.mono >= look_at_) {
    look_at_ = Instant::never();
    get_queue(Step::status, now);
  }
  if (now.mono >= session_.find_brokers_at) find_brokers(now);
  if (auto found = lookup_.settle(now)) on_lookup(std::move(*found), now);
  if (task_ && !ended()) drive_task(now);
  api_.settle(now);
}

Instant Ctl::next_deadline() const {
  return std::min({api_.next_deadline(), lookup_.next_deadline(), calls_.next_deadline(),
                   task_ ? task_->next_deadline() : Instant::never(), look_at_, session_.find_brokers_at, progress_at_});
}

void Ctl::complain_once(const std::string& line) {
  if (line == std::exchange(told_, line)) return;
  command_.action == Action::consume ? terminal_.log(io::Level::warn, "lookup_warning", line) : terminal_.complain(line);
}

// ---- the API server

void Ctl::ask(Step step, kube::Request request, Now now) {
  step_ = step;
  if (request.resource != api::kRustQueues || request.verb != Verb::list) request.name_space = command_.name_space;
  request_ = api_.start(std::move(request), now);
}

void Ctl::get_queue(Step step, Now now) {
  ask(step, {.verb = Verb::get, .resource = api::kRustQueues, .name = command_.name}, now);
}

void Ctl::take(kube::Event event, Now now) {
  if (event.what == kube::Event::What::failed) return take_failure(event.failure, now);
  switch (step_) {
    case Step::queue:
      queue_ = std::move(event.object);
      return on_queue(now);
    case Step::others:
      return on_others(event.items);
    case Step::secret:
      return on_secret(event.object, now);
    case Step::pods:
      return on_pods(event.items, now);
    case Step::proxies:
      return on_proxies(event.items, now);
    case Step::patch:
      queue_ = std::move(event.object);
      return on_patched(now);
    case Step::status:
      queue_ = std::move(event.object);
      return on_status(now);
    case Step::observed_secret:
      return on_observed_secret(kube::version_of(event.object), now);
    case Step::operators:
      return on_operators(event.items, now);
  }
}

void Ctl::take_failure(const kube::Failure& failure, Now now) {
  using Kind = kube::Failure::Kind;
  const bool missing = failure.kind == Kind::not_found;
  // A server that is new every now and then does not end what is waited for.
  const bool passing = failure.kind == Kind::unreachable || failure.kind == Kind::unavailable || failure.kind == Kind::throttled;
  std::string why = fmt::format("the API server {}: {}", api_.config().server.text(), failure.text());
  const bool waits = step_ == Step::status || step_ == Step::observed_secret || step_ == Step::operators;
  if (passing && waits && now.mono < wait_until_) {
    complain_once(why);
    return look_again(now);
  }
  if (step_ == Step::operators) return on_operators({}, now);
  if (step_ == Step::observed_secret && missing) return on_observed_secret({}, now);
  // Who may not read the Secrets has only the status to go by.
  if (step_ == Step::observed_secret && failure.kind == Kind::denied)
    return weigh_progress(progress_of(queue_, command_.action, command_.argument, generation_), now);
  // A Task that has begun goes on with the Brokers that it knows. Only `topics --watch` cannot.
  if (task_ && (passing || command_.action != Action::topics)) {
    session_.find_brokers_at = now.mono + kLookNs;
    return complain_once(why);
  }
  if (step_ == Step::others) return on_others({});
  // Where else there is one is worth a look.
  if (step_ == Step::queue && missing) return ask(Step::others, {.verb = Verb::list, .resource = api::kRustQueues}, now);
  // A user who has a token for publishing needs no access to the Secret.
  if (step_ == Step::secret && failure.kind == Kind::denied && command_.action == Action::publish &&
      !command_.tokens.admin.empty())
    return find_brokers(now);
  if (step_ == Step::secret && missing)
    return end(1, fmt::format("{}: the Secret with the Brokers' tokens is missing; the operator creates it", failure.message));
  if (failure.may_have_happened) why += "; the change may have been applied: check with `status -o json`";
  end(1, std::move(why));
}

// ---- what is there

// Without what only the API server reads: who wrote which field.
std::string Ctl::queue_text() const {
  Json out = queue_;
  Json* metadata = out.is_object() ? out.get_object().if_contains("metadata") : nullptr;
  if (metadata != nullptr && metadata->is_object()) metadata->get_object().erase("managedFields");
  return pretty(out);
}

void Ctl::on_queue(Now now) {
  if (asks_brokers(command_.action)) return find_token(now);
  if (command_.action == Action::status) {
    terminal_.print(command_.format == Format::table ? summary_of(queue_) : queue_text());
    return end(0);
  }
  generation_ = kube::number_at(queue_, {"metadata", "generation"}).value_or(0);
  if (command_.action == Action::rollout_status) return on_status(now);
  auto change = change_of(command_, queue_, now.wall);
  if (!change) return end(1, change.error());
  told_ = change->done;
  for (const std::string& note : change->notes) terminal_.complain(note);
  ask(Step::patch,
      {.verb = Verb::merge,
       .resource = api::kRustQueues,
       .name = command_.name,
       .body = std::move(change->patch),
       .manager = "rustqueuectl"},
      now);
}

void Ctl::on_others(const std::vector<Json>& queues) {
  std::string why = fmt::format("there is no RustQueue \"{}\" in namespace \"{}\"", command_.name, command_.name_space);
  constexpr std::size_t kShownMax = 5;
  for (std::size_t i = 0; i < std::min(queues.size(), kShownMax); ++i) {
    why += fmt::format("{}-n {} --name {}", i == 0 ? "; elsewhere: " : ", ", kube::text_at(queues[i], {"metadata", "namespace"}),
                       kube::name_of(queues[i]));
  }
  end(1, std::move(why));
}

// ---- a change, and what becomes of it

void Ctl::on_patched(Now now) {
  generation_ = kube::number_at(queue_, {"metadata", "generation"}).value_or(0);
  if (command_.format != Format::json) terminal_.say(told_);
  if (command_.wait_ns) return on_status(now);
  if (command_.format == Format::json) terminal_.print(queue_text());
  end(0);
}

// A changed Secret has no generation, so a verdict of `rollout status` counts only if the status is about the present Secrets.
void Ctl::on_status(Now now) {
  const Progress progress = progress_of(queue_, command_.action, command_.argument, generation_);
  const bool is_verdict = progress.state == Progress::State::done || progress.state == Progress::State::failed;
  uncompared_ = observed_secrets(queue_, generation_);
  if (command_.action != Action::rollout_status || !is_verdict || uncompared_.empty()) return weigh_progress(progress, now);
  compare_next_secret(now);
}

void Ctl::compare_next_secret(Now now) {
  ask(Step::observed_secret, {.verb = Verb::get, .resource = api::kSecrets, .name = uncompared_.begin()->first}, now);
}

void Ctl::on_observed_secret(std::string_view version, Now now) {
  const auto observed = uncompared_.extract(uncompared_.begin());
  if (observed.mapped() != version)
    return tell_progress({.text = "waiting for the operator to observe the change of Secret " + printable(observed.key())}, now);
  if (!uncompared_.empty()) return compare_next_secret(now);
  weigh_progress(awaiting_users(queue_, progress_of(queue_, command_.action, command_.argument, generation_)), now);
}

// One `helm upgrade` changes both the spec and the operator, and the old operator is the first to see the new spec.
void Ctl::weigh_progress(Progress progress, Now now) {
  const bool is_trouble = progress.state == Progress::State::stuck || progress.state == Progress::State::failed;
  if (command_.action != Action::rollout_status || !command_.wait_ns || !is_trouble) return tell_progress(progress, now);
  trouble_ = std::move(progress);
  ask(Step::operators, {.verb = Verb::list, .resource = api::kDeployments, .labels = operator_selector(queue_)}, now);
}

void Ctl::on_operators(const std::vector<Json>& deployments, Now now) {
  if (std::ranges::any_of(deployments, is_replacing_operator)) {
    saw_operator_change_ = true;
    return tell_progress({.text = "waiting for the new operator; the previous one reports " + trouble_.text}, now);
  }
  if (saw_operator_change_) {
    trouble_.state = Progress::State::stuck;
    trouble_.patience_ns = std::max(trouble_.patience_ns, kTakeOverNs);
  }
  tell_progress(trouble_, now);
}

void Ctl::tell_progress(const Progress& progress, Now now) {
  using State = Progress::State;
  if (progress.text != std::exchange(told_, progress.text))
    command_.format == Format::json ? terminal_.complain(progress.text) : terminal_.say(progress.text);
  if (progress.state != State::stuck) {
    stuck_since_.reset();
  } else if (!stuck_since_) {
    stuck_since_ = now.mono;
  }
  const bool once = !command_.wait_ns;
  const bool failed = progress.state == State::failed || (stuck_since_ && now.mono - *stuck_since_ >= progress.patience_ns);
  if (!once && progress.state != State::done && !failed && now.mono < wait_until_) return look_again(now);
  if (command_.format == Format::json) terminal_.print(queue_text());
  if (failed) return end(1, "manual action is needed: " + progress.text);
  if (!once && progress.state != State::done)
    return end(1, fmt::format("not done after {}; the operation continues, and `rollout status` shows its progress",
                              duration_text(*command_.wait_ns)));
  if (!once && command_.format != Format::json) terminal_.say("done");
  end(0);
}

void Ctl::look_again(Now now) { look_at_ = std::min(now.mono + kLookNs, std::max(wait_until_, now.mono)); }

}  // namespace rq::ctl
