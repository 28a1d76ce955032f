#include "sim/broker/topics_file.h"

#include <algorithm>
#include <utility>

#include "core/base/utc.h"
#include "core/declared/document.h"
#include "sim/broker/declared_topics.h"

namespace rq::sim {
namespace {

constexpr std::int64_t kLookNs = 100 * kMillisecond;

std::uint64_t draw_from(Random& draws, std::initializer_list<std::uint64_t> values) {
  return *(values.begin() + draws.below(values.size()));
}

}  // namespace

void TopicsFile::declare() {
  const Swarm& swarm = stage_.swarm;
  if (swarm.declared == 0) return;
  entry_ = {.name = "topic*",
            .max_backlog_bytes = static_cast<std::uint64_t>(swarm.limit_bytes),
            .overflow = swarm.drop_oldest != 0 ? declared::Overflow::drop_oldest : declared::Overflow::refuse,
            .keep_finished_seconds = static_cast<std::uint64_t>(swarm.keep_s)};
  for (std::int64_t c = 0; c < swarm.channels; ++c) entry_.channels.push_back({"channel" + std::to_string(c)});
  if (swarm.unread != 0) entry_.channels.push_back({kUnreadChannel});
  declared::Channel& first = entry_.channels[0];
  if (swarm.first_attempts > 0 && swarm.max_attempts > 0) first.max_deliveries = swarm.first_attempts - 1;
  first.rate = {static_cast<std::uint64_t>(swarm.rate)};
  first.max_running = static_cast<std::uint64_t>(stage_.max_running = swarm.max_running);
  if (swarm.has_keys()) {
    first.max_running_per_key = static_cast<std::uint64_t>(swarm.key_slots);
    first.rate_per_key = {static_cast<std::uint64_t>(swarm.key_rate)};
  }
  scheduled_ = swarm.has_schedule();
  if (swarm.has_unique_ids()) entry_.unique_seconds = swarm.unique_s;
  if (limits_a_channel(swarm) || scheduled_ || swarm.has_unique_ids()) entry_.home = swarm.config().node.id;
  for (std::int64_t t = 0; t < swarm.topics; ++t) {
    const std::string topic = "topic" + std::to_string(t);
    if (swarm.drop_oldest != 0) stage_.ledger.declare_drop_oldest(topic, entry_.max_backlog_bytes);
    for (const declared::Channel& channel : entry_.channels)
      stage_.ledger.declare_channel(topic, channel.name, std::optional<std::uint16_t>(channel.max_deliveries));
  }
  write();
  stage_.ledger.limits_in_force(stage_.now());
  if (scheduled_) stage_.world.at(kFirstTickNs - 1, [this] { expect_tick(); });
}

void TopicsFile::write() {
  const declared::Channel& first = entry_.channels[0];
  std::vector<declared::Entry> entries;
  if (stage_.swarm.declared == 2) entries.push_back(entry_);
  for (std::int64_t t = 0; t < stage_.swarm.topics; ++t) {
    declared::Entry entry = entry_;
    entry.name = "topic" + std::to_string(t);
    if (t == 0 && scheduled_) {
      entry.schedule = "* * * * *";
      entry.ticks = declared::Schedule::parse(entry.schedule).value();
    }
    if (limits_a_channel(stage_.swarm))
      stage_.ledger.limits_sent(entry.name, first.name,
                                {.key_slots = static_cast<std::int64_t>(first.max_running_per_key),
                                 .key_interval_ns = first.rate_per_key.interval_ns(),
                                 .max_running = static_cast<std::int64_t>(first.max_running),
                                 .interval_ns = first.rate.interval_ns()});
    if (stage_.swarm.declared == 1) entries.push_back(std::move(entry));
  }
  written_ = declared::Declarations(std::move(entries));
  if (std::exchange(exists_, true))
    disk_.remove(kTopicsFile);  // As after a rename, a reader that has it open keeps the old text.
  disk_.put(kTopicsFile, declared::file_text(written_));
}

// The other limits stay in force meanwhile, and are judged through the reload.
void TopicsFile::edit(Random& draws) {
  if (!limits_a_channel(stage_.swarm) || awaited_) return;
  declared::Channel& first = entry_.channels[0];
  switch (draws.below(stage_.swarm.has_keys() ? 5 : 2)) {
    case 0:
      first.rate = {draw_from(draws, {0, 20, 200, Rate::kRunsMax})};
      break;
    case 1:
      first.max_running = draw_from(draws, {0, 1, 3, 16, 65'534});
      if (stage_.max_running > 0)
        stage_.max_running =
            first.max_running == 0 ? 0 : std::max(stage_.max_running, static_cast<std::int64_t>(first.max_running));
      break;
    case 2:
      first.rate_per_key = {draw_from(draws, {0, 2, 10, Rate::kRunsMax})};
      break;
    default:
      first.max_running_per_key = draw_from(draws, {0, 1, 1, 2, 65'534});
  }
  write();
  await_reload();
}

void TopicsFile::end_schedule() {
  if (!std::exchange(scheduled_, false)) return;
  write();
  looks_ = 0;
  if (!awaited_) await_reload();
}

// Topics take over the Engine's declarations in a later turn, so one look is not enough.
void TopicsFile::await_reload() {
  looks_ = life_.serving() && life_.broker().engine().declarations() == written_ ? looks_ + 1 : 0;
  awaited_ = looks_ < 2;
  if (awaited_) return stage_.world.at(kLookNs, [this] { await_reload(); });
  looks_ = 0;
  stage_.ledger.limits_in_force(stage_.now());
}

void TopicsFile::expect_tick() {
  if (!scheduled_ && !awaited_) return;
  const Swarm& swarm = stage_.swarm;
  const std::string body = rfc3339_seconds((stage_.now().wall.ns + 1) / kSecond);
  const ledger::PublishRef tick = stage_.ledger.publish_sent("topic0", std::span(&body, 1), 0, stage_.now());
  const bool may_be_refused = swarm.limit_bytes + swarm.pressure_ms + swarm.manage_gap_ms + swarm.admin_gap_ms + swarm.rude > 0;
  const bool is_due = scheduled_ && life_.serving() && !may_be_refused;
  stage_.world.at(swarm.transit_ns(), [this, tick, is_due, ends = stage_.broker_ends] {
    const bool owed = is_due && scheduled_ && ends == stage_.broker_ends && life_.serving();
    stage_.ledger.publish_answered(tick, owed ? ledger::Answer::ok : ledger::Answer::ambiguous, stage_.now());
  });
  stage_.world.at(60 * kSecond, [this] { expect_tick(); });
}

}  // namespace rq::sim
