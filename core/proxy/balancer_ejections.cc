// The ejection of a Broker that is slow or has timed out: its beginning, the trial while it is half-open, and its end.
#include <fmt/format.h>

#include <algorithm>

#include "core/proxy/balancer.h"

namespace rq::proxy {
namespace {
constexpr std::size_t kSlowTopicsMax = 1'024;
constexpr std::int64_t kTrialNs = 15 * kSecond;  // the wait for a publish to try with, and then for its answer
}  // namespace

void Balancer::on_stored(Port port, const Broker& broker, const Publish& publish, Instant now, Pipeline* pipeline) {
  homes_.on_stored(publish.topic, broker.node_id);
  Record* record = find(broker);
  if (record == nullptr) return;
  // A Broker can reject one Topic and accept another. A running backoff therefore stays, or each rejection would start a new one.
  if (!record->in_backoff(port, now)) record->backoff[index(port)].length_ns = 0;
  record->storing_until = now + kSuspectNs;
  if (publish.bytes > kSmallBytes) record->committing_until = std::min(record->committing_until, now + kGiveUpNs);
  // A small publish that was pipelined behind a large one has taken that one's time.
  if (pipeline != nullptr && publish.bytes > kSmallBytes) pipeline->large_stored_at = now;
  if (!ejects_ || publish.bytes > kSmallBytes || (pipeline != nullptr && publish.sent_at < pipeline->large_stored_at)) return;
  const std::int64_t took_ns = now - publish.sent_at;
  // A trial can pass by luck, between two hangs. The next hang then still counts as its result.
  const bool relapse = record->ejection.state == State::well && now < record->ejection.until && took_ns >= kSecond;
  if (relapse || publish.sent_at >= record->ejection.tried_at) return conclude_trial(*record, took_ns, now);
  // A Topic's first slow publish may have created it, which takes many fsyncs on a healthy disk too.
  if (took_ns > slowness::kLeastNs && !publish.topic.empty() && !record->slow_topics.contains(publish.topic)) {
    if (record->slow_topics.size() == kSlowTopicsMax) record->slow_topics.clear();
    record->slow_topics.emplace(publish.topic);
    return;
  }
  record->latencies.add(took_ns);
}

void Balancer::on_timeout(const Broker& broker, std::string_view cause, Instant now) {
  suspect(broker);
  Record* record = find(broker);
  if (record == nullptr) return;
  record->checked.answered_since_timeout = false;
  if (another(broker, [](const Record& other) { return !other.is().may_hang; }) == nullptr) return;
  const bool same_incident = record->ejection.state == State::timed_out && record->ejection.tried_at == Instant::never();
  if (!same_incident) eject(*record, State::timed_out, cause, now);
  judge(now);
}

void Balancer::eject(Record& record, State state, std::string_view cause, Instant now) {
  begin_pause(record.ejection, kEjection, cause, now);
  record.ejection.state = state;
  record.ejection.tried_at = Instant::never();
  record.latencies = {};
}

void Balancer::eject_as_slow(Record& record, std::int64_t took_ns, std::int64_t fastest_ns, Instant now) {
  record.ejection.took_ns = took_ns;
  eject(record, State::slow,
        fmt::format("a publish takes {} ms, and {}.{} ms on the fastest other Broker", took_ns / kMillisecond,
                    fastest_ns / kMillisecond, fastest_ns % kMillisecond / (kMillisecond / 10)),
        now);
}

void Balancer::readmit(Record& record) {
  record.ejection.state = State::well;
  record.ejection.tried_at = Instant::never();
}

std::size_t Balancer::slow_max() const { return std::max<std::size_t>(1, inventory_.named().size() / 3); }

// The time of the fastest other Broker that has had work in all of that period, or has been given some for the comparison.
std::optional<std::int64_t> Balancer::fastest_other(const Record& record, Instant since, Instant now) const {
  std::optional<std::int64_t> fastest_ns;
  for (const Record& other : records_) {
    if (&other == &record || !other.listing.publisher || other.is().may_hang) continue;
    if (now >= other.compared_until && !other.latencies.worked_throughout(since, now)) continue;
    if (const auto ns = other.latencies.baseline_since(since)) fastest_ns = std::min(*ns, fastest_ns.value_or(*ns));
  }
  return fastest_ns;
}

void Balancer::review_ejections(Instant now) {
  struct Slow {
    Record* record;
    std::int64_t took_ns;
    std::optional<std::int64_t> fastest_ns;  // None: it is ejected already.
  };
  std::vector<Slow> slow;
  incomparable_.reset();
  for (Record& record : records_) {
    Ejection& ejection = record.ejection;
    if (ejection.state != State::well && !record.is().serves) ejection.until = std::max(ejection.until, now);
    // Tunnels and large publishes try nothing, and must not lose the Broker for ever.
    if (now - ejection.until >= kTrialNs) readmit(record);
    record.lags = false;
    if (!record.listing.publisher && !record.listing.spare) continue;
    // It gives way only to one that is twice as slow, or two equals would take turns.
    if (ejection.state == State::slow) slow.push_back({&record, 2 * ejection.took_ns, std::nullopt});
    if (diagnose(record) != State::well) continue;
    const auto spell = record.latencies.spell_above(slowness::kLeastNs, now);
    const Instant since = spell.value_or(now + -Latencies::kSpellNs);
    const std::int64_t took_ns = record.latencies.median_since(since).value_or(0);
    if (took_ns <= slowness::kLeastNs) continue;
    const auto fastest_ns = fastest_other(record, since, now);
    if (spell && !fastest_ns && now >= compare_at_) incomparable_ = record.broker;
    record.lags = fastest_ns && took_ns > slowness::threshold_ns(*fastest_ns);
    if (record.lags && record.latencies.spell_above(slowness::threshold_ns(*fastest_ns), now))
      slow.push_back({&record, took_ns, fastest_ns});
  }
  std::ranges::stable_sort(slow, std::greater{}, &Slow::took_ns);
  for (std::size_t i = 0; i < slow.size(); ++i) {
    const auto& [record, took_ns, fastest_ns] = slow[i];
    record->lags = i >= slow_max();
    if (record->lags) readmit(*record);
    if (record->lags) record->ejection.until = std::min(record->ejection.until, now);
    if (!record->lags && fastest_ns) eject_as_slow(*record, took_ns, *fastest_ns, now);
  }
  judge(now);
}

// --- trials

std::optional<wire::Producer> Balancer::take_trial(std::uint64_t bytes, const Broker* current, Instant now) {
  if (bytes > kSmallBytes) return std::nullopt;
  // A proxy with one busy connection learns how fast the other Brokers are only by taking it there.
  if (incomparable_ && current != nullptr && *current == *incomparable_) {
    incomparable_.reset();
    if (Record* other = another(*current, [](const Record& one) { return one.state == State::well; })) {
      compare_at_ = now + kEjection.longest_ns;
      other->compared_until = now + kTrialNs;
      return other->broker;
    }
  }
  if (all_well_) return std::nullopt;
  for (Record& record : records_) {
    const bool half_open = record.state != State::well && record.is().serves && now >= record.ejection.until;
    if (!half_open || !record.listing.publisher) continue;
    record.ejection.tried_at = now;
    record.ejection.until = now + kTrialNs;
    return record.broker;
  }
  return std::nullopt;
}

void Balancer::conclude_trial(Record& record, std::int64_t took_ns, Instant now) {
  auto fastest_ns = fastest_other(record, now + -Latencies::kSpellNs, now);
  if (!fastest_ns) fastest_ns = fastest_other(record, now + -kEjection.first_ns, now);
  if (fastest_ns && took_ns > slowness::threshold_ns(*fastest_ns)) {
    eject_as_slow(record, took_ns, *fastest_ns, now);
  } else {
    readmit(record);
    record.latencies = {};
  }
  review_ejections(now);
}

}  // namespace rq::proxy
