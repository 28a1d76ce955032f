#include "core/pull/request.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "core/base/hex.h"
#include "core/base/text.h"
#include "core/http/query.h"
#include "core/nsq/names.h"

namespace rq::pull {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

struct VerbRow {
  std::string_view path;
  std::string_view parameters[4];  // empty ones at the end do not count
};
// In the order of Verb.
constexpr VerbRow kVerbs[] = {
    {"/v1/receive", {"topic", "channel", "wait", "lease"}}, {"/v1/waiting", {"topic", "channel", "wait"}},
    {"/v1/finish", {"topic", "channel", "receipt"}},        {"/v1/requeue", {"topic", "channel", "receipt", "defer"}},
    {"/v1/reject", {"topic", "channel", "receipt"}},        {"/v1/extend", {"topic", "channel", "receipt"}},
};

const VerbRow& row_of(Verb verb) { return kVerbs[static_cast<std::size_t>(verb)]; }

using Refusal = std::optional<http::Response>;

http::Response bad_argument(std::string_view detail) { return http::error_response(400, "E_BAD_ARGUMENT", detail); }

Refusal refuse_unknown(Verb verb, const http::Query& query) {
  const auto& all = row_of(verb).parameters;
  const std::span known(all, std::ranges::find(all, std::string_view()));
  const auto given = std::ranges::count_if(known, [&](std::string_view key) { return query.find(key) != nullptr; });
  if (static_cast<std::size_t>(given) == query.size()) return std::nullopt;
  return bad_argument(fmt::format("this route takes only {}, each at most once", fmt::join(known, ", ")));
}

Refusal read_name(const std::string* text, std::string_view missing, std::string_view invalid, std::string& out) {
  if (text == nullptr) return http::error_response(400, missing);
  if (!nsq::valid_name(*text)) return http::error_response(400, invalid, "a name has 1 to 64 letters, digits, '.', '_' or '-'");
  if (nsq::ephemeral_name(*text)) return http::error_response(400, invalid, "an ephemeral name needs an NSQ connection");
  out = *text;
  return std::nullopt;
}

// Digits only. A number beyond the range of milliseconds becomes the largest one.
std::optional<std::int64_t> milliseconds_of(std::string_view text) {
  constexpr std::int64_t kMost = INT64_MAX / 1'000'000'000;
  if (text.empty()) return std::nullopt;
  std::int64_t value = 0;
  for (const char digit : text) {
    if (digit < '0' || digit > '9') return std::nullopt;
    value = std::min(kMost, 10 * value + (digit - '0'));
  }
  return value;
}

Refusal read_times(const http::Query& query, Request& out) {
  if (const std::string* text = query.find("wait")) {
    out.wait_ms = milliseconds_of(*text).value_or(INT64_MAX);
    if (out.wait_ms > kWaitMsMax)
      return bad_argument(fmt::format("wait must be a whole number of milliseconds, from 0 to {}", kWaitMsMax));
  }
  if (const std::string* text = query.find("lease")) {
    out.lease_ms = milliseconds_of(*text).value_or(0);
    if (out.lease_ms < kLeaseMsMin)
      return bad_argument(fmt::format("lease must be a whole number of milliseconds, and at least {}", kLeaseMsMin));
  }
  if (const std::string* text = query.find("defer")) {
    out.defer_ms = milliseconds_of(*text).value_or(-1);
    if (out.defer_ms < 0) return bad_argument("defer must be a whole number of milliseconds");
  }
  return std::nullopt;
}

// A receipt that a shell has cut from the headers may still have its carriage return.
Refusal read_receipt(const std::string* given, Receipt& out) {
  if (const auto receipt = Receipt::parse(given == nullptr ? "" : trimmed(*given, kBlanks))) {
    out = *receipt;
    return std::nullopt;
  }
  return bad_argument(fmt::format("receipt must be the value of the header {} that came with the message", kReceiptHeader));
}

}  // namespace

std::optional<Verb> verb_of(std::string_view path) {
  const auto* row = std::ranges::find(kVerbs, path, &VerbRow::path);
  if (row == std::end(kVerbs)) return std::nullopt;
  return static_cast<Verb>(row - kVerbs);
}

std::optional<Receipt> Receipt::parse(std::string_view text) {
  if (text.size() != 50 || text[16] != '-' || text[33] != '-') return std::nullopt;
  const auto id = parse_hex16(text.substr(0, 16)), start = parse_hex16(text.substr(17, 16)), lease = parse_hex16(text.substr(34));
  if (!id || !start || !lease) return std::nullopt;
  return Receipt{*id, *start, *lease};
}

std::string Receipt::text() const { return fmt::format("{:016x}-{:016x}-{:016x}", message_id, start_id, lease); }

std::string Request::target() const {
  std::string out = fmt::format("{}?topic={}&channel={}", row_of(verb).path, topic, channel);
  out += waits(verb) ? fmt::format("&wait={}", wait_ms) : "&receipt=" + receipt.text();
  if (lease_ms) out += fmt::format("&lease={}", *lease_ms);
  if (defer_ms > 0) out += fmt::format("&defer={}", defer_ms);
  return out;
}

tl::expected<Request, http::Response> parse(Verb verb, std::string_view query_text, std::string_view body) {
  const std::optional<http::Query> query = http::Query::parse(query_text);
  if (!query) return tl::unexpected(http::error_response(400, "INVALID_REQUEST", "the query has a bad escape or a ';'"));
  body = trimmed(body, kBlanks);
  if (!has_error_text(verb) && !body.empty() && body != "{}" && body != "null")
    return tl::unexpected(bad_argument("this route takes its arguments in the query, and no body"));
  Request request{.verb = verb};
  Refusal refusal = refuse_unknown(verb, *query);
  if (!refusal) refusal = read_name(query->find("topic"), "MISSING_ARG_TOPIC", "INVALID_TOPIC", request.topic);
  if (!refusal) refusal = read_name(query->find("channel"), "MISSING_ARG_CHANNEL", "INVALID_ARG_CHANNEL", request.channel);
  if (!refusal) refusal = read_times(*query, request);
  if (!refusal && !waits(verb)) refusal = read_receipt(query->find("receipt"), request.receipt);
  if (refusal) return tl::unexpected(std::move(*refusal));
  return request;
}

}  // namespace rq::pull
