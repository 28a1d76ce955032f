#include "core/broker/http/http_arguments.h"

#include <fmt/format.h>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "core/base/attributes.h"
#include "core/base/hex.h"
#include "core/base/text.h"
#include "core/nsq/last_error.h"
#include "core/nsq/names.h"
#include "core/wire/failed_jobs.h"
#include "core/wire/message_ids.h"
#include "core/wire/narrowing.h"
#include "core/wire/tail.h"

namespace rq::broker {
namespace {

// Reads the arguments of one query and keeps the first refusal.
class Arguments {
 public:
  explicit Arguments(std::string_view text) {
    if (auto parsed = http::Query::parse(text)) {
      query_ = std::move(*parsed);
    } else {
      refuse("INVALID_REQUEST");
    }
  }

  std::string topic() { return name("topic", "MISSING_ARG_TOPIC", "INVALID_TOPIC"); }
  std::string channel() { return name("channel", "MISSING_ARG_CHANNEL", "INVALID_ARG_CHANNEL"); }
  std::string optional_channel(std::string_view key) { return name(key, {}, "INVALID_ARG_CHANNEL"); }

  std::uint64_t number(std::string_view key, std::uint64_t least, std::uint64_t most, std::uint64_t otherwise) {
    const std::string* text = query_.find(key);
    if (text == nullptr) return otherwise;
    const std::optional<std::uint64_t> value = parse_decimal(*text);
    if (value && *value >= least && *value <= most) return *value;
    refuse("E_BAD_ARGUMENT", fmt::format("{} must be a number from {} to {}", key, least, most));
    return otherwise;
  }

  std::string text(std::string_view key, std::size_t bytes_max) {
    const std::string* text = query_.find(key);
    if (text != nullptr && text->size() > bytes_max)
      refuse("E_BAD_ARGUMENT", fmt::format("{} has at most {} bytes", key, bytes_max));
    return text == nullptr ? std::string() : *text;
  }

  std::optional<storage::MessageId> id(std::string_view key) {
    const std::string* text = query_.find(key);
    if (text == nullptr) return std::nullopt;
    const std::optional<std::uint64_t> value = parse_hex16(*text);
    if (!value) refuse("E_BAD_ARGUMENT", fmt::format("{} must be 16 lowercase hexadecimal digits", key));
    return value;
  }

  std::vector<storage::MessageId> ids(std::string_view missing) {
    const std::string* text = query_.find("id");
    auto list = text != nullptr && !text->empty() ? wire::parse_ids(*text) : std::unexpected(std::string(missing));
    if (!list) refuse("E_BAD_ARGUMENT", list.error());
    return std::move(list).value_or(std::vector<storage::MessageId>());
  }

  storage::UniqueHash unique_id() {
    const std::string* text = query_.find("unique_id");
    if (text == nullptr) return {};
    if (const std::string_view defect = defect_of_unique_id(*text); !defect.empty()) refuse("E_BAD_ARGUMENT", defect);
    if (query_.find("id") != nullptr) refuse("E_BAD_ARGUMENT", "give either id or unique_id");
    return storage::UniqueHash::of(*text);
  }

  std::optional<wire::Tail> tail() {
    const std::string* text = query_.find("tail");
    if (text == nullptr) return std::nullopt;
    const std::optional<wire::Tail> value = wire::parse_tail(*text);
    if (!value) refuse("E_BAD_ARGUMENT", fmt::format("tail must be {}", wire::kTailSyntax));
    return value;
  }

  wire::FailedCursor cursor() {
    const std::string* text = query_.find("after");
    std::optional<wire::FailedCursor> value = wire::parse_failed_cursor(text != nullptr ? std::string_view(*text) : "");
    if (!value) refuse("E_BAD_ARGUMENT", "after must be the `next` of an earlier page");
    return std::move(value).value_or(wire::FailedCursor{});
  }

  template <class Value>
  std::optional<Value> choice(std::string_view key, std::initializer_list<std::pair<std::string_view, Value>> choices) {
    const std::string* text = query_.find(key);
    if (text == nullptr) return std::nullopt;
    std::string names;
    for (const auto& [word, value] : choices) {
      if (word == *text) return value;
      names.append(names.empty() ? "" : ", ").append(word);
    }
    refuse("E_BAD_ARGUMENT", fmt::format("{} must be one of {}", key, names));
    return std::nullopt;
  }

  void refuse(std::string_view code, std::string_view detail = {}) {
    if (!refusal_) refusal_ = http::error_response(400, code, detail);
  }
  template <class Request>
  std::expected<Request, http::Response> result(Request request) {
    if (refusal_) return std::unexpected(std::move(*refusal_));
    return request;
  }

 private:
  std::string name(std::string_view key, std::string_view missing, std::string_view invalid) {
    const std::string* text = query_.find(key);
    if (text == nullptr && !missing.empty()) refuse(missing);
    if (text != nullptr && !nsq::valid_name(*text)) refuse(invalid);
    return text == nullptr ? std::string() : *text;
  }

  http::Query query_;
  std::optional<http::Response> refusal_;
};

}  // namespace

std::optional<std::string_view> narrowing_argument(const http::Query& query,
                                                   std::initializer_list<std::string_view> implemented) {
  for (const std::string_view key : wire::kNarrowingArguments) {
    const std::string* value = query.find(key);
    if (value != nullptr && !value->empty() && std::ranges::find(implemented, key) == implemented.end()) return key;
  }
  return std::nullopt;
}

std::optional<http::Response> refuse_arguments_in_body(std::string_view body) {
  body = trimmed(body, " \t\r\n");
  if (body.empty() || body == "{}" || body == "null") return std::nullopt;
  return http::error_response(400, "E_BAD_ARGUMENT", "this route takes its arguments in the query, and no body");
}

std::expected<FindArguments, http::Response> parse_find(std::string_view query) {
  Arguments arguments(query);
  std::string channel = arguments.optional_channel("channel");
  // Naming a Channel can stand in for a token, which must not open the other Topics.
  const auto given = http::Query::parse(query);
  const storage::UniqueHash unique_id = arguments.unique_id();
  const bool searches_all = !unique_id && given && given->find("topic") == nullptr && given->find("channel") == nullptr;
  std::string topic = searches_all ? "" : arguments.topic();
  const std::optional<storage::MessageId> id = arguments.id("id");
  if (!id && !unique_id) arguments.refuse("E_BAD_ARGUMENT", "id must name the message to find");
  return arguments.result(FindArguments{std::move(topic), std::move(channel), id.value_or(0), unique_id});
}

std::expected<FindArguments, http::Response> parse_key_retry(std::string_view query) {
  Arguments arguments(query);
  FindArguments job{arguments.topic(), arguments.channel(), arguments.id("id").value_or(0)};
  if (job.id == 0) arguments.refuse("E_BAD_ARGUMENT", "id must name the job to retry");
  return arguments.result(std::move(job));
}

std::expected<queue::PeekRequest, http::Response> parse_peek(Route route, std::string_view query) {
  using Scope = queue::PeekRequest::Scope;
  using State = queue::MessageState;
  Arguments arguments(query);
  queue::PeekRequest request;
  request.topic = arguments.topic();
  if (route == Route::blocked_keys) {
    request.scope = Scope::blocked_keys;
    request.channel = arguments.channel();
    request.limit = static_cast<std::uint32_t>(arguments.number("limit", 1, kPeekMessagesMax, request.limit));
    request.errors = arguments.choice<bool>("errors", {{"true", true}, {"false", false}}).value_or(true);
    return arguments.result(std::move(request));
  }
  if (route == Route::dead_letters) {
    request.scope = Scope::dead_letters;
    request.channel = arguments.channel();
    request.via = arguments.optional_channel("via");
  } else {
    request.scope = arguments.choice<Scope>("scope", {{"backlog", Scope::backlog}, {"log", Scope::log}}).value_or(Scope::backlog);
    request.channel = arguments.optional_channel("channel");
  }
  request.state = arguments.choice<State>(
      "state", {{"waiting", State::waiting}, {"in_flight", State::in_flight}, {"deferred", State::deferred}});
  if (request.scope == Scope::log && (request.state || !request.channel.empty()))
    arguments.refuse("E_BAD_ARGUMENT", "scope=log takes neither channel nor state");
  request.id = arguments.id("id");
  request.since_ms = static_cast<std::int64_t>(arguments.number("since_ms", 0, INT64_MAX / kMillisecond, 0));
  request.from = arguments.number("from", 0, INT64_MAX, 1);
  request.limit = static_cast<std::uint32_t>(arguments.number("limit", 1, kPeekMessagesMax, request.limit));
  request.body_bytes = static_cast<std::uint32_t>(arguments.number("body_bytes", 0, kMessageBytesCeiling, kPeekBodyBytesDefault));
  return arguments.result(std::move(request));
}

std::expected<queue::TransferRequest, http::Response> parse_transfer(Route route, std::string_view query) {
  using Kind = queue::TransferRequest::Kind;
  Arguments arguments(query);
  queue::TransferRequest request;
  const bool removes = is_purge(route) || route == Route::failed_discard;
  request.kind = route == Route::letters_move ? Kind::move : removes ? Kind::purge : Kind::redrive;
  request.topic = arguments.topic();
  request.channel = arguments.channel();
  if (request.kind == Kind::move) {
    request.ids = {arguments.id("id").value_or(0)};
    if (request.ids.front() == 0) arguments.refuse("E_BAD_ARGUMENT", "id must name the message to move");
    request.blocking = arguments.choice<bool>("blocking", {{"true", true}, {"false", false}}).value_or(false);
  } else if (is_for_failed_jobs(route)) {
    // A dead letter's own id works only once, so the request is safe to repeat.
    request.strict = true;
    request.via = arguments.optional_channel("via");
    request.ids = arguments.ids("id must name the dead letters");
    if (!std::ranges::all_of(request.ids, [&](auto id) { return wire::node_of(id) == wire::node_of(request.ids.front()); }))
      arguments.refuse("E_BAD_ARGUMENT", "all ids must be of one Broker, which means that they share their first four digits");
  } else if (route == Route::letters_redrive_ids || route == Route::letters_purge_ids) {
    request.via = arguments.optional_channel("via");
    request.ids =
        arguments.ids(is_purge(route) ? "id must name the dead letter to purge" : "id must name the dead letter to redrive");
  } else {
    request.via = arguments.optional_channel("via");
    if (const std::optional<wire::Tail> tail = arguments.tail()) {
      request.tail = tail->id;
      request.tail_start = tail->start;
    }
  }
  if (route == Route::letters_redrive) request.limit = arguments.number("limit", 1, kRedriveMessagesMax, request.limit);
  if (request.kind == Kind::purge)
    request.with_refused = arguments.choice<bool>("with_refused", {{"true", true}, {"false", false}}).value_or(false);
  return arguments.result(std::move(request));
}

// The Console merges the lists of all Brokers by millisecond, node id and position. The three arguments `after_*` name the last
// row that it has shown, which may be another Broker's.
std::expected<queue::PeekRequest, http::Response> parse_console_list(std::string_view query, std::uint64_t node_id) {
  constexpr std::uint64_t kMostMs = INT64_MAX / kMillisecond - 1;
  Arguments arguments(query);
  queue::PeekRequest request{.scope = queue::PeekRequest::Scope::dead_letters, .strict = true};
  request.topic = arguments.topic();
  request.channel = arguments.channel();
  request.id = arguments.id("id");
  request.limit = static_cast<std::uint32_t>(arguments.number("limit", 1, kPeekMessagesMax, request.limit));
  request.errors = arguments.choice<bool>("errors", {{"true", true}, {"false", false}}).value_or(false);
  request.from = arguments.number("from", 0, INT64_MAX, 1);
  const std::uint64_t after_node = arguments.number("after_node", 0, UINT16_MAX, 0);
  const std::uint64_t after_position = arguments.number("after_position", 0, INT64_MAX - 1, 0);
  const std::uint64_t after_ms = arguments.number("after_ms", 0, kMostMs, 0) + (node_id < after_node ? 1 : 0);
  request.since_ms = static_cast<std::int64_t>(std::max(after_ms, arguments.number("since_ms", 0, kMostMs, 0)));
  if (node_id == after_node) request.from = std::max(request.from, after_position + 1);
  request.error_part = arguments.text("error", nsq::kLastErrorBytesMax);
  request.error_group = arguments.id("group");
  request.counts = arguments.choice<bool>("count", {{"true", true}, {"false", false}}).value_or(false);
  if (const std::optional<wire::Tail> tail = arguments.tail()) {
    request.tail = tail->id;
    request.tail_start = tail->start;
  }
  return arguments.result(std::move(request));
}

std::expected<queue::TransferRequest, http::Response> parse_console_transfer(Route route, std::string_view query) {
  std::expected<queue::TransferRequest, http::Response> request = parse_transfer(route, query);
  if (!request) return request;
  // Of the unfinished jobs, the Console may give up only those that block their keys.
  (route == Route::letters_move ? request->blocking : request->strict) = true;
  return request;
}

std::expected<queue::PeekRequest, http::Response> parse_failed_list(std::string_view query, std::uint64_t node_id) {
  Arguments arguments(query);
  queue::PeekRequest request{
      .scope = queue::PeekRequest::Scope::dead_letters, .body_bytes = wire::kFailedBodyBytes, .strict = true};
  request.topic = arguments.topic();
  request.channel = arguments.channel();
  request.via = arguments.optional_channel("via");
  request.id = arguments.id("id");
  request.from = std::max<std::uint64_t>(arguments.cursor()[node_id], 1);
  request.limit = static_cast<std::uint32_t>(arguments.number("limit", 1, kPeekMessagesMax, wire::kFailedJobsDefault));
  return arguments.result(std::move(request));
}

std::expected<queue::CancelRequest, http::Response> parse_cancel(std::string_view query) {
  Arguments arguments(query);
  queue::CancelRequest request;
  request.topic = arguments.topic();
  request.channel = arguments.optional_channel("channel");
  request.unique_id = arguments.unique_id();
  if (!request.unique_id) request.ids = arguments.ids("id must name the message to cancel");
  return arguments.result(std::move(request));
}

std::expected<RewindArguments, http::Response> parse_rewind(std::string_view query) {
  // Every time in seconds lies below the least time in milliseconds, and would rewind to the oldest message without a word.
  constexpr std::uint64_t kLeastMs = 100'000'000'000, kMostMs = INT64_MAX / kMillisecond;
  Arguments arguments(query);
  RewindArguments parsed;
  parsed.topic = arguments.topic();
  parsed.channel = arguments.channel();
  const std::uint64_t since_ms = arguments.number("since_ms", 0, kMostMs, 1);
  if (since_ms > 0 && since_ms < kLeastMs)
    arguments.refuse("E_BAD_ARGUMENT", "since_ms must be a Unix time in milliseconds, or 0 for the oldest message");
  parsed.request.since_ms = static_cast<std::int64_t>(since_ms);
  parsed.request.create = arguments.choice<bool>("create", {{"true", true}, {"false", false}}).value_or(false);
  parsed.request.dry_run = arguments.choice<bool>("dry_run", {{"true", true}, {"false", false}}).value_or(false);
  return arguments.result(std::move(parsed));
}

std::expected<PolicyRequest, http::Response> parse_policy(std::string_view query) {
  Arguments arguments(query);
  PolicyRequest request;
  request.topic = arguments.topic();
  const std::optional<bool> discards =
      arguments.choice<bool>("delivery_mode", {{DeliveryPolicy::kReliable, false}, {DeliveryPolicy::kTtlDiscard, true}});
  if (!discards) arguments.refuse("E_BAD_TOPIC_POLICY", policy_message("delivery_mode must be {reliable} or {discard}"));
  request.policy = {discards.value_or(false), arguments.number("message_ttl_seconds", 0, UINT64_MAX, 0)};
  if (!request.policy.valid())
    arguments.refuse("E_BAD_TOPIC_POLICY",
                     policy_message("message_ttl_seconds must be 1 to {max} for {discard}, and absent for {reliable}"));
  request.create = arguments.choice<bool>("create", {{"true", true}, {"false", false}}).value_or(false);
  return arguments.result(std::move(request));
}

}  // namespace rq::broker
