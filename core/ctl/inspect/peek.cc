#include "core/ctl/inspect/peek.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/value.hpp>
#include <span>

#include "core/base/utc.h"
#include "core/ctl/common/excerpt.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/ctl/inspect/backlog.h"

namespace rq::ctl {
namespace {

std::string holder_text(const kube::Json& holder) {
  const std::string_view address = kube::text_at(holder, {"remote_address"});
  std::string_view name = kube::text_at(holder, {"hostname"});
  if (name.empty()) name = kube::text_at(holder, {"client_id"});
  return name.empty() ? escaped_controls(address) : fmt::format("{} ({})", escaped_controls(name), escaped_controls(address));
}

std::string body_cell(const Message& message) {
  if (!message.body) return {};
  if (message.body->size() >= message.size) return escaped_controls(*message.body);
  return escaped_controls(whole_characters(*message.body)) + "...";
}

// A letter's own attempts are those in the dead-letter Topic. What counts is how often its Channel had tried it.
std::string attempts_of_letter(const Message& letter, const Table& table) {
  return letter.cause.empty() ? "" : table.number(letter.deliveries);
}

// The plain format keeps its columns, because scripts count them.
bool shows_keys(std::span<const Message> rows, Format format) {
  return format == Format::table && std::ranges::any_of(rows, [](const Message& row) { return !row.key.empty(); });
}

Table messages_table(std::span<const Message> rows, bool letters, Format format, WallTime now) {
  std::vector<Table::Column> columns{{"ID"},     {"BROKER"},     {"STATE"}, {"ATTEMPTS", true}, {"PUBLISHED"}, {"DUE"},
                                     {"HOLDER"}, {"SIZE", true}, {"BODY"}};
  if (letters) columns.insert(columns.end(), {{"CAUSE"}, {"FIRST ID"}, {"ERROR"}});
  const bool keys = shows_keys(rows, format);
  if (keys) columns.insert(columns.begin() + 1, Table::Column{"KEY"});
  Table table(format, std::move(columns));
  for (const Message& row : rows) {
    std::vector<std::string> cells{row.id,
                                   row.broker,
                                   row.state,
                                   letters ? attempts_of_letter(row, table) : table.number(row.attempts),
                                   time_text(row.timestamp_ns / kMillisecond, now, format),
                                   row.due_at_ms ? time_text(*row.due_at_ms, now, format) : "",
                                   holder_text(row.holder),
                                   table.number(row.size),
                                   body_cell(row)};
    if (letters) cells.insert(cells.end(), {row.cause.empty() ? "unknown" : row.cause, row.first_id, row.error});
    if (keys) cells.insert(cells.begin() + 1, row.key);
    table.add(std::move(cells));
  }
  return table;
}

// It leads with what tells why a letter is there. Only a letter in a Channel of the dead-letter Topic has a state of its own.
Table letters_for_people(std::span<const Message> rows, const Command& command, WallTime now) {
  const std::size_t error_bytes = command.id.empty() ? 60 : SIZE_MAX;
  std::vector<Table::Column> columns{{"ID"},         {"AGE", true}, {"CAUSE"}, {"ERROR"}, {"BODY"}, {"ATTEMPTS", true},
                                     {"SIZE", true}, {"FIRST ID"},  {"BROKER"}};
  if (!command.via.empty()) columns.insert(columns.end(), {{"STATE"}, {"HOLDER"}});
  const bool keys = shows_keys(rows, Format::table);
  if (keys) columns.insert(columns.begin() + 1, Table::Column{"KEY"});
  Table table(Format::table, std::move(columns));
  for (const Message& row : rows) {
    const auto age_seconds = static_cast<std::uint64_t>(std::max<std::int64_t>(0, now.ns - row.timestamp_ns) / kSecond);
    const std::string error =
        row.error.size() > error_bytes ? std::string(whole_characters(row.error.substr(0, error_bytes))) + "..." : row.error;
    std::vector<std::string> cells{row.id,
                                   Table::age(age_seconds),
                                   row.cause.empty() ? "unknown" : row.cause,
                                   error,
                                   body_cell(row),
                                   attempts_of_letter(row, table),
                                   table.number(row.size),
                                   row.first_id,
                                   row.broker};
    if (!command.via.empty()) cells.insert(cells.end(), {row.state, holder_text(row.holder)});
    if (keys) cells.insert(cells.begin() + 1, row.key);
    table.add(std::move(cells));
  }
  return table;
}

// What a listing by id has looked at.
std::string_view listed_text(const Command& command) {
  if (command.action != Action::peek) return "the Channel's dead letters";
  if (!command.state.empty()) return "the messages in that state";
  return command.channel.empty() ? "the messages that wait for a first Channel" : "the Channel's unfinished messages";
}

}  // namespace

void Peek::start(Now now) {
  for (const Broker& broker : session_.brokers) sources_.push_back({broker.name});
  merge(now);
}

void Peek::ask(Source& source, Now now) {
  source.asked = true;
  const std::string target = target_of(command_.action == Action::peek ? "/v1/peek" : "/v1/dead-letters",
                                       {{"topic", command_.argument},
                                        {"channel", command_.channel},
                                        {"via", command_.via},
                                        {"state", command_.state},
                                        {"id", command_.id},
                                        {"from", *source.next > 0 ? std::to_string(*source.next) : ""},
                                        {"limit", std::to_string(std::min(command_.limit - printed_, kPageMax))},
                                        {"body_bytes", std::to_string(command_.body_bytes)}});
  // A listing that has begun is worth a few retries.
  const Instant retry_until = source.end ? now.mono + kReadNs : Instant{};
  session_.calls.ask(source.broker,
                     {.target = target, .token = session_.tokens.admin, .limit_ns = kPageNs, .retry_until = retry_until}, now);
}

void Peek::on_answer(Answer answer, Now now) {
  if (checking_ > 0) return take_statistics(answer, now);
  Source& source = *std::ranges::find(sources_, answer.broker, &Source::broker);
  source.asked = false;
  if (answer.failure.empty() && is_of_another_log(source, answer.document))
    answer.failure = "the Topic was created again or restored during the listing";
  if (answer.failure.empty()) {
    take_page(source, answer.document);
  } else {
    source.next.reset();
    if (!answer.target_missing() || command_.action != Action::peek) {
      session_.report(answer);
      failed_.push_back(answer.broker);
    }
  }
  merge(now);
}

// A log does not shrink, and gets no newer message at a position that it had.
bool Peek::is_of_another_log(const Source& source, const kube::Json& page) {
  if (!source.end) return false;
  const auto replaces = [&](const kube::Json& row) {
    return count_at(row, "position") < *source.end && kube::text_at(row, {"id"}) > source.tail;
  };
  return count_at(page, "end") < *source.end || std::ranges::any_of(kube::list_at(page, {"messages"}), replaces);
}

void Peek::take_page(Source& source, const kube::Json& page) {
  found_ = true;
  if (!source.end) {
    depth_ += count_at(page, "depth");
    pending_ += count_at(page, "pending");
    source.end = count_at(page, "end");
    source.tail = kube::text_at(page, {"tail"});
  }
  for (const kube::Json& row : kube::list_at(page, {"messages"})) {
    Message message = message_of(source.broker, row);
    bodies_withheld_ = bodies_withheld_ || (!message.body && command_.body_bytes > 0);
    if (message.position < *source.end) source.page.push_back(std::move(message));
  }
  const std::uint64_t next = count_at(page, "next");
  source.next = next > *source.next && next < *source.end ? std::optional(next) : std::nullopt;
}

// The oldest message is known only while every Broker that has more has some in its page.
void Peek::merge(Now now) {
  while (printed_ < command_.limit) {
    Source* oldest = nullptr;
    bool known = true;
    for (Source& source : sources_) {
      if (source.page.empty() && source.next && !source.asked) ask(source, now);
      known = known && !source.asked;
      if (source.page.empty()) continue;
      if (oldest == nullptr || source.page.front().timestamp_ns < oldest->page.front().timestamp_ns) oldest = &source;
    }
    if (!known) return;
    if (oldest == nullptr) break;
    print(std::move(oldest->page.front()), now);
    oldest->page.pop_front();
  }
  conclude(now);
}

// A misspelt Channel has no dead letters either, which must not pass for good news.
void Peek::conclude(Now now) {
  if (command_.action == Action::peek || depth_ > 0 || !failed_.empty()) return finish(now);
  found_ = false;
  checking_ = sources_.size();
  for (const Source& source : sources_)
    session_.calls.ask(source.broker, {.target = target_of("/v1/stats", {{"topic", command_.argument}}), .limit_ns = kReadNs},
                       now);
}

void Peek::take_statistics(const Answer& answer, Now now) {
  found_ = found_ || !answer.failure.empty() || holding_of(command_, answer.broker, answer.document).has_target;
  if (--checking_ == 0) finish(now);
}

void Peek::print(Message message, Now now) {
  ++printed_;
  if (message.first_id.empty()) ++without_origin_;
  if (message.error.empty() && message.body && message.cause != "moved" && message.cause != "age") ++without_error_;
  if (command_.raw) {
    if (message.body) session_.print_raw(*message.body);
  } else if (command_.format == Format::json) {
    session_.terminal.print((printed_ == 1 ? "{\"messages\": [\n  " : ",\n  ") + message_json(message));
  } else {
    rows_.push_back(std::move(message));
    if (command_.format == Format::plain || rows_.size() == kPageMax) print_rows(now);
  }
}

void Peek::print_rows(Now now) {
  const Format format = command_.format;
  const bool letters = command_.action == Action::letters_list;
  const Table table = letters && format == Format::table ? letters_for_people(rows_, command_, now.wall)
                                                         : messages_table(rows_, letters, format, now.wall);
  rows_.clear();
  const std::string text = table.text();
  const bool repeats_heading = std::exchange(heading_printed_, true) && format == Format::plain;
  session_.terminal.print(std::string_view(text).substr(repeats_heading ? text.find('\n') + 1 : 0));
}

std::string Peek::progress(Now) const {
  if (printed_ == 0) return "waiting for " + session_.calls.awaited();
  return command_.format == Format::table ? "" : fmt::format("listed {} of {}", grouped(printed_), count_of(depth_, "message"));
}

// Whoever chooses dead letters by one of these fields would miss the others without a word.
void Peek::explain_missing_fields() const {
  if (without_error_ > 0)
    session_.terminal.complain(fmt::format(
        "No error is known for {} of these dead letters. A dead letter has one only if the worker sent it with the final "
        "attempt or let an HTTP lease expire.",
        grouped(without_error_)));
  if (without_origin_ > 0)
    session_.terminal.complain(
        fmt::format("No original ID is known for {} of these dead letters, so only their own IDs name them. Versions before "
                    "0.18.0 kept only the newest ones.",
                    grouped(without_origin_)));
}

void Peek::finish(Now now) {
  Terminal& terminal = session_.terminal;
  if (!found_)
    return session_.end(
        1, failed_.size() == sources_.size() ? session_.calls.all_failed_text() : missing_target_text(command_, failed_.empty()));
  if (command_.format == Format::json) {
    terminal.print(fmt::format("{}\n], \"depth\": {}, \"missing_brokers\": {}}}\n", printed_ == 0 ? "{\"messages\": [" : "",
                               depth_, compact(boost::json::array(failed_.begin(), failed_.end()))));
  } else if (!command_.raw && (!rows_.empty() || !heading_printed_)) {
    print_rows(now);
  }
  if (command_.format == Format::table && !command_.raw)
    terminal.say(fmt::format("\n{} of {}{}", grouped(printed_), failed_.empty() ? "" : "at least ",
                             count_of(depth_, command_.action == Action::peek ? "unfinished message" : "dead letter")));
  if (command_.channel.empty() && depth_ == 0 && command_.id.empty())
    terminal.complain(fmt::format("No messages wait for a first Channel. To see those of a Channel, run `peek {} CHANNEL`.",
                                  command_.argument));
  if (command_.action == Action::letters_list) explain_missing_fields();
  if (pending_ > 0) terminal.complain(pending_letters_text(command_.argument, command_.channel, pending_));
  if (bodies_withheld_)
    terminal.complain(
        "A Broker shows bodies and last errors only if it has an admin token (security.admin_token_file), because anybody who "
        "reaches its port could read them otherwise. Set security.open_bodies to allow that. `tail` shows new messages without "
        "either.");
  if (!command_.id.empty() && printed_ == 0)
    return session_.end(1, fmt::format("message {0} was not found among {2}; `find {1} --id {0} --body` shows its state and its "
                                       "body, even if it is finished",
                                       command_.id, command_.argument, listed_text(command_)));
  // A script that saves all letters may purge them next.
  if (bodies_withheld_ && command_.action == Action::letters_list && command_.format == Format::json &&
      command_.limit == UINT64_MAX)
    return session_.end(1, "the list lacks bodies, so it is no copy of the letters; add --body-bytes 0 if you need none");
  session_.end(failed_.empty() && !(command_.raw && bodies_withheld_) ? 0 : 1);
}

}  // namespace rq::ctl
