// What an Operation prints when it has ended.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <set>

#include "core/base/hex.h"
#include "core/base/utc.h"
#include "core/ctl/change/operation.h"
#include "core/ctl/change/rewind.h"
#include "core/ctl/common/id_list.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/ctl/inspect/backlog.h"
#include "core/wire/message_ids.h"

namespace rq::ctl {
namespace {

std::string delivery_text(const DeliveryPolicy& policy) {
  return policy.ttl_discard ? "a TTL of " + duration_text(static_cast<std::int64_t>(policy.ttl_seconds) * kSecond)
                            : "reliable delivery";
}

}  // namespace

std::string Operation::resume_command() const {
  if (command_.since) {
    std::vector<std::string> commands;
    // A worker of a new Channel may reach the missing Broker first. It creates the Channel there without the history, and only a
    // rewind adds that. A Channel that was not new anywhere must not be rewound.
    const bool is_new = command_.action == Action::create &&
                        std::ranges::any_of(shares_, [](const Share& share) { return share.holding.rewound.has_value(); });
    Command rewind = command_;
    rewind.action = Action::rewind;
    for (const Share& share : shares_) {
      if (!share.failed() && share.done >= share.requests.size()) continue;
      commands.push_back(rewind_resume(command_, since_ms_, share.holding.broker));
      if (is_new) commands.push_back(rewind_resume(rewind, since_ms_, share.holding.broker));
    }
    return fmt::format("{}", fmt::join(commands, "; "));
  }
  std::string tails;
  for (const Share& share : shares_)
    if (needs_tail(command_) && !share.holding.tail.empty())
      tails += fmt::format("{}{}={}", tails.empty() ? "" : ",", share.holding.broker, share.holding.tail);
  if (needs_tail(command_) && agreed_ms_ != 0) tails += fmt::format("{}time={}", tails.empty() ? "" : ",", agreed_ms_);
  std::string line = command_.invocation;
  if (const std::size_t at = line.find(" --limit"); redrives_some(command_) && at != line.npos) {
    std::uint64_t left = command_.limit;
    for (const Share& share : shares_) left -= std::min(left, share.moved);
    line.replace(at, line.find(' ', at + sizeof(" --limit")) - at, fmt::format(" --limit {}", left));
  }
  return tails.empty() ? line : line + " --up-to " + shell_word(tails);
}

// The Broker counts what it moves. For an empty or a delete, the count is the one that was read before.
std::uint64_t Operation::messages_of(const Share& share) const {
  if (share.holding.rewound) return share.failed() ? 0 : share.holding.rewound->messages;
  if (command_.action != Action::empty && command_.action != Action::remove) return share.moved;
  return share.failed() ? 0 : share.holding.messages;
}

// Empty unless the command has replaced the policy of an existing Topic.
std::string Operation::replaced_policies() const {
  std::set<std::string> before;
  for (const Share& share : shares_)
    if (command_.policy && share.done > 0 && share.holding.has_topic && share.holding.policy != *command_.policy)
      before.insert(delivery_text(share.holding.policy));
  return before.empty() ? "" : fmt::format(", in place of {}", fmt::join(before, " or "));
}

std::string Operation::creation_summary() const {
  std::size_t created = 0, existed = 0;
  for (const Share& share : shares_)
    if (!share.failed()) ++(share.holding.has_target && !share.holding.rewound ? existed : created);
  const std::string target = target_text(command_), brokers = count_of(shares_.size(), "Broker");
  const std::string with = command_.policy && command_.policy->ttl_discard ? " with " + delivery_text(*command_.policy) : "";
  std::string out = created == 0 && existed > 0 ? fmt::format("{} already exists on {} of {}", target, existed, brokers)
                                                : fmt::format("created {}{} on {} of {}", target, with, created, brokers);
  if (created > 0 && existed > 0) out += fmt::format("; it already existed on {}", existed);
  const std::string replaced = replaced_policies();
  return replaced.empty() ? out : fmt::format("{}; set {}{}", out, delivery_text(*command_.policy), replaced);
}

std::string Operation::rewind_summary() const {
  std::uint64_t messages = 0;
  bool any = false, left_alone = false;
  for (const Share& share : shares_) {
    messages += messages_of(share);
    any = any || (!share.failed() && share.holding.rewound);
    left_alone = left_alone || (!share.failed() && share.holding.has_target && !share.holding.rewound);
  }
  return (any ? fmt::format("; it gets {} from {} on", count_of(messages, "message"),
                            since_ms_ == 0 ? "the oldest" : since_text(since_ms_))
              : "") +
         (left_alone ? "; where it existed, only `channel rewind` moves it back" : "");
}

std::string Operation::summary() const {
  std::uint64_t messages = 0, in_place = 0;
  std::size_t changed = 0;
  for (const Share& share : shares_) {
    in_place += share.in_place;
    messages += messages_of(share);
    if ((!share.failed() && !share.requests.empty()) || share.moved > 0) ++changed;
  }
  const std::string target = target_text(command_);
  std::string where = fmt::format("on {} of {}", changed, count_of(shares_.size(), "Broker"));
  if (changed > 0 && changed < shares_.size() && std::ranges::none_of(shares_, &Share::failed))
    where += fmt::format(" (the other{} had nothing to do)", shares_.size() - changed == 1 ? "" : "s");
  if (in_place > 0) where += fmt::format(", including {} in the Channel", count_of(in_place, "refused message"));
  const bool of_letters = command_.action == Action::letters_redrive || command_.action == Action::letters_purge;
  if (of_letters && changed == 0 && !command_.ids && std::ranges::none_of(shares_, &Share::failed))
    return target + " has no dead letters";
  std::uint64_t left = 0;
  for (const Share& share : shares_) left += share.letters_left.value_or(0);
  if (left > 0 && command_.format == Format::table && std::ranges::none_of(shares_, &Share::failed))
    where += fmt::format("; it has {} now", count_of(left, "dead letter"));
  switch (command_.action) {
    case Action::create:
      return creation_summary() + (command_.since ? rewind_summary() : "");
    case Action::rewind:
      return fmt::format("rewound {} {}", target, where) + rewind_summary();
    case Action::configure:
      return fmt::format("set {} for {} {}", delivery_text(*command_.policy), target, where) + replaced_policies();
    case Action::pause:
      return fmt::format("paused {} {}", target, where);
    case Action::unpause:
      return fmt::format("unpaused {} {}", target, where);
    case Action::empty:
      return fmt::format("emptied {} {}", target, where) +
             (!resumes(command_) ? ", where it had " + count_of(messages, "message") : "");
    case Action::remove:
      if (changed == 0 && std::ranges::none_of(shares_, &Share::failed)) return missing_target_text(command_, true);
      return fmt::format("deleted {} {}, where it had {}", target, where, count_of(messages, "message"));
    case Action::letters_redrive:
      return fmt::format("redrove {} to {} {}", count_of(messages, "dead letter"), target, where);
    case Action::letters_purge:
      return fmt::format("purged {} of {} {}", count_of(messages, "dead letter"), target, where);
    default:
      return fmt::format("moved {} of {} to its dead letters", count_of(messages, "message"), target);
  }
}

// An id that no request has carried is missing too, unless it may be on a Broker that has failed.
std::vector<std::string> Operation::ids_not_found() const {
  std::vector<std::string> ids = not_found_;
  if (!command_.ids) return ids;
  const bool all_known = std::ranges::none_of(shares_, [](const Share& share) { return share.holding.node_id == 0; });
  for (const std::uint64_t id : *command_.ids) {
    const auto owner = std::ranges::find(shares_, wire::node_of(id), [](const Share& share) { return share.holding.node_id; });
    if (owner == shares_.end() ? all_known : !owner->failed() && owner->requests.empty()) ids.push_back(hex16(id));
  }
  std::ranges::sort(ids);
  return ids;
}

std::string Operation::json() const {
  boost::json::array brokers;
  std::uint64_t messages = 0;
  for (const Share& share : shares_) {
    boost::json::object row;
    row["broker"] = share.holding.broker;
    row["result"] = share.failed() ? "failed" : share.requests.empty() ? "nothing_to_do" : "done";
    row["messages"] = messages_of(share);
    if (share.in_place > 0) row[command_.action == Action::letters_purge ? "purged_refused" : "revived"] = share.in_place;
    if (command_.action == Action::create && !share.failed()) row["existed"] = share.holding.has_target && !share.holding.rewound;
    if (share.holding.rewound && !share.failed()) row["reached_ms"] = share.holding.rewound->reached_ms;
    if (command_.policy && share.holding.policy.ttl_discard) row["previous_ttl_seconds"] = share.holding.policy.ttl_seconds;
    if (share.failed()) row["error"] = share.holding.failure;
    brokers.push_back(std::move(row));
    messages += messages_of(share);
  }
  const bool complete = std::ranges::none_of(shares_, &Share::failed);
  boost::json::object out;
  out["topic"] = command_.argument;
  out["channel"] = command_.channel.empty() ? kube::Json() : kube::Json(command_.channel);
  if (command_.since) out["since_ms"] = since_ms_;
  out["complete"] = complete;
  out["messages"] = messages;
  out["brokers"] = std::move(brokers);
  if (const std::vector<std::string> ids = ids_not_found(); command_.ids)
    out["not_found"] = boost::json::array(ids.begin(), ids.end());
  if (!complete) out["resume"] = resume_command();
  return pretty(out);
}

void Operation::finish() {
  Terminal& terminal = session_.terminal;
  const bool no_ids = command_.ids && command_.ids->empty();
  terminal.print(command_.format == Format::json ? json() : no_ids ? "" : summary() + "\n");
  if (no_ids) terminal.complain(kNoIdsText);
  const bool deleted =
      command_.action == Action::remove && std::ranges::any_of(shares_, [](const Share& share) { return share.done > 0; });
  if (deleted) terminal.complain("A client that still uses this name creates it again. Stop such clients first.");
  const bool discards = command_.action == Action::empty ||
                        (command_.action == Action::letters_purge && !takes_by_id(command_)) ||
                        (command_.action == Action::remove && !command_.channel.empty());
  if (discards && std::ranges::any_of(shares_, [this](const Share& share) { return messages_of(share) > 0; }))
    terminal.complain(
        "Their disk space returns when no other Channel needs them and they are older than the bootstrap window (90 s by "
        "default) and any declared history.");
  std::uint64_t pending = 0;
  for (const Share& share : shares_) pending += share.pending;
  if (pending > 0)
    terminal.complain(pending_letters_text(command_.argument, command_.channel, pending) + " This command has not taken them.");
  std::vector<std::string_view> failed;
  for (const Share& share : shares_)
    if (share.failed()) failed.push_back(share.holding.broker);
  if (const std::vector<std::string> missing = ids_not_found(); !missing.empty()) {
    constexpr std::size_t kShownMax = 5;
    const std::string why =
        fmt::format("no dead letter was found for {}, which an earlier run may have taken: {}{}", count_of(missing.size(), "id"),
                    fmt::join(std::span(missing).first(std::min(missing.size(), kShownMax)), ", "),
                    missing.size() > kShownMax ? ", ...; -o json lists all" : "");
    if (failed.empty()) return session_.end(1, why);
    terminal.complain(why);
  }
  if (failed.empty()) return session_.end(0);
  if (command_.ids) terminal.complain("Give the resumed command the same ids. It names those that are done as not found.");
  session_.end(1, fmt::format("not done on {}; resume with: {}", fmt::join(failed, ", "), resume_command()));
}

}  // namespace rq::ctl
