// GET /stats?format=json: nsqd's document, with keys of our own behind nsqd's.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/wire/topic_stats.h"

namespace rq::wire {

inline constexpr std::string_view kHttpProtocol = "HTTP";                  // of the rows that stand for HTTP workers
inline constexpr std::string_view kHttpTotalsRow = "http-workers";         // the `client_id` of the one with their totals
inline constexpr std::string_view kLatencyKey = "e2e_processing_latency";  // Its quantiles are fractions, which no table has.

struct PubCount {
  std::string topic;
  std::uint64_t count = 0;  // messages published on this connection
};

struct RecentWorker {
  std::string host, user_agent;
};

// An NSQ connection, a live feed, or a row of HTTP workers.
struct StatsClient {
  std::string client_id, hostname, user_agent, remote_address;
  std::string protocol = "V2";
  int state = 0;
  std::uint64_t ready_count = 0, in_flight_count = 0, message_count = 0, finish_count = 0, requeue_count = 0;
  std::int64_t connect_ts = 0;                 // Unix seconds
  std::optional<std::int64_t> last_finish_ts;  // likewise
  std::uint64_t unanswered_seconds = 0;        // as in ChannelCounts
  std::uint64_t rate_per_hour = 0;             // the limit that it has announced
  std::uint32_t sample_rate = 0;
  bool deflate = false, snappy = false, tls = false, authed = false;
  std::string tls_version, tls_cipher_suite, auth_identity, auth_identity_url;
  std::vector<PubCount> pub_counts;
  // In the row of the totals: the HTTP workers that have asked for jobs lately.
  std::vector<RecentWorker> recent_workers;
  bool lists_all_workers = false;
  // In the row of a receive that has jobs: for how long, and the wall times of its worker's latest request and of a renewal that
  // is overdue.
  std::uint64_t held_seconds = 0, heard_at_ms = 0, missed_at_ms = 0;

  bool is_http() const { return protocol == kHttpProtocol; }
};

// The document has only some of the ChannelCounts. As in nsqd, they leave out what a paused Topic holds back.
struct StatsChannel : ChannelCounts {
  std::uint64_t waiting_depth = 0;  // nsqd's `depth`, which has no messages that are in flight or deferred
  Outcomes outcomes{};
  std::vector<StatsClient> clients{};
};

struct StatsTopic {
  std::string name;
  std::uint64_t depth = 0;  // what no Channel holds, as while the Topic is paused
  std::uint64_t message_count = 0, message_bytes = 0;
  bool paused = false;
  std::vector<StatsChannel> channels{};
};

struct NsqStats {
  std::string version, health;
  std::int64_t start_time = 0;
  std::vector<StatsTopic> topics{};
};

// The error says what is wrong with the document.
std::expected<NsqStats, std::string> read_nsq_stats(ConstBuf json);

}  // namespace rq::wire
