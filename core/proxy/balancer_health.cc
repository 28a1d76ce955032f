// The state of each Broker, from discovery's lists and the checks, and what follows from it for connections and publishes.
#include <fmt/format.h>

#include <algorithm>

#include "core/proxy/balancer.h"

namespace rq::proxy {
namespace {
constexpr std::uint32_t kFailedChecksMin = 2;  // in a row, until a Broker is unreachable
}  // namespace

Balancer::Record* Balancer::another(const Broker& broker, bool (*is_fit)(const Record&)) {
  for (Record& record : records_)
    if (record.listing.publisher && is_fit(record) && record.broker != broker) return &record;
  return nullptr;
}

// --- the turn

// A Broker is identified by its node id, address and ports, so one that moves starts with a clean record.
void Balancer::take_lists(Instant now) {
  std::vector<Record> before = std::exchange(records_, {});
  for (const Broker& broker : inventory_.known()) {
    const auto in = [&](const Inventory::Brokers& list) { return std::ranges::binary_search(list, broker, wire::precedes); };
    const bool named = in(inventory_.named()), agreed = in(inventory_.publishers()), disputed = named && !agreed;
    const Listing listing{in(inventory_.all()),
                          named,
                          agreed || disputed,
                          disputed,
                          ejects_ && in(inventory_.stalled()),
                          ejects_ && in(inventory_.spare())};
    const auto known = std::ranges::find(before, broker, &Record::broker);
    Record& record = known != before.end() ? records_.emplace_back(std::move(*known)) : records_.emplace_back();
    record.broker = broker;
    // One that returns from memory may be gone for good, so it gets nothing before it has passed a check.
    if (known == before.end() ? !listing.listed : listing.spare && record.listing.listed) {
      record.checked.failures = kFailedChecksMin;
      record.checked.failing_since = now;
    }
    changed_ |= std::exchange(record.listing, listing) != listing;
    plan_check(record, now);
  }
  changed_ |= before.size() != records_.size();
  review_ejections(now);
}

void Balancer::expire(Instant now) {
  if (now < next_deadline()) return;
  second_ends_ = now + kSecond;
  for (Record& record : records_) {
    record.latencies.end_second(now);
    plan_check(record, now);
  }
  review_ejections(now);
}

// --- checks

void Balancer::suspect(const Broker& broker) {
  if (Record* record = find(broker)) record->checked.wanted = true;
}

// Every Node may have a proxy, so a Broker is checked only for a reason.
void Balancer::plan_check(Record& record, Instant now) {
  Checked& checked = record.checked;
  const bool reason =
      checked.wanted || checked.failures > 0 || checked.stalled_ms || is_remembered(record) || tunnels_.of(record.broker) > 0;
  if (!ejects_ || !reason || checked.running || now < checked.next_at) return;
  checked.wanted = false;
  checked.running = true;
  checked.began = now;
  checked.next_at = now + kCheckNs;
  checks_.push_back(record.broker);
}

void Balancer::on_check_answered(const Broker& broker, const BrokerInfo& info, Instant now) {
  Record* record = find(broker);
  if (record == nullptr) return;
  Checked& checked = record->checked;
  checked.running = false;
  checked.ever_answered = checked.answered_since_timeout = true;
  checked.failures = 0;
  checked.stalled_ms = info.stalled_ms;
  // This is decided only here, so that disks which recover together never differ because one was checked first.
  const auto recovers = [](const Record& other) { return other.is_stalled() && !other.has_hung_for(kSuspectNs); };
  checked.hangs_longer = record->has_hung_for(kGiveUpNs) && another(broker, recovers) != nullptr;
  const auto waited_ms = static_cast<std::int64_t>(std::min<std::uint64_t>(info.stalled_ms.value_or(0), INT32_MAX));
  const Instant progress_at = now + -waited_ms * kMillisecond;
  // The time that a commit has earned ends with it. The publishes that waited behind it then get the usual time.
  record->committing_until = std::min(record->committing_until, progress_at + kGiveUpNs);
  allow_for(*record, info.committing_bytes, progress_at);
  judge(now);
}

void Balancer::on_check_failed(const Broker& broker, std::string_view cause, Instant now) {
  Record* record = find(broker);
  if (record == nullptr) return;
  Checked& checked = record->checked;
  checked.running = false;
  if (checked.failures++ == 0) checked.failing_since = checked.began;
  checked.failure = cause;
  plan_check(*record, now);
  judge(now);
}

// --- verdicts

Balancer::State Balancer::diagnose(const Record& record) const {
  if (!ejects_) return State::well;
  const Checked& checked = record.checked;
  if (checked.failures >= kFailedChecksMin && (checked.ever_answered || is_remembered(record))) return State::unreachable;
  if (checked.hangs_longer) return State::hung;
  return record.listing.stalled || checked.stalled_ms ? State::stalled : record.ejection.state;
}

std::string_view Balancer::cause_of(const Record& record) {
  if (record.is_stalled()) return "its disk makes no progress";
  return record.state == State::unreachable ? record.checked.failure : record.ejection.cause;
}

void Balancer::judge(Instant now) {
  best_ = State::unreachable;
  all_well_ = true;
  has_publishers_ = false;
  usable_ = 0;
  std::size_t in_reserve = 0;
  for (Record& record : records_) {
    const std::string_view before = record.is().name;
    record.state = diagnose(record);
    if (record.is().name != before) {
      const std::string who = fmt::format("node_id={} address={}", record.broker.node_id, record.broker.address);
      record.state == State::well ? log_.log(io::Level::info, "broker_recovered", who)
                                  : log_.log(io::Level::warn, "broker_sick",
                                             fmt::format(R"({} reason={} cause="{}")", who, record.is().name, cause_of(record)));
    }
    if (Listing& listing = record.listing; listing.spare) {
      listing.named = record.state != State::unreachable;
      changed_ |= std::exchange(listing.publisher, listing.named) != listing.named;
    }
    has_publishers_ |= record.listing.publisher;
    if (record.listing.publisher) best_ = std::min(best_, record.state);
    if (record.listing.publisher && record.state != State::unreachable) ++(record.listing.disputed ? in_reserve : usable_);
    all_well_ = all_well_ && record.state == State::well;
  }
  if (usable_ == 0) usable_ = in_reserve;
  for (Record& record : records_) {
    Verdict verdict{.stalled = record.is_stalled()};
    // Discovery omits a stalled Broker from the publishers, but it has not left, and may still answer what it has taken.
    verdict.departed = !record.listing.named && !record.listing.stalled && has_publishers_;
    // After a hang of all disks the Brokers recover one by one, and all connections would otherwise go to the first.
    verdict.repels = record.state > best_ && !(verdict.stalled && now < record.storing_until);
    const bool motionless = record.state == State::unreachable ? now - record.checked.failing_since >= kGiveUpNs
                                                               : record.has_hung_for(kGiveUpNs) && now >= record.committing_until;
    verdict.ends_tunnels = motionless && is_hopeless(Port::tcp, record.broker);
    changed_ |= std::exchange(record.verdict, verdict) != verdict;
  }
}

std::size_t Balancer::reachable() const {
  const auto counts = [](const Record& record) { return record.state != State::unreachable; };
  return static_cast<std::size_t>(std::ranges::count_if(records_, counts));
}

// With an empty list a connection has nowhere to go, so it stays.
Balancer::Verdict Balancer::verdict_on(const Broker& broker) const {
  const Record* record = find(broker);
  return record != nullptr ? record->verdict : Verdict{.departed = has_publishers_};
}

bool Balancer::may_hang(const Broker& broker) const {
  const Record* record = find(broker);
  return record == nullptr || record->is().may_hang;
}

// Checks use the HTTP port, so their failure counts against that port even if the Broker has never passed one.
bool Balancer::may_hang(Port port, const Record& record) {
  return record.is().may_hang || (port == Port::http && record.checked.failures >= kFailedChecksMin);
}

bool Balancer::is_hopeless(Port port, const Broker& broker) {
  const Record* record = find(broker);
  if (!ejects_ || (record != nullptr && record->listing.named && !may_hang(port, *record))) return false;
  return another(broker, [](const Record& other) { return other.is().serves; }) != nullptr;
}

void Balancer::allow_for(Record& record, std::uint64_t bytes, Instant since) {
  if (bytes <= kSmallBytes) return;
  record.committing_until = std::max(record.committing_until, since + slowness::limit_for_commit(kGiveUpNs, bytes));
}

Balancer::Patience Balancer::on_waiting(Port port, const Broker& broker, const Publish& publish) {
  suspect(broker);
  Record* record = find(broker);
  if (!ejects_ || record == nullptr || record->state == State::unreachable) return {is_hopeless(port, broker), {}};
  // A firewall may keep every check from a Broker. The proxy then goes by what it has sent there.
  if (!record->checked.ever_answered) allow_for(*record, publish.bytes, publish.sent_at);
  return {is_hopeless(port, broker), record->committing_until};
}

}  // namespace rq::proxy
