#include "core/ctl/worker/command_runs.h"

#include <fmt/format.h>

#include <utility>

#include "core/base/utc.h"

namespace rq::ctl {

void CommandRuns::start(std::uint64_t number, Message& message, Now now) {
  deadlines_[number] = timeout_ns_ == 0 ? Instant::never() : now.mono + timeout_ns_;
  terminal_.run({number,
                 std::exchange(message.body, {}).value_or(""),
                 {"RUSTQUEUE_MESSAGE_ID=" + message.id, fmt::format("RUSTQUEUE_ATTEMPTS={}", message.attempts),
                  "RUSTQUEUE_KEY=" + message.key, "RUSTQUEUE_TRACEPARENT=" + message.traceparent}});
}

std::vector<Handler::Outcome> CommandRuns::take_outcomes(Now now) {
  std::vector<Outcome> out;
  for (Terminal::Exit& exit : terminal_.take_exits()) {
    const bool in_time = deadlines_.erase(exit.number) > 0;
    if (!in_time && exit.started) exit.failure = fmt::format("it was ended after {} (--timeout)", duration_text(timeout_ns_));
    out.push_back(
        {.number = exit.number, .failure = std::move(exit.failure), .fatal = !exit.started, .status = in_time ? exit.status : 0});
  }
  while (next_deadline() <= now.mono) terminal_.end_run(deadlines_.extract(deadlines_.begin()).key());
  return out;
}

}  // namespace rq::ctl
