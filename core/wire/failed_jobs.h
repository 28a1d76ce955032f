// The routes by which applications list, retry and discard dead letters. A Broker and the proxy respond in the same form.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace rq::wire {

// A proxy before 0.18.0 refuses every path under /v1/dead-letters if it has several Brokers, so it can't pass one off as all.
inline constexpr std::string_view kFailedListPath = "/v1/dead-letters/list";
inline constexpr std::string_view kFailedRetryPath = "/v1/dead-letters/retry", kFailedDiscardPath = "/v1/dead-letters/discard";
inline constexpr std::uint32_t kFailedJobsDefault = 100;    // in a page
inline constexpr std::uint32_t kFailedBodyBytes = 1 << 20;  // A longer body is cut.

struct FailedJob {
  std::string id{};  // that its publish returned, or the dead letter's if the Broker no longer knows that
  std::string dead_letter_id{};
  std::uint64_t position = 0;  // in its Broker's dead-letter Topic
  std::int64_t failed_at_ms = 0;
  std::uint64_t attempts = 0, size = 0;
  std::string cause{}, error{}, key{}, traceparent{}, body_base64{};
};

struct FailedPage {
  std::uint64_t node_id = 0;  // of a Broker's own page
  std::uint64_t total = 0;    // dead letters on the Brokers that have responded
  bool partial = false;
  std::vector<std::string> missing{};  // which Brokers have not, and why
  std::string next{};                  // a FailedCursor; empty on the last page
  std::vector<FailedJob> jobs{};
};

// The response to a retry or a discard.
struct FailedChange {
  std::uint64_t node_id = 0, count = 0;
  std::vector<std::string> not_found{};
};

std::string failed_page_json(const FailedPage& page);
std::optional<FailedPage> read_failed_page(std::string_view json);
std::string failed_change_json(const FailedChange& change);
std::optional<FailedChange> read_failed_change(std::string_view json);

// Where each Broker's next page begins, by node id. Its text looks like "1.57-2.103". A Broker that it lacks begins at its oldest
// dead letter, so one that was down for some pages is listed once it is back.
using FailedCursor = std::map<std::uint64_t, std::uint64_t>;
std::optional<FailedCursor> parse_failed_cursor(std::string_view text);
std::string failed_cursor_text(const FailedCursor& cursor);

}  // namespace rq::wire
