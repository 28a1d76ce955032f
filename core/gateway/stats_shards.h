// Answers GET /stats for one of three shards of the Brokers. Kodo adds up the statistics of the three nodes that discovery
// advertises, so each Broker must appear in exactly one shard, whichever Gateway Pod is asked.
//
//  I1 A Broker's shard depends only on its node id.
//  I2 A shard's response is complete or an error, because a partial sum would look like counters that went down.
//  I3 A collection holds kCharge bytes of the Gateway's budget. It asks one Broker at a time and parses on a worker, so it holds
//     one document at most and does not delay publishes. A response stays charged until it is written.
//  I4 A shard runs one collection at a time. Waiting requests with the same query share the next one. None joins a collection
//     that has begun, whose counters may be older than those that the client has already seen.
//  I5 The statistics hold more than kShareBytes only while the largest publish still fits beside them.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/admin/broker_client.h"
#include "core/base/byte_budget.h"
#include "core/http/response.h"
#include "core/http/server.h"
#include "core/wire/producers.h"

namespace rq::gateway {

class StatsShards {
 public:
  static constexpr std::size_t kShards = 3, kBrokersPerShardMax = 16, kWaitingPerShardMax = 1'024;
  static constexpr std::uint32_t kTotalBytesMax = 32 * 1024 * 1024;  // of the documents of one shard's Brokers
  static constexpr std::uint64_t kCharge = 3 * std::uint64_t{kTotalBytesMax}, kShareBytes = kCharge + kTotalBytesMax;
  static constexpr std::int64_t kLimitNs = 10 * kSecond;  // from a request to its result

  static std::size_t shard_of(std::uint64_t node_id) { return (node_id == 0 ? 0 : node_id - 1) % kShards; }

  StatsShards(io::Host& host, ByteBudget& budget);
  ~StatsShards();  // at_rest()

  // `query` is the client's, and `brokers` are those of all shards. Exactly one result follows, unless cancel_all() is called.
  void start(std::size_t shard, http::ExchangeId id, std::string_view query, std::span<const wire::Producer> brokers, Now now);
  struct Result {
    std::size_t shard;
    http::ExchangeId id;
    http::Response response;
  };
  std::optional<Result> next();
  void note_unwritten(std::uint64_t bytes);  // of all responses that next() has given out

  // --- the turn
  void expire(Now now) { client_.expire(now); }
  void settle(Now now);
  Instant next_deadline() const;
  void cancel_all();
  bool at_rest() const;

 private:
  struct Asker {
    http::ExchangeId id;
    Instant deadline;
  };
  struct Waiting {
    Asker asker;
    std::string target;
  };
  struct Collection;
  struct Shard {
    std::vector<std::string> addresses;  // of its Brokers at the latest request; the last is asked first
    std::deque<Waiting> waiting;
    std::unique_ptr<Collection> running;
  };

  std::uint64_t held() const;
  bool may_take(std::uint64_t bytes) const;
  bool has_news(const Shard& shard) const;
  void begin(std::size_t shard, Now now);
  void time_out(std::size_t shard, Now now);
  void release(std::size_t shard);
  void ask_next(Collection& collection, Now now);
  void on_reply(Collection& collection, admin::Reply reply, Now now);
  void advance(Collection& collection, Now now);

  io::Host& host_;
  ByteBudget& budget_;
  admin::BrokerClient client_;
  std::array<Shard, kShards> shards_;
  std::uint64_t last_tag_ = 0;
  std::uint64_t unwritten_charge_ = 0;
  std::deque<Result> results_;
};

}  // namespace rq::gateway
