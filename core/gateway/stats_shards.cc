#include "core/gateway/stats_shards.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/base/host_port.h"
#include "core/base/json_writer.h"
#include "core/gateway/session.h"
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

http::Response stats_throttled() { return proxy::proxy_error(429, "E_THROTTLED proxy stats byte budget is exhausted"); }
http::Response stats_timed_out() { return proxy::proxy_error(504, "E_STATS_TIMEOUT proxy stats collection timed out"); }

http::Response stats_too_large() {
  static_assert(StatsShards::kTotalBytesMax == 32 << 20);
  return proxy::proxy_error(
      503, "broker stats aggregate is too large: the limit is 32 MiB; ask for one topic, or with include_clients=false");
}

}  // namespace

struct StatsShards::Collection {
  enum class Step : std::uint8_t { fetching, adding, writing, finished };
  Step step = Step::fetching;
  std::uint64_t tag = 0;
  std::deque<Asker> askers;  // in the order of their deadlines; it is finished when none is left
  std::string target;
  std::vector<std::string> addresses;  // of the Brokers that were not asked yet; the last is next
  std::uint32_t bytes_left = kTotalBytesMax;
  http::Response response;

  // The worker owns the members below while `op` is in flight.
  io::Op op;
  Slice document;
  bool valid = true;
  WallTime now{};
  StatsSum sum;
  std::string text;  // of the sum

  void finish(http::Response last) {
    step = Step::finished;
    response = std::move(last);
  }
  bool over() const { return step == Step::finished && !op.in_flight; }
};

StatsShards::StatsShards(io::Host& host, ByteBudget& budget)
    : host_(host),
      budget_(budget),
      client_(host, {.in_flight_max = 64, .connections_max = 128, .connections_per_broker_max = 64}) {}

StatsShards::~StatsShards() = default;

void StatsShards::start(std::size_t shard, http::ExchangeId id, std::string_view query, std::span<const wire::Producer> brokers,
                        Now now) {
  const auto refuse = [&](http::Response response) { results_.push_back({shard, id, std::move(response)}); };
  std::vector<std::string> addresses;
  for (auto at = brokers.rbegin(); at != brokers.rend(); ++at) {
    if (shard_of(at->node_id) == shard) addresses.push_back(join_host_port(at->address, at->http_port));
  }
  if (addresses.empty()) return refuse(proxy::proxy_error(503, "gateway stats shard has no broker"));
  if (addresses.size() > kBrokersPerShardMax) return refuse(proxy::proxy_error(503, "gateway stats shard has too many brokers"));
  // A request waits for other statistics, but not for publishes.
  if (shards_[shard].waiting.size() == kWaitingPerShardMax || (held() == 0 && !may_take(kCharge)))
    return refuse(stats_throttled());
  shards_[shard].addresses = std::move(addresses);
  shards_[shard].waiting.push_back({{id, now.mono + kLimitNs}, broker_stats_target(query)});
}

std::optional<StatsShards::Result> StatsShards::next() {
  if (results_.empty()) return std::nullopt;
  Result result = std::move(results_.front());
  results_.pop_front();
  return result;
}

// --- the budget

std::uint64_t StatsShards::held() const {
  std::uint64_t bytes = unwritten_charge_;
  for (const Shard& shard : shards_) bytes += shard.running ? kCharge : 0;
  return bytes;
}

bool StatsShards::may_take(std::uint64_t bytes) const {
  ByteBudget trial = budget_;
  return trial.take(bytes) && (held() + bytes <= kShareBytes || trial.take(kBodyBytesMax));
}

void StatsShards::note_unwritten(std::uint64_t bytes) {
  if (bytes < unwritten_charge_) budget_.give(std::exchange(unwritten_charge_, bytes) - bytes);
}

// --- the turn

void StatsShards::settle(Now now) {
  client_.settle(now);
  for (std::size_t shard = 0; shard < kShards; ++shard) time_out(shard, now);
  while (auto reply = client_.next()) {
    for (const Shard& shard : shards_) {
      if (!shard.running || shard.running->tag != reply->tag || shard.running->step != Collection::Step::fetching) continue;
      on_reply(*shard.running, std::move(*reply), now);
      break;
    }
  }
  for (std::size_t shard = 0; shard < kShards; ++shard) {
    if (!shards_[shard].running) continue;
    advance(*shards_[shard].running, now);
    if (shards_[shard].running->over()) release(shard);
  }
  // The shard that has waited longest goes first, in case the budget has room for only one.
  for (;;) {
    const auto next = std::ranges::min_element(shards_, {}, [](const Shard& shard) {
      return shard.running || shard.waiting.empty() ? Instant::never() : shard.waiting.front().asker.deadline;
    });
    if (next->running || !has_news(*next)) return;
    begin(static_cast<std::size_t>(next - shards_.begin()), now);
  }
}

bool StatsShards::has_news(const Shard& shard) const {
  return shard.running ? shard.running->over() : !shard.waiting.empty() && may_take(kCharge);
}

Instant StatsShards::next_deadline() const {
  Instant next = results_.empty() ? client_.next_deadline() : Instant{};
  for (const Shard& shard : shards_) {
    if (has_news(shard)) return Instant{};
    if (!shard.waiting.empty()) next = std::min(next, shard.waiting.front().asker.deadline);
    if (shard.running && !shard.running->askers.empty()) next = std::min(next, shard.running->askers.front().deadline);
  }
  return next;
}

void StatsShards::cancel_all() {
  client_.cancel_all();
  results_.clear();
  for (Shard& shard : shards_) {
    shard.waiting.clear();
    if (!shard.running) continue;
    shard.running->askers.clear();
    shard.running->finish({});
  }
}

bool StatsShards::at_rest() const {
  return client_.at_rest() &&
         std::ranges::all_of(shards_, [](const Shard& shard) { return !shard.running && shard.waiting.empty(); });
}

// --- one shard

void StatsShards::begin(std::size_t shard, Now now) {
  Shard& own = shards_[shard];
  RQ_CHECK(budget_.take(kCharge));
  Collection& collection = *(own.running = std::make_unique<Collection>());
  collection.tag = ++last_tag_;
  collection.target = own.waiting.front().target;
  collection.addresses = own.addresses;
  collection.op.done = [](io::Op&) noexcept {};  // settle() comes next and looks
  for (const Waiting& waiting : own.waiting)
    if (waiting.target == collection.target) collection.askers.push_back(waiting.asker);
  std::erase_if(own.waiting, [&](const Waiting& waiting) { return waiting.target == collection.target; });
  ask_next(collection, now);
}

void StatsShards::time_out(std::size_t shard, Now now) {
  Shard& own = shards_[shard];
  for (; !own.waiting.empty() && now.mono >= own.waiting.front().asker.deadline; own.waiting.pop_front())
    results_.push_back({shard, own.waiting.front().asker.id, own.running ? stats_timed_out() : stats_throttled()});
  if (!own.running) return;
  std::deque<Asker>& askers = own.running->askers;
  for (; !askers.empty() && now.mono >= askers.front().deadline; askers.pop_front())
    results_.push_back({shard, askers.front().id, stats_timed_out()});
  if (askers.empty()) own.running->finish({});
}

// Each asker gets a copy of the response, in the place of the collection's charge.
void StatsShards::release(std::size_t shard) {
  const std::unique_ptr<Collection> collection = std::move(shards_[shard].running);
  budget_.give(kCharge);
  const std::uint64_t bytes = collection->response.body.size();
  for (const Asker& asker : collection->askers) {
    const bool fits = may_take(bytes) && budget_.take(bytes);
    if (fits) unwritten_charge_ += bytes;
    results_.push_back({shard, asker.id, fits ? collection->response : stats_throttled()});
  }
}

// --- one collection

void StatsShards::ask_next(Collection& collection, Now now) {
  collection.step = Collection::Step::fetching;
  const std::string address = std::move(collection.addresses.back());
  collection.addresses.pop_back();
  client_.start({.tag = collection.tag,
                 .target = collection.target,
                 .response_bytes_max = collection.bytes_left,
                 .connect_ns = 2 * kSecond,
                 .timeout_ns = collection.askers.back().deadline - now.mono},
                admin::Broker{address, address});
}

void StatsShards::on_reply(Collection& collection, admin::Reply reply, Now now) {
  if (!reply.done()) {
    host_.log.log(io::Level::warn, "stats_failed", "broker=" + reply.broker + " reason=" + rq::json_quoted(reply.failure()));
    const bool too_long = reply.reason == http::kAnswerTooLong;
    return collection.finish(too_long ? stats_too_large() : proxy::proxy_error(503, "broker stats are unavailable"));
  }
  RQ_CHECK(reply.body.size() <= collection.bytes_left);
  collection.bytes_left -= static_cast<std::uint32_t>(reply.body.size());
  collection.step = Collection::Step::adding;
  collection.document = std::move(reply.body);
  collection.now = now.wall;
  host_.offload.run(
      collection.op,
      [](void* job) noexcept {
        auto& one = *static_cast<Collection*>(job);
        one.valid = one.sum.add(one.document.bytes());
      },
      &collection);
}

// The text is written only when the last document is gone, so that both are never in memory together.
void StatsShards::advance(Collection& collection, Now now) {
  using Step = Collection::Step;
  if (collection.step == Step::fetching || collection.step == Step::finished || collection.op.in_flight) return;
  if (collection.step == Step::writing) return collection.finish(http::json_response(std::move(collection.text)));
  collection.document = Slice();
  if (!collection.valid) return collection.finish(proxy::proxy_error(503, "broker stats are invalid"));
  if (!collection.addresses.empty()) return ask_next(collection, now);
  collection.step = Step::writing;
  host_.offload.run(
      collection.op,
      [](void* job) noexcept {
        auto& one = *static_cast<Collection*>(job);
        one.text = std::exchange(one.sum, {}).json(one.now);
      },
      &collection);
}

}  // namespace rq::gateway
