#include "core/ctl/drain.h"

#include <fmt/format.h>

#include "core/ctl/holding.h"
#include "core/ctl/json_text.h"
#include "core/ctl/table.h"

namespace rq::ctl {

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
    session_.terminal.say(answer.broker + " accepts publishes and delivers messages again");
  } else {
    session_.terminal.say(fmt::format("{} refuses publishes{}; it has {}, {} of them in flight", answer.broker,
                                      command_.freeze ? " and has stopped deliveries" : "",
                                      count_of(count_at(answer.document, "depth"), "unfinished message"),
                                      grouped(count_at(answer.document, "in_flight"))));
  }
  session_.end(0);
}

}  // namespace rq::ctl
