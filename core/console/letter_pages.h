// One page of a Channel's dead letters, merged from the pages of its Brokers.
//
//  I1 Rows are ordered by millisecond, node id and position. A Broker's timestamps never fall along its positions, so each
//     Broker's page is already in that order, and the last row shown is all that the next page needs to know.
//  I2 A merged page ends where the first Broker's page ends, because that Broker's next row could come before any later one.
//  I3 An error is passed on only if the query asked for errors. A body is never asked for.
#pragma once

#include <compare>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/base/json_writer.h"
#include "core/console/key_page.h"
#include "core/manage/change_request.h"

namespace rq::console {

inline constexpr std::string_view kLettersPath = "/v1/manage/dead-letters";  // of a Broker
inline constexpr std::string_view kKeysPath = "/v1/manage/blocked-keys";

struct LetterCursor {
  std::uint64_t ms = 0, node = 0, position = 0;
  std::strong_ordering operator<=>(const LetterCursor&) const = default;
};

struct LetterQuery {
  static constexpr std::uint64_t kRowsMax = 200;
  std::string topic{}, channel{};
  std::string id{};  // of a job or of a dead letter; empty for all
  std::uint64_t since_ms = 0, limit = 50;
  std::optional<LetterCursor> after{};
  bool errors = false;
  std::string error{}, group{};  // a part of the error, and the id of its group
  bool counts = false;           // all that match
  bool blocked_keys = false;     // It lists the jobs that block their keys instead.

  bool reads_errors() const { return !error.empty() || !group.empty(); }
  bool is_filtered() const { return reads_errors() || !id.empty() || since_ms > 0; }
  std::string target(std::uint64_t from) const;  // of the request to a Broker
};
// From the query of a browser's request. It has `errors` unless it says errors=false, so the caller must check its right.
std::expected<LetterQuery, manage::Refusal> read_letter_query(std::string_view query);

std::optional<manage::Refusal> check_filter(const LetterQuery& query);

struct Letter {
  std::string id, first_id, cause, error;  // The Broker may have forgotten all but the first.
  std::string key;                         // It can name a customer, so it is shown only where errors are.
  std::optional<std::uint64_t> deliveries;
  std::uint64_t position = 0, timestamp_ns = 0;
};

struct LetterGroup {
  std::string id, error;
  std::uint64_t count = 0, last_timestamp_ns = 0;
};

struct LetterPage {
  std::uint64_t node_id = 0, depth = 0, pending = 0;
  std::string tail, start_id;  // No letter behind the tail is in `matching`, or else in `depth`.
  bool refused = false, shows_errors = false;
  std::optional<std::uint64_t> next;  // position
  std::vector<Letter> letters;
  std::optional<std::uint64_t> matching;  // if the query counts
  bool counted_all = true;
  std::vector<LetterGroup> groups;
};

// What one Broker has responded. With neither a page nor a reason, it does not have the Channel.
struct BrokerLetters {
  std::string broker{};
  std::optional<LetterPage> page{};
  std::optional<KeyPage> keys{};
  std::string_view reason{};  // why it is missing, as a literal code that the web page translates
  std::string detail{};
};
BrokerLetters read_letters(const admin::Reply& reply, const LetterQuery& query);

void put_error(JsonWriter& json, std::string_view key, std::string_view error, bool shown);  // with the job's key
void put_missing_brokers(JsonWriter& json, const std::vector<BrokerLetters>& brokers);

struct LettersText {
  std::string json;
  std::size_t errors = 0;  // rows and groups that have one
};
LettersText letters_json(const LetterQuery& query, const std::vector<BrokerLetters>& brokers);

}  // namespace rq::console
