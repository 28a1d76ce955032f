#include "core/ctl/change/operation.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/hex.h"
#include "core/base/text.h"
#include "core/ctl/change/rewind.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/http/query.h"
#include "core/nsq/rejections.h"
#include "core/wire/message_ids.h"
#include "core/wire/tables.h"

namespace rq::ctl {
namespace {

// A move and a redrive involve two Topics, and the Broker does not say which one is full.
std::string cure_of_full_target(const Command& command) {
  if (command.action == Action::letters_move)
    return fmt::format("; the dead-letter Topic of {}/{} has no room, so raise its max_backlog_bytes", command.argument,
                       command.channel);
  return fmt::format("; Topic {} has no room, so raise its max_backlog_bytes, or wait if its backlog is shrinking",
                     command.argument);
}

std::string cure_of(const Command& command, const Answer& answer) {
  const nsq::Subcode subcode = nsq::subcode_named(kube::text_at(answer.document, {"subcode"}));
  if (subcode == nsq::Subcode::topic_full) return cure_of_full_target(command);
  if (subcode != nsq::Subcode::no_room_for_copies || command.action != Action::letters_redrive) return {};
  return "; redrives have no free space left to use, so let the consumers finish, wait for the bootstrap window (90 s by "
         "default) and repeat; if no space returns, `doctor` says what keeps it";
}

}  // namespace

void Operation::start(Now now) {
  began_ = now;
  wait_until_ = now.mono + command_.wait_ns.value_or(0);
  if (command_.since) since_ms_ = resolve(*command_.since, now.wall);
  if (since_ms_ > now.wall.ms()) return session_.end(1, since_text(since_ms_) + " is in the future; nothing was changed");
  if (command_.ids && command_.ids->empty()) return finish();
  if (command_.wait_ns) on_brokers(now);
  for (const Broker& broker : session_.brokers) {
    shares_.push_back({.holding = {.broker = broker.name}});
    send(shares_.back(), {.target = target_of("/v1/stats", {{"topic", command_.argument}}), .limit_ns = kReadNs}, now);
  }
}

void Operation::send(const Share& share, Question request, Now now) {
  request.token = session_.tokens.admin;
  if (step_ != Step::recounting)
    request.retry_until = step_ == Step::changing ? std::max(wait_until_, now.mono + kRetryNs) : wait_until_;
  session_.calls.ask(share.holding.broker, std::move(request), now);
  ++busy_;
}

void Operation::on_answer(Answer answer, Now now) {
  --busy_;
  Share& share = *std::ranges::find(shares_, answer.broker, [](const Share& each) { return each.holding.broker; });
  if (step_ == Step::reading) {
    take_holding(share, answer, now);
    if (busy_ == 0) find_tails(now);
  } else if (step_ == Step::bounding) {
    take_page(share, answer, now);
    if (busy_ == 0) make_plan(now);
  } else if (step_ == Step::recounting) {
    share.pending = count_at(answer.document, "pending");
    if (answer.failure.empty()) share.letters_left = count_at(answer.document, "depth");
    if (busy_ == 0) finish();
  } else {
    take_result(share, answer, now);
    if (busy_ == 0 && !recount(now)) finish();
  }
}

void Operation::fail(Share& share, std::string why) {
  share.holding.failure = std::move(why);
  session_.terminal.complain(share.holding.broker + ": " + share.holding.failure);
}

// ---- before the change

void Operation::take_holding(Share& share, const Answer& answer, Now now) {
  if (share.counting && command_.since) return answer.failure.empty() ? take_rewound(share, answer) : fail(share, answer.failure);
  if (share.counting) return take_count(share, answer, now);
  if (!answer.failure.empty()) return fail(share, answer.failure);
  share.holding = holding_of(command_, answer.broker, answer.document);
  if (share.failed()) return fail(share, share.holding.failure);
  take_clock(share, answer.document, now);
  if (auto request = count_request(command_, since_ms_, share.holding)) {
    share.counting = true;
    send(share, std::move(*request), now);
  }
}

void Operation::take_count(Share& share, const Answer& answer, Now now) {
  Holding& holding = share.holding;
  holding.messages =
      takes_one_message(command_) ? kube::list_at(answer.document, {"messages"}).size() : count_at(answer.document, "depth");
  share.pending = count_at(answer.document, "pending");
  share.letter_topic = kube::text_at(answer.document, {"topic"});
  const bool nothing_here = answer.target_missing() && command_.action == Action::letters_move;
  if (!answer.failure.empty() && !nothing_here) return fail(share, answer.failure);
  const bool takes_refused =
      kube::flag_at(answer.document, {"refused"}) && (command_.action != Action::letters_purge || command_.with_refused);
  if (command_.ids)
    holding.messages =
        std::min<std::uint64_t>(ids_of(command_, holding).size(), holding.messages + (takes_refused ? share.pending : 0));
  if (!takes_refused || command_.ids) return;
  if (!takes_one_message(command_)) {
    holding.refused = std::exchange(share.pending, 0);
    holding.messages += holding.refused;
  } else if (holding.messages == 0) {  // The id may name a refused message.
    send(share,
         {.target =
              target_of("/v1/peek",
                        {{"topic", command_.argument}, {"channel", command_.channel}, {"id", command_.id}, {"body_bytes", "0"}})},
         now);
  }
}

void Operation::take_rewound(Share& share, const Answer& answer) {
  const auto rewound = wire::read_object<wire::Rewound>(bytes_of(compact(answer.document)));
  if (!rewound) return fail(share, "invalid response to a rewind: " + rewound.error());
  share.holding.rewound = *rewound;
}

void Operation::make_plan(Now now) {
  if (std::ranges::all_of(shares_, &Share::failed))
    return session_.end(1, session_.calls.all_failed_text() + ", so nothing was changed");
  std::vector<Holding> holdings;
  for (const Share& share : shares_) holdings.push_back(share.holding);
  auto plan = plan_of(command_, since_ms_, holdings);
  if (!plan) return session_.end(1, plan.error());
  for (std::size_t i = 0; i < shares_.size(); ++i) {
    Plan::Part& part = plan->parts[i];
    if (!shares_[i].failed() && !part.holding.failure.empty()) fail(shares_[i], part.holding.failure);
    shares_[i].holding = std::move(part.holding);
    shares_[i].requests = std::move(part.requests);
  }
  const bool confirmed = command_.yes || (plan->impact.empty() && (plan->caution.empty() || !command_.can_ask));
  if (!plan->impact.empty() && (!confirmed || command_.since)) session_.terminal.complain(plan->impact);  // A rewind may warn.
  if (!plan->caution.empty() && !confirmed) session_.terminal.complain(plan->caution);
  if (confirmed) return begin_changes(now);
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
  for (const Share& share : shares_) RQ_CHECK(!needs_tail(command_) || share.requests.empty() || !share.holding.tail.empty());
  // A process that is killed cannot print this later.
  const bool changes_any = std::ranges::any_of(shares_, [](const Share& share) { return !share.requests.empty(); });
  std::uint64_t messages = 0;
  for (const Share& share : shares_) messages += share.holding.messages;
  const bool is_small = command_.action == Action::letters_redrive && std::min(messages, command_.limit) <= kSmallRedrive;
  if (needs_tail(command_) && changes_any && !is_small)
    session_.terminal.complain("If this is interrupted, resume it with: " + resume_command());
  for (const Share& share : shares_)
    if (!share.requests.empty()) send(share, share.requests.front(), now);
  if (busy_ == 0) finish();
}

void Operation::take_result(Share& share, const Answer& answer, Now now) {
  const bool gone_anyway = answer.target_missing() && (command_.action == Action::remove || command_.action == Action::empty);
  const bool none_of_batch = command_.ids && answer.code == "E_MESSAGE_NOT_FOUND";
  if (command_.ids) note_missing(answer, share.requests[share.done]);
  if (!answer.failure.empty() && !gone_anyway && !none_of_batch) {
    const char* doubt = answer.may_have_happened ? "; the change may have been applied" : "";
    return fail(share, answer.failure + doubt + cure_of(command_, answer));
  }
  if (share.holding.rewound) take_rewound(share, answer);
  const std::uint64_t in_place = count_at(answer.document, "revived") + count_at(answer.document, "purged_refused");
  const std::uint64_t moved = count_at(answer.document, "moved") + count_at(answer.document, "purged") + in_place;
  const std::uint64_t remaining = count_at(answer.document, "remaining");
  share.moved += moved;
  share.in_place += in_place;
  if (kube::flag_at(answer.document, {"behind_others"}))
    session_.terminal.complain(
        fmt::format("{} keeps this letter on disk until the older ones are redriven or purged. If it restarts before that, it "
                    "lists the letter again.",
                    answer.broker));
  if (remaining > 0 && moved == 0) return fail(share, count_of(remaining, "dead letter") + " could not be moved");
  // After a refusal, a repeated request would revive once more what has failed again meanwhile.
  if (const std::string_view why = kube::text_at(answer.document, {"stopped"});
      (redrives_some(command_) || takes_by_id(command_) || share.in_place > 0) && !why.empty())
    return fail(share, printable(why) + cure_of(command_, answer));
  if (remaining == 0 || redrives_some(command_)) ++share.done;
  if (share.done < share.requests.size()) send(share, share.requests[share.done], now);
}

void Operation::note_missing(const Answer& answer, const Question& request) {
  for (const kube::Json& id : kube::list_at(answer.document, {"not_found"}))
    if (id.is_string()) not_found_.push_back(printable(std::string_view(id.get_string())));
  if (answer.code != "E_MESSAGE_NOT_FOUND") return;
  const auto query = http::Query::parse(request.target.substr(request.target.find('?') + 1));
  const auto ids = wire::parse_ids(*query->find("id"));
  for (const std::uint64_t id : *ids) not_found_.push_back(hex16(id));
}

// Consumers that still fail make new letters at once, so the counts from before the change would mislead.
bool Operation::recount(Now now) {
  if (command_.action != Action::letters_redrive && command_.action != Action::letters_purge) return false;
  const Command all = {
      .action = command_.action, .argument = command_.argument, .channel = command_.channel, .via = command_.via};
  for (const Share& share : shares_) {
    if (share.failed() || (share.pending == 0 && command_.format != Format::table)) continue;
    step_ = Step::recounting;
    send(share, *count_request(all, 0, share.holding), now);
  }
  return busy_ > 0;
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
  session_.terminal.complain(step_ >= Step::changing
                                 ? "Interrupted. Some Brokers may have the change. Resume with: " + resume_command()
                                 : "Interrupted. Nothing was changed.");
}

}  // namespace rq::ctl
