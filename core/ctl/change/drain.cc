#include "core/ctl/change/drain.h"

#include <fmt/format.h>

#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/wire/broker_status.h"

namespace rq::ctl {
namespace {

std::string removal_text(const kube::Json& state) {
  const auto drain = wire::read_drain(compact(state));
  if (drain && drain->drained) return "It stores no messages, and can be removed.";
  std::string text =
      fmt::format("It cannot be removed yet, and stores {}. It deletes any history after five minutes of this drain.",
                  count_of(count_at(state, "stored_messages"), "message"));
  if (drain && !drain->holding.empty()) text += fmt::format(" It waits for {}.", printable(drain->holding));
  if (drain && drain->dead_letters) text += " Dead letters stay until a `dead-letters redrive` or a `dead-letters purge`.";
  return text;
}

}  // namespace

void Drain::start(Now now) {
  if (command_.action == Action::drain_end || command_.freeze || command_.yes || !command_.can_ask) return change(now);
  session_.calls.ask(command_.broker, {.target = "/v1/stats", .token = session_.tokens.admin}, now);
}

void Drain::take_statistics(const Answer& answer, Now now) {
  std::uint64_t history = 0;
  if (const auto topics = wire::read_topic_stats(bytes_of(compact(answer.document))))
    for (const wire::TopicCounts& topic : *topics) history += history_of(topic);
  if (history == 0) return change(now);
  session_.terminal.complain(
      fmt::format("{} keeps a history of {}, and deletes it after five minutes of a drain without --freeze.", answer.broker,
                  count_of(history, "message")));
  session_.terminal.ask("Continue? [y/N] ");
  step_ = Step::confirming;
}

void Drain::settle(Now now) {
  if (step_ != Step::confirming || session_.terminal.wanted() != Terminal::Input::none) return;
  const std::string answer = lower(trimmed(session_.terminal.take_input(), " \t\r\n"));
  answer == "y" || answer == "yes" ? change(now) : session_.end(1, "cancelled; nothing was changed");
}

void Drain::change(Now now) {
  step_ = Step::changing;
  const std::string body =
      fmt::format(R"({{"enabled":{},"freeze_deliveries":{}}})", command_.action == Action::drain_begin, command_.freeze);
  session_.calls.ask(command_.broker,
                     {.method = "POST", .target = "/v1/drain", .body = body, .json = true, .token = session_.tokens.admin}, now);
}

void Drain::on_answer(Answer answer, Now now) {
  if (!answer.failure.empty()) return session_.end(1, answer.broker + ": " + answer.failure);
  if (step_ == Step::reading) return take_statistics(answer, now);
  if (command_.format == Format::json) {
    session_.terminal.print(pretty(answer.document));
  } else if (command_.action == Action::drain_end) {
    session_.terminal.say(answer.broker + " is no longer draining or frozen");
  } else {
    session_.terminal.say(fmt::format("{} refuses publishes{}; it has {}, {} of them in flight", answer.broker,
                                      command_.freeze ? " and has stopped deliveries" : "",
                                      count_of(count_at(answer.document, "depth"), "unfinished message"),
                                      grouped(count_at(answer.document, "in_flight"))));
    if (const auto due_ms = kube::number_at(answer.document, {"last_due_at_ms"}))
      session_.terminal.complain("Its last deferred message is due by " + rfc3339_seconds(*due_ms / 1'000) + ".");
    if (!command_.freeze) session_.terminal.complain(removal_text(answer.document));
  }
  session_.end(0);
}

}  // namespace rq::ctl
