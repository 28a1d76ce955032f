#include "core/ctl/operation.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <set>

#include "core/base/text.h"
#include "core/base/utc.h"
#include "core/ctl/json_text.h"
#include "core/ctl/table.h"

namespace rq::ctl {
namespace {

std::string delivery_text(const DeliveryPolicy& policy) {
  return policy.ttl_discard ? "a TTL of " + duration_text(static_cast<std::int64_t>(policy.ttl_seconds) * kSecond)
                            : "reliable delivery";
}

}  // namespace

void Operation::start(Now now) {
  wait_until_ = now.mono + command_.wait_ns.value_or(0);
  if (command_.wait_ns) on_brokers(now);
  for (const Broker& broker : session_.brokers) {
    shares_.push_back({.holding = {.broker = broker.name}});
    send(shares_.back(), {.target = target_of("/v1/stats", {{"topic", command_.argument}}), .limit_ns = kReadNs}, now);
  }
}

void Operation::send(const Share& share, Question request, Now now) {
  request.token = session_.tokens.admin;
  request.retry_until = step_ == Step::changing ? std::max(wait_until_, now.mono + kRetryNs) : wait_until_;
  session_.calls.ask(share.holding.broker, std::move(request), now);
  ++busy_;
}

void Operation::on_answer(Answer answer, Now now) {
  --busy_;
  Share& share = *std::ranges::find(shares_, answer.broker, [](const Share& each) { return each.holding.broker; });
  if (step_ == Step::reading) {
    take_holding(share, answer, now);
    if (busy_ == 0) make_plan(now);
  } else {
    take_result(share, answer, now);
    if (busy_ == 0) finish();
  }
}

void Operation::fail(Share& share, std::string why) {
  share.holding.failure = std::move(why);
  session_.terminal.complain(share.holding.broker + ": " + share.holding.failure);
}

// ---- before the change

void Operation::take_holding(Share& share, const Answer& answer, Now now) {
  if (share.counting) {
    share.holding.messages =
        takes_one_message(command_) ? kube::list_at(answer.document, {"messages"}).size() : count_at(answer.document, "depth");
    const bool nothing_here = answer.target_missing() && command_.action == Action::letters_move;
    if (!answer.failure.empty() && !nothing_here) fail(share, answer.failure);
    return;
  }
  if (!answer.failure.empty()) return fail(share, answer.failure);
  share.holding = holding_of(command_, answer.broker, answer.document);
  if (share.failed()) return fail(share, share.holding.failure);
  if (auto request = count_request(command_)) {
    share.counting = true;
    send(share, std::move(*request), now);
  }
}

void Operation::make_plan(Now now) {
  std::vector<Holding> holdings;
  for (const Share& share : shares_) holdings.push_back(share.holding);
  auto plan = plan_of(command_, holdings);
  if (!plan) return session_.end(1, plan.error());
  for (std::size_t i = 0; i < shares_.size(); ++i) {
    Plan::Part& part = plan->parts[i];
    if (!shares_[i].failed() && !part.holding.failure.empty()) fail(shares_[i], part.holding.failure);
    shares_[i].holding = std::move(part.holding);
    shares_[i].requests = std::move(part.requests);
  }
  if (plan->impact.empty() || command_.yes) return begin_changes(now);
  session_.terminal.complain(plan->impact);
  if (!command_.can_ask) return session_.end(1, "nothing was changed; there is no terminal to ask on, so confirm with --yes");
  step_ = Step::confirming;
  session_.terminal.ask("Continue? [y/N] ");
}

void Operation::settle(Now now) {
  if (step_ != Step::confirming || session_.terminal.wanted() != Terminal::Input::none) return;
  const std::string answer = lower(trimmed(session_.terminal.take_input(), " \t\r\n"));
  if (answer != "y" && answer != "yes") return session_.end(1, "cancelled; nothing was changed");
  begin_changes(now);
}

// ---- the change

void Operation::begin_changes(Now now) {
  step_ = Step::changing;
  // A process that is killed cannot print this later.
  const bool changes_any = std::ranges::any_of(shares_, [](const Share& share) { return !share.requests.empty(); });
  if (needs_tail(command_) && changes_any)
    session_.terminal.complain("If this is interrupted, resume it with: " + resume_command());
  for (const Share& share : shares_)
    if (!share.requests.empty()) send(share, share.requests.front(), now);
  if (busy_ == 0) finish();
}

void Operation::take_result(Share& share, const Answer& answer, Now now) {
  const bool gone_anyway = answer.target_missing() && (command_.action == Action::remove || command_.action == Action::empty);
  if (!answer.failure.empty() && !gone_anyway)
    return fail(share, answer.failure + (answer.may_have_happened ? "; the change may have been applied" : ""));
  const std::uint64_t moved = count_at(answer.document, "moved") + count_at(answer.document, "purged");
  const std::uint64_t remaining = count_at(answer.document, "remaining");
  share.moved += moved;
  if (kube::flag_at(answer.document, {"behind_others"}))
    session_.terminal.complain(
        fmt::format("{} keeps this letter on disk until the older ones are redriven or purged. If it restarts before that, it "
                    "lists the letter again.",
                    answer.broker));
  if (remaining > 0 && moved == 0) return fail(share, count_of(remaining, "dead letter") + " could not be moved");
  if (remaining == 0) ++share.done;
  if (share.done < share.requests.size()) send(share, share.requests[share.done], now);
}

std::string Operation::progress(Now) const {
  if (step_ == Step::confirming) return {};
  const std::string waiting = "waiting for " + session_.calls.awaited();
  if (step_ != Step::changing || command_.action != Action::letters_redrive) return waiting;
  std::uint64_t moved = 0, all = 0;
  for (const Share& share : shares_) {
    moved += share.moved;
    all += share.holding.messages;
  }
  return fmt::format("redrove {} of {}; {}", grouped(moved), count_of(all, "dead letter"), waiting);
}

void Operation::interrupt() {
  session_.terminal.complain(step_ == Step::changing
                                 ? "Interrupted. Some Brokers may have the change. Resume with: " + resume_command()
                                 : "Interrupted. Nothing was changed.");
}

// ---- the report

std::string Operation::resume_command() const {
  std::string tails;
  for (const Share& share : shares_)
    if (needs_tail(command_) && !share.holding.tail.empty() && !io::planted(session_.host, "ctl_resume_forgets_tails"))
      tails += fmt::format("{}{}={}", tails.empty() ? "" : ",", share.holding.broker, share.holding.tail);
  return tails.empty() ? command_.invocation : command_.invocation + " --up-to " + shell_word(tails);
}

// The Broker counts what it moves. For an empty or a delete, the count is the one that was read before.
std::uint64_t Operation::messages_of(const Share& share) const {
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
    if (!share.failed()) ++(share.holding.has_target ? existed : created);
  const std::string target = target_text(command_), brokers = count_of(shares_.size(), "Broker");
  const std::string with = command_.policy && command_.policy->ttl_discard ? " with " + delivery_text(*command_.policy) : "";
  std::string out = created == 0 && existed > 0 ? fmt::format("{} already exists on {} of {}", target, existed, brokers)
                                                : fmt::format("created {}{} on {} of {}", target, with, created, brokers);
  if (created > 0 && existed > 0) out += fmt::format("; it already existed on {}", existed);
  const std::string replaced = replaced_policies();
  return replaced.empty() ? out : fmt::format("{}; set {}{}", out, delivery_text(*command_.policy), replaced);
}

std::string Operation::summary() const {
  std::uint64_t messages = 0;
  std::size_t changed = 0;
  for (const Share& share : shares_) {
    messages += messages_of(share);
    if (!share.failed() && !share.requests.empty()) ++changed;
  }
  const std::string target = target_text(command_),
                    where = fmt::format("on {} of {}", changed, count_of(shares_.size(), "Broker"));
  const bool of_letters = command_.action == Action::letters_redrive || command_.action == Action::letters_purge;
  if (of_letters && changed == 0 && std::ranges::none_of(shares_, &Share::failed)) return target + " has no dead letters";
  switch (command_.action) {
    case Action::create:
      return creation_summary();
    case Action::configure:
      return fmt::format("set {} for {} {}", delivery_text(*command_.policy), target, where) + replaced_policies();
    case Action::pause:
      return fmt::format("paused {} {}", target, where);
    case Action::unpause:
      return fmt::format("unpaused {} {}", target, where);
    case Action::empty:
      return fmt::format("emptied {} {}", target, where) +
             (command_.up_to.empty() ? ", where it had " + count_of(messages, "message") : "");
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

std::string Operation::json() const {
  boost::json::array brokers;
  std::uint64_t messages = 0;
  for (const Share& share : shares_) {
    boost::json::object row;
    row["broker"] = share.holding.broker;
    row["result"] = share.failed() ? "failed" : share.requests.empty() ? "nothing_to_do" : "done";
    row["messages"] = messages_of(share);
    if (command_.action == Action::create && !share.failed()) row["existed"] = share.holding.has_target;
    if (command_.policy && share.holding.policy.ttl_discard) row["previous_ttl_seconds"] = share.holding.policy.ttl_seconds;
    if (share.failed()) row["error"] = share.holding.failure;
    brokers.push_back(std::move(row));
    messages += messages_of(share);
  }
  const bool complete = std::ranges::none_of(shares_, &Share::failed);
  boost::json::object out;
  out["topic"] = command_.argument;
  out["channel"] = command_.channel.empty() ? kube::Json() : kube::Json(command_.channel);
  out["complete"] = complete;
  out["messages"] = messages;
  out["brokers"] = std::move(brokers);
  if (!complete) out["resume"] = resume_command();
  return pretty(out);
}

void Operation::finish() {
  Terminal& terminal = session_.terminal;
  terminal.print(command_.format == Format::json ? json() : summary() + "\n");
  const bool deleted =
      command_.action == Action::remove && std::ranges::any_of(shares_, [](const Share& share) { return share.done > 0; });
  if (deleted) terminal.complain("A client that still uses this name creates it again. Stop such clients first.");
  const bool discards = command_.action == Action::empty || command_.action == Action::letters_purge ||
                        (command_.action == Action::remove && !command_.channel.empty());
  if (discards && std::ranges::any_of(shares_, [this](const Share& share) { return messages_of(share) > 0; }))
    terminal.complain(
        "Their disk space returns when no other Channel needs them and they are older than the bootstrap window (90 s by "
        "default) and any declared history.");
  std::vector<std::string_view> failed, without_tail;
  for (const Share& share : shares_) {
    if (share.failed()) failed.push_back(share.holding.broker);
    if (share.failed() && share.holding.tail.empty()) without_tail.push_back(share.holding.broker);
  }
  if (failed.empty() || io::planted(session_.host, "ctl_skips_silent_owner")) return session_.end(0);
  if (needs_tail(command_) && !without_tail.empty())
    terminal.complain(
        fmt::format("On {}, the resumed command also affects messages that arrive until then.", fmt::join(without_tail, ", ")));
  session_.end(1, fmt::format("not done on {}; resume with: {}", fmt::join(failed, ", "), resume_command()));
}

}  // namespace rq::ctl
