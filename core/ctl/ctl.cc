#include "core/ctl/ctl.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/api/names.h"
#include "core/base/base64.h"
#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/ctl/answers.h"
#include "core/ctl/change.h"
#include "core/ctl/json_text.h"
#include "core/ctl/progress.h"
#include "core/ctl/summary.h"
#include "core/ctl/table.h"

namespace rq::ctl {

using kube::Json;
using kube::Verb;

Ctl::Ctl(io::Host& host, kube::Config config, Command command)
    : command_(std::move(command)),
      api_(host, std::move(config), {.object_bytes_max = 256 << 20}),
      calls_(host, api_, command_.name_space, command_.route) {}

void Ctl::start(Now now) {
  begun_ = now.mono;
  get_queue(Step::queue, now);
}

// ---- the turn

void Ctl::expire(Now now) {
  api_.expire(now);
  calls_.expire(now);
}

void Ctl::settle(Now now) {
  while (!ended_) {
    auto event = api_.next();
    if (!event) break;
    if (event->id == request_) {
      request_ = kube::RequestId::none;
      take(std::move(*event), now);
    } else {
      calls_.take(*event);
    }
  }
  if (!ended_ && now.mono >= again_at_) {
    again_at_ = Instant::never();
    if (step_ == Step::brokers) {
      complain(fmt::format("after {}, still waiting for {}", duration_text((now.mono - begun_) / kSecond * kSecond),
                           fmt::join(calls_.asked(), ", ")));
      again_at_ = now.mono + kReportNs;
    } else if (command_.action == Action::topics) {
      get_pods(now);
    } else {
      get_queue(Step::status, now);
    }
  }
  calls_.settle(now);
  if (!ended_ && step_ == Step::brokers) {
    while (auto answer = calls_.next()) on_answer(std::move(*answer));
    if (calls_.open() == 0) tell_answers(now);
  }
  api_.settle(now);
}

Instant Ctl::next_deadline() const { return std::min({api_.next_deadline(), calls_.next_deadline(), again_at_}); }

// ---- the API server

void Ctl::ask(Step step, kube::Request request, Now now) {
  step_ = step;
  if (request.resource != api::kRustQueues || request.verb != Verb::list) request.name_space = command_.name_space;
  request_ = api_.start(std::move(request), now);
}

void Ctl::get_queue(Step step, Now now) {
  ask(step, {.verb = Verb::get, .resource = api::kRustQueues, .name = command_.name}, now);
}

void Ctl::get_pods(Now now) {
  ask(Step::pods, {.verb = Verb::list, .resource = kPods, .labels = labels_of_brokers(command_.name)}, now);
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
    case Step::patch:
      queue_ = std::move(event.object);
      return on_patched(now);
    case Step::status:
      queue_ = std::move(event.object);
      return on_status(now);
    case Step::brokers:
    case Step::pause:
      break;
  }
}

void Ctl::take_failure(const kube::Failure& failure, Now now) {
  using Kind = kube::Failure::Kind;
  const bool missing = failure.kind == Kind::not_found;
  // A server that is new every now and then does not end what is waited for.
  const bool passing = failure.kind == Kind::unreachable || failure.kind == Kind::unavailable || failure.kind == Kind::throttled;
  std::string why = fmt::format("the API server {}: {}", api_.config().server.text(), failure.text());
  if (passing && (step_ == Step::status || command_.every_ns > 0) && now.mono < wait_until_) {
    if (why != std::exchange(told_, why)) complain(why);
    return pause(kLookNs, now);
  }
  if (step_ == Step::others) return on_others({});
  // Where else there is one is worth a look.
  if (step_ == Step::queue && missing) return ask(Step::others, {.verb = Verb::list, .resource = api::kRustQueues}, now);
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
  switch (command_.action) {
    case Action::status:
      output_ = for_people() ? summary_of(queue_) : queue_text();
      return end(0);
    case Action::brokers:
    case Action::topics:
      return get_pods(now);
    case Action::stats:
    case Action::scrub:
      return ask(Step::secret, {.verb = Verb::get, .resource = api::kSecrets, .name = api::secret_name(queue_)}, now);
    default:
      break;
  }
  generation_ = kube::number_at(queue_, {"metadata", "generation"}).value_or(0);
  if (command_.wait_ns) wait_until_ = now.mono + *command_.wait_ns;
  if (command_.action == Action::rollout_status) return on_status(now);
  auto change = change_of(command_, queue_, now.wall);
  if (!change) return end(1, change.error());
  told_ = std::move(change->done);
  for (const std::string& note : change->notes) complain(note);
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

void Ctl::on_secret(const Json& secret, Now now) {
  const std::string_view key = command_.action == Action::scrub ? "admin-token" : "registry-token";
  const auto value = from_base64(kube::text_at(secret, {"data", key}));
  token_ = value ? trimmed(*value, " \t\r\n") : "";
  const bool sendable = std::ranges::all_of(token_, [](char c) { return static_cast<unsigned char>(c) >= ' ' && c != '\x7f'; });
  if (token_.empty() || !sendable) return end(1, fmt::format("Secret \"{}\" has no usable {}", kube::name_of(secret), key));
  get_pods(now);
}

void Ctl::on_pods(const std::vector<Json>& pods, Now now) {
  brokers_ = read_brokers(pods);
  if (command_.action != Action::brokers) return ask_brokers(now);
  output_ = brokers_text(brokers_, command_.format);
  end(0);
}

// ---- a change, and what becomes of it

void Ctl::on_patched(Now now) {
  generation_ = kube::number_at(queue_, {"metadata", "generation"}).value_or(0);
  if (command_.format != Format::json) say(told_);
  if (command_.wait_ns) return on_status(now);
  if (command_.format == Format::json) output_ += queue_text();
  end(0);
}

void Ctl::on_status(Now now) {
  using State = Progress::State;
  const Progress progress = progress_of(queue_, command_.action, command_.argument, generation_);
  if (progress.text != std::exchange(told_, progress.text))
    command_.format == Format::json ? complain(progress.text) : say(progress.text);
  if (progress.state != State::stuck) {
    stuck_since_.reset();
  } else if (!stuck_since_) {
    stuck_since_ = now.mono;
  }
  const bool once = !command_.wait_ns;
  const bool failed = progress.state == State::failed || (stuck_since_ && now.mono - *stuck_since_ >= kStuckNs);
  if (!once && progress.state != State::done && !failed && now.mono < wait_until_) return pause(kLookNs, now);
  if (command_.format == Format::json) output_ += queue_text();
  if (failed) return end(1, "manual action is needed: " + progress.text);
  if (!once && progress.state != State::done)
    return end(1, fmt::format("not done after {}; the operation continues, and `rollout status` shows its progress",
                              duration_text(*command_.wait_ns)));
  if (!once && command_.format != Format::json) say("done");
  end(0);
}

void Ctl::pause(std::int64_t ns, Now now) {
  step_ = Step::pause;
  again_at_ = std::min(now.mono + ns, std::max(wait_until_, now.mono));
}

// ---- the Brokers

void Ctl::ask_brokers(Now now) {
  step_ = Step::brokers;
  answers_.clear();
  Question question{.token = token_};
  if (command_.action == Action::scrub) {
    question.method = "POST";
    question.target = "/v1/storage/scrub";
    question.limit_ns = http::CallLimits::kNone;  // a large volume takes its time
    again_at_ = for_people() ? now.mono + kReportNs : Instant::never();
  } else if (!command_.argument.empty()) {
    question.target += "?topic=";
    for (const char c : command_.argument) question.target += c == '#' ? std::string("%23") : std::string(1, c);
  }
  if (brokers_.empty()) complain(fmt::format("RustQueue \"{}\" has no Broker Pods", command_.name));
  calls_.start(std::move(question), brokers_);
}

void Ctl::on_answer(Answer answer) {
  if (!answer.failure.empty()) complain(fmt::format("{}: {}", answer.broker, answer.failure));
  answers_.push_back(std::move(answer));
  if (command_.action == Action::scrub && for_people())
    complain(fmt::format("{} of {} done: {}", answers_.size(), brokers_.size(), answers_.back().broker));
}

void Ctl::tell_answers(Now now) {
  again_at_ = Instant::never();
  std::ranges::sort(answers_, {}, [](const Answer& answer) { return std::pair(answer.broker.size(), answer.broker); });
  if (command_.action == Action::topics) return tell_topics(now);
  if (!brokers_.empty() || command_.format == Format::json) output_ += answers_text(answers_, command_);
  end(std::ranges::all_of(answers_, &std::string::empty, &Answer::failure) ? 0 : 1);
}

void Ctl::tell_topics(Now now) {
  Backlog backlog;
  bool whole = true;
  for (const Answer& answer : answers_) {
    if (answer.failure.empty() && backlog.add(answer.broker, answer.document)) continue;
    backlog.add_missing(answer.broker);
    whole = false;
  }
  const bool unknown = !command_.argument.empty() && !backlog.has(command_.argument);
  if (unknown && command_.every_ns == 0)
    return end(1, fmt::format("no Broker{} has a Topic \"{}\"", whole ? "" : " that answered", command_.argument));
  if (command_.screen) output_ += "\x1b[H\x1b[2J";
  output_ += backlog.text(command_, now.wall.ms(), {told_at_ ? &backlog_ : nullptr, told_at_ ? now.mono - *told_at_ : 0});
  if (command_.every_ns == 0) return end(whole ? 0 : 1);
  backlog_ = std::move(backlog);
  told_at_ = now.mono;
  pause(command_.every_ns, now);
}

}  // namespace rq::ctl
