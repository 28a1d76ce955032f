#include "core/pull/request.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "core/base/hex.h"
#include "core/base/text.h"
#include "core/http/query.h"
#include "core/nsq/names.h"

namespace rq::pull {
namespace {

constexpr std::string_view kBlanks = " \t\r\n";

struct VerbRow {
  std::string_view path;
  std::string_view parameters;
};
// In the order of Verb.
constexpr VerbRow kVerbs[] = {
    {"/v1/receive", "topic, channel, wait, lease, max"},
    {"/v1/waiting", "topic, channel, wait"},
    {"/v1/finish", "topic, channel, receipt, receipts"},
    {"/v1/requeue", "topic, channel, receipt, receipts, defer, attempt, pause_key"},
    {"/v1/reject", "topic, channel, receipt, receipts"},
    {"/v1/extend", "topic, channel, receipt, receipts, lease"},
};

const VerbRow& row_of(Verb verb) { return kVerbs[static_cast<std::size_t>(verb)]; }

using Refusal = std::optional<http::Response>;

http::Response bad_argument(std::string_view detail) { return http::error_response(400, "E_BAD_ARGUMENT", detail); }

Refusal refuse_unknown(Verb verb, const http::Query& query) {
  const std::optional<std::string> defect = query.defect(row_of(verb).parameters);
  return defect ? Refusal(bad_argument(*defect)) : std::nullopt;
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

Refusal read_options(const http::Query& query, Request& out) {
  if (const std::string* text = query.find("max")) {
    out.max = parse_max(*text);
    if (!out.max) return bad_argument(fmt::format("max must be a whole number from 1 to {}", kBatchMax));
  }
  if (const std::string* text = query.find("attempt")) {
    if (*text != "true" && *text != "false") return bad_argument("attempt must be true or false");
    out.counts_attempt = *text == "true";
  }
  if (const std::string* text = query.find("pause_key")) {
    if (*text != "true" && *text != "false") return bad_argument("pause_key must be true or false");
    if (*text == "true" && query.find("defer") == nullptr) return bad_argument("pause_key needs defer, which says for how long");
    out.pauses_key = *text == "true" && out.defer_ms > 0;
  }
  return std::nullopt;
}

Refusal read_receipt_list(std::string_view text, Request& out) {
  std::optional<std::vector<Receipt>> receipts = parse_receipts(text);
  if (!receipts) return bad_argument("receipts must be a comma-separated list of the receipts that came with the messages");
  if (receipts->size() > kBatchMax)
    return bad_argument(fmt::format("receipts has {} entries, and a request takes at most {}", receipts->size(), kBatchMax));
  std::vector<Receipt> sorted = *receipts;
  std::ranges::sort(sorted);
  if (const auto twice = std::ranges::adjacent_find(sorted); twice != sorted.end())
    return bad_argument(fmt::format("receipts lists {} twice", twice->text()));
  if (sorted.front().node_id() != sorted.back().node_id())
    return bad_argument(fmt::format("these receipts come from different Brokers; send one request for each {}", kBrokerHeader));
  out.receipts = std::move(*receipts);
  out.lists_receipts = true;
  return std::nullopt;
}

// A receipt that a shell has cut from the headers may still have its carriage return.
Refusal read_receipts(const http::Query& query, Request& out) {
  const std::string *one = query.find("receipt"), *list = query.find("receipts");
  if (one != nullptr && list != nullptr) return bad_argument("give either receipt or receipts, not both");
  if (list != nullptr) return read_receipt_list(*list, out);
  if (const auto receipt = Receipt::parse(one == nullptr ? "" : trimmed(*one, kBlanks))) {
    out.receipts = {*receipt};
    return std::nullopt;
  }
  if (one != nullptr && parse_receipts(*one)) return bad_argument("receipt takes one receipt; use receipts for a list");
  return bad_argument(fmt::format("receipt must be the value of the header {} that came with the message", kReceiptHeader));
}

}  // namespace

std::optional<Verb> verb_of(std::string_view path) {
  const auto* row = std::ranges::find(kVerbs, path, &VerbRow::path);
  if (row == std::end(kVerbs)) return std::nullopt;
  return static_cast<Verb>(row - kVerbs);
}

std::optional<Receipt> Receipt::parse(std::string_view text) {
  if (text.size() != kTextBytes || text[16] != '-' || text[33] != '-') return std::nullopt;
  const auto id = parse_hex16(text.substr(0, 16)), start = parse_hex16(text.substr(17, 16)), lease = parse_hex16(text.substr(34));
  if (!id || !start || !lease) return std::nullopt;
  return Receipt{*id, *start, *lease};
}

std::string Receipt::text() const {
  std::string out;
  append_to(out);
  return out;
}

void Receipt::append_to(std::string& out) const {
  std::array<std::byte, kTextBytes> text;
  store_hex16(&text[0], message_id);
  store_hex16(&text[17], start_id);
  store_hex16(&text[34], lease);
  text[16] = text[33] = std::byte{'-'};
  out += text_of(text);
}

std::optional<std::vector<Receipt>> parse_receipts(std::string_view text) {
  std::vector<Receipt> receipts;
  receipts.reserve(text.size() / Receipt::kTextBytes);
  while (true) {
    const std::size_t comma = text.find(',');
    const std::optional<Receipt> receipt = Receipt::parse(trimmed(text.substr(0, comma), kBlanks));
    if (!receipt) return std::nullopt;
    receipts.push_back(*receipt);
    if (comma == std::string_view::npos) return receipts;
    text.remove_prefix(comma + 1);
  }
}

std::string receipts_text(const std::vector<Receipt>& receipts) {
  std::string out;
  out.reserve(receipts.size() * (Receipt::kTextBytes + 1));
  for (const Receipt& receipt : receipts) {
    if (!out.empty()) out += ',';
    receipt.append_to(out);
  }
  return out;
}

std::optional<std::uint32_t> parse_max(std::string_view text) {
  const std::uint64_t max = parse_decimal(text).value_or(0);
  if (max < 1 || max > kBatchMax) return std::nullopt;
  return static_cast<std::uint32_t>(max);
}

std::string Request::target() const {
  std::string out = fmt::format("{}?topic={}&channel={}", row_of(verb).path, topic, channel);
  if (waits(verb)) {
    out += fmt::format("&wait={}", wait_ms);
  } else {
    out += lists_receipts ? "&receipts=" : "&receipt=";
    out += receipts_text(receipts);
  }
  if (lease_ms) out += fmt::format("&lease={}", *lease_ms);
  if (defer_ms > 0) out += fmt::format("&defer={}", defer_ms);
  if (max) out += fmt::format("&max={}", *max);
  if (counts_attempt) out += fmt::format("&attempt={}", *counts_attempt);
  if (pauses_key) out += "&pause_key=true";
  return out;
}

std::expected<Request, http::Response> parse(Verb verb, std::string_view query_text, std::string_view body) {
  const std::optional<http::Query> query = http::Query::parse(query_text);
  if (!query) return std::unexpected(http::error_response(400, "INVALID_REQUEST", "the query has a bad escape or a ';'"));
  body = trimmed(body, kBlanks);
  if (!has_error_text(verb) && !body.empty() && body != "{}" && body != "null")
    return std::unexpected(bad_argument("this route takes its arguments in the query, and no body"));
  Request request{.verb = verb};
  Refusal refusal = refuse_unknown(verb, *query);
  if (!refusal) refusal = read_name(query->find("topic"), "MISSING_ARG_TOPIC", "INVALID_TOPIC", request.topic);
  if (!refusal) refusal = read_name(query->find("channel"), "MISSING_ARG_CHANNEL", "INVALID_ARG_CHANNEL", request.channel);
  if (!refusal) refusal = read_times(*query, request);
  if (!refusal) refusal = read_options(*query, request);
  if (!refusal && !waits(verb)) refusal = read_receipts(*query, request);
  if (refusal) return std::unexpected(std::move(*refusal));
  return request;
}

}  // namespace rq::pull
