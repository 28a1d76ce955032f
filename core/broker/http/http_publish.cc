#include "core/broker/http/http_publish.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "core/base/bytes.h"
#include "core/base/crc32c.h"
#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/base/text.h"
#include "core/http/query.h"
#include "core/nsq/names.h"
#include "core/storage/format/envelope.h"
#include "core/storage/format/format_files.h"
#include "core/storage/format/types.h"
#include "core/wire/unique_ids.h"

namespace rq::broker {
namespace {

PublishParse publish_refused(int status, std::string_view code, std::string_view detail = {}) {
  return {http::error_response(status, code, detail), {}};
}

// The query with its Topic, or the refusal.
struct TopicParse {
  std::optional<http::Response> refusal;
  http::Query query;
  std::string topic;
};
TopicParse parse_topic(std::string_view text) {
  auto query = http::Query::parse(text);
  if (!query) return {http::error_response(400, "INVALID_REQUEST"), {}, {}};
  const std::string* topic = query->find("topic");
  if (topic == nullptr) return {http::error_response(400, "MISSING_ARG_TOPIC"), {}, {}};
  if (!nsq::valid_name(*topic)) return {http::error_response(400, "INVALID_TOPIC"), {}, {}};
  std::string name = *topic;
  return {std::nullopt, std::move(*query), std::move(name)};
}

// A signed decimal of milliseconds within 0..max; a sign is allowed.
std::optional<std::int64_t> parse_defer(std::string_view text, std::uint64_t max) {
  if (text.starts_with('+')) {
    text.remove_prefix(1);
    if (text.starts_with('-')) return std::nullopt;
  }
  std::int64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || text.empty()) return std::nullopt;
  if (value < 0 || static_cast<std::uint64_t>(value) > max) return std::nullopt;
  return value;
}

// Other unknown parameters are ignored, as nsqd ignores them. But a message must not run early because its delay was misspelt.
bool is_misspelt_delay(std::string_view key) {
  const std::string_view start = key.substr(0, 5);
  return key != "defer" && (equal_ignoring_case(start, "defer") || equal_ignoring_case(start, "delay"));
}

// Likewise, a job must not be stored twice because its unique ID was ignored.
std::string_view read_naming(std::string_view key, std::string_view value, queue::PublishNames& names) {
  if (key == "unique_id") {
    names.ids.push_back(storage::UniqueHash::of(value));
    return names.ids.size() > 1 ? "unique_id may be given only once" : defect_of_unique_id(value);
  }
  if (equal_ignoring_case(key.substr(0, 6), "unique")) return "the parameter for a unique ID is unique_id";
  if (key != "replace") return equal_ignoring_case(key, "replace") ? "the parameter is replace, in lower case" : "";
  names.replaces = value == "true" || value == "1";
  return names.replaces || value == "false" || value == "0" ? "" : "replace must be true or false";
}

PublishParse check_replace(PublishParse parsed) {
  const queue::PublishNames& names = parsed.request.names;
  if (parsed.refusal || !names.replaces || names.ids.size() == 1) return parsed;
  return publish_refused(400, "E_BAD_ARGUMENT", names.ids.empty() ? "replace needs a unique_id" : "replace takes only one job");
}

// What /pub and /mpub share.
PublishParse read_parameters(const TopicParse& topic, const PublishLimits& limits) {
  if (topic.refusal) return {topic.refusal, {}};
  PublishRequest request{topic.topic, {}, 0};
  for (const auto& [key, value] : topic.query) {
    if (key == "key") {
      if (const std::string_view defect = defect_of_key(value); !defect.empty())
        return publish_refused(400, "E_BAD_ARGUMENT", defect);
      if (!request.key.empty()) return publish_refused(400, "E_BAD_ARGUMENT", "key may be given only once");
      request.key = value;
    }
    if (key == "traceparent" && !value.empty()) {
      const bool is_doubled = request.lost_traceparent || !request.traceparent.empty();
      request.traceparent = is_doubled ? "" : usable_traceparent(value);
      request.lost_traceparent = request.traceparent.empty();
    }
    if (const std::string_view defect = read_naming(key, value, request.names); !defect.empty())
      return publish_refused(400, "E_BAD_ARGUMENT", defect);
    if (is_misspelt_delay(key))
      return publish_refused(400, "E_BAD_ARGUMENT", "the parameter for a delay is defer, in milliseconds");
    if (key == "ids" && value != "true" && value != "1" && value != "false" && value != "0")
      return publish_refused(400, "E_BAD_ARGUMENT", "ids must be true or false");
  }
  if (!request.names.ids.empty() && topic.query.find("id") != nullptr)
    return publish_refused(400, "E_BAD_ARGUMENT", "the Broker chooses the message id, so give only unique_id");
  if (const std::string* defer = topic.query.find("defer")) {
    const std::uint64_t most =
        limits.engine != nullptr ? static_cast<std::uint64_t>(limits.engine->defer_ms_max(request.topic)) : limits.defer_ms_max;
    const char* key =
        most == limits.defer_ms_max ? "queue.max_defer_ms, or the Topic's max_defer_seconds" : "the Topic's max_defer_seconds";
    const auto value = parse_defer(*defer, most);
    if (!value) {
      const char* hint = defer->find_first_not_of("0123456789") == std::string::npos ? "" : ", written as a whole number";
      return publish_refused(400, "INVALID_DEFER", "the delay must be 0 to " + std::to_string(most) + " ms (" + key + ")" + hint);
    }
    request.defer_ms = *value;
  }
  return {std::nullopt, std::move(request)};
}

PublishParse split_lines(PublishRequest request, const Slice& body, const PublishLimits& limits) {
  const std::string_view text = text_of(body.bytes());
  for (std::size_t at = 0, line = 1; at < text.size(); ++line) {
    std::size_t end = text.find('\n', at);
    if (end == std::string_view::npos) end = text.size();
    const std::size_t length = end - at;
    if (length > limits.message_bytes_max)
      return {message_too_big(fmt::format("line {} ({} bytes)", line, length), limits.message_bytes_max), {}};
    if (length > 0) {
      if (request.bodies.size() == storage::kBatchMessagesMax)
        return publish_refused(400, "E_BAD_BODY", "the batch has more than 65536 messages");
      request.bodies.push_back(body.sub(static_cast<std::uint32_t>(at), static_cast<std::uint32_t>(length)));
    }
    at = end + 1;
  }
  return {std::nullopt, std::move(request)};
}

// People count the messages of a batch from 1.
std::string message_name(std::size_t index, std::size_t count) { return fmt::format("message {} of {}", index + 1, count); }

std::optional<HttpRefusal> refuse_size(std::size_t index, std::size_t count, std::uint64_t bytes, std::uint64_t bytes_max) {
  if (bytes == 0) return http::error_response(413, "BAD_MESSAGE", message_name(index, count) + " must not be empty");
  if (bytes <= bytes_max) return std::nullopt;
  return message_too_big(fmt::format("{} ({} bytes)", message_name(index, count), bytes), bytes_max, "BAD_MESSAGE");
}

// count, then count times (size, bytes), all 32-bit big-endian; bytes behind the last message are ignored.
PublishParse split_binary(PublishRequest request, const Slice& body, const PublishLimits& limits) {
  const std::uint64_t most = std::min<std::uint64_t>(storage::kBatchMessagesMax, (limits.body_bytes_max - 4) / 5);
  if (body.size() < 4) return publish_refused(413, "BAD_BODY", "the batch ends before its message count, which takes 4 bytes");
  const std::uint32_t count = load32(body.data());
  if (count == 0 || count > most) {
    const std::string limit =
        most < storage::kBatchMessagesMax ? fmt::format(" ({} is {})", kBodyBytesKey, limits.body_bytes_max) : "";
    return publish_refused(413, "BAD_BODY", fmt::format("the message count is {}, and must be 1 to {}{}", count, most, limit));
  }
  std::uint32_t at = 4;
  request.bodies.reserve(std::min<std::uint32_t>(count, body.size() / 5));
  for (std::uint32_t i = 0; i < count; ++i) {
    if (body.size() - at < 4)
      return publish_refused(413, "BAD_MESSAGE", "the batch ends before the size of " + message_name(i, count));
    const std::uint32_t length = load32(body.data() + at);
    at += 4;
    if (auto refusal = refuse_size(i, count, length, limits.message_bytes_max)) return {std::move(refusal), {}};
    if (length > body.size() - at)
      return publish_refused(
          413, "BAD_MESSAGE",
          fmt::format("{} announces {} bytes, but only {} follow", message_name(i, count), length, body.size() - at));
    request.bodies.push_back(body.sub(at, length));
    at += length;
  }
  return {std::nullopt, std::move(request)};
}

// Four zero bytes, and then the binary form, in which each message begins with its attributes, and perhaps its unique ID.
PublishParse split_with_attributes(PublishRequest request, const Slice& body, PublishLimits limits) {
  const bool has_ids = request.lists_ids;
  const std::string_view form = has_ids ? "with binary=unique" : "with binary=attributes";
  if (!request.key.empty()) return publish_refused(400, "E_BAD_ARGUMENT", fmt::format("{}, the key belongs in the body", form));
  if (body.size() < 4 || load32(body.data()) != 0)
    return publish_refused(400, "E_BAD_BODY", fmt::format("{}, the body begins with four zero bytes", form));
  request.drop_traceparents();  // Only those in the body count.
  const std::uint64_t message_bytes_max = std::exchange(limits.message_bytes_max, UINT32_MAX);
  PublishParse parsed = split_binary(std::move(request), body.sub(4, body.size() - 4), limits);
  const std::size_t count = parsed.request.bodies.size();
  for (std::size_t i = 0; i < count; ++i) {
    Slice& message = parsed.request.bodies[i];
    std::string_view text = text_of(message.bytes());
    const std::optional<Attributes> given = take_attributes(text);
    if (!given) return publish_refused(413, "BAD_MESSAGE", message_name(i, count) + " ends inside its key or its traceparent");
    const std::optional<std::string_view> unique_id = has_ids ? take_short_text(text) : "";
    if (!unique_id) return publish_refused(413, "BAD_MESSAGE", message_name(i, count) + " ends inside its unique ID");
    if (!unique_id->empty()) {
      if (const std::string_view defect = defect_of_unique_id(*unique_id); !defect.empty())
        return publish_refused(400, "E_BAD_ARGUMENT", fmt::format("{}: {}", message_name(i, count), defect));
      parsed.request.names.ids.resize(count);
      parsed.request.names.ids[i] = storage::UniqueHash::of(*unique_id);
    }
    if (auto refusal = refuse_size(i, count, text.size(), message_bytes_max)) return {std::move(refusal), {}};
    const Attributes& kept = parsed.request.own.emplace_back(given->key, usable_traceparent(given->traceparent));
    if (const std::string_view defect = defect_of(kept); !defect.empty())
      return publish_refused(400, "E_BAD_ARGUMENT", fmt::format("{}: {}", message_name(i, count), defect));
    if (kept.traceparent.empty() && !given->traceparent.empty()) ++parsed.request.lost_own;
    const auto bytes = static_cast<std::uint32_t>(text.size());
    message = message.sub(message.size() - bytes, bytes);
  }
  return parsed;
}

}  // namespace

std::vector<Attributes> PublishRequest::attributes() const {
  if (!key.empty() || !traceparent.empty()) return {{key, traceparent}};
  return std::ranges::all_of(own, &Attributes::empty) ? std::vector<Attributes>() : own;
}

std::uint64_t PublishRequest::stored_bytes() const {
  std::uint64_t bytes = storage::envelopes_bytes(bodies, attributes());
  for (const Slice& body : bodies) bytes += body.size();
  return bytes;
}

void PublishRequest::drop_traceparents() {
  if (!std::exchange(traceparent, {}).empty()) lost_traceparent = true;
  for (Attributes& each : own)
    if (!std::exchange(each.traceparent, {}).empty()) ++lost_own;
}

HttpRefusal level_too_low(std::uint32_t level, bool in_pod) {
  const std::string detail =
      fmt::format("a key needs storage feature level {0}, and this Broker is at {1}; set {2} to {0}, which cannot be undone",
                  storage::kKeyLevel, level, in_pod ? "queue.storageFeatureLevel" : "storage.feature_level");
  return {http::error_response(409, "E_FEATURE_LEVEL", detail), "storage.feature_level"};
}

PublishParse parse_pub(std::string_view query, const Slice& body, const PublishLimits& limits) {
  if (body.empty()) return publish_refused(400, "MSG_EMPTY");
  PublishParse parsed = read_parameters(parse_topic(query), limits);
  if (!parsed.refusal) parsed.request.bodies.push_back(body);
  return check_replace(std::move(parsed));
}

std::optional<http::Response> refuse_request_id(std::string_view request_id) {
  constexpr std::size_t kBytesMin = 16, kBytesMax = 64;
  const auto fits = [](char c) { return (c >= '0' && c <= '9') || (lower(c) >= 'a' && lower(c) <= 'z') || c == '-' || c == '_'; };
  if (request_id.size() >= kBytesMin && request_id.size() <= kBytesMax && std::ranges::all_of(request_id, fits))
    return std::nullopt;
  return http::error_response(
      400, "E_BAD_ARGUMENT",
      fmt::format("{} must be {} to {} of A-Z a-z 0-9 _ -, such as a random UUID", wire::kRequestIdHeader, kBytesMin, kBytesMax));
}

// No unique ID has a line break, so none has the same hash.
storage::UniqueHash hash_of_request(std::string_view request_id, std::string_view query, ConstBuf body) {
  return storage::UniqueHash::of(fmt::format("{}\n{}\n{} {}", request_id, query, body.size(), crc32c(body)));
}

http::Response listed_ids_response(const queue::PublishDone& done, std::uint64_t count) {
  std::string body;
  JsonWriter json(body);
  json.begin_object().key("count").value(count).key("ids").begin_array();
  for (std::uint64_t i = 0; i < count; ++i) json.value(hex16(done.jobs.empty() ? done.first_id + i : done.jobs[i].id));
  json.end_array().key("duplicates").begin_array();
  for (std::uint64_t i = 0; i < done.jobs.size(); ++i)
    if (done.jobs[i].duplicate) json.value(i);
  json.end_array().end_object();
  return http::json_response(std::move(body));
}

http::Response published_response(std::string_view query, const queue::PublishDone& done, std::uint64_t count) {
  const auto [first_id, is_duplicate] = done.jobs.empty() ? queue::NamedJob{done.first_id} : done.jobs.front();
  // Most publishes have no such parameter, and are spared a second parse.
  const auto parsed = query.find("ids=") == std::string_view::npos ? std::nullopt : std::optional(parse_topic(query).query);
  const std::string* ids = parsed ? parsed->find("ids") : nullptr;
  http::Response response = http::text_response("OK");
  if (ids != nullptr && (*ids == "true" || *ids == "1")) {
    std::string body;
    JsonWriter json(body);
    json.begin_object().key("count").value(count);
    if (count > 0) json.key("first_id").value(hex16(first_id)).key("last_id").value(hex16(first_id + count - 1));
    if (!done.jobs.empty()) json.key("duplicate").value(is_duplicate);
    json.end_object();
    response = http::json_response(std::move(body));
  }
  if (count > 0) response.headers.add("X-RustQueue-Message-Id", hex16(first_id));
  if (is_duplicate) response.headers.add(wire::kDuplicateHeader, "true");
  return response;
}

std::optional<http::Response> mpub_topic_refusal(std::string_view query) { return parse_topic(query).refusal; }

PublishParse parse_mpub(std::string_view query, const Slice& body, const PublishLimits& limits) {
  const TopicParse topic = parse_topic(query);
  PublishParse parsed = read_parameters(topic, limits);
  if (parsed.refusal) return parsed;
  PublishRequest& request = parsed.request;
  const std::string* binary = topic.query.find("binary");
  if (!request.names.ids.empty())
    return publish_refused(400, "E_BAD_ARGUMENT", "each message of a batch needs its own unique ID, so use binary=unique");
  request.lists_ids = binary != nullptr && *binary == "unique";
  if (request.lists_ids || (binary != nullptr && *binary == "attributes"))
    return check_replace(split_with_attributes(std::move(request), body, limits));
  const bool text_mode = binary == nullptr || *binary == "0" || *binary == "false";
  return check_replace(text_mode ? split_lines(std::move(request), body, limits)
                                 : split_binary(std::move(request), body, limits));
}

HttpRefusal message_too_big(std::string_view subject, std::uint64_t bytes_max, std::string_view code) {
  const std::string detail = fmt::format("{} exceeds {}, which is {} bytes", subject, kMessageBytesKey, bytes_max);
  return {http::error_response(413, code, detail), kMessageBytesKey};
}

HttpRefusal batch_too_big(std::string_view subject, std::uint64_t bytes_max) {
  const std::string detail = fmt::format("{} exceeds {}, which is {} bytes", subject, kBodyBytesKey, bytes_max);
  return {http::error_response(413, "BODY_TOO_BIG", detail), kBodyBytesKey};
}

http::Response outcome_response(const queue::Outcome& outcome) {
  using queue::Code;
  switch (outcome.code) {
    case Code::bad_topic_name:
      return http::error_response(400, "INVALID_TOPIC", outcome.detail);
    case Code::bad_channel_name:
      return http::error_response(400, "INVALID_ARG_CHANNEL", outcome.detail);
    case Code::topic_not_found:
      return http::error_response(404, "TOPIC_NOT_FOUND");
    case Code::channel_not_found:
      return http::error_response(404, "CHANNEL_NOT_FOUND", outcome.detail);
    case Code::topic_limit:
    case Code::channel_limit:
    case Code::worker_limit:
    case Code::consumer_limit:
    case Code::topic_full:
    case Code::not_home:
    case Code::busy:
      return error_with_subcode(429, "E_THROTTLED", outcome.detail, subcode_of(outcome), outcome.home);
    case Code::manifest_lost:
      return http::error_response(429, "E_THROTTLED", queue::kManifestLost);
    case Code::topic_retiring:
      return http::error_response(409, "E_TOPIC_RETIRING", outcome.detail);
    case Code::exiting:
      return http::error_response(503, "EXITING");
    case Code::batch_too_large:
      return http::error_response(413, "BODY_TOO_BIG", outcome.detail);
    case Code::message_too_large:
      return http::error_response(413, "MSG_TOO_BIG");
    case Code::empty_message:
      return http::error_response(400, "MSG_EMPTY");
    case Code::invalid_policy:
      return http::error_response(400, "E_BAD_TOPIC_POLICY", outcome.detail);
    case Code::topic_tombstoned:
      return http::error_response(409, "E_TOPIC_TOMBSTONED", outcome.detail);
    case Code::channel_tombstoned:
      return http::error_response(409, "E_CHANNEL_TOMBSTONED", outcome.detail);
    case Code::channel_not_idle:
      return http::error_response(409, "E_CHANNEL_NOT_IDLE", outcome.detail);
    case Code::management_unavailable:
      return http::error_response(503, "E_MANAGEMENT_UNAVAILABLE", outcome.detail);
    case Code::revision_conflict:
      return http::error_response(409, "E_REVISION_CONFLICT", outcome.detail);
    case Code::operation_conflict:
      return http::error_response(409, "E_OPERATION_CONFLICT", outcome.detail);
    case Code::invalid_tombstone:
      return http::error_response(400, "E_BAD_TOMBSTONE", outcome.detail);
    case Code::would_overflow:
      return http::error_response(409, "E_WOULD_OVERFLOW", outcome.detail);
    case Code::declared:
      return http::error_response(409, "E_DECLARED", outcome.detail);
    case Code::no_unique_ids:
      return http::error_response(409, wire::kNoUniqueIds, outcome.detail);
    case Code::bad_tail:
      return http::error_response(409, "E_BAD_TAIL", outcome.detail);
    case Code::via_required:
      return http::error_response(409, "E_VIA_REQUIRED", outcome.detail);
    case Code::ambiguous_name:
      return http::error_response(409, "E_AMBIGUOUS_NAME", outcome.detail);
    case Code::ttl_topic:
      return http::error_response(409, "E_TTL_TOPIC", outcome.detail);
    case Code::no_dead_letters:
      return http::error_response(409, "E_NO_DEAD_LETTERS", outcome.detail);
    case Code::message_not_found:
      return http::error_response(404, "E_MESSAGE_NOT_FOUND", outcome.detail);
    case Code::unrouted:
      return http::error_response(409, "E_UNROUTED", outcome.detail);
    case Code::too_many_gaps:
      return http::error_response(409, "E_TOO_MANY_GAPS", outcome.detail);
    case Code::frozen:
      return http::error_response(503, "E_DRAINING", outcome.detail);
    case Code::storage:
      return http::error_response(503, "E_STORAGE", outcome.detail);
    case Code::ok:
    case Code::sequence_exhausted:
    case Code::not_in_flight:
    case Code::not_owner:
      break;
  }
  return http::error_response(500, "E_INTERNAL", outcome.detail);
}

}  // namespace rq::broker
