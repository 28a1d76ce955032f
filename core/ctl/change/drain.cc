#include "core/ctl/change/drain.h"

#include <fmt/format.h>

#include "core/base/utc.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/wire/broker_status.h"

namespace rq::ctl {
namespace {

std::string removal_text(const kube::Json& state) {
  const auto drain = wire::read_drain(compact(state));
  const std::uint64_t replay_only = count_at(state, "replay_only_messages");
  if (drain && drain->drained && replay_only == 0) return "It stores no messages, and can be removed.";
  if (drain && drain->drained)
    return fmt::format("It is drained, and can be removed. Rewinds will then miss {} in its replay window.",
                       count_of(replay_only, "finished message"));
  std::string text =
      fmt::format("It cannot be removed yet, and stores {}.", count_of(count_at(state, "stored_messages"), "message"));
  if (drain && !drain->holding.empty()) text += fmt::format(" It waits for {}.", printable(drain->holding));
  if (drain && drain->dead_letters) text += " Dead letters stay until a `dead-letters redrive` or a `dead-letters purge`.";
  return text;
}

}  // namespace

void Drain::start(Now now) {
  const std::string body =
      fmt::format(R"({{"enabled":{},"freeze_deliveries":{}}})", command_.action == Action::drain_begin, command_.freeze);
  session_.calls.ask(command_.broker,
                     {.method = "POST", .target = "/v1/drain", .body = body, .json = true, .token = session_.tokens.admin}, now);
}

void Drain::on_answer(Answer answer, Now) {
  if (!answer.failure.empty()) return session_.end(1, answer.broker + ": " + answer.failure);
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
