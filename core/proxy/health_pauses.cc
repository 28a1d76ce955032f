// The pause of a Broker that was slow or timed out: its beginning, the test after it, and its end.
#include <fmt/format.h>

#include <algorithm>

#include "core/proxy/health.h"

namespace rq::proxy {
namespace {

constexpr std::size_t kSlowTopicsMax = 1'024;

bool is_slow(std::int64_t took_ns, std::int64_t others_ns) {
  return took_ns > Health::kSlowNs && took_ns > Health::kSlowFactor * others_ns;
}

std::string slowness_text(std::int64_t took_ns, std::int64_t others_ns) {
  return fmt::format("a publish takes {} ms, and {}.{} ms on the other Brokers", took_ns / kMillisecond, others_ns / kMillisecond,
                     others_ns % kMillisecond / (kMillisecond / 10));
}

}  // namespace

void Health::on_stored(const wire::Producer& broker, std::optional<Instant> small_sent_at, Instant now, std::string_view topic) {
  Record* record = find(broker);
  if (record == nullptr) return;
  record->storing_until = now + kSuspectNs;
  if (!small_sent_at) return;
  if (*small_sent_at >= record->pause.tested_at) return conclude_test(*record, now - *small_sent_at, now);
  // A Topic's first slow publish may have created it, which takes many fsyncs on a healthy disk too.
  if (now - *small_sent_at > kSlowNs && !topic.empty() && !record->slow_topics.contains(topic)) {
    if (record->slow_topics.size() == kSlowTopicsMax) record->slow_topics.clear();
    record->slow_topics.emplace(topic);
    return;
  }
  record->latencies.add(now - *small_sent_at);
}

void Health::on_timeout(const wire::Producer& broker, std::string_view cause, Instant now) {
  suspect(broker);
  Record* record = find(broker);
  if (record == nullptr || another(broker, State::slow) == nullptr) return;
  const bool same_incident = record->pause.state == State::timed_out && record->pause.tested_at == Instant::never();
  if (!same_incident) begin_pause(*record, State::timed_out, std::string(cause), now);
}

void Health::begin_pause(Record& record, State state, std::string cause, Instant now) {
  const bool relapse = now - record.pause.until < kLongestPauseNs;
  const std::int64_t length_ns = std::clamp(relapse ? 2 * record.pause.length_ns : 0, kFirstPauseNs, kLongestPauseNs);
  record.pause = {state, std::move(cause), length_ns, now + length_ns, Instant::never()};
  record.latencies = {};
  judge(now);
}

void Health::review_pauses(Instant now) {
  auto room = std::max<std::ptrdiff_t>(1, std::ranges::count_if(records_, &Record::publisher) / 3);
  for (Record& record : records_) {
    Pause& pause = record.pause;
    if (pause.state == State::well) continue;
    if (record.state >= State::stalled) pause.until = std::max(pause.until, now);
    // Tunnels and large publishes test nothing, and must not lose the Broker for ever.
    const bool untested = now - pause.until >= kTestNs;
    if (untested || (pause.state == State::slow && record.publisher && --room < 0)) {
      pause.state = State::well;
      pause.tested_at = Instant::never();
    }
  }
  incomparable_.reset();
  for (Record& record : records_)
    if (room > 0 && record.publisher && record.state == State::well && pause_if_slow(record, now)) --room;
}

bool Health::pause_if_slow(Record& record, Instant now) {
  const auto spell = record.latencies.spell(now);
  if (!spell || spell->least_ns <= kSlowNs) return false;
  const auto others_ns = median_of_others(record, spell->since);
  if (!others_ns && now >= compare_at_) incomparable_ = record.broker;
  if (!others_ns || !is_slow(spell->least_ns, *others_ns)) return false;
  begin_pause(record, State::slow, slowness_text(spell->least_ns, *others_ns), now);
  return true;
}

std::optional<std::int64_t> Health::median_of_others(const Record& record, Instant since) const {
  std::vector<std::int64_t> medians;
  for (const Record& other : records_) {
    if (&other == &record || !other.publisher) continue;
    if (const auto median_ns = other.latencies.median_since(since)) medians.push_back(*median_ns);
  }
  if (medians.empty()) return std::nullopt;
  return upper_median(std::move(medians));
}

// --- tests

std::optional<wire::Producer> Health::take_test(const wire::Producer* current, Instant now) {
  // A proxy with one busy connection learns how fast the other Brokers are only by taking it there.
  if (incomparable_ && current != nullptr && *current == *incomparable_) {
    incomparable_.reset();
    if (const Record* other = another(*current, State::well)) {
      compare_at_ = now + kLongestPauseNs;
      return other->broker;
    }
  }
  if (all_well_) return std::nullopt;
  for (Record& record : records_) {
    const bool paused = record.state == State::slow || record.state == State::timed_out;
    if (!paused || !record.publisher || now < record.pause.until) continue;
    record.pause.tested_at = now;
    record.pause.until = now + kTestNs;
    return record.broker;
  }
  return std::nullopt;
}

void Health::conclude_test(Record& record, std::int64_t took_ns, Instant now) {
  auto others_ns = median_of_others(record, now + -Latencies::kSpellNs);
  if (!others_ns) others_ns = median_of_others(record, now + -Latencies::kKeptNs);
  if (others_ns && is_slow(took_ns, *others_ns)) {
    begin_pause(record, State::slow, slowness_text(took_ns, *others_ns), now);
  } else {
    record.pause.state = State::well;
    record.pause.tested_at = Instant::never();
    record.latencies = {};
  }
  review_pauses(now);
  judge(now);
}

}  // namespace rq::proxy
