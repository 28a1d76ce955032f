// A Channel's limits, as its workers see them: L23 to L26. A handler counts as running from the arrival of its job until it
// answers, or until its lease may have ended. That holds even if it has lost its connection, or the Broker has crashed.
#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "core/base/rate.h"
#include "ledger/ledger.h"

namespace rq::ledger {
namespace {
constexpr std::size_t kStartsKept = 1'024;
}  // namespace

// --- what the ledger is told

void Ledger::limits_sent(std::string_view topic, std::string_view name, const Limits& limits) {
  Channel& channel = channels_[channel_ref(topic, name)];
  channel.limited = true;
  const auto send = [](Limit& limit, std::int64_t value) {
    if (limit.value != value) limit = {value, Instant::never()};
  };
  send(channel.key_slots, limits.key_slots);
  send(channel.key_interval, limits.key_interval_ns);
  send(channel.max_running, limits.max_running);
  send(channel.interval, limits.interval_ns);
}

void Ledger::limits_in_force(Now now) {
  for (Channel& channel : channels_)
    for (Limit* limit : {&channel.key_slots, &channel.key_interval, &channel.max_running, &channel.interval})
      limit->since = std::min(limit->since, now.mono);
}

void Ledger::note_answer(ConsumerRef ref, std::string_view id, Now now) {
  for (Start& start : channels_[consumers_[ref].channel].starts)
    if (start.consumer == ref && messages_[start.message].id == id) start.answered = now.mono;
}

void Ledger::key_paused(ConsumerRef ref, std::string_view id, Instant until, Now now) {
  const Consumer& consumer = consumers_[ref];
  const MessageRef message = by_id_.at(std::string(id));
  if (messages_[message].key.empty() || run_at(consumer.opened.mono) != run_) return;
  channels_[consumer.channel].key_pauses.push_back({message, run_, consumer.opened.mono, now.mono, until});
}

void Ledger::retry_sent(MessageRef message, std::string_view name) {
  Channel& channel = channels_[channel_ref(topics_[publishes_[messages_[message].publish].topic].name, name)];
  channel.departures[message].retried = true;
  channel.retried_keys.insert(messages_[message].key);
}

// --- what is certain

std::uint32_t Ledger::run_at(Instant at) const {
  return static_cast<std::uint32_t>(std::ranges::count_if(run_ends_, [at](const RunEnd& end) { return end.at.mono < at; }));
}

bool Ledger::may_be_deleted_since(const Channel& channel, Instant since) const {
  return std::ranges::any_of(removals_, [&](const RemovalRecord& removal) {
    const bool deletes =
        removal.what == Removal::delete_topic || (removal.what == Removal::delete_channel && removal.channel == channel.name);
    return deletes && removal.until >= since && removal.topic == topics_[channel.topic].name;
  });
}

bool Ledger::may_be_replayed_since(const Channel& channel, Instant since) const {
  return may_be_deleted_since(channel, since) ||
         std::ranges::any_of(channel.rewinds, [since](const Channel::Rewound& rewind) { return rewind.until >= since; });
}

// `earlier` has arrived first.
bool Ledger::handed_over_before(const Start& earlier, const Start& later) {
  return earlier.consumer == later.consumer || earlier.run < later.run || earlier.arrived < later.handed_after;
}

// A job that was too old has given up its place. A TTL, or a clock that goes back, can bring it back.
bool Ledger::is_ahead_of(const Channel& channel, MessageRef first, MessageRef second) const {
  const Publish &one = publishes_[messages_[first].publish], &other = publishes_[messages_[second].publish];
  if (settings_.age_max_ns > 0 && (!settings_.wall_is_steady || !topics_[channel.topic].policies.empty())) return false;
  if (one.answer != Answer::ok || (one.defer_ns > 0 && !settings_.wall_is_steady)) return false;
  return one.ended.mono + (one.defer_ns > 0 ? one.defer_ns + settings_.delay_slack_ns : 0) < other.sent.mono;
}

// An HTTP worker is told that its lease ends with the TTL.
bool Ledger::runs(const Start& start, Instant now) const {
  const Consumer& consumer = consumers_[start.consumer];
  std::int64_t lease_ns = consumer.lease_ns;
  for (const Topic::Policy& policy : topics_[channels_[consumer.channel].topic].policies)
    if (consumer.pulls && policy.until >= start.handed_after) lease_ns = std::min(lease_ns, policy.ttl_ns);
  return start.answered == Instant::never() && !start.may_be_answered && now < start.handed_after + lease_ns;
}

// The Broker counted it as in flight when it handed over the other one.
bool Ledger::was_held_at(const Start& start, const Start& other, Instant now) const {
  const Consumer& holder = consumers_[start.consumer];
  const auto held = holder.held.find(messages_[start.message].id);
  return start.run == other.run && start.message != other.message && runs(start, now) && handed_over_before(start, other) &&
         (holder.pulls || start.consumer == other.consumer) && held != holder.held.end() &&
         lease_certain(holder, held->second, now);
}

// --- the rules

void Ledger::check_limits(ConsumerRef ref, MessageRef message, Now now) {
  const Consumer& consumer = consumers_[ref];
  Channel& channel = channels_[consumer.channel];
  if (!channel.limited) return;
  const bool was_cut = consumer.cut_until != Instant{};
  Start start{.message = message,
              .consumer = ref,
              .run = consumer.run,
              .handed_after = std::max({consumer.opened.mono, publishes_[messages_[message].publish].sent.mono,
                                        was_cut ? Instant{} : now.mono + -settings_.wire_ns}),
              .arrived = now.mono};
  start.may_be_answered = std::ranges::any_of(channel.starts, [&](const Start& before) {
    return before.consumer == ref && before.message == message && before.answered != Instant::never() &&
           (was_cut || before.answered + settings_.transit_ns >= start.handed_after);
  });
  check_pace(channel, start, channel.interval, "", now);
  check_running(channel, start, channel.max_running, "", now);
  if (const std::string& key = messages_[message].key; !key.empty()) {
    ++totals_.keyed_starts;
    check_pace(channel, start, channel.key_interval, key, now);
    check_running(channel, start, channel.key_slots, key, now);
    check_key_pause(channel, start, now);
    if (channel.key_slots.value == 1) check_order(channel, start, now);
  }
  if (channel.starts.size() == kStartsKept) channel.starts.pop_front();
  channel.starts.push_back(start);
}

// L23 and L24, among the jobs that were published under the limit.
void Ledger::check_order(const Channel& channel, const Start& start, Now now) {
  const auto sent = [this](const Start& each) { return publishes_[messages_[each.message].publish].sent.mono; };
  if (sent(start) < channel.key_slots.since) return;
  const Start* own_first = nullptr;
  for (const Start& before : channel.starts) {
    if (messages_[before.message].key != messages_[start.message].key || sent(before) < channel.key_slots.since) continue;
    const bool is_own = before.message == start.message;
    const auto object = [&](const char* rule, std::string_view what) {
      find(rule,
           fmt::format("{} {} \"{}\", which arrived at {} ms", describe(channel, start.message), what,
                       messages_[before.message].label, before.arrived.ns / kMillisecond),
           now);
    };
    // A restart forgets the pause for a job that is gone.
    const bool is_protected = before.run == start.run ? !may_be_deleted_since(channel, before.handed_after)
                                                      : is_own && !may_be_replayed_since(channel, before.handed_after);
    if (is_protected && runs(before, now.mono) && runs(start, now.mono)) object("L24", "starts beside");
    if (is_own && own_first == nullptr) own_first = &before;
    if (is_own || !handed_over_before(before, start)) continue;
    ++totals_.ordered_pairs;
    const bool had_started = own_first != nullptr && handed_over_before(*own_first, before);
    if ((had_started || is_ahead_of(channel, start.message, before.message)) &&
        !may_be_replayed_since(channel, had_started ? own_first->handed_after : before.handed_after))
      object("L23", "starts after its successor");
  }
}

// L25 for a rate. A restart, a rewind and a new Channel each have the slack again.
void Ledger::check_pace(const Channel& channel, const Start& start, const Limit& interval, std::string_view key, Now now) {
  if (interval.value == 0) return;
  Instant from = start.handed_after;
  std::int64_t count = 1;
  for (const Start& before : channel.starts | std::views::reverse) {
    if (before.run != start.run || (!key.empty() && messages_[before.message].key != key)) continue;
    from = std::min(from, before.handed_after);
    // Jobs that were being read when the limit came are handed over without it.
    if (from + -settings_.transit_ns < interval.since) return;
    if (++count <= (now.mono - from + Rate::kSlackNs) / interval.value + 1) continue;
    if (may_be_replayed_since(channel, from)) return;
    return find("L25",
                fmt::format("{} is start {} in {} ms, above the rate of its {}", describe(channel, start.message), count,
                            (now.mono - from) / kMillisecond, key.empty() ? "Channel" : "key"),
                now);
  }
}

// L25 for a number of slots.
void Ledger::check_running(const Channel& channel, const Start& start, const Limit& slots, std::string_view key, Now now) {
  if (slots.value == 0 || publishes_[messages_[start.message].publish].sent.mono < slots.since) return;
  std::set<MessageRef> running;
  for (const Start& before : channel.starts)
    if ((key.empty() || messages_[before.message].key == key) && was_held_at(before, start, now.mono) &&
        publishes_[messages_[before.message].publish].sent.mono >= slots.since)
      running.insert(before.message);
  if (std::ssize(running) >= slots.value)
    find("L25",
         fmt::format("{} starts beside {} others of its {}", describe(channel, start.message), running.size(),
                     key.empty() ? "Channel" : "key"),
         now);
}

// L26
void Ledger::check_key_pause(const Channel& channel, const Start& start, Now now) {
  const std::string& key = messages_[start.message].key;
  const auto limited_since = [](const Limit& limit) { return limit.value > 0 ? limit.since : Instant::never(); };
  const Instant since = std::min(limited_since(channel.key_slots), limited_since(channel.key_interval));
  if (channel.retried_keys.contains(key)) return;
  for (const Channel::KeyPause& pause : channel.key_pauses)
    if (messages_[pause.message].key == key && pause.run == start.run && pause.confirmed < start.handed_after &&
        now.mono < pause.until && since <= pause.received && !may_be_deleted_since(channel, pause.received))
      find("L26",
           fmt::format("{} starts {} ms before its key's pause ends", describe(channel, start.message),
                       (pause.until - now.mono) / kMillisecond),
           now);
}

}  // namespace rq::ledger
