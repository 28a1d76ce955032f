// Answers GET /stats for one of three shards of the Brokers. Kodo adds up the statistics of the three nodes that discovery
// advertises, so each Broker must appear in exactly one shard, whichever Gateway Pod is asked.
//
//  I1 A Broker's shard depends only on its node id.
//  I2 A shard's response is complete or an error, because a partial sum would look like counters that went down.
//  I3 A collection holds kCharge bytes of the Gateway's budget. It asks one Broker at a time and parses on a worker, so it holds
//     one document at most and does not delay publishes.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/admin/broker_client.h"
#include "core/base/byte_budget.h"
#include "core/http/response.h"
#include "core/http/server.h"
#include "core/wire/producers.h"

namespace rq::gateway {

class StatsShards {
 public:
  static constexpr std::size_t kShards = 3, kBrokersPerShardMax = 16;
  static constexpr std::uint32_t kDocumentBytesMax = 16 * 1024 * 1024, kTotalBytesMax = 32 * 1024 * 1024;
  static constexpr std::uint64_t kCharge = 96 * 1024 * 1024;
  static constexpr std::int64_t kLimitNs = 10 * kSecond;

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

  // --- the turn
  void expire(Now now) { client_.expire(now); }
  void settle(Now now);
  Instant next_deadline() const;
  void cancel_all();
  bool at_rest() const { return collections_.empty() && client_.at_rest(); }

 private:
  struct Collection;
  void ask_next(Collection& collection, Now now);
  void on_reply(Collection& collection, admin::Reply reply, Now now);
  void advance(Collection& collection, Now now);
  void finish(Collection& collection, http::Response response);

  io::Host& host_;
  ByteBudget& budget_;
  admin::BrokerClient client_;
  std::map<std::uint64_t, std::unique_ptr<Collection>> collections_;  // by the tag of their requests
  std::uint64_t last_tag_ = 0;
  std::deque<Result> results_;
};

}  // namespace rq::gateway
