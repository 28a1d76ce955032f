#include "core/broker/http/json_body.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "core/base/hex.h"
#include "core/base/json_reader.h"
#include "core/base/text.h"
#include "core/wire/narrowing.h"
#include "core/wire/tail.h"

namespace rq::broker {
namespace {

using Need = JsonObject::Need;

// Takes any value: what is left is the syntax.
class Anything final : public JsonTarget {
 public:
  const char* on_null() override { return nullptr; }
  const char* on_bool(bool) override { return nullptr; }
  const char* on_unsigned(std::uint64_t) override { return nullptr; }
  const char* on_negative(std::int64_t) override { return nullptr; }
  const char* on_text(std::string_view) override { return nullptr; }
  const char* on_object_begin() override { return nullptr; }
  const char* on_key(std::string_view, JsonTarget*&) override { return nullptr; }
  const char* on_array_begin() override { return nullptr; }
};

http::Response bad_body(int status, std::string_view detail) { return http::error_response(status, "E_BAD_BODY", detail); }

bool is_json(std::string_view content_type) {
  std::string_view written = content_type.substr(0, content_type.find(';'));
  while (!written.empty() && (written.back() == ' ' || written.back() == '\t')) written.remove_suffix(1);
  const std::string type = lower(written);
  return type == "application/json" || (type.starts_with("application/") && type.ends_with("+json"));
}

// Null, or the refusal.
std::optional<http::Response> read_body(std::string_view content_type, ConstBuf body, JsonTarget& document) {
  if (!is_json(content_type)) return bad_body(415, "Content-Type must be application/json");
  Anything anything;
  if (const auto defect = read_json(body, anything)) return bad_body(400, *defect);
  if (const auto defect = read_json(body, document)) return bad_body(422, *defect);
  return std::nullopt;
}

std::optional<queue::ManagedAction> action_of(bool on_channel, std::string_view text) {
  using queue::ManagedAction;
  constexpr std::pair<std::string_view, ManagedAction> kActions[] = {
      {"create", ManagedAction::create},       {"configure", ManagedAction::configure}, {"pause", ManagedAction::pause},
      {"unpause", ManagedAction::unpause},     {"empty", ManagedAction::empty},         {"delete", ManagedAction::remove},
      {"tombstone", ManagedAction::tombstone},
  };
  for (const auto& [name, action] : kActions)
    if (name == text && !(on_channel && action == ManagedAction::configure)) return action;
  return std::nullopt;
}

struct ChannelFence : queue::FenceSnapshot::Channel {};

void add_members(JsonObject& object, ChannelFence& out) {
  object.add("topic", out.topic);
  object.add("channel", out.channel);
  object.add("until_ms", out.until_ms);
}

// Both members have defaults that start a drain, so a misspelt one would do the opposite of what was meant.
class DrainObject final : public JsonObject {
 public:
  const char* on_key(std::string_view key, JsonTarget*& target) override {
    if (key != "enabled" && key != "freeze_deliveries") return "a drain takes only enabled and freeze_deliveries";
    return JsonObject::on_key(key, target);
  }
};

// Finds a member that would narrow a destructive action and that the action does not implement. Null and "" name nothing.
class NarrowingMember final : public JsonTarget {
 public:
  explicit NarrowingMember(const queue::ManagedRequest& request) : request_(request) {}
  const char* on_object_begin() override { return nullptr; }
  const char* on_key(std::string_view key, JsonTarget*& target) override {
    const bool implemented =
        (key == "channel" && request_.on_channel) || (key == "tail" && request_.action == queue::ManagedAction::empty);
    if (implemented || std::ranges::find(wire::kNarrowingArguments, key) == wire::kNarrowingArguments.end()) return nullptr;
    last_ = key;
    target = &nothing_;
    return nullptr;
  }
  std::optional<std::string> in(ConstBuf body) { return read_json(body, *this) ? std::optional(last_) : std::nullopt; }

 private:
  struct Nothing final : JsonTarget {
    const char* on_null() override { return nullptr; }
    const char* on_text(std::string_view value) override { return value.empty() ? nullptr : kType; }
  };
  const queue::ManagedRequest& request_;
  Nothing nothing_;
  std::string last_;
};

}  // namespace

bool is_destructive(const queue::ManagedRequest& request) {
  using queue::ManagedAction;
  return request.action == ManagedAction::empty || request.action == ManagedAction::remove ||
         request.action == ManagedAction::tombstone || (request.policy && request.policy->ttl_discard);
}

http::Response json_body_too_long() { return bad_body(413, "at most 2 MiB"); }

JsonBody<DrainRequest> parse_drain(std::string_view content_type, ConstBuf body) {
  JsonBody<DrainRequest> out;
  std::optional<bool> enabled, freeze;
  DrainObject document;
  document.add("enabled", enabled, Need::optional);
  document.add("freeze_deliveries", freeze, Need::optional);
  out.refusal = read_body(content_type, body, document);
  out.value.enabled = enabled.value_or(out.value.enabled);
  out.value.freeze_deliveries = freeze.value_or(out.value.freeze_deliveries);
  return out;
}

JsonBody<queue::ManagedRequest> parse_managed(bool on_channel, std::string_view action, std::string_view content_type,
                                              ConstBuf body) {
  JsonBody<queue::ManagedRequest> out;
  const std::optional<queue::ManagedAction> known = action_of(on_channel, action);
  if (!known) {
    out.refusal = http::error_response(400, "E_BAD_ACTION");
    return out;
  }
  queue::ManagedRequest& request = out.value;
  request.action = *known;
  request.on_channel = on_channel;
  std::optional<std::string> tail, start, mode, mode_alias;
  std::optional<std::uint64_t> ttl, ttl_alias;
  JsonObject document;
  document.add("operation_id", request.operation_id);
  document.add("topic", request.topic);
  if (on_channel) document.add("channel", request.channel);
  document.add("expected_revision", request.expected_revision);
  document.add("tombstone_until_ms", request.tombstone_until_ms, Need::optional);
  document.add("expected_start_id", start, Need::optional);
  document.add("tail", tail, Need::optional);
  document.add("delivery_mode", mode, Need::optional);
  document.add("deliveryMode", mode_alias, Need::optional);
  document.add("message_ttl_seconds", ttl, Need::optional);
  document.add("messageTtlSeconds", ttl_alias, Need::optional);
  out.refusal = read_body(content_type, body, document);
  if (!mode) mode = mode_alias;
  if (!ttl) ttl = ttl_alias;
  // The Engine refuses a policy with a defect, after it has checked the names.
  if (mode || ttl) request.policy = DeliveryPolicy::parse(mode ? *mode : DeliveryPolicy::kReliable, ttl);
  if (!out.refusal && mode && !request.policy)
    out.refusal = bad_body(422, policy_message("delivery_mode: {reliable} or {discard}"));
  if (start) request.expected_start = parse_hex16(*start);
  if (!out.refusal && start && !request.expected_start)
    out.refusal = bad_body(422, "expected_start_id: 16 lowercase hexadecimal digits");
  if (const std::optional<wire::Tail> parsed = tail ? wire::parse_tail(*tail) : std::nullopt) {
    request.tail = parsed->id;
    request.tail_start = parsed->start;
  }
  if (!out.refusal && tail && !request.tail) out.refusal = bad_body(422, "tail: " + std::string(wire::kTailSyntax));
  if (out.refusal || !is_destructive(request)) return out;
  if (const auto member = NarrowingMember(request).in(body)) out.refusal = bad_body(422, wire::narrowing_refusal(*member));
  return out;
}

JsonBody<queue::FenceSnapshot> parse_fences(std::string_view content_type, ConstBuf body) {
  JsonBody<queue::FenceSnapshot> out;
  std::optional<std::string> revision;
  std::optional<std::map<std::string, std::int64_t>> topics;
  std::optional<std::vector<ChannelFence>> channels;
  JsonObject document;
  document.add("revision", revision, Need::optional);
  document.add("topics", topics, Need::optional);
  document.add("channels", channels, Need::optional);
  out.refusal = read_body(content_type, body, document);
  out.value.revision = revision.value_or("");
  if (topics) out.value.topics.assign(topics->begin(), topics->end());
  if (channels) out.value.channels.assign(channels->begin(), channels->end());
  return out;
}

}  // namespace rq::broker
