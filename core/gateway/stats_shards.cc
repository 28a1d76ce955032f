#include "core/gateway/stats_shards.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/gateway/stats_sum.h"
#include "core/http/query.h"
#include "core/proxy/http_rules.h"

namespace rq::gateway {
namespace {

// The client's parameters, with format=json in place of every format.
std::string broker_stats_target(std::string_view query) {
  std::string target = "/stats?";
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
    if (!pair.empty() && http::percent_decode(pair.substr(0, pair.find('=')), true) != "format")
      target.append(pair).push_back('&');
  }
  return target + "format=json";
}

}  // namespace

struct StatsShards::Collection {
  enum class Step : std::uint8_t { fetching, adding, finished };
  Step step = Step::fetching;
  std::uint64_t tag = 0;
  std::size_t shard = 0;
  http::ExchangeId id = http::ExchangeId::none;
  std::string target;
  std::vector<std::string> addresses;  // of the Brokers that were not asked yet; the last is next
  std::uint64_t total_bytes = 0;
  Instant deadline{};

  // The worker owns the members below while `op` is in flight.
  io::Op op;
  Slice document;
  bool last = false, valid = true;
  WallTime now{};
  StatsSum sum;
  std::string text;  // of the sum, after the last document
};

StatsShards::StatsShards(io::Host& host, ByteBudget& budget)
    : host_(host),
      budget_(budget),
      client_(host, {.in_flight_max = 64, .connections_max = 128, .connections_per_broker_max = 64}) {}

StatsShards::~StatsShards() = default;

void StatsShards::start(std::size_t shard, http::ExchangeId id, std::string_view query, std::span<const wire::Producer> brokers,
                        Now now) {
  const auto refuse = [&](int status, std::string_view text) {
    results_.push_back({shard, id, proxy::proxy_error(status, text)});
  };
  std::vector<std::string> addresses;
  for (auto at = brokers.rbegin(); at != brokers.rend(); ++at) {
    if (shard_of(at->node_id) == shard) addresses.push_back(join_host_port(at->address, at->http_port));
  }
  if (addresses.empty()) return refuse(503, "gateway stats shard has no broker");
  if (addresses.size() > kBrokersPerShardMax) return refuse(503, "gateway stats shard has too many brokers");
  if (!budget_.take(kCharge)) return refuse(429, "E_THROTTLED proxy stats byte budget is exhausted");

  Collection& collection = *(collections_[++last_tag_] = std::make_unique<Collection>());
  collection.tag = last_tag_;
  collection.shard = shard;
  collection.id = id;
  collection.target = broker_stats_target(query);
  collection.addresses = std::move(addresses);
  collection.deadline = now.mono + kLimitNs;
  collection.op.done = [](io::Op&) noexcept {};  // settle() comes next and looks
  ask_next(collection, now);
}

std::optional<StatsShards::Result> StatsShards::next() {
  if (results_.empty()) return std::nullopt;
  Result result = std::move(results_.front());
  results_.pop_front();
  return result;
}

// --- the turn

void StatsShards::settle(Now now) {
  client_.settle(now);
  while (auto reply = client_.next()) {
    const auto at = collections_.find(reply->tag);
    if (at != collections_.end() && at->second->step == Collection::Step::fetching) on_reply(*at->second, std::move(*reply), now);
  }
  for (auto at = collections_.begin(); at != collections_.end();) {
    Collection& collection = *at->second;
    advance(collection, now);
    const bool over = collection.step == Collection::Step::finished && !collection.op.in_flight;
    if (over) budget_.give(kCharge);
    at = over ? collections_.erase(at) : std::next(at);
  }
}

Instant StatsShards::next_deadline() const {
  Instant next = results_.empty() ? client_.next_deadline() : Instant{};
  for (const auto& [tag, collection] : collections_) {
    if (collection->step != Collection::Step::finished) {
      next = std::min(next, collection->deadline);
    } else if (!collection->op.in_flight) {
      next = Instant{};  // it was cancelled, and settle() removes it
    }
  }
  return next;
}

void StatsShards::cancel_all() {
  client_.cancel_all();
  results_.clear();
  for (const auto& [tag, collection] : collections_) collection->step = Collection::Step::finished;
}

// --- one collection

void StatsShards::ask_next(Collection& collection, Now now) {
  collection.step = Collection::Step::fetching;
  const std::string address = std::move(collection.addresses.back());
  collection.addresses.pop_back();
  client_.start({.tag = collection.tag,
                 .target = collection.target,
                 .response_bytes_max = kDocumentBytesMax,
                 .connect_ns = 2 * kSecond,
                 .timeout_ns = collection.deadline - now.mono},
                admin::Broker{address, address});
}

void StatsShards::on_reply(Collection& collection, admin::Reply reply, Now now) {
  if (now.mono >= collection.deadline) return;  // advance() reports the timeout
  if (!reply.done()) {
    host_.log.log(io::Level::warn, "stats_failed", "broker=" + reply.broker + " reason=" + rq::quoted(reply.failure()));
    const bool too_long = reply.reason == "the answer is too long";
    return finish(collection, proxy::proxy_error(503, too_long ? "broker stats are invalid" : "broker stats are unavailable"));
  }
  collection.total_bytes += reply.body.size();
  if (collection.total_bytes > kTotalBytesMax)
    return finish(collection, proxy::proxy_error(503, "broker stats aggregate is too large"));
  collection.step = Collection::Step::adding;
  collection.document = std::move(reply.body);
  collection.last = collection.addresses.empty();
  collection.now = now.wall;
  host_.offload.run(
      collection.op,
      [](void* job) noexcept {
        auto& one = *static_cast<Collection*>(job);
        one.valid = one.sum.add(one.document.bytes());
        if (one.valid && one.last) one.text = one.sum.json(one.now);
      },
      &collection);
}

void StatsShards::advance(Collection& collection, Now now) {
  if (collection.step == Collection::Step::finished) return;
  if (now.mono >= collection.deadline)
    return finish(collection, proxy::proxy_error(504, "E_STATS_TIMEOUT proxy stats collection timed out"));
  if (collection.step != Collection::Step::adding || collection.op.in_flight) return;
  collection.document = Slice();
  if (!collection.valid) return finish(collection, proxy::proxy_error(503, "broker stats are invalid"));
  if (collection.last) return finish(collection, http::json_response(std::move(collection.text)));
  ask_next(collection, now);
}

void StatsShards::finish(Collection& collection, http::Response response) {
  collection.step = Collection::Step::finished;
  results_.push_back({collection.shard, collection.id, std::move(response)});
}

}  // namespace rq::gateway
