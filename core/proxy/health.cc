// The state of each Broker, and what follows from it for connections and publishes.
#include "core/proxy/health.h"

#include <fmt/format.h>

#include <algorithm>

namespace rq::proxy {
namespace {

const char* state_name(Health::State state) {
  constexpr const char* kNames[] = {"well", "slow", "timed_out", "stalled", "unreachable"};
  return kNames[static_cast<std::size_t>(state)];
}

}  // namespace

const Health::Record* Health::find(const wire::Producer& broker) const {
  for (const Record& record : records_)
    if (record.broker.node_id == broker.node_id && record.broker == broker) return &record;
  return nullptr;
}

Health::Record* Health::find(const wire::Producer& broker) { return const_cast<Record*>(std::as_const(*this).find(broker)); }

const Health::Record* Health::another(const wire::Producer& broker, State at_worst) const {
  for (const Record& record : records_)
    if (record.publisher && record.state <= at_worst && record.broker != broker) return &record;
  return nullptr;
}

// --- the turn

void Health::set_brokers(const Inventory& inventory, Instant now) {
  const auto in = [](const Inventory::Brokers& list, const Record& record) {
    return std::binary_search(list.begin(), list.end(), record.broker, wire::precedes);
  };
  std::erase_if(records_, [&](const Record& record) { return !in(inventory.all(), record); });
  for (const wire::Producer& broker : inventory.all())
    if (find(broker) == nullptr) records_.emplace_back().broker = broker;
  stale_ = inventory.stale();
  for (Record& record : records_) {
    record.publisher = in(inventory.publishers(), record);
    record.named = in(inventory.named(), record);
    record.listed_as_stalled = in(inventory.stalled(), record);
    plan_check(record, now);
  }
  judge(now);
}

void Health::expire(Instant now) {
  if (now < next_deadline()) return;
  second_ends_ = now + kSecond;
  for (Record& record : records_) {
    record.latencies.end_second(now);
    plan_check(record, now);
  }
  review_pauses(now);
  judge(now);
}

// --- checks

void Health::suspect(const wire::Producer& broker) {
  if (Record* record = find(broker)) record->checked.wanted = true;
}

// Every Node may have a proxy, so a Broker is checked only for a reason.
void Health::plan_check(Record& record, Instant now) {
  Checked& checked = record.checked;
  const bool reason = checked.wanted || checked.failures > 0 || checked.stalled_ms || stale_ || tunnels_.of(record.broker) > 0;
  if (!reason || checked.running || now < checked.next_at) return;
  checked.wanted = false;
  checked.running = true;
  checked.began = now;
  checked.next_at = now + kCheckNs;
  checks_.push_back(record.broker);
}

void Health::on_check_answered(const wire::Producer& broker, std::optional<std::uint64_t> stalled_ms, Instant now) {
  Record* record = find(broker);
  if (record == nullptr) return;
  Checked& checked = record->checked;
  checked.running = false;
  checked.ever_answered = true;
  checked.failures = 0;
  checked.stalled_ms = stalled_ms;
  judge(now);
}

void Health::on_check_failed(const wire::Producer& broker, std::string_view cause, Instant now) {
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

Health::State Health::diagnose(const Record& record) const {
  if (record.checked.failures >= kFailedChecksMin && (record.checked.ever_answered || stale_)) return State::unreachable;
  if (record.listed_as_stalled || record.checked.stalled_ms) return State::stalled;
  return record.pause.state;
}

void Health::judge(Instant now) {
  best_ = State::unreachable;
  all_well_ = true;
  unreachable_ = 0;
  for (Record& record : records_) {
    const State before = std::exchange(record.state, diagnose(record));
    if (record.state != before) log_state(record);
    if (record.publisher) best_ = std::min(best_, record.state);
    if (record.publisher && record.state == State::unreachable) ++unreachable_;
    all_well_ = all_well_ && record.state == State::well;
  }
  for (Record& record : records_) {
    // After a hang of all disks the Brokers recover one by one, and all connections would otherwise go to the first.
    const bool recovering = record.state == State::stalled && now < record.storing_until;
    const bool repels = record.state > best_ && !recovering;
    const bool motionless = record.state == State::unreachable
                                ? now - record.checked.failing_since >= kGiveUpNs
                                : std::cmp_greater_equal(record.checked.stalled_ms.value_or(0), kGiveUpNs / kMillisecond);
    const bool ends_tunnels = motionless && gives_up_on(record.broker);
    changed_ = changed_ || repels != record.repels || ends_tunnels != record.ends_tunnels;
    record.repels = repels;
    record.ends_tunnels = ends_tunnels;
  }
}

Health::State Health::state_of(const wire::Producer& broker) const {
  const Record* record = all_well_ ? nullptr : find(broker);
  return record == nullptr ? State::well : record->state;
}

bool Health::repels(const wire::Producer& broker) const {
  const Record* record = find(broker);
  return record != nullptr && record->repels;
}

bool Health::ends_tunnels(const wire::Producer& broker) const {
  const Record* record = find(broker);
  return record != nullptr && record->ends_tunnels;
}

bool Health::gives_up_on(const wire::Producer& broker) const {
  const Record* record = find(broker);
  if (record != nullptr && record->named && record->state <= State::slow) return false;
  return another(broker, State::timed_out) != nullptr;
}

// --- reports

std::string_view Health::cause_of(const Record& record) {
  if (record.state == State::stalled) return "its disk makes no progress";
  return record.state == State::unreachable ? record.checked.failure : record.pause.cause;
}

void Health::log_state(const Record& record) const {
  const std::string who = fmt::format("node_id={} address={}", record.broker.node_id, record.broker.address);
  if (record.state == State::well) return log_.log(io::Level::info, "broker_recovered", who);
  log_.log(io::Level::warn, "broker_sick",
           fmt::format(R"({} reason={} cause="{}")", who, state_name(record.state), cause_of(record)));
}

// That the proxy reaches no Broker at all is worth a report, although it goes on trying them.
std::optional<wire::AvoidedBroker> Health::report(const wire::Producer& broker, Instant now) const {
  if (!avoids(broker) && state_of(broker) != State::unreachable) return std::nullopt;
  const Record& record = *find(broker);
  wire::AvoidedBroker out;
  out.reason = state_name(record.state);
  out.detail = cause_of(record);
  if (record.state == record.pause.state && now < record.pause.until)
    out.seconds_left = static_cast<std::uint64_t>((record.pause.until - now + kSecond - 1) / kSecond);
  return out;
}

}  // namespace rq::proxy
