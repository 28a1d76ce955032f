#include "core/broker/node/scheduler.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/hex.h"
#include "core/base/json_writer.h"
#include "core/base/probe.h"
#include "core/base/utc.h"
#include "core/broker/node/waiter.h"

namespace rq::broker {
namespace {

constexpr std::uint64_t kTickCharge = publish_charge(std::string_view("2027-01-05T03:00:00+01:00").size(), 1);

std::int64_t unix_seconds(WallTime time) { return time.ns / kSecond; }

// From `first` on, and before `end`. Thousands of schedules may have skipped years, so it stops counting after a day of minutes.
std::uint64_t ticks_between(const declared::Schedule& schedule, std::int64_t first, std::int64_t end) {
  std::uint64_t count = 0;
  for (std::int64_t tick = first; tick < end && count < wire::kSkippedTicksCountedMax; tick = schedule.next(tick)) ++count;
  return count;
}

std::string_view tick_refusal_reason(const queue::Outcome& outcome) {
  if (!outcome.detail.empty()) return outcome.detail;
  switch (outcome.code) {
    case queue::Code::topic_limit:
      return "the Broker has queue.max_topics Topics";
    case queue::Code::manifest_lost:
      return queue::kManifestLost;
    case queue::Code::message_too_large:
      return "queue.max_message_bytes is less than the size of a tick";
    case queue::Code::topic_tombstoned:
      return "the Topic was deleted, and its name is still fenced";
    case queue::Code::management_unavailable:
      return "the Broker is waiting for the Console";
    default:
      return "the Topic accepts no publishes";
  }
}

}  // namespace

Scheduler::Scheduler(io::LogSink& log, const Config& config, queue::Engine& engine, const Gates& gates, ByteBudget& budget,
                     BrokerCounters& counters)
    : log_(log),
      engine_(engine),
      gates_(gates),
      budget_(budget),
      counters_(counters),
      node_id_(config.node.id),
      publishes_max_(std::clamp<std::uint64_t>(config.queue.max_publish_workers / 4, 1, kPublishesMax)) {}

void Scheduler::adopt(Now now, bool resumes) {
  follow_clock_back(unix_seconds(now.wall));
  auto before = std::exchange(topics_, {});
  by_time_.clear();
  refused_.clear();
  const std::set<std::string> were_arriving = std::exchange(arriving_, {});
  retry_at_ = Instant::never();
  std::erase_if(handovers_, [this](const auto& each) {
    const declared::Entry* entry = engine_.declarations().find(each.first, " ");
    return entry == nullptr || entry->home != each.second.home || entry->schedule != each.second.schedule;
  });
  for (const declared::Entry& entry : engine_.declarations().entries()) {
    const std::optional<declared::Schedule>& schedule = entry.ticks;
    if (!schedule) continue;
    const auto old = before.find(entry.name);
    if (!entry.at_home_on(node_id_)) {
      hand_over(entry, old != before.end() ? &old->second : nullptr, resumes);
      continue;
    }
    if (schedule->zone() != nullptr && !std::exchange(logged_zones_, true))
      log_.log(io::Level::info, "time_zones_loaded", fmt::format("version={}", schedule->zone()->version()));
    const std::int64_t stored_through = unix_seconds(engine_.last_timestamp(entry.name));
    const std::int64_t since = resumes ? counts_since(entry, stored_through) : clock_seconds_;
    const std::int64_t from = std::max(stored_through, since);
    const bool unchanged = old != before.end() && old->second.schedule == *schedule;
    Scheduled scheduled = unchanged ? old->second : Scheduled{*schedule, stored_through, schedule->next(from)};
    scheduled.saved = {entry.schedule, unchanged ? old->second.saved.since_seconds : since};
    topics_.emplace(entry.name, scheduled);
    if ((old == before.end() || were_arriving.contains(entry.name)) && !take_over(entry.name, now)) {
      arriving_.insert(entry.name);
    } else if (scheduled.publish == 0) {
      by_time_.emplace(topics_.at(entry.name).next, entry.name);
    }
  }
  save();
}

// A tick that is on its way to the disk counts as stored.
void Scheduler::hand_over(const declared::Entry& entry, const Scheduled* old, bool resumes) {
  const std::optional<storage::SavedSchedules>& saved = engine_.saved_schedules();
  if (old != nullptr && old->schedule == entry.ticks) {
    const std::int64_t after = old->publish != 0 ? publishes_.at(old->publish).time : std::min(old->next - 1, clock_seconds_);
    handovers_[entry.name] = {entry.home, entry.schedule, after};
  } else if (resumes && saved && saved->contains(entry.name)) {
    const std::int64_t stored_through = unix_seconds(engine_.last_timestamp(entry.name));
    handovers_[entry.name] = {entry.home, entry.schedule, std::max(stored_through, counts_since(entry, stored_through))};
  }
}

bool Scheduler::take_over(const std::string& topic, Now now) {  // I6
  if (engine_.is_arriving(topic, now)) {
    retry_at_ = std::min(retry_at_, now.mono + kRetryNs);
    return false;
  }
  Scheduled& scheduled = topics_.at(topic);
  if (const std::optional<std::int64_t> after = engine_.ticks_left_after(topic, scheduled.saved.schedule)) {
    RQ_SOMETIMES(true, "move: a schedule goes on where the old home has stopped");
    scheduled.saved.since_seconds = *after;
    scheduled.next = scheduled.schedule.next(std::max(scheduled.stored_through, *after));
  }
  return true;
}

// Without the file, as after an upgrade from 0.17.0, a Topic that has had a message is taken to have had this schedule too.
std::int64_t Scheduler::counts_since(const declared::Entry& entry, std::int64_t stored_through) const {  // I5
  const std::optional<storage::SavedSchedules>& saved = engine_.saved_schedules();
  if (!saved) return stored_through > 0 ? std::min(stored_through, clock_seconds_) : clock_seconds_;
  const auto known = saved->find(entry.name);
  const bool is_same = known != saved->end() && known->second.schedule == entry.schedule;
  return is_same ? std::clamp<std::int64_t>(known->second.since_seconds, 0, clock_seconds_) : clock_seconds_;
}

void Scheduler::save() {
  storage::SavedSchedules schedules;
  for (const auto& [name, scheduled] : topics_) schedules.emplace_hint(schedules.end(), name, scheduled.saved);
  engine_.save_schedules(std::move(schedules));
}

// A schedule that began to count while the clock was ahead would otherwise wait for that time, though it has stored nothing.
void Scheduler::follow_clock_back(std::int64_t now_seconds) {
  if (std::exchange(clock_seconds_, now_seconds) <= now_seconds) return;
  for (auto& [name, scheduled] : topics_) {
    scheduled.saved.since_seconds = std::min(scheduled.saved.since_seconds, now_seconds);
    if (by_time_.erase({scheduled.next, name}) == 0) continue;
    scheduled.next = std::min(scheduled.next, scheduled.schedule.next(std::max(scheduled.stored_through, now_seconds)));
    by_time_.emplace(scheduled.next, name);
  }
  save();
}

bool Scheduler::may_publish() const {
  return publishes_.size() < publishes_max_ && gates_.accepting() && !gates_.lacks_space(counters_, budget_.used() + kTickCharge);
}

void Scheduler::settle(Now now) {
  if (topics_.empty()) return;
  follow_clock_back(unix_seconds(now.wall));
  if (now.mono >= retry_at_) {
    retry_at_ = Instant::never();
    for (const std::string& name : std::exchange(refused_, {})) by_time_.emplace(topics_.find(name)->second.next, name);
    const std::size_t arrived = std::erase_if(arriving_, [&](const std::string& name) {
      return take_over(name, now) && by_time_.emplace(topics_.at(name).next, name).second;
    });
    if (arrived > 0) save();
  }
  while (!by_time_.empty() && by_time_.begin()->first <= clock_seconds_ && may_publish())
    publish(by_time_.extract(by_time_.begin()).value().second, now);
}

void Scheduler::publish(const std::string& topic, Now now) {
  Scheduled& scheduled = topics_.find(topic)->second;
  const std::int64_t tick = scheduled.schedule.latest(clock_seconds_);
  RQ_CHECK(tick >= scheduled.next && tick > scheduled.stored_through);  // I1
  if (!budget_.take(kTickCharge))
    return retry_later(topic, {queue::Code::busy, "limits.node_publish_inflight_bytes is used up"}, now);
  const std::uint64_t number = ++last_publish_;
  const std::string body = scheduled.schedule.text_of(tick);
  const queue::Outcome outcome =
      engine_.publish(topic, {Slice::copy_of(bytes_of(body))}, 0, make_waiter(WaiterKind::tick, number), now);
  if (!outcome.ok()) {
    budget_.give(kTickCharge);
    return retry_later(topic, outcome, now);
  }
  scheduled.publish = number;
  publishes_.emplace(number, Tick{topic, tick, body.size()});
}

void Scheduler::on_done(const queue::PublishDone& done, Now now) {
  const auto answered = publishes_.extract(waiter_number(done.waiter));
  RQ_CHECK(!answered.empty());
  const Tick& tick = answered.mapped();
  budget_.give(kTickCharge);
  if (done.outcome.ok()) {
    ++ticks_;
    ++counters_.publish_messages;
    counters_.publish_bytes += tick.bytes;
  }
  const auto found = topics_.find(tick.topic);
  if (found == topics_.end() || found->second.publish != answered.key()) return;
  Scheduled& scheduled = found->second;
  scheduled.publish = 0;
  if (!done.outcome.ok()) return retry_later(tick.topic, done.outcome, now);
  if (tick.time > scheduled.next) {
    ++skips_;
    scheduled.skipped += ticks_between(scheduled.schedule, scheduled.next, tick.time);
    scheduled.last_skipped = scheduled.schedule.latest(tick.time - 1);
    log_.log(io::Level::warn, "ticks_skipped",
             fmt::format("topic={} first_skipped={} published={}", tick.topic, rfc3339_seconds(scheduled.next),
                         rfc3339_seconds(tick.time)));
  }
  scheduled.stored_through = scheduled.last_tick = tick.time;
  scheduled.last_tick_id = done.first_id;
  scheduled.next = scheduled.schedule.next(tick.time);
  by_time_.emplace(scheduled.next, tick.topic);
}

// One cause usually refuses many Topics every second, so the log gets one line a minute.
void Scheduler::retry_later(const std::string& topic, const queue::Outcome& outcome, Now now) {
  refused_.insert(topic);
  retry_at_ = std::min(retry_at_, now.mono + kRetryNs);
  if (now.mono < log_refusal_at_) return;
  log_refusal_at_ = now.mono + 60 * kSecond;
  log_.log(io::Level::warn, "tick_refused", fmt::format("topic={} reason={}", topic, json_quoted(tick_refusal_reason(outcome))));
}

// The wall clock can jump, so it is read at least once a second.
Instant Scheduler::next_deadline(Now now) const {
  if (by_time_.empty() || !may_publish()) return retry_at_;
  const std::int64_t seconds_left = by_time_.begin()->first - unix_seconds(now.wall);
  const std::int64_t wait_ns = seconds_left > 1 ? kSecond : seconds_left == 1 ? kSecond - now.wall.ns % kSecond : 0;
  return std::min(retry_at_, now.mono + wait_ns);
}

void Scheduler::add_ticks(std::vector<queue::TopicStats>& topics) const {
  if (topics_.empty() && handovers_.empty()) return;
  for (queue::TopicStats& topic : topics) {
    if (const auto left = handovers_.find(topic.name); left != handovers_.end()) {
      topic.share.schedule = left->second.schedule;
      topic.share.ticks_after = static_cast<std::uint64_t>(left->second.ticks_after);
    }
    const auto found = topics_.find(topic.name);
    if (found == topics_.end() || !topic.declared) continue;
    const Scheduled& scheduled = found->second;
    const auto in_ms = [](std::int64_t seconds) { return static_cast<std::uint64_t>(seconds) * 1'000; };
    topic.declared->next_tick_at_ms = in_ms(scheduled.next);
    if (scheduled.last_tick_id == 0) continue;
    topic.declared->last_tick_at_ms = in_ms(scheduled.last_tick);
    topic.declared->last_tick_id = hex16(scheduled.last_tick_id);
    topic.declared->skipped_ticks = scheduled.skipped;
    if (scheduled.skipped > 0) topic.declared->last_skipped_at_ms = in_ms(scheduled.last_skipped);
  }
}

ScheduleFigures Scheduler::figures(Now now) const {
  std::int64_t overdue = 0;
  for (const auto& [name, scheduled] : topics_) overdue = std::max(overdue, unix_seconds(now.wall) - scheduled.next);
  return {topics_.size(), ticks_, skips_, static_cast<std::uint64_t>(overdue)};
}

void Scheduler::check_invariants() const {
  std::size_t publishing = 0;
  for (const auto& [name, scheduled] : topics_) {
    RQ_CHECK(scheduled.next > scheduled.stored_through);  // I1
    RQ_CHECK(by_time_.count({scheduled.next, name}) + refused_.count(name) + arriving_.count(name) +
                 publishes_.count(scheduled.publish) ==
             1);  // I4
    publishing += publishes_.count(scheduled.publish);
  }
  RQ_CHECK(by_time_.size() + refused_.size() + arriving_.size() + publishing == topics_.size());
  RQ_CHECK(publishes_.size() <= publishes_max_ && publishes_.size() * kTickCharge <= budget_.used_by_publishes());  // I3
}

}  // namespace rq::broker
