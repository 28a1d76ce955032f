#include "core/console/letter_changes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "core/base/audit_event.h"
#include "core/base/check.h"
#include "core/base/hex.h"
#include "core/base/json_reader.h"
#include "core/http/query.h"
#include "core/wire/message_ids.h"

namespace rq::console {
namespace {

// Records a Broker's reply in its part. True if the Broker has more letters up to its tail, and can go on.
bool take_transfer(LetterChange::Part& part, const admin::Reply& reply, LetterChange::Action action) {
  if (reply.code() == "E_MESSAGE_NOT_FOUND") return false;  // Somebody else was faster.
  if (!reply.done()) {
    part.error = reply.failure();
    part.in_doubt = reply.outcome == admin::Outcome::unknown || reply.status >= 500;
    return false;
  }
  if (action == LetterChange::Action::retry_now) {
    part.done = 1;
    return false;
  }
  std::uint64_t count = 0, remaining = 0;
  JsonObject document;
  document.add(action == LetterChange::Action::discard ? "purged" : "moved", count);
  document.add("remaining", remaining);
  document.add("stopped", part.error, JsonObject::Need::optional);
  if (read_json(reply.body.bytes(), document)) {
    part.error = "its answer cannot be read";
    part.in_doubt = true;
    return false;
  }
  part.done += count;
  if (remaining > 0 && count == 0 && part.error.empty()) part.error = "it makes no progress";
  return remaining > 0 && part.error.empty();
}

// I4. False if the Broker has listed nothing.
bool take_matches(LetterChange::Part& part, const admin::Reply& reply, const LetterQuery& filter) {
  const BrokerLetters from = read_letters(reply, filter);
  part.error = from.detail;
  if (!from.page) return false;
  if (from.page->next && from.page->next <= part.next) {
    part.error = "it makes no progress";
    return false;
  }
  part.next = from.page->next;
  for (const Letter& letter : from.page->letters)
    if (const std::optional<std::uint64_t> id = parse_hex16(letter.id)) part.ids.push_back(*id);
  return true;
}

std::string change_target(const LetterChange& change, const LetterChange::Part& part) {
  using Action = LetterChange::Action;
  const std::string names =
      fmt::format("?topic={}&channel={}", http::percent_encode(change.topic), http::percent_encode(change.channel));
  const std::string ids = "&id=" + wire::ids_text(part.ids);
  if (change.releases_key())
    return fmt::format("{}/{}{}{}", kKeysPath, change.kind == Action::skip ? "skip" : "retry", names, ids);
  const std::string route = fmt::format("{}/{}", kLettersPath, change.kind == Action::discard ? "purge" : "redrive");
  if (!part.ids.empty()) return route + "-ids" + names + ids;
  RQ_CHECK(!change.filter && !part.tail.empty());  // Without either, a Broker would take everything.
  const std::string limit = change.kind == Action::retry ? fmt::format("&limit={}", LetterChanges::kLettersPerRequest) : "";
  return route + names + "&tail=" + part.tail + limit;
}

}  // namespace

std::uint64_t LetterChange::sum(std::uint64_t Part::* count) const {
  std::uint64_t out = 0;
  for (const Part& part : parts) out += part.*count;
  return out;
}

bool LetterChange::running() const { return std::ranges::any_of(parts, &Part::running); }

void put_change(JsonWriter& json, const LetterChange& change) {
  json.begin_object().key("id").value(change.id).key("action").value(change.action()).key("running").value(change.running());
  json.key("total").value(change.sum(&LetterChange::Part::total)).key("done").value(change.sum(&LetterChange::Part::done));
  json.key("brokers").begin_array();
  for (const LetterChange::Part& part : change.parts) {
    json.begin_object().key("broker").value(part.broker).key("total").value(part.total).key("done").value(part.done);
    json.key("error").text_or_null(part.error).key("in_doubt").value(part.in_doubt).end_object();
  }
  json.end_array().end_object();
}

std::string audit_fields(const manage::Person& person, std::string_view topic, std::string_view channel) {
  return fmt::format("topic={} channel={} user={} peer={}", topic, channel, json_quoted(person.name), person.address);
}

LetterChanges::LetterChanges(io::Host& host) : log_(host.log), client_(host, {.in_flight_max = 64, .connections_max = 256}) {}

const LetterChange* LetterChanges::find(std::string_view id) const {
  const auto found = std::ranges::find(changes_, id, &LetterChange::id);
  return found == changes_.end() ? nullptr : &*found;
}

const LetterChange& LetterChanges::start(LetterChange change, const BrokerAccess& access) {
  RQ_CHECK(running() == nullptr && !stopped_ && !change.parts.empty());
  if (changes_.size() == kKeptMax) changes_.pop_front();
  LetterChange& started = changes_.emplace_back(std::move(change));
  log("started", fmt::format("jobs={}", started.sum(&LetterChange::Part::total)));
  for (LetterChange::Part& part : started.parts) {
    RQ_CHECK(started.all ? !part.tail.empty() && part.ids.empty() : !part.ids.empty());
    part.running = true;
    send(part, access);
  }
  return started;
}

void LetterChanges::send(const LetterChange::Part& part, const BrokerAccess& access) {
  const LetterChange& change = changes_.back();
  const bool lists = change.filter && part.ids.empty();
  client_.start({.method = lists ? "GET" : "POST",
                 .target = lists ? change.filter->target(part.next.value()) + "&tail=" + part.tail : change_target(change, part),
                 .token = access.token,
                 .idempotent = true,
                 .response_bytes_max = 1 << 20,
                 .timeout_ns = kRequestNs},
                access.broker(part.broker));
}

void LetterChanges::on_reply(const admin::Reply& reply, const BrokerAccess& access) {
  LetterChange& change = changes_.back();
  LetterChange::Part& part = *std::ranges::find(change.parts, reply.broker, &LetterChange::Part::broker);
  RQ_CHECK(part.running);
  if (change.filter && part.ids.empty()) {
    part.running = take_matches(part, reply, *change.filter) && (!part.ids.empty() || part.next);
  } else {
    part.running = take_transfer(part, reply, change.kind);
    if (change.filter && !part.running) {
      part.ids.clear();
      part.running = part.error.empty() && part.next;
    }
  }
  if (part.running) send(part, access);
  if (!change.running()) log_results();
}

void LetterChanges::settle(const BrokerAccess& access, Now now) {
  while (const auto reply = client_.next()) on_reply(*reply, access);
  client_.settle(now);
}

void LetterChanges::stop() {
  stopped_ = true;
  client_.cancel_all();
  if (running() == nullptr) return;
  for (LetterChange::Part& part : changes_.back().parts) {
    if (!std::exchange(part.running, false)) continue;
    part.error = "the Console was stopped";
    part.in_doubt = true;
  }
  log_results();
}

void LetterChanges::log(std::string_view phase, std::string_view more) const {
  const LetterChange& change = changes_.back();
  std::vector<std::uint64_t> ids;
  for (const LetterChange::Part& part : change.parts) ids.insert(ids.end(), part.ids.begin(), part.ids.end());
  log_.log(io::Level::info, kChangeEvent,
           fmt::format("action={} {} ids={}{} change={} phase={} {}", change.action(),
                       audit_fields(change.person, change.topic, change.channel),
                       change.filter ? "matching"
                       : change.all  ? "all"
                                     : wire::ids_text(ids),
                       change.job_ids.empty() ? "" : " job_ids=" + wire::ids_text(change.job_ids), change.id, phase, more));
}

void LetterChanges::log_results() const {
  std::vector<std::string> results;
  for (const LetterChange::Part& part : changes_.back().parts)
    results.push_back(fmt::format("{}: {}{} of {}{}{}", part.broker, part.in_doubt ? "at least " : "", part.done, part.total,
                                  part.error.empty() ? "" : ", ", part.error));
  log("ended", fmt::format("done={} results={}", changes_.back().sum(&LetterChange::Part::done),
                           json_quoted(fmt::format("{}", fmt::join(results, "; ")))));
}

}  // namespace rq::console
