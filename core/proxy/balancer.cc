// The choice of a Broker, the backoff after a failure, and the invariants.
#include "core/proxy/balancer.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/container/small_vector.hpp>
#include <climits>

#include "core/base/host_port.h"

namespace rq::proxy {

const Balancer::Record* Balancer::find(const Broker& broker) const {
  for (const Record& record : records_)
    if (record.broker.node_id == broker.node_id && record.broker == broker) return &record;
  return nullptr;
}

// --- choosing

bool Balancer::meets(const Record& record, Port port, const Wish& wish, Instant now) const {
  if (!(wish.publishes ? record.listing.publisher : record.listing.listed)) return false;
  if (std::ranges::find(wish.excluded, record.broker) != wish.excluded.end()) return false;
  if (wish.home != 0 && (record.broker.node_id != wish.home || (port == Port::tcp && now < record.dial_home_at))) return false;
  if (wish.needs_room && full_topics_.is_full(wish.topic, record.broker, now)) return false;
  const bool avoided = record.state > best_;
  // The pause after a timeout outlasts most of its causes. A Broker that says that its disk works takes what the others reject.
  const Checked& checked = record.checked;
  const bool is_back = record.state == State::timed_out && checked.answered_since_timeout && checked.failures == 0;
  if (wish.need >= Need::responsive && avoided && record.is().may_hang && !is_back) return false;
  if (wish.need >= Need::promising && record.in_backoff(port, now)) return false;
  return wish.need < Need::healthy || (!avoided && !record.lags);
}

// Connections take turns among equals. Requests draw, because a producer's rhythm of Topics could match the turns.
std::optional<Balancer::Choice> Balancer::choose(Port port, const Wish& wish, Instant now) {
  if (!wish.needs_room && !wish.topic.empty() && full_topics_.any(now)) {
    if (auto with_room = choose(port, {Need::promising, wish.excluded, wish.topic, true}, now)) return with_room;
  }
  std::pair<int, std::uint32_t> best{INT_MAX, 0};
  boost::container::small_vector<const Record*, 16> equals;
  std::size_t of_best_rank = 0;
  for (const Record& record : records_) {
    if (!meets(record, port, wish, now)) continue;
    const bool doubtful = record.in_backoff(port, now) || record.listing.disputed || !record.listing.publisher;
    const std::pair own{doubtful ? record.is().doubtful_rank : record.is().rank, leases(port).of(record.broker)};
    if (own.first <= best.first) of_best_rank = own.first < best.first ? 1 : of_best_rank + 1;
    if (own < best) equals.clear();
    best = std::min(best, own);
    if (own == best) equals.push_back(&record);
  }
  if (equals.empty()) return std::nullopt;
  const std::size_t chosen = port == Port::tcp ? turn_++ % equals.size() : ties_.below(equals.size());
  return Choice{equals[chosen]->broker, best.second, of_best_rank == 1};
}

std::vector<wire::Producer> Balancer::no_better_than(const Broker& broker) const {
  const auto load = [this](const Broker& one) { return leases_[index(Port::tcp)].of(one) - leaving_.of(one); };
  std::vector<Broker> brokers;
  for (const Record& record : records_)
    if (record.listing.disputed || load(record.broker) >= load(broker)) brokers.push_back(record.broker);
  return brokers;
}

// --- backoff

void Balancer::begin_pause(Pause& pause, const PauseRule& rule, std::string_view cause, Instant now) {
  pause.length_ns = std::clamp(now - pause.until < rule.relapse_ns ? 2 * pause.length_ns : 0, rule.first_ns, rule.longest_ns);
  pause.until = now + pause.length_ns;
  pause.cause = cause;
}

// Failures during a backoff belong to the same incident.
void Balancer::on_failure(Port port, const Broker& broker, std::string_view cause, Instant now) {
  Record* record = find(broker);
  Pause unlisted;  // Its failure is worth a line too.
  Pause& pause = record != nullptr ? record->backoff[index(port)] : unlisted;
  if (now < pause.until) return;
  begin_pause(pause, kBackoff, cause, now);
  ++backoffs_;
  const bool tcp = port == Port::tcp;
  log_.log(io::Level::warn, "broker_avoided",
           fmt::format(R"(node_id={} protocol={} address={} for_ms={} cause="{}")", broker.node_id, tcp ? "tcp" : "http",
                       join_host_port(broker.address, tcp ? broker.tcp_port : broker.http_port), pause.length_ns / kMillisecond,
                       cause));
}

void Balancer::on_home_not_dialled(const Broker& broker, Instant now) {
  Record* record = find(broker);
  if (record == nullptr) return;
  record->dial_home_at = record->backoff[index(Port::tcp)].until;
  record->checked.wanted = true;
  plan_check(*record, now);
}

// --- reports

// That the proxy reaches no Broker at all is worth a report, although it goes on trying them.
std::optional<wire::AvoidedBroker> Balancer::report(const Broker& broker, Instant now) const {
  const Record* record = find(broker);
  if (record == nullptr) return std::nullopt;
  const bool sick = record->state > best_ || record->state == State::unreachable;
  const Pause& pause =
      sick ? record->ejection : record->backoff[index(record->in_backoff(Port::tcp, now) ? Port::tcp : Port::http)];
  if (!sick && now >= pause.until) return std::nullopt;
  wire::AvoidedBroker out;
  out.node_id = broker.node_id;
  out.name = name_of(broker);
  out.address = broker.address;
  out.http_port = broker.http_port;
  out.reason = sick ? record->is().name : "refused";
  out.detail = sick ? cause_of(*record) : pause.cause;
  if (now < pause.until && (!sick || record->is().serves))
    out.seconds_left = static_cast<std::uint64_t>((pause.until - now + kSecond - 1) / kSecond);
  return out;
}

void Balancer::check_invariants() const {
  std::size_t publishers = 0, avoided = 0, serving = 0, slow = 0;
  for (const Record& record : records_) {
    RQ_CHECK(record.state == diagnose(record) && (ejects_ || record.state == State::well));
    RQ_CHECK(!record.verdict.repels || record.state > best_);
    RQ_CHECK(leaving_.of(record.broker) + tunnels_.of(record.broker) <= leases_[index(Port::tcp)].of(record.broker));
    if (!record.listing.publisher) continue;
    ++publishers;
    if (record.state > best_) ++avoided;
    if (record.is().serves) ++serving;
    if (record.state == State::slow) ++slow;
  }
  RQ_CHECK(publishers == 0 || avoided < publishers);
  RQ_CHECK(slow <= slow_max());
  RQ_CHECK(serving > 0 || std::ranges::none_of(records_, [](const Record& record) { return record.verdict.ends_tunnels; }));
}

}  // namespace rq::proxy
