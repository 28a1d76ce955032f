#include "sim/cluster/availability.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/cluster/names.h"

namespace rq::sim::cluster {
namespace {

constexpr std::int64_t kBackoffNsMax = 8 * kSecond;  // for which the manual lets a proxy avoid a Broker after a failure
constexpr std::int64_t kHeldNs = 70 * kSecond;       // for which a troubled Broker may hold a publish
constexpr const char* kConsumersConnection = "a connection of a consumer";

std::string connection_of(std::string_view proxy) { return fmt::format("a connection of {}", proxy); }

std::string backoff_of(std::string_view proxy) { return fmt::format("a backoff of {}", proxy); }

// The numbers of so many programs.
std::vector<std::uint64_t> numbers_below(std::int64_t count) {
  std::vector<std::uint64_t> numbers;
  while (std::ssize(numbers) < count) numbers.push_back(numbers.size());
  return numbers;
}

template <class Condition>
bool for_any(std::int64_t count, Condition condition) {
  return std::ranges::any_of(numbers_below(count), condition);
}

}  // namespace

// --- the record

void Availability::on_fault(const std::string& part, Instant from, Instant until) {
  faults.add(part, from, until);
  each_fault_.push_back({part, until});
}

void Availability::on_crash(const std::function<bool(const std::string&)>& connected, Instant noticed_by) {
  crashes_.push_back({noticed_by, client_ids_});
  std::erase_if(crashes_.back().spared, connected);
}

void Availability::set_home(const std::string& topic, std::uint64_t broker) {
  homes_[topic] = broker;
  ever_homes_.insert(broker);
}

// A reset of a poll excuses nothing, because the next poll repeats it.
void Availability::on_reset(std::string_view one, std::string_view other, Instant now) {
  const Instant noticed_by = now + (4 * plan_.net_us * kMicrosecond + kMillisecond);
  for (const auto& [end, peer] : {std::pair(one, other), std::pair(other, one)}) {
    if (end.starts_with("consumer")) faults.add(kConsumersConnection, now, noticed_by);
    if (end.starts_with("auth")) faults.add("auth", now, noticed_by);
    if (end.starts_with("proxy") && !peer.starts_with("discovery")) faults.add(connection_of(end), now, noticed_by);
    if (end.starts_with("proxy") && peer.starts_with("broker")) faults.add(backoff_of(end), now, noticed_by + kBackoffNsMax);
  }
}

bool Availability::met_a_reset(std::uint64_t proxy, Instant sent_at, Instant now) const {
  return faults.troubled(connection_of(proxy_name(proxy)), sent_at, now);
}

bool Availability::clear(const std::string& part, Instant from, Instant until) const {
  return !absences.troubled(part, from, until) && !faults.troubled(part, from, until);
}

bool Availability::any_fault_behind(std::uint64_t proxy, Instant from, Instant until) const {
  return for_any(plan_.brokers, [&](std::uint64_t broker) {
    const std::string name = broker_name(broker);
    return faults.troubled(name, from, until) || faults.troubled(Excuses::way(proxy_name(proxy), name), from, until);
  });
}

bool Availability::any_proxy_troubled(Instant from, Instant until) const {
  return for_any(plan_.proxies,
                 [&](std::uint64_t proxy) { return !clear(proxy_name(proxy), from, until) || met_a_reset(proxy, from, until); });
}

// --- who can know of a Broker

bool Availability::api_answers(std::uint64_t discovery, Instant from, Instant until) const {
  return clear("api", from, until) && clear(Excuses::way("api", discovery_name(discovery)), from, until);
}

bool Availability::lists(std::uint64_t discovery, std::uint64_t broker, Instant from, Instant until) const {
  const std::string lister = discovery_name(discovery), name = broker_name(broker);
  if (!clear(lister, from, until) || !clear(Excuses::way(lister, name), from, until) || faults.troubled(name, from, until))
    return false;
  if (plan_.kube == 0 || plan_.moves != 2 || api_answers(discovery, from, until)) return true;
  const auto vouched = vouched_at_.find({discovery, broker});
  return vouched != vouched_at_.end() && clear(lister, vouched->second, until) &&
         !absences.troubled(name, vouched->second, until);
}

bool Availability::is_told(std::uint64_t proxy, std::uint64_t broker, Instant from, Instant until) const {
  return for_any(plan_.discoveries, [&](std::uint64_t discovery) {
    return lists(discovery, broker, from, until) &&
           clear(Excuses::way(proxy_name(proxy), discovery_name(discovery)), from, until);
  });
}

bool Availability::reaches(std::uint64_t proxy, std::uint64_t broker, Instant from, Instant until) const {
  const std::string name = broker_name(broker);
  return clear(proxy_name(proxy), from, until) && clear(name, from, until) && clear("volumes", from, until) &&
         clear(Excuses::way(proxy_name(proxy), name), from, until) && !met_a_reset(proxy, from, until) &&
         is_told(proxy, broker, from, until);
}

bool Availability::is_told_nothing(std::uint64_t proxy, Instant now) const {
  return !for_any(plan_.discoveries, [&](std::uint64_t discovery) {
    const std::string name = discovery_name(discovery);
    return clear(name, now, now) && clear(Excuses::way(proxy_name(proxy), name), now, now) &&
           for_any(plan_.brokers, [&](std::uint64_t broker) { return clear(Excuses::way(name, broker_name(broker)), now, now); });
  });
}

// The proxy knew the Broker, and either no discovery answers, or none has had a reason to drop that Broker.
bool Availability::remembers(std::uint64_t proxy, std::uint64_t broker, Instant from, Instant until) const {
  const auto told = told_at_.find({proxy, broker});
  if (told == told_at_.end() || plan_.kodo > 0) return false;
  const Instant since = told->second + -kSettleNs;
  const std::string name = broker_name(broker);
  if (!clear(proxy_name(proxy), since, until) || absences.troubled(name, since, until)) return false;
  if (heard_at_.at(proxy) < from && is_told_nothing(proxy, until)) return true;
  return clear(name, since, until) && !for_any(plan_.discoveries, [&](std::uint64_t discovery) {
           return !clear(Excuses::way(discovery_name(discovery), name), since, until) ||
                  (plan_.moves == 2 && !api_answers(discovery, since, until));
         });
}

void Availability::tick(Instant now, bool publishing) {
  const Instant settled = now + -kSettleNs, looked_up = settled + -plan_.discoveries * plan_.lookup_ms * kMillisecond;
  for (const std::uint64_t broker : numbers_below(plan_.brokers)) {
    if (!clear(broker_name(broker), settled, now)) continue;
    const bool delivers = clear(broker_name(broker), looked_up, now) && clear(kConsumersConnection, looked_up, now) &&
                          clear("auth", looked_up, now) && clear("volumes", looked_up, now);
    for (const std::uint64_t discovery : numbers_below(plan_.discoveries)) {
      if (lists(discovery, broker, settled, now)) vouched_at_[{discovery, broker}] = now;
      if (delivers && lists(discovery, broker, looked_up, now)) delivered_[broker] = looked_up;
    }
    for (const std::uint64_t proxy : numbers_below(plan_.proxies)) {
      if (is_told(proxy, broker, settled, now)) told_at_[{proxy, broker}] = now;
    }
  }
  for (const std::uint64_t proxy : numbers_below(plan_.proxies)) {
    if (!is_told_nothing(proxy, now)) heard_at_[proxy] = now;
    if (publishing) ++ticks;
    constexpr Load::Sum kOnePublish{1, 32};  // whose refusal would have to fail the seed
    if (publishing && demands(proxy, now, now) && !may_exceed_a_budget(proxy, now, now, true, kOnePublish) &&
        !met_a_reset(proxy, now, now))
      ++demanding_ticks;
  }
}

// --- the rule

bool Availability::demands(std::uint64_t proxy, Instant sent_at, Instant now) const {
  const Instant from = sent_at + -kSettleNs;
  if (!clear(proxy_name(proxy), sent_at + -kListedNs, now) || !clear("auth", from, now)) return false;
  std::vector<std::string> reachable;
  for (const std::uint64_t broker : numbers_below(plan_.brokers)) {
    const std::string name = broker_name(broker);
    if (faults.troubled(name, from, now) || !clear(Excuses::way(proxy_name(proxy), name), from, now)) continue;
    if (is_told(proxy, broker, from, now) || remembers(proxy, broker, from, now)) reachable.push_back(name);
  }
  const auto present = [&](Instant begin, Instant end) {
    return std::ranges::count_if(reachable, [&](const std::string& name) { return !absences.troubled(name, begin, end); });
  };
  if (plan_.kodo > 0) return present(sent_at + -kListedNs, now) > 0 && !any_fault_behind(proxy, from, now);
  if (present(from, now) > 0) return true;
  if (std::ssize(reachable) < plan_.brokers) return false;
  for (Instant relief = sent_at; relief > from; relief = relief + -kTickNs) {
    if (present(relief, now) > 0 && present(relief + -kListedNs, relief) > 0) return true;
  }
  return false;
}

bool Availability::lacks_a_home(const Publish& publish, std::uint64_t proxy, Instant now) const {
  const Instant from = publish.sent_at + -kSettleNs;
  const auto is_silent = [&](std::uint64_t home) {
    const std::string name = broker_name(home);
    return faults.troubled(name, from, now) || faults.troubled(Excuses::way(proxy_name(proxy), name), from, now);
  };
  if (publish.shares_connection && !publish.refused && std::ranges::any_of(ever_homes_, is_silent)) return true;
  if (!homes_.contains(publish.topic)) return false;
  if (!reaches_home(publish, proxy, now)) return true;
  // Without room for a copy, the proxy cannot take a publish from another Broker to its home.
  return publish.refused && lacks_room_for_copies(load_.since(publish.sent_at, kHeldNs));
}

bool Availability::reaches_home(const Publish& publish, std::uint64_t proxy, Instant now) const {
  return reaches(proxy, homes_.find(publish.topic)->second, publish.sent_at + -kSettleNs, now) &&
         !faults.troubled(kTopicsFiles, publish.sent_at + -kSecond, now);
}

// Only a publish that was sent after the last refusal is another try.
void Availability::count_try(const Publish& publish, Instant now) {
  if (!homes_.contains(publish.topic)) return;
  Tries& tries = tries_[{publish.producer, std::string(publish.topic)}];
  const auto is_cut_off = [&](std::uint64_t proxy) {
    return publish.proxy.value_or(proxy) == proxy &&
           (!reaches_home(publish, proxy, now) || !demands(proxy, publish.sent_at, now) ||
            may_exceed_a_budget(proxy, publish.sent_at, now, true));
  };
  if (!publish.refused || fenced_topics.contains(publish.topic) || for_any(plan_.proxies, is_cut_off)) return void(tries = {});
  if (publish.sent_at < tries.refused_at) return;
  tries = {tries.count + 1, now};
  if (tries.count > kTriesMax * plan_.proxies)
    finding_ = fmt::format(R"(V4: {} has been refused {} times in a row by the reachable home of {}, last with "{}")",
                           publish.producer, tries.count, publish.topic, publish.error);
}

bool Availability::lacks_room_for_copies(Load::Sum load) const {
  constexpr std::int64_t kPieceBytes = 100;
  return plan_.retry_bytes > 0 && (load.messages + 1 + load.bytes) * kPieceBytes > plan_.retry_bytes;
}

bool Availability::met_a_limit(const Publish& publish, Instant now) const {
  // Kodo can meet the fence after a failover, when the outcome of its first attempt is unknown.
  if ((publish.refused || publish.error.ends_with("topic is tombstoned")) && fenced_topics.contains(publish.topic)) return true;
  const bool gateway_gave_up = plan_.kodo > 0 && publish.error.ends_with("timed out") && now - publish.sent_at >= kSilenceNs;
  if (gateway_gave_up && !clear("volumes", publish.sent_at, now)) return true;
  // A Gateway refuses with a close, for which go-nsq has its own words.
  const bool gateway_closed = plan_.kodo > 0 && (publish.error == "a close" || publish.error == "not connected");
  if (!publish.refused && !gateway_closed)
    return client_ids_.contains(publish.producer) && !clear("volumes", publish.sent_at, now) &&
           now - publish.sent_at >= 2 * plan_.heartbeat_ms * kMillisecond;
  const bool throttled = plan_.kodo > 0 || publish.error.find("E_THROTTLED") != std::string_view::npos;
  return for_any(plan_.proxies, [&](std::uint64_t proxy) {
    // A troubled Broker has rejected it, and the way to the other one has just had a reset.
    const bool has_no_retry =
        faults.troubled(backoff_of(proxy_name(proxy)), publish.sent_at, now) && any_fault_behind(proxy, publish.sent_at, now);
    return publish.proxy.value_or(proxy) == proxy &&
           (has_no_retry || may_exceed_a_budget(proxy, publish.sent_at, now, throttled));
  });
}

// A Broker charges a publish in units of 4 KiB, and also a client that is just connecting. The proxy charges each piece of a
// copy, and the network may cut a body into single bytes. Without room for that copy, the refusal of one troubled Broker is
// final. So only a troubled Broker explains another error than E_THROTTLED.
bool Availability::may_exceed_a_budget(std::uint64_t proxy, Instant sent_at, Instant now, bool throttled, Load::Sum more) const {
  constexpr std::int64_t kUnitBytes = 4'096;
  if (plan_.budget_kib + plan_.retry_bytes == 0) return false;
  const Instant from = sent_at + -kSettleNs;
  const bool troubled = any_fault_behind(proxy, from, now) ||
                        for_any(plan_.brokers, [&](std::uint64_t broker) { return !clear(broker_name(broker), from, now); });
  if (!throttled && !troubled) return false;
  Load::Sum load = load_.since(sent_at, troubled || !clear("volumes", from, now) ? kHeldNs : 2 * kSecond);
  load = {load.messages + more.messages, load.bytes + more.bytes};
  if (plan_.budget_kib > 0 && (load.messages + 1) * kUnitBytes + load.bytes > plan_.budget_kib * 1'024) return true;
  return troubled && lacks_room_for_copies(load);
}

// A publish that the Broker had rejected just before its crash is not retried either.
bool Availability::met_a_crash(const Publish& publish) const {
  if (!publish.error.starts_with("E_AMBIGUOUS") && !publish.error.starts_with("E_DRAINING")) return false;
  return std::ranges::any_of(crashes_, [&](const Crash& crash) {
    return publish.sent_at <= crash.noticed_by && !crash.spared.contains(publish.producer);
  });
}

// The end of a connection that a fault has held back arrives just after that fault.
std::vector<Availability::Fault*> Availability::faults_in_its_time(const Publish& publish, Instant now) {
  std::vector<Fault*> met;
  for (Fault& fault : each_fault_) {
    const bool on_its_way = for_any(plan_.brokers, [&](std::uint64_t broker) {
      const std::string name = broker_name(broker);
      return fault.part == name || (publish.proxy && fault.part == Excuses::way(proxy_name(*publish.proxy), name));
    });
    const Instant from = publish.sent_at + -kSecond;
    if (on_its_way && fault.until >= from && faults.troubled(fault.part, from, now)) met.push_back(&fault);
  }
  return met;
}

// A client cannot tell which of several faults it has met, so its earlier error may have to be charged to another one.
bool Availability::charge(const std::string& victim, const std::vector<Fault*>& suspects, std::set<const Fault*> taken) {
  for (Fault* fault : suspects) {
    if (!taken.insert(fault).second) continue;
    if (fault->victims.contains(victim) && !charge(victim, fault->victims[victim], taken)) continue;
    fault->victims[victim] = suspects;
    return true;
  }
  return false;
}

void Availability::on_result(const Publish& publish, Instant now) {
  const std::int64_t took_ns = now - publish.sent_at;
  if (finding_.empty()) count_try(publish, now);
  if (!finding_.empty() || (publish.error.empty() && took_ns <= kAnswerNs)) return;
  const auto is_excused = [&](std::uint64_t proxy) {
    return publish.proxy.value_or(proxy) == proxy &&
           (!demands(proxy, publish.sent_at, now) || met_a_reset(proxy, publish.sent_at, now) ||
            lacks_a_home(publish, proxy, now));
  };
  if (for_any(plan_.proxies, is_excused)) return;
  const std::vector<Fault*> met = faults_in_its_time(publish, now);
  const std::int64_t commit_ns = clear("volumes", publish.sent_at, now) ? 0 : 2 * kLargeCommitNs;
  if (took_ns > kAnswerNs + std::ssize(met) * kSilenceNs + commit_ns)
    finding_ =
        fmt::format("V1: {} waited {} ms for a response beside a healthy Broker", publish.producer, took_ns / kMillisecond);
  if (publish.error.empty() || met_a_limit(publish, now) || met_a_crash(publish)) return;
  const std::string victim = fmt::format("{} {}", publish.producer, publish.proxy.value_or(0));
  if (!publish.refused && charge(victim, met)) return;
  finding_ = fmt::format(R"(V1: {} saw "{}" after {} ms, and no fault explains it)", publish.producer, publish.error,
                         took_ns / kMillisecond);
}

void Availability::on_first_delivery(std::uint64_t broker, Instant acknowledged_at, Instant now) {
  const auto due = delivered_.find(broker);
  if (!finding_.empty() || due == delivered_.end() || acknowledged_at > due->second) return;
  finding_ = fmt::format("V3: a message of {} arrived after {} s, and no fault explains it", broker_name(broker),
                         (now - acknowledged_at) / kSecond);
}

}  // namespace rq::sim::cluster
