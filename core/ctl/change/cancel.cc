#include "core/ctl/change/cancel.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/id_list.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/wire/message_ids.h"
#include "core/wire/unique_ids.h"

namespace rq::ctl {
namespace {

using wire::CancelResult;

std::string remark_on(const wire::Fate& fate) {
  if (fate.state == "in_flight") return "a consumer has it, and its work goes on";
  if (fate.letter_ids.size() > 1) return fmt::format("it stays as the letters {}", fmt::join(fate.letter_ids, ", "));
  if (!fate.letter_id.empty()) return "it stays as the letter " + fate.letter_id;
  if (!fate.redriven_id.empty()) return "it was redriven as the message " + fate.redriven_id;
  return fate.attempts > 0 && fate.state != "finished" ? "it was delivered " + count_of(fate.attempts, "time") : "";
}

bool is_refusal(const Answer& answer) {
  return answer.status / 100 == 4 && !answer.temporary && !answer.may_have_happened && answer.code != "NOT_FOUND";
}

Table table_of(std::span<const CancelResult> results, Format format) {
  Table table(format, {{"ID"}, {"RESULT"}, {"CHANNEL"}, {"STATE BEFORE"}, {"DETAIL"}});
  for (const CancelResult& each : results) {
    if (each.channels.empty()) table.add({each.id, each.result, "", "", each.detail});
    for (const wire::Fate& fate : each.channels) table.add({each.id, each.result, fate.channel, fate.state, remark_on(fate)});
  }
  return table;
}

}  // namespace

void Cancel::start(Now now) {
  wait_until_ = now.mono + command_.wait_ns.value_or(0);
  if (command_.wait_ns) on_brokers(now);
  if (!command_.unique_id.empty()) {
    divided_ = true;
    busy_ = session_.brokers.size();
    const std::string target = target_of(
        wire::kCancelPath, {{"topic", command_.argument}, {"channel", command_.channel}, {"unique_id", command_.unique_id}});
    for (const Broker& broker : session_.brokers)
      session_.calls.ask(broker.name, {.method = "POST", .target = target, .token = session_.tokens.admin}, now);
    return;
  }
  if (command_.ids->empty()) return finish();
  for (const Broker& broker : session_.brokers)
    send(shares_.emplace_back(Share{.broker = broker.name, .batch = wire::kIdsMax}), {.target = "/info", .limit_ns = kReadNs},
         now);
}

void Cancel::send(const Share& share, Question question, Now now) {
  question.retry_until = divided_ ? std::max(wait_until_, now.mono + kRetryNs) : wait_until_;
  session_.calls.ask(share.broker, std::move(question), now);
  ++busy_;
}

void Cancel::on_answer(Answer answer, Now now) {
  --busy_;
  if (!command_.unique_id.empty()) {
    take_by_unique_id(answer);
    if (busy_ == 0) conclude_by_unique_id();
    return;
  }
  Share& share = *std::ranges::find(shares_, answer.broker, &Share::broker);
  if (divided_) {
    take_batch(share, answer, now);
  } else {
    answer.failure.empty() ? void(share.node_id = count_at(answer.document, "node_id")) : session_.report(answer);
    if (busy_ == 0) divide(now);
  }
  if (busy_ == 0 && !session_.ended) finish();
}

void Cancel::divide(Now now) {
  divided_ = true;
  std::map<std::uint64_t, Share*> by_node;
  std::vector<std::string_view> silent;
  for (Share& share : shares_) {
    if (share.node_id == 0) silent.push_back(share.broker);
    if (const auto [other, is_new] = by_node.emplace(share.node_id, &share); !is_new && share.node_id != 0)
      return session_.end(1, fmt::format("{} and {} have the node id {}, so an id could name two messages, and nothing was "
                                         "cancelled; give each Broker its own node.id, or choose one with --broker",
                                         other->second->broker, share.broker, share.node_id));
  }
  if (silent.size() == shares_.size()) return session_.end(1, session_.calls.all_failed_text() + ", so nothing was changed");
  for (Ids rest = *command_.ids; !rest.empty();) {
    const std::uint64_t node_id = wire::node_of(rest.front());
    const Ids own(rest.begin(), std::ranges::upper_bound(rest, node_id, {}, &wire::node_of));
    rest = rest.subspan(own.size());
    if (const auto owner = by_node.find(node_id); owner != by_node.end() && node_id != 0) {
      owner->second->left = own;
      send_batch(*owner->second, now);
    } else if (silent.empty()) {
      brokers_lack_ = true;
      report_all(own, CancelResult::kUnknown, fmt::format("none of these Brokers has the node id {}", node_id));
    } else {
      report_all(own, CancelResult::kUnresolved, fmt::format("it may be on {}", fmt::join(silent, " or ")));
    }
  }
}

void Cancel::send_batch(const Share& share, Now now) {
  if (share.left.empty()) return;
  const std::string target = admin::cancel_target(command_.argument, command_.channel, wire::ids_text(share.asked()));
  send(share, {.method = "POST", .target = target, .token = session_.tokens.admin}, now);
}

void Cancel::take_batch(Share& share, const Answer& answer, Now now) {
  if (answer.status == 413 && share.batch > 1) {  // The Topic has very many Channels.
    share.batch /= 2;
    return send_batch(share, now);
  }
  std::optional<wire::Cancellation> said = wire::read_cancellation(compact(answer.document));
  if (said && said->node_id == share.node_id && said->results.size() == share.asked().size()) {
    share.left = share.left.subspan(said->results.size());
    for (CancelResult& result : said->results) report(std::move(result));
    return send_batch(share, now);
  }
  const std::string why = answer.target_missing()  ? fmt::format("{} does not have the {}", share.broker, target_text(command_))
                          : answer.failure.empty() ? share.broker + ": its response cannot be read"
                                                   : share.broker + ": " + answer.failure;
  if (share.left.size() > 1 || command_.format != Format::table) session_.terminal.complain(why);
  report_all(std::exchange(share.left, {}), is_refusal(answer) ? CancelResult::kRefused : CancelResult::kUnresolved, why);
}

// Only the home can say that no job has the ID.
void Cancel::take_by_unique_id(const Answer& answer) {
  const std::string body = compact(answer.document);
  if (const std::optional<wire::Whereabouts> unknown = wire::read_unknown_unique_id(body)) {
    if (unknown->status == "absent") without_job_ = {.result = std::string(CancelResult::kUnknown)};
  } else if (std::optional<wire::Cancellation> said = wire::read_cancellation(body); said && !said->results.empty()) {
    report(std::move(said->results.front()));
  } else {
    session_.report(answer);
    if (!without_job_ && is_refusal(answer))
      without_job_ = {.result = std::string(CancelResult::kRefused), .detail = answer.failure};
  }
}

void Cancel::conclude_by_unique_id() {
  if (reported_ == 0)
    report(without_job_.value_or(
        CancelResult{.result = std::string(CancelResult::kUnresolved), .detail = "the Topic's home has not responded"}));
  finish();
}

// ---- the report

void Cancel::report_all(Ids ids, std::string_view result, const std::string& detail) {
  for (const std::uint64_t id : ids) report({hex16(id), std::string(result), detail});
}

// Of many ids, people want to see only those that need their attention.
void Cancel::report(CancelResult result) {
  const auto was = [&](std::string_view state) { return std::ranges::count(result.channels, state, &wire::Fate::state) > 0; };
  const bool runs = was("in_flight");
  if (result.result != CancelResult::kCancelled && (runs || was("waiting") || was("deferred"))) ++partly_;
  letters_stay_ = letters_stay_ || was(CancelResult::kDeadLetter);
  const bool first = reported_++ == 0;
  ++counts_[result.result];
  if (runs) ++running_;
  if (command_.format == Format::json) {
    session_.terminal.print((first ? "{\"results\": [\n  " : ",\n  ") + wire::cancel_result_json(result));
  } else if (command_.format == Format::plain) {
    const std::string text = table_of(std::span(&result, 1), Format::plain).text();
    session_.terminal.print(std::string_view(text).substr(first ? 0 : text.find('\n') + 1));
  } else if (rows_.size() < kRowsMax && (wanted() <= kRowsMax || runs || result.result != CancelResult::kCancelled)) {
    rows_.push_back(std::move(result));
  }
}

std::string Cancel::summary() const {
  const auto cancelled = counts_.find(CancelResult::kCancelled);
  std::string text = fmt::format("cancelled {} of {} in the {}", grouped(cancelled == counts_.end() ? 0 : cancelled->second),
                                 count_of(wanted(), "message"), target_text(command_));
  if (partly_ > 0) text += fmt::format(", and {} in only some Channels", grouped(partly_));
  if (running_ > 0) text += fmt::format("; in flight: {}", grouped(running_));
  for (const auto& [result, count] : counts_)
    if (result != CancelResult::kCancelled) text += fmt::format("; {}: {}", result, grouped(count));
  return text;
}

std::string Cancel::progress(Now) const {
  const std::string waiting = "waiting for " + session_.calls.awaited();
  return reported_ == 0 ? waiting : fmt::format("{} of {} done", grouped(reported_), count_of(wanted(), "id"));
}

void Cancel::interrupt() {
  session_.terminal.complain(divided_ ? "Interrupted. Some messages may be cancelled. It is safe to run the command again."
                                      : "Interrupted. Nothing was changed.");
}

void Cancel::finish() {
  RQ_CHECK(reported_ == wanted());
  Terminal& terminal = session_.terminal;
  const auto has = [this](std::string_view result) { return counts_.contains(result); };
  const bool complete = !has(CancelResult::kUnresolved) && !has(CancelResult::kRefused);
  if (command_.format == Format::json)
    terminal.print(fmt::format("{}\n], \"complete\": {}}}\n", reported_ == 0 ? "{\"results\": [" : "", complete));
  if (!rows_.empty()) terminal.say(table_of(rows_, Format::table).text());
  if (command_.format == Format::table) terminal.say(summary());
  if (rows_.size() == kRowsMax && reported_ > kRowsMax)
    terminal.complain("Add -o plain or -o json to see the result of every id.");
  if (reported_ == 0) terminal.complain(kNoIdsText);
  std::vector<std::string> left;
  if (has(CancelResult::kUnresolved)) left.emplace_back("an unresolved message may still be delivered, so run the command again");
  if (has(CancelResult::kRefused)) left.emplace_back("a refused message is not cancelled");
  if (letters_stay_) left.emplace_back("a dead letter stays until `dead-letters purge TOPIC CHANNEL --id ID`");
  if (has(CancelResult::kFinishedOrLetter))
    left.emplace_back(
        "a message may be one of the letters or redriven jobs whose original IDs are unknown, so look for it with `find "
        "--contains`");
  if (brokers_lack_)
    left.emplace_back("an id of another Broker is not cancelled, so name all Brokers of the cluster");
  else if (has(CancelResult::kUnknown) && !command_.unique_id.empty())
    left.push_back(fmt::format("no job of {} has this unique ID", command_.argument));
  else if (has(CancelResult::kUnknown))
    left.push_back(
        fmt::format("an unknown message is of another Topic than {}, or was finished and is no longer stored, or the id is "
                    "that of a dead letter, which `dead-letters purge` removes",
                    command_.argument));
  session_.end(left.empty() ? 0 : 1, fmt::format("{}", fmt::join(left, "; ")));
}

}  // namespace rq::ctl
