#include "core/proxy/pull/line.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/check.h"
#include "core/base/probe.h"
#include "core/pull/response.h"
#include "core/wire/error_body.h"

namespace rq::proxy {
namespace {

constexpr std::size_t kSlowUnlistedMax = 16;

bool is_unused(const Line::Broker& broker) {
  return !broker.listed && broker.watch == http::CallId::none && !broker.poll && broker.in_flight == 0;
}

}  // namespace

// A slow read can get its Broker off the list as stalled. If it came back with the shortest limit, that read would time out
// again, and so on forever. So the limit outlasts the absence.
void Line::set_brokers(std::span<const std::string> addresses) {
  for (Broker& each : brokers_) each.listed = std::ranges::binary_search(addresses, each.address);
  std::vector<Broker> kept;
  std::size_t slow = 0;
  for (Broker& each : brokers_) {
    if (!is_unused(each)) {
      kept.push_back(std::move(each));
    } else if (each.head_ns > kHeadNsMin && ++slow <= kSlowUnlistedMax) {
      kept.push_back({.address = std::move(each.address), .listed = false, .head_ns = each.head_ns});
    }
  }
  brokers_ = std::move(kept);
  for (const std::string& address : addresses) {
    const auto at = std::ranges::lower_bound(brokers_, address, {}, &Broker::address);
    if (at == brokers_.end() || at->address != address) brokers_.insert(at, Broker{address});
  }
}

Line::Broker& Line::broker(const std::string& address) {
  const auto at = std::ranges::lower_bound(brokers_, address, {}, &Broker::address);
  RQ_CHECK(at != brokers_.end() && at->address == address);
  return *at;
}

// --- decisions

bool Line::needs_watch(const Broker& broker, Instant now) {
  if (!broker.listed || broker.watch != http::CallId::none || now < broker.rests_until) return false;
  return broker.answered && broker.waiting == 0 && !broker.poll;
}

bool Line::needs_poll(const Broker& broker, bool has_short_wait, Instant now) {
  if (!broker.listed || broker.poll || now < broker.rests_until) return false;
  if (!broker.answered) return true;
  if (broker.waiting == 0) return has_short_wait && !broker.current;
  return broker.watch == http::CallId::none && now >= broker.heard_at + kFreshNs;
}

bool Line::is_known_empty(Instant now) const {
  bool any = false;
  for (const Broker& each : brokers_) {
    if (!each.listed || now < each.rests_until) continue;
    if (!each.answered || each.waiting > 0 || !each.current) return false;
    any = true;
  }
  return any && !awaits_topic(now);
}

bool Line::may_create(const Broker& broker, Instant now) {
  return broker.listed && broker.answered && broker.lacks_topic && now >= broker.declines_until;
}

// A Broker that is down may have the Topic. An owner too many does less harm than a worker without a Channel.
bool Line::awaits_topic(Instant now) const {
  const auto has_topic = [](const Broker& each) { return each.listed && each.answered && !each.lacks_topic; };
  return std::ranges::none_of(brokers_, has_topic) &&
         std::ranges::any_of(brokers_, [now](const Broker& each) { return may_create(each, now); });
}

// All proxies try the Brokers in the same order, so workers that start together make only one owner.
Line::Broker* Line::next_creator(Instant now) {
  if (std::ranges::any_of(brokers_, [](const Broker& each) { return each.listed && each.in_flight > 0; })) return nullptr;
  RQ_SOMETIMES(true, "proxy.pull: a receive goes out to create its Topic");
  return &*std::ranges::find_if(brokers_, [now](const Broker& each) { return may_create(each, now); });
}

std::uint64_t Line::supply(Instant now) const {
  std::uint64_t sum = 0;
  for (const Broker& each : brokers_)
    if (each.listed && now >= each.rests_until) sum += each.waiting - std::min(each.waiting, each.asked);
  return sum;
}

// A Broker that had pulling off gets all the time of its poll, because the workers would be refused anyway.
Instant Line::holds_until(const Broker& broker) {
  if (!broker.listed || !broker.may_be_off || !broker.poll) return Instant{};
  return broker.refusal ? Instant::never() : broker.poll->due + kFirstPollNs;
}

Line::Broker* Line::next_supplier(Instant now) {
  Broker* best = nullptr;
  for (Broker& each : brokers_) {
    const bool has_room = each.in_flight < (each.timed_out ? 1 : kInFlightMax);
    if (!each.listed || now < each.rests_until || !has_room || each.asked >= each.waiting) continue;
    if (best == nullptr || std::tie(each.in_flight, each.turn) < std::tie(best->in_flight, best->turn)) best = &each;
  }
  return best;
}

Line::Broker* Line::take_turn(std::uint32_t max, Instant now) {
  if (std::ranges::any_of(brokers_, [&](const Broker& each) { return now < holds_until(each); })) return nullptr;
  Broker* best = awaits_topic(now) ? next_creator(now) : next_supplier(now);
  if (best == nullptr) return nullptr;
  ++best->in_flight;
  best->asked += max;
  best->turn = ++turns_;
  return best;
}

// What a Broker says about the request itself helps more than the news that another one is down.
const http::Response* Line::clearest_refusal() const {
  const http::Response* clearest = nullptr;
  for (const Broker& each : brokers_)
    if (each.listed && each.refusal && (clearest == nullptr || each.refusal->status < clearest->status))
      clearest = &*each.refusal;
  return clearest;
}

const http::Response* Line::refusal(Instant now) const {
  for (const Broker& each : brokers_)
    if (each.listed && each.may_be_off && now < each.rests_until) return &*each.refusal;
  const bool all_rest = std::ranges::all_of(brokers_, [&](const Broker& each) { return !each.listed || now < each.rests_until; });
  return all_rest ? clearest_refusal() : nullptr;
}

http::Response Line::last_word(bool list_is_whole) const {
  if (std::ranges::none_of(brokers_, [](const Broker& each) { return each.listed && each.answered; })) {
    const http::Response* refused = clearest_refusal();
    return refused != nullptr ? *refused : pull::unavailable("no Broker has answered");
  }
  const auto lacks_topic = [](const Broker& each) { return !each.listed || (each.answered && each.lacks_topic); };
  return pull::no_message(list_is_whole && std::ranges::all_of(brokers_, lacks_topic));
}

Instant Line::next_wake(Instant now) const {
  Instant earliest = Instant::never();
  for (const Broker& each : brokers_)
    for (const Instant end : {each.rests_until, holds_until(each)})
      if (each.listed && now < end) earliest = std::min(earliest, end);
  return earliest;
}

// --- outcomes

void Line::end_turn(Broker& broker, std::uint32_t max) {
  RQ_CHECK(broker.in_flight > 0 && broker.asked >= max);
  --broker.in_flight;
  broker.asked -= max;
}

void Line::on_count(Broker& broker, std::uint64_t waiting, bool lacks_topic, Instant now) {
  if (now < broker.rests_until) return;  // It was sent before the refusal.
  broker.answered = true;
  broker.may_be_off = false;
  broker.refusal.reset();
  broker.lost_connections = 0;
  broker.waiting = waiting;
  broker.current = broker.current || broker.watch != http::CallId::none;
  broker.lacks_topic = lacks_topic;
  broker.heard_at = now;
}

// A Broker whose reads are slow would otherwise time out again with every message.
void Line::on_head(Broker& broker, std::int64_t took_ns) {
  broker.timed_out = false;
  broker.head_ns = std::clamp(std::max(2 * took_ns, broker.head_ns - broker.head_ns / 16), kHeadNsMin, kHeadNsMax);
}

void Line::on_declined(Broker& broker, Instant now) { broker.declines_until = now + kDeclinedNs; }

// A Broker that is full of watches closes idle connections to admit new ones, and a request can cross that close.
bool Line::lost_its_connection(const http::Response& response) {
  return response.status == 503 && wire::read_error_body(response.body).code == "E_CONNECTION_LIMIT";
}

void Line::on_error(Broker& broker, http::Response response, Instant now) {
  if (lost_its_connection(response) && broker.lost_connections < kLostConnectionsMax) {
    ++broker.lost_connections;
    return;
  }
  // A 404 comes from a server that is not a Broker, and says nothing about the worker's request.
  if (response.status < 400 || response.status == 404)
    response = pull::unavailable(broker.address + " has sent an unusable response");
  const bool is_off = pull::says_switched_off(response);
  RQ_SOMETIMES(is_off, "proxy.pull: a Broker has pulling off");
  on_refusal(broker, is_off ? pull::switched_off(broker.address) : std::move(response), now);
  broker.may_be_off = is_off;
}

void Line::on_refusal(Broker& broker, http::Response response, Instant now) {
  broker.answered = false;
  broker.may_be_off = false;
  broker.waiting = 0;
  broker.declines_until = {};
  broker.refusal = std::move(response);
  broker.rests_until = std::max(broker.rests_until, now + kRestNs);
}

// The limit doubles until the Broker answers. Otherwise a body that takes long to read would never arrive.
void Line::on_timeout(Broker& broker, std::int64_t limit_ns, http::Response response, Instant now) {
  on_refusal(broker, std::move(response), now);
  broker.timed_out = true;
  broker.head_ns = std::max(broker.head_ns, std::min(2 * limit_ns, kHeadNsMax));
  const auto serves = [](const Broker& other) { return other.listed && other.answered; };
  if (std::ranges::any_of(brokers_, serves)) broker.rests_until = now + kRestAfterTimeoutNs;
}

}  // namespace rq::proxy
