#include "core/console/letter_pages.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <map>
#include <utility>

#include "core/base/hex.h"
#include "core/base/json_reader.h"
#include "core/base/text.h"
#include "core/console/letters_shown.h"
#include "core/http/query.h"
#include "core/nsq/last_error.h"
#include "core/nsq/names.h"

namespace rq::console {

void add_members(JsonObject& object, Letter& out) {
  object.add("id", out.id);
  object.add("position", out.position);
  object.add("timestamp_ns", out.timestamp_ns);
  object.add("first_id", out.first_id, JsonObject::Need::optional);
  object.add("cause", out.cause, JsonObject::Need::optional);
  object.add("error", out.error, JsonObject::Need::optional);
  object.add("key", out.key, JsonObject::Need::optional);
  object.add("deliveries", out.deliveries, JsonObject::Need::optional);
}

void add_members(JsonObject& object, LetterGroup& out) {
  object.add("id", out.id);
  object.add("error", out.error);
  object.add("count", out.count);
  object.add("last_timestamp_ns", out.last_timestamp_ns);
}

namespace {

constexpr std::uint64_t kLatestMs = INT64_MAX / kMillisecond - 1;

// "MS-NODE-POSITION"
std::optional<LetterCursor> parse_cursor(std::string_view text) {
  const std::size_t first = text.find('-'), last = text.rfind('-');
  if (first == last) return std::nullopt;
  const auto ms = parse_decimal(text.substr(0, first)), node = parse_decimal(text.substr(first + 1, last - first - 1));
  const auto position = parse_decimal(text.substr(last + 1));
  if (!ms || !node || !position || *ms > kLatestMs || *node > UINT16_MAX || *position >= INT64_MAX) return std::nullopt;
  return LetterCursor{*ms, *node, *position};
}

std::unexpected<manage::Refusal> bad_query(std::string_view code, std::string detail) {
  return std::unexpected(manage::Refusal{400, code, std::move(detail)});
}

std::string_view reason_of(const admin::Reply& reply) {
  if (!reply.responded()) return "unreachable";
  if (reply.code() == "E_ERRORS_HIDDEN") return "errors_hidden";
  if (reply.code() == "E_BAD_ARGUMENT") return "outdated";  // The query is valid, so the Broker doesn't know a parameter.
  if (reply.status == 404) return "disabled";
  if (reply.status == 401 || reply.status == 403) return "forbidden";
  if (reply.code() == "E_VIA_REQUIRED") return "consumed";
  return reply.code() == "E_AMBIGUOUS_NAME" ? "ambiguous" : "failed";
}

struct LetterRow {
  LetterCursor cursor;
  const Letter* letter;
  std::string_view broker;
};

struct MergedLetters {
  std::vector<LetterRow> rows;
  bool more = false;
};

MergedLetters merge(const std::vector<BrokerLetters>& brokers, std::uint64_t limit) {
  MergedLetters out;
  std::optional<LetterCursor> end;  // I2
  for (const BrokerLetters& from : brokers) {
    if (!from.page || from.page->letters.empty()) continue;
    for (const Letter& letter : from.page->letters)
      out.rows.push_back({{letter.timestamp_ns / kMillisecond, from.page->node_id, letter.position}, &letter, from.broker});
    if (from.page->next && (!end || out.rows.back().cursor < *end)) end = out.rows.back().cursor;
  }
  std::ranges::stable_sort(out.rows, {}, &LetterRow::cursor);
  if (end) std::erase_if(out.rows, [&](const LetterRow& row) { return *end < row.cursor; });
  out.more = end || out.rows.size() > limit;
  if (out.rows.size() > limit) out.rows.resize(limit);
  return out;
}

void put_row(JsonWriter& json, const LetterRow& row, bool errors) {
  const Letter& letter = *row.letter;
  json.begin_object().key("id").value(letter.id).key("original_id").text_or_null(letter.first_id);
  json.key("broker").value(row.broker).key("failed_at_ms").value(row.cursor.ms).key("cause").text_or_null(letter.cause);
  json.key("deliveries").or_null(letter.deliveries);
  put_error(json, letter.key, letter.error, errors);
  json.end_object();
}

// Returns how many groups have an error.
std::size_t put_counts(JsonWriter& json, const std::vector<BrokerLetters>& brokers, bool errors) {
  constexpr std::size_t kGroupsMax = 100;
  std::uint64_t matching = 0, grouped = 0;
  bool counted_all = true;
  std::map<std::string_view, LetterGroup> by_id;
  for (const BrokerLetters& from : brokers) {
    if (!from.page) continue;
    matching += from.page->matching.value_or(0);
    counted_all = counted_all && from.page->counted_all;
    for (const LetterGroup& group : from.page->groups) {
      LetterGroup& sum = by_id.try_emplace(group.id, LetterGroup{group.id, group.error}).first->second;
      sum.count += group.count;
      sum.last_timestamp_ns = std::max(sum.last_timestamp_ns, group.last_timestamp_ns);
    }
  }
  std::vector<LetterGroup> groups;
  for (auto& [id, group] : by_id) groups.push_back(std::move(group));
  std::ranges::stable_sort(groups, std::greater(), &LetterGroup::count);
  groups.resize(errors ? std::min(groups.size(), kGroupsMax) : 0);
  json.key("matching").value(matching).key("counted_all").value(counted_all).key("groups").begin_array();
  for (const LetterGroup& group : groups) {
    json.begin_object().key("id").value(group.id).key("error").text_or_null(nsq::last_error_text(group.error));
    json.key("count").value(group.count).key("last_failed_at_ms").value(group.last_timestamp_ns / kMillisecond).end_object();
    grouped += group.count;
  }
  json.end_array().key("ungrouped").value(matching - std::min(matching, grouped));
  return static_cast<std::size_t>(std::ranges::count_if(groups, [](const LetterGroup& group) { return !group.error.empty(); }));
}

void put_totals(JsonWriter& json, const std::vector<BrokerLetters>& brokers) {
  std::uint64_t total = 0, stuck = 0;
  bool has_errors = false;
  for (const BrokerLetters& from : brokers) {
    if (!from.page) continue;
    total += from.page->depth;
    if (from.page->refused) stuck += from.page->pending;
    has_errors = has_errors || from.page->shows_errors;
  }
  json.key("total").value(total).key("stuck").value(stuck).key("has_errors").value(has_errors);
}

}  // namespace

// A Broker refuses parameters that it does not know, so those of a search are there only if they are needed.
std::string LetterQuery::target(std::uint64_t from) const {
  if (blocked_keys)
    return fmt::format("{}?topic={}&channel={}&limit={}&errors={}", kKeysPath, http::percent_encode(topic),
                       http::percent_encode(channel), limit, errors);
  std::string out = fmt::format("{}?topic={}&channel={}&limit={}&from={}&since_ms={}&errors={}", kLettersPath,
                                http::percent_encode(topic), http::percent_encode(channel), limit, from, since_ms, errors);
  if (!id.empty()) out += "&id=" + id;
  if (!error.empty()) out += "&error=" + http::percent_encode(error);
  if (!group.empty()) out += "&group=" + group;
  if (counts) out += "&count=true";
  if (after) out += fmt::format("&after_ms={}&after_node={}&after_position={}", after->ms, after->node, after->position);
  return out;
}

std::optional<manage::Refusal> check_filter(const LetterQuery& query) {
  const auto bad = [](std::string detail) { return manage::Refusal{400, "E_QUERY", std::move(detail)}; };
  if (!query.id.empty() && !parse_hex16(query.id)) return bad("id= is 16 lowercase hexadecimal digits");
  if (query.since_ms > kLatestMs) return bad("since_ms= is a Unix time in milliseconds");
  if (query.error.size() > nsq::kLastErrorBytesMax)
    return bad(fmt::format("error= has at most {} bytes", nsq::kLastErrorBytesMax));
  if (!query.group.empty() && !parse_hex16(query.group)) return bad("group= is the id of one of the groups");
  return std::nullopt;
}

std::expected<LetterQuery, manage::Refusal> read_letter_query(std::string_view query) {
  const auto arguments = http::Query::parse(query);
  if (!arguments) return bad_query("E_QUERY", "the query cannot be read");
  const auto text = [&](std::string_view key, const char* otherwise = "") {
    const std::string* value = arguments->find(key);
    return value == nullptr ? std::string(otherwise) : *value;
  };
  LetterQuery out{.topic = text("topic"), .channel = text("channel"), .id = text("id"), .after = parse_cursor(text("after"))};
  if (!nsq::valid_name(out.topic)) return bad_query("E_BAD_TOPIC", "topic= is the name of a Topic");
  if (!nsq::valid_name(out.channel)) return bad_query("E_BAD_CHANNEL", "channel= is the name of a Channel");
  if (!out.after && !text("after").empty()) return bad_query("E_QUERY", "after= is the value of next on the previous page");
  out.errors = text("errors") != "false";
  out.since_ms = parse_decimal(text("since_ms", "0")).value_or(UINT64_MAX);
  out.error = text("error");
  out.group = text("group");
  if (std::optional<manage::Refusal> refusal = check_filter(out)) return std::unexpected(std::move(*refusal));
  out.counts = text("count") == "true";
  if (out.counts && out.after) return bad_query("E_QUERY", "count=true is only for the first page");
  out.limit = parse_decimal(text("limit", "50")).value_or(0);
  if (out.limit == 0 || out.limit > LetterQuery::kRowsMax)
    return bad_query("E_QUERY", fmt::format("limit= is a number from 1 to {}", LetterQuery::kRowsMax));
  return out;
}

BrokerLetters read_letters(const admin::Reply& reply, const LetterQuery& query) {
  BrokerLetters out{.broker = reply.broker};
  if (!reply.done()) {
    if (reply.code() == "TOPIC_NOT_FOUND" || reply.code() == "CHANNEL_NOT_FOUND") return out;
    out.reason = reason_of(reply);
    out.detail = reply.failure();
    return out;
  }
  const BrokerLetters unreadable{.broker = reply.broker, .reason = "failed", .detail = "its answer cannot be read"};
  if (query.blocked_keys) {
    out.keys = read_key_page(reply.body.bytes());
    return out.keys ? out : unreadable;
  }
  LetterPage page;
  std::string last_id;
  JsonObject document;
  document.add("node_id", page.node_id);
  document.add("depth", page.depth);
  document.add("tail", page.tail);
  document.add("start_id", page.start_id);
  document.add("shows_errors", page.shows_errors);
  document.add("next", page.next);
  document.add("messages", page.letters);
  document.add("pending", page.pending, JsonObject::Need::optional);
  document.add("refused", page.refused, JsonObject::Need::optional);
  document.add("last_id", last_id, JsonObject::Need::optional);
  document.add("matching", page.matching, JsonObject::Need::optional);
  document.add("counted_all", page.counted_all, JsonObject::Need::optional);
  document.add("groups", page.groups, JsonObject::Need::optional);
  if (read_json(reply.body.bytes(), document)) return unreadable;
  if (!last_id.empty()) page.tail = last_id;
  if (!parse_hex16(page.tail) || !parse_hex16(page.start_id) || page.matching.has_value() != query.counts) return unreadable;
  out.page = std::move(page);
  return out;
}

void put_error(JsonWriter& json, std::string_view key, std::string_view error, bool shown) {
  if (shown && !key.empty()) json.key("key").value(key);
  json.key("error").text_or_null(shown ? nsq::last_error_text(error) : "");
  // The Broker cuts between characters, of which the longest has four bytes.
  if (shown && error.size() + 4 > nsq::kLastErrorBytesMax) json.key("error_is_cut").value(true);
}

void put_missing_brokers(JsonWriter& json, const std::vector<BrokerLetters>& brokers) {
  json.key("missing_brokers").begin_array();
  for (const BrokerLetters& from : brokers) {
    if (from.reason.empty()) continue;
    json.begin_object().key("broker").value(from.broker).key("reason").value(from.reason);
    json.key("detail").value(from.detail).end_object();
  }
  json.end_array();
}

LettersText letters_json(const LetterQuery& query, const std::vector<BrokerLetters>& brokers) {
  const MergedLetters merged = merge(brokers, query.limit);
  LettersText out;
  JsonWriter json(out.json);
  json.begin_object();
  put_totals(json, brokers);
  put_missing_brokers(json, brokers);
  json.key("shown").text_or_null(LettersShown::text_of(query, brokers));
  if (query.counts) out.errors = put_counts(json, brokers, query.errors);
  json.key("with_errors").value(query.errors).key("next");
  if (merged.more) {
    const LetterCursor& last = merged.rows.back().cursor;
    json.value(fmt::format("{}-{}-{}", last.ms, last.node, last.position));
  } else {
    json.null();
  }
  json.key("jobs").begin_array();
  for (const LetterRow& row : merged.rows) {
    put_row(json, row, query.errors);
    if (query.errors && !row.letter->error.empty()) ++out.errors;
  }
  json.end_array().end_object();
  return out;
}

}  // namespace rq::console
