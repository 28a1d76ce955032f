#include "core/ctl/inspect/find.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/ctl/common/excerpt.h"
#include "core/ctl/common/holding.h"
#include "core/ctl/common/json_text.h"
#include "core/ctl/common/table.h"
#include "core/wire/unique_ids.h"

namespace rq::ctl {
namespace {
constexpr const char* kShowsNoBodies =
    "it has no admin token (security.admin_token_file), so it shows no bodies unless security.open_bodies is set";
}  // namespace

void Find::start(Now now) {
  const Since since = command_.since.value_or(Since{});
  since_ms_ = std::clamp<std::int64_t>(since.ago ? now.wall.ms() - since.ms : since.ms, 0, INT64_MAX / kMillisecond);
  for (const Broker& broker : session_.brokers) sources_.push_back({broker.name});
  for (Source& source : sources_) ask(source, now);
}

// A search by content begins with an id that no message has. Its answer names the logs to read.
void Find::ask(Source& source, Now now) {
  Question question{.token = session_.tokens.admin, .limit_ns = source.first ? 3 * kReadNs : kReadNs};
  if (source.first) question.retry_until = now.mono + kReadNs;
  if (!source.first || !source.matches.empty()) {
    const std::string id = by_id() ? command_.id : source.first ? source.matches.front().id : hex16(0);
    if (question.token.empty()) question.token = session_.tokens.console;
    question.target = target_of("/v1/find", {{"topic", command_.argument}, {"id", id}, {"unique_id", command_.unique_id}});
  } else if (!source.copies.empty()) {
    question.target = target_of("/v1/peek", {{"topic", source.copies.front().topic},
                                             {"scope", "log"},
                                             {"id", source.copies.front().id},
                                             {"body_bytes", std::to_string(kMessageBytesMax)}});
  } else if (!source.logs.empty() && matches_ < command_.limit) {
    question.target = target_of("/v1/peek", {{"topic", source.logs.front()},
                                             {"scope", "log"},
                                             {"from", std::to_string(source.from)},
                                             {"since_ms", source.from == 0 ? std::to_string(since_ms_) : ""},
                                             {"limit", "1000"},
                                             {"body_bytes", std::to_string(kMessageBytesMax)}});
  } else {
    source.done = true;
    return;
  }
  session_.calls.ask(source.broker, std::move(question), now);
}

void Find::on_answer(Answer answer, Now now) {
  Source& source = *std::ranges::find(sources_, answer.broker, &Source::broker);
  if (!source.copies.empty()) {
    take_copy(source, answer);
    answer.failure.clear();  // The message's state is known even if its body is not.
  } else if (by_id() && answer.target_missing()) {
    source.first = wire::Whereabouts{.id = command_.id, .status = "absent"};  // Other Brokers may have the Topic.
    answer.failure.clear();
  } else if (std::optional<wire::Whereabouts> unknown =
                 command_.unique_id.empty() ? std::nullopt : wire::read_unknown_unique_id(compact(answer.document))) {
    source.first = std::move(unknown);
    answer.failure.clear();
  } else if (answer.failure.empty()) {
    answer.failure =
        source.first && source.matches.empty() ? take_page(source, answer.document) : take_whereabouts(source, answer.document);
  }
  if (answer.failure.empty()) {
    ask(source, now);
  } else {
    session_.report(answer);
    source.done = true;
    source.failed = true;
  }
  if (std::ranges::all_of(sources_, &Source::done)) finish();
}

std::string Find::take_whereabouts(Source& source, const kube::Json& document) {
  std::optional<wire::Whereabouts> message = wire::read_whereabouts(compact(document));
  if (!message) return "its answer cannot be read";
  if (source.first) {
    Match& match = source.matches.front();
    found_.push_back({source.broker, std::move(*message), std::move(match.excerpt), std::move(match.body)});
    source.matches.pop_front();
    return {};
  }
  if (by_id() && (message->found() || !message->channels.empty())) found_.push_back({source.broker, *message});
  if (by_id() && message->found() && shows_bodies()) list_copies(source, *message);
  if (!by_id() && message->has_topic) {
    source.logs.assign(message->letter_topics.begin(), message->letter_topics.end());
    source.logs.push_front(command_.argument);
  }
  source.first = std::move(message);
  return {};
}

// An id is unique on its Broker, so a letter that is looked for in the wrong Topic is merely not found.
void Find::list_copies(Source& source, const wire::Whereabouts& message) const {
  if (message.status == "stored") source.copies.push_back({command_.argument, message.id});
  for (const wire::Fate& fate : message.channels) {
    if (!fate.redriven_id.empty()) source.copies.push_back({command_.argument, fate.redriven_id});
    if (fate.letter_id.empty()) continue;
    for (const std::string& topic : message.letter_topics) source.copies.push_back({topic, fate.letter_id});
  }
}

void Find::take_copy(Source& source, const Answer& answer) {
  source.copies.pop_front();
  if (answer.target_missing()) return;
  if (!answer.failure.empty() || !kube::flag_at(answer.document, {"bodies"})) {
    why_no_body_ = fmt::format("{}: {}", source.broker, answer.failure.empty() ? kShowsNoBodies : answer.failure);
    return source.copies.clear();
  }
  for (const kube::Json& row : kube::list_at(answer.document, {"messages"})) {
    std::ranges::find(found_, source.broker, &Found::broker)->body = message_of(source.broker, row).body;
    source.copies.clear();
  }
}

std::string Find::take_page(Source& source, const kube::Json& page) {
  if (!kube::flag_at(page, {"bodies"})) {
    bodies_withheld_ = true;
    return kShowsNoBodies;
  }
  const std::string_view log_id = kube::text_at(page, {"log_id"});
  if (std::exchange(source.log_id, log_id) != log_id && source.from > 0) {
    source.from = 0;  // After a restart, positions may mean other messages.
    return {};
  }
  if (source.from == 0) source.end = count_at(page, "end");
  for (const kube::Json& row : kube::list_at(page, {"messages"})) {
    if (matches_ == command_.limit) return {};
    Message message = message_of(source.broker, row);
    if (message.position >= source.end) break;
    ++source.read;
    if (source.logs.front() == command_.argument) {
      source.newest_ms = message.timestamp_ns / kMillisecond;
      if (!source.oldest_ms) source.oldest_ms = source.newest_ms;
    }
    std::optional<std::string> excerpt = message.body ? excerpt_around(*message.body, command_.contains) : std::nullopt;
    if (!excerpt || !source.matched.insert(message.first_id.empty() ? message.id : message.first_id).second) continue;
    if (!shows_bodies()) message.body.reset();
    source.matches.push_back({message.id, std::move(*excerpt), std::move(message.body)});
    ++matches_;
  }
  const std::uint64_t next = count_at(page, "next");
  source.from = next > source.from && next < source.end ? next : 0;
  if (source.from == 0) source.logs.pop_front();
  return {};
}

std::string Find::progress(Now) const {
  std::uint64_t read = 0, left = 0;
  for (const Source& source : sources_) {
    read += source.read;
    if (!source.done && source.from > 0) left += source.end - source.from;
  }
  if (left == 0) return "waiting for " + session_.calls.awaited();
  return fmt::format("read {} of about {}, and found {}", grouped(read), count_of(read + left, "message"), grouped(matches_));
}

}  // namespace rq::ctl
