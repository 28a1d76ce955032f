#include "core/ctl/inspect/blocked_keys.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <functional>

#include "core/base/utf8.h"
#include "core/ctl/common/excerpt.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/message.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {

void BlockedKeys::start(Now now) {
  Question question{.token = session_.tokens.admin, .limit_ns = kReadNs, .retry_until = now.mono + kRetryNs};
  if (command_.action == Action::keys_retry) {
    question.method = "POST";
    question.target = admin::key_retry_target(command_.argument, command_.channel, command_.id);
  } else {
    const std::string limit = std::to_string(std::min(command_.limit, kRowsMax));
    question.target =
        target_of("/v1/blocked-keys", {{"topic", command_.argument}, {"channel", command_.channel}, {"limit", limit}});
  }
  busy_ = session_.brokers.size();
  for (const Broker& broker : session_.brokers) session_.calls.ask(broker.name, question, now);
}

void BlockedKeys::on_answer(Answer answer, Now now) {
  const bool retries = command_.action == Action::keys_retry;
  if (answer.failure.empty() || answer.code == "E_MESSAGE_NOT_FOUND") {
    has_channel_ = true;
    retries ? void(retried_ = retried_ || answer.failure.empty()) : take_list(answer);
  } else if (!answer.target_missing()) {
    if (answer.code == "NOT_FOUND") answer.failure = "it is older than 0.18.0, and knows no blocked keys";
    session_.report(answer);
    failed_.push_back(answer.broker);
  }
  if (--busy_ > 0) return;
  if (failed_.size() == session_.brokers.size()) return session_.end(1, session_.calls.all_failed_text());
  if (!has_channel_) return session_.end(1, missing_target_text(command_, failed_.empty()));
  retries ? finish_retry() : finish_list(now);
}

void BlockedKeys::take_list(const Answer& answer) {
  blocked_ += count_at(answer.document, "blocked");
  complete_ = complete_ && kube::flag_at(answer.document, {"complete"});
  for (const kube::Json& job : kube::list_at(answer.document, {"jobs"})) {
    if (!job.is_object()) continue;
    errors_withheld_ = errors_withheld_ || !kube::flag_at(answer.document, {"shows_errors"});
    jobs_.emplace_back(job).as_object()["broker"] = answer.broker;
  }
}

std::string BlockedKeys::table(Now now) const {
  const std::size_t error_bytes = command_.format == Format::table ? 100 : SIZE_MAX;
  Table table(command_.format, {{"KEY"}, {"JOB"}, {"ATTEMPTS", true}, {"WAITING", true}, {"PUBLISHED"}, {"NEXT TRY"}, {"ERROR"}});
  for (const kube::Json& job : jobs_) {
    const Message row = message_of({}, job);
    const std::string next_try = row.state == "in_flight" ? "running"
                                 : row.due_at_ms          ? time_text(*row.due_at_ms, now.wall, command_.format)
                                                          : "due";
    table.add(
        {row.key, row.id, table.number(row.attempts), table.number(count_at(job, "waiting")),
         time_text(row.timestamp_ns / kMillisecond, now.wall, command_.format), next_try,
         row.error.size() > error_bytes ? std::string(whole_characters(row.error.substr(0, error_bytes))) + "..." : row.error});
  }
  return table.text();
}

void BlockedKeys::finish_list(Now now) {
  Terminal& terminal = session_.terminal;
  std::ranges::stable_sort(jobs_, std::greater(), [](const kube::Json& job) { return count_at(job, "waiting"); });
  jobs_.resize(std::min<std::uint64_t>(jobs_.size(), command_.limit));
  const bool complete = complete_ && failed_.empty();
  if (command_.format == Format::json) {
    terminal.print(pretty(boost::json::object{{"jobs", boost::json::array(jobs_.begin(), jobs_.end())},
                                              {"blocked", blocked_},
                                              {"complete", complete},
                                              {"missing_brokers", boost::json::array(failed_.begin(), failed_.end())}}));
  } else if (command_.format == Format::plain) {
    terminal.print(table(now));
  } else if (jobs_.empty()) {
    terminal.say(fmt::format("No key of the {} is {}blocked.", target_text(command_), complete ? "" : "known to be "));
  } else {
    terminal.say(
        fmt::format("{}\n{} of {}{}. Once you've fixed the cause, run `keys retry {} {} JOB`, or give a job up with `keys skip`.",
                    table(now), grouped(jobs_.size()), complete ? "" : "at least ", count_of(blocked_, "blocking job"),
                    command_.argument, command_.channel));
  }
  if (errors_withheld_)
    terminal.complain(
        "A Broker shows keys and errors only if it has an admin token (security.admin_token_file), because anybody who reaches "
        "its port could read them otherwise. Set security.open_bodies to allow that.");
  session_.end(failed_.empty() ? 0 : 1);
}

void BlockedKeys::finish_retry() {
  if (!retried_)
    return session_.end(1, fmt::format("job {} blocks no key of the {}{}; `keys blocked {} {}` lists those that do", command_.id,
                                       target_text(command_), failed_.empty() ? "" : " on the Brokers that answered",
                                       command_.argument, command_.channel));
  if (command_.format == Format::json) {
    session_.terminal.print(pretty(boost::json::object{{"retried", command_.id}}));
  } else {
    session_.terminal.say(fmt::format("job {} no longer waits for its retry delay", command_.id));
  }
  session_.end(0);
}

}  // namespace rq::ctl
