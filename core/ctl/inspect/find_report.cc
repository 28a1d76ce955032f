// What `find` prints.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <tuple>

#include "core/base/base64.h"
#include "core/base/utc.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/ctl/inspect/find.h"

namespace rq::ctl {
namespace {

std::string moment_text(std::optional<std::int64_t> ms) { return ms ? rfc3339_seconds(*ms / 1'000) : ""; }

std::string progress_of(const std::string& state, const wire::Fate& fate) {
  if (state == "in_flight") return fate.holder.empty() ? "the Broker is moving it" : "held by " + escaped_controls(fate.holder);
  if (state == "deferred") return "until " + moment_text(fate.due_at_ms);
  if (state == "skipped") return "it was not meant for this Channel";
  if (state == "discarded") return "it was emptied, purged or dropped, or it expired";
  if (state == "finished_or_discarded") return "the Broker has no record of whether it ran";
  if (state == "finished_or_letter")
    return "the Channel has dead letters or redriven jobs whose original IDs are unknown; try --contains";
  return {};
}

// The Broker calls a cancelled job finished, as older clients expect.
std::string shown_state(const std::string& state, const wire::Fate& fate) {
  return fate.cancelled == true && state.starts_with("finished") ? "cancelled" : state;
}

std::string detail_of(const wire::Fate& fate) {
  std::vector<std::string> parts{progress_of(shown_state(fate.state, fate), fate)};
  if (!fate.letter_id.empty()) {
    parts.push_back("cause: " + (fate.cause.empty() ? "unknown" : fate.cause));
    parts.push_back(fate.letter_ids.size() > 1 ? fmt::format("letters {}", fmt::join(fate.letter_ids, ", "))
                                               : "letter " + fate.letter_id);
  }
  if (!fate.redriven_id.empty()) parts.push_back("now message " + fate.redriven_id);
  parts.push_back(escaped_controls(shown_state(fate.redriven_state, fate)));
  parts.push_back(progress_of(shown_state(fate.redriven_state, fate), fate));
  std::erase(parts, "");
  return fmt::format("{}", fmt::join(parts, "; "));
}

}  // namespace

std::string_view Find::verdict() const {
  std::vector<wire::Whereabouts> answers;
  for (const Source& source : sources_)
    if (source.first) answers.push_back(*source.first);
  if (!by_id() && !found_.empty()) return "found";
  if (!std::ranges::all_of(sources_, &Source::done)) return "interrupted";
  return wire::verdict_of(answers, std::ranges::none_of(sources_, &Source::failed));
}

std::string Find::table() const {
  std::vector<Table::Column> columns{{"ID"}, {"BROKER"}, {"PUBLISHED"}, {"CHANNEL"}, {"STATE"}, {"ATTEMPTS", true}, {"DETAIL"}};
  if (!by_id()) columns.push_back({"MATCH"});
  if (shows_bodies()) columns.push_back({"BODY"});
  Table table(command_.format, std::move(columns));
  for (const Found& found : found_) {
    const wire::Whereabouts& message = found.message;
    const std::vector<wire::Fate> none{{.state = message.status}};
    std::string body = escaped_controls(found.body.value_or(""));
    for (const wire::Fate& fate : message.channels.empty() ? none : message.channels) {
      std::vector<std::string> cells{message.id,
                                     found.broker,
                                     moment_text(message.published_at_ms),
                                     fate.channel,
                                     shown_state(fate.state, fate),
                                     fate.attempts > 0 ? table.number(fate.attempts) : "",
                                     detail_of(fate)};
      if (!by_id()) cells.push_back(escaped_controls(found.excerpt.value_or("")));
      if (shows_bodies()) cells.push_back(body);
      if (command_.format == Format::table) body.clear();  // People read it once, and a script may pick any row.
      table.add(std::move(cells));
    }
  }
  return table.text();
}

std::string Find::json() const {
  boost::json::array messages, covered, missing;
  for (const Found& found : found_) {
    boost::json::object row = boost::json::parse(wire::whereabouts_json(found.message)).as_object();
    for (const char* key : {"has_topic", "letter_topics", "stored_since_ms"}) row.erase(key);
    row["broker"] = found.broker;
    if (found.excerpt) row["match"] = escaped_controls(*found.excerpt);
    if (found.body) {
      row["size"] = found.body->size();
      row["body"] = is_utf8(*found.body) ? kube::Json(*found.body) : kube::Json();
      row["body_base64"] = to_base64(*found.body);
    }
    messages.push_back(std::move(row));
  }
  for (const Source& source : sources_) {
    if (source.failed) missing.emplace_back(source.broker);
    if (!source.first) continue;
    boost::json::object row;
    row["broker"] = source.broker;
    row["complete"] = source.complete();
    if (const auto from = by_id() ? source.first->stored_since_ms : source.oldest_ms) row["from_ms"] = *from;
    if (source.newest_ms) row["to_ms"] = *source.newest_ms;
    if (!by_id()) row["read"] = source.read;
    covered.push_back(std::move(row));
  }
  return pretty(boost::json::object{
      {"result", std::string(verdict())}, {"messages", messages}, {"covered", covered}, {"missing_brokers", missing}});
}

bool Find::lacks_a_body() const {
  return shows_bodies() && std::ranges::any_of(found_, [](const Found& found) { return found.message.found() && !found.body; });
}

void Find::print() {
  Terminal& terminal = session_.terminal;
  std::ranges::sort(found_, {},
                    [](const Found& found) { return std::tie(found.message.published_at_ms, found.message.id, found.broker); });
  if (lacks_a_body()) terminal.complain(fmt::format("The body cannot be shown: {}.", why_no_body_));
  if (command_.format == Format::json) return terminal.print(json());
  for (const Found& found : found_)
    if (command_.raw && found.body) session_.print_raw(*found.body);
  if (!command_.raw && !found_.empty()) terminal.print(table());
  if (command_.format == Format::table && !shows_bodies() && verdict() == "found")
    terminal.complain("Add --body to see the whole body.");
  for (const Source& source : sources_) {
    if (!source.first || !source.first->has_topic) continue;
    const std::optional<std::int64_t> since = source.first->stored_since_ms;
    if (by_id() && source.first->status == "gone")
      terminal.complain(fmt::format("{}: it stores {}{}", source.broker,
                                    since ? "messages of this Topic back to " : "no message of this Topic", moment_text(since)));
    if (by_id()) continue;
    const std::string span =
        source.oldest_ms ? fmt::format(", covering {} to {}", moment_text(source.oldest_ms), moment_text(source.newest_ms)) : "";
    terminal.complain(fmt::format("{}: read {}{}{}", source.broker, count_of(source.read, "stored message"), span,
                                  source.complete() ? "" : ", and stopped early"));
  }
  if (!by_id() && matches_ == command_.limit) terminal.complain("There may be more matches: raise --limit.");
}

void Find::finish() {
  print();
  const std::string_view result = verdict();
  const bool incomplete = by_id() ? command_.raw && lacks_a_body() : std::ranges::any_of(sources_, &Source::failed);
  if (result == "found") return session_.end(incomplete ? 1 : 0);
  if (result == "no_topic") return session_.end(1, missing_target_text(command_, true));
  if (result == "broker_down" && bodies_withheld_)
    return session_.end(1, "--contains needs the bodies, which a Broker withholds; --id works without them");
  if (result == "broker_down") return session_.end(1, "the message may be on a Broker that is down or could not be searched");
  if (!by_id()) return session_.end(1, "no stored message of that span contains this text");
  if (!command_.unique_id.empty())
    return session_.end(1, result == "no_longer_stored"
                               ? "the job with this unique ID is no longer stored: it was finished, cancelled or discarded"
                               : fmt::format("no job of {} has this unique ID", command_.argument));
  if (result == "no_longer_stored")
    return session_.end(
        1, fmt::format("message {} is no longer stored: it was finished, cancelled or discarded, unless it is of another Topic",
                       command_.id));
  const bool known =
      std::ranges::any_of(sources_, [](const Source& source) { return source.first && source.first->status == "absent"; });
  session_.end(1, known ? fmt::format("Topic {} has no message {}", command_.argument, command_.id)
                        : fmt::format("the id {} is of none of these Brokers", command_.id));
}

}  // namespace rq::ctl
