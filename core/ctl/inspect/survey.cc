#include "core/ctl/inspect/survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/utc.h"
#include "core/ctl/inspect/answers.h"

namespace rq::ctl {
namespace {

bool has_http_clients(const kube::Json& stats) {
  for (const kube::Json& topic : kube::list_at(stats, {"topics"}))
    for (const kube::Json& channel : kube::list_at(topic, {"channels"}))
      if (kube::number_at(channel, {"http_clients"}) > 0) return true;
  return false;
}

}  // namespace

Question Survey::question() const {
  switch (command_.action) {
    case Action::scrub:  // a large volume takes its time
      return {
          .method = "POST", .target = "/v1/storage/scrub", .token = session_.tokens.admin, .limit_ns = http::CallLimits::kNone};
    case Action::letters_overview:
      return {.target = "/v1/stats"};
    default:
      return {.target = target_of("/v1/stats", {{"topic", command_.argument}}), .token = session_.tokens.registry};
  }
}

void Survey::start(Now now) {
  begun_ = now.mono;
  answers_.clear();
  for (const Broker& broker : session_.brokers) session_.calls.ask(broker.name, question(), now);
  if (!session_.brokers.empty()) return;
  session_.terminal.complain(no_brokers_text(command_));
  finish(now);
}

void Survey::on_answer(Answer answer, Now now) {
  if (workers_awaited_ > 0) {
    http_workers_.add(answer.broker, take_nsq_stats(answer));
    if (!answer.failure.empty()) session_.report(answer);
    if (--workers_awaited_ == 0) finish(now);
    return;
  }
  if (!answer.failure.empty()) session_.report(answer);
  answers_.push_back(std::move(answer));
  if (command_.action == Action::scrub && command_.format == Format::table)
    session_.terminal.complain(
        fmt::format("{} of {} done: {}", answers_.size(), session_.brokers.size(), answers_.back().broker));
  if (answers_.size() < session_.brokers.size()) return;
  if (command_.action == Action::topics && !command_.argument.empty()) ask_for_workers(now);
  if (workers_awaited_ == 0) finish(now);
}

// /v1/stats counts the receives of HTTP workers. Only /stats says who has sent them.
void Survey::ask_for_workers(Now now) {
  const std::string target = target_of("/stats", {{"format", "json"}, {"include_mem", "false"}, {"topic", command_.argument}});
  for (const Answer& answer : answers_) {
    if (!has_http_clients(answer.document)) continue;
    ++workers_awaited_;
    session_.calls.ask(answer.broker, {.target = target}, now);
  }
}

std::string Survey::progress(Now now) const {
  const std::int64_t elapsed_ns = (now.mono - begun_) / kScrubReportNs * kScrubReportNs;
  if (command_.action != Action::scrub || command_.format != Format::table || elapsed_ns == 0) return {};
  return fmt::format("after {}, still waiting for {}", duration_text(elapsed_ns), session_.calls.awaited());
}

void Survey::finish(Now now) {
  std::ranges::sort(answers_, {}, [](const Answer& answer) { return std::pair(answer.broker.size(), answer.broker); });
  if (command_.action == Action::topics || command_.action == Action::letters_overview) return print_topics(now);
  if (!answers_.empty() || command_.format == Format::json) session_.terminal.print(answers_text(answers_, command_));
  session_.end(std::ranges::all_of(answers_, &std::string::empty, &Answer::failure) ? 0 : 1);
}

void Survey::print_topics(Now now) {
  Backlog backlog;
  backlog.set_http_workers(std::exchange(http_workers_, {}));
  bool whole = true;
  for (const Answer& answer : answers_) {
    if (answer.failure.empty() && backlog.add(answer.broker, answer.document)) continue;
    backlog.add_missing(answer.broker);
    whole = false;
  }
  const bool unknown = !command_.argument.empty() && !backlog.has(command_.argument);
  if (unknown && command_.every_ns == 0)
    return session_.end(1, fmt::format("no Broker{} has a Topic \"{}\"", whole ? "" : " that answered", command_.argument));
  if (command_.screen) session_.terminal.print("\x1b[H\x1b[2J");
  session_.terminal.print(
      backlog.text(command_, now.wall.ms(), {printed_at_ ? &printed_ : nullptr, printed_at_ ? now.mono - *printed_at_ : 0}));
  if (command_.action == Action::letters_overview)
    for (const std::string& sentence : backlog.pending_letters(command_)) session_.terminal.complain(sentence);
  if (command_.every_ns == 0) return session_.end(whole ? 0 : 1);
  printed_ = std::move(backlog);
  printed_at_ = now.mono;
  session_.find_brokers_at = now.mono + command_.every_ns;
}

}  // namespace rq::ctl
