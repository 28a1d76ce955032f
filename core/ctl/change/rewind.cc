#include "core/ctl/change/rewind.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/utc.h"
#include "core/ctl/common/table.h"

namespace rq::ctl {
namespace {

std::string rewind_warnings(std::int64_t since_ms, const Holding& holding, const wire::Rewound& rewound) {
  std::string out;
  if (holding.history_released && (since_ms == 0 || !rewound.complete))
    out += fmt::format("\nWarning: {} has deleted the history from before {} for lack of disk space.", holding.broker,
                       since_text(static_cast<std::int64_t>(rewound.reached_ms)));
  else if (since_ms > 0 && !rewound.complete)
    out += fmt::format("\nWarning: {} keeps nothing from before {}. Declare keep_finished_seconds for a longer history.",
                       holding.broker, since_text(static_cast<std::int64_t>(rewound.reached_ms)));
  if (rewound.max_backlog_bytes > 0 && rewound.backlog_bytes >= rewound.max_backlog_bytes)
    out += fmt::format("\nWarning: on {} the backlog of {} reaches the Topic's limit of {}, so {}.", holding.broker,
                       diagnosis::bytes_text(rewound.backlog_bytes), diagnosis::bytes_text(rewound.max_backlog_bytes),
                       rewound.drop_oldest ? "its oldest messages are dropped" : "publishes are refused until it is consumed");
  if (rewound.beyond_retention)
    out += fmt::format("\nWarning: on {} the messages older than queue.message_retention_seconds become dead letters.",
                       holding.broker);
  return out;
}

}  // namespace

std::int64_t resolve(const Since& since, WallTime now) {
  return since.ago ? std::max<std::int64_t>(0, now.ms() - since.ms) : since.ms;
}

std::string since_text(std::int64_t since_ms) {
  if (since_ms == 0) return "oldest";
  std::string out = rfc3339_seconds(since_ms / 1'000);
  return since_ms % 1'000 == 0 ? out : out.insert(out.size() - 1, fmt::format(".{:03}", since_ms % 1'000));
}

bool rewinds_on(const Command& command, const Holding& holding) {
  if (!command.since || !holding.has_topic) return false;
  return command.action == Action::rewind ? holding.has_target : !holding.has_target || holding.provisional;
}

std::string rewind_impact(const Command& command, std::int64_t since_ms, std::span<const Holding> holdings) {
  std::uint64_t messages = 0, finished = 0, depth = 0, consumers = 0, brokers = 0;
  std::string warnings;
  for (const Holding& each : holdings) {
    if (!each.rewound) continue;
    ++brokers;
    messages += each.rewound->messages;
    finished += each.rewound->finished;
    depth += each.rewound->depth;
    consumers += each.consumers;
    warnings += rewind_warnings(since_ms, each, *each.rewound);
  }
  if (brokers == 0) return {};
  if (std::ranges::any_of(holdings, [](const Holding& each) { return each.rewound && each.rewound->long_delays; }))
    warnings +=
        "\nWarning: this selects by the time of the publish. It leaves out delayed messages that were published earlier, even if "
        "they were delivered since.";
  const std::string what = fmt::format("This delivers {} {} to the {} on {}", count_of(messages, "message"),
                                       since_ms == 0 ? "from the oldest on" : "since " + since_text(since_ms),
                                       target_text(command), count_of(brokers, "Broker"));
  const std::string older =
      depth > messages ? fmt::format(" It also gets {}.", count_of(depth - messages, "older unfinished message")) : "";
  if (command.action == Action::create) return what + "." + older + warnings;
  return fmt::format("{}, {} of them again, and disconnects {}.{}{}", what, grouped(finished), count_of(consumers, "consumer"),
                     older, warnings);
}

std::string rewind_objection(const Command& command, std::span<const Holding> holdings) {
  std::string why;
  std::uint64_t fits_ms = 0;
  for (const Holding& each : holdings) {
    if (!each.rewound || !each.rewound->overfills || each.rewound->fits_since_ms.value_or(UINT64_MAX) < fits_ms) continue;
    fits_ms = each.rewound->fits_since_ms.value_or(UINT64_MAX);
    why = fmt::format(
        "on {} the backlog would be {}, more than three quarters of the limit of {} at which the Topic drops messages, so "
        "nothing was changed; raise max_backlog_bytes, or ",
        each.broker, diagnosis::bytes_text(each.rewound->backlog_bytes), diagnosis::bytes_text(each.rewound->max_backlog_bytes));
  }
  if (why.empty()) return why;
  if (fits_ms == UINT64_MAX) return why + "let its Channels catch up";
  return fmt::format("{}use the earliest time that fits now: {} {}", why, command.action == Action::create ? "--from" : "--to",
                     since_text(static_cast<std::int64_t>(fits_ms)));
}

std::string rewind_resume(const Command& command, std::int64_t since_ms, std::string_view broker) {
  const bool creates = command.action == Action::create;
  return fmt::format("{} channel {} {} {} {} {} --broker {}{}{}", command.invocation.substr(0, command.invocation.find(' ')),
                     creates ? "create" : "rewind", shell_word(command.argument), shell_word(command.channel),
                     creates ? "--from" : "--to", since_text(since_ms), shell_word(broker),
                     command.cluster_flags.empty() ? "" : " " + command.cluster_flags, command.yes ? " --yes" : "");
}

}  // namespace rq::ctl
