#include "core/queue/topic/permits.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

// The share changes only with the next review, so no poll sees the new home without this Broker's tickets.
void Permits::adopt() {
  const declared::Entry* entry = topic_.declared.entry();
  const std::uint64_t home = entry != nullptr ? entry->home : 0;
  if (home == 0 && home_ == 0) return;
  const Instant now = shared_.host.clock.now();
  auto before = std::exchange(permits_, {});
  if (home == shared_.options.node_id && home_ != 0 && home_ != home) end_part();
  if (std::exchange(home_, home) != home) before.clear();
  shared_.review_permits_at = now;
  topic_.dispatcher.mark_all();
  if (home == 0) return;
  // A home that had to create an exact entry's Topic is new, even if the file changed while it was down.
  const bool has_moved = shared_.shares.has_moved(*entry, now) || (entry->exact() && !topic_.live());
  for (const declared::Channel& channel : entry->channels) {
    if (!channel.has_limit()) continue;
    if (auto kept = before.extract(channel.name)) {
      permits_.insert(std::move(kept));
      continue;
    }
    const Permit::Subject subject{topic_.name(), channel.name, shared_.options.node_id, home, has_moved};
    permits_.emplace(channel.name, subject);
  }
}

void Permits::restore(const storage::Moves& saved) {
  if (topic_.disk() == nullptr) return;
  for (const storage::PartEnd& end : saved.part_ends)  // A power cut may have shortened the log.
    parts_.end_at({std::min(end.position, topic_.log()->written()), end.timestamp_ns});
  if (saved.home_is_elsewhere && home_ == shared_.options.node_id) end_part();
  if (saved.home_is_elsewhere || saved.home_waits)
    for (Permit& permit : permits_ | std::views::values) permit.resume_move();
  note_moves();
}

void Permits::end_part() {
  if (topic_.live() && topic_.disk() != nullptr) parts_.end_at({topic_.log()->written(), topic_.disk()->last_timestamp_ns()});
}

void Permits::note_moves() {
  parts_.forget_passed_by(permits_ | std::views::keys);
  const bool has_backlog = topic_.live() && topic_.disk() != nullptr && topic_.log()->stored_messages() > 0;
  const bool is_home = home_ == shared_.options.node_id;
  storage::Moves moves{.home_is_elsewhere = !is_home && !permits_.empty() && has_backlog,
                       .home_waits = is_home && std::ranges::any_of(permits_ | std::views::values, &Permit::is_in_a_move),
                       .part_ends = parts_.ends()};
  if (moves == moves_) return;
  moves_ = std::move(moves);
  ++shared_.owners_changes;
}

std::optional<storage::PartEnd> Permits::part_end(std::string_view channel) const {
  if (parts_.ends().empty() || !permits_.contains(channel) || !shared_.takes_part_in_moves()) return std::nullopt;
  return parts_.end_for(channel);
}

void Permits::confine(ChannelLane& lane) const {
  // The parts aren't restored yet, and a job that is lined up for its key can't be held back any more.
  if (shared_.state == EngineState::opening && permits_.contains(lane.channel().name())) return lane.channel().stop_after(0);
  const std::optional<storage::PartEnd> end = part_end(lane.channel().name());
  lane.channel().stop_after(end ? end->position : ~Position{0});
}

bool Permits::allow(std::string_view channel) const {
  if (permits_.empty() || !shared_.takes_part_in_moves()) return true;
  const auto permit = permits_.find(channel);
  return permit == permits_.end() || permit->second.may_start();
}

Permit::Obstacle Permits::obstacle(std::string_view channel) const {
  return allow(channel) ? Permit::Obstacle{} : permits_.find(channel)->second.obstacle();
}

bool Permits::review(Now now) {
  if (home_ == 0 && share_.home == 0) return false;
  const bool takes_part = shared_.takes_part_in_moves();
  const bool arriving = takes_part && home_ == shared_.options.node_id &&
                        shared_.shares.is_arriving(topic_.name(), *topic_.declared.entry(), now.mono);
  bool is_settled = !arriving;
  for (auto& [channel, permit] : permits_) {
    review(channel, permit, now);
    is_settled = is_settled && permit.is_settled();
  }
  report(arriving);
  note_moves();
  return takes_part && !is_settled;
}

void Permits::review(const std::string& channel, Permit& permit, Now now) {
  const bool could_start = permit.may_start(), takes_part = shared_.takes_part_in_moves();
  pass_finished_parts(channel, permit, now);
  takes_part ? permit.review(work_of(channel, now), shared_.shares, now) : permit.grant();
  ChannelLane* lane = topic_.lane(channel);
  if (permit.may_start() == could_start || lane == nullptr) return;
  lane->mark();
  if (!takes_part || !permit.has_waited()) return;
  if (lane->start_limit) lane->start_limit->use_up(now.mono);  // Another Broker may just have started a job.
  const bool is_overdue = permit.may_start() && (!permit.obstacle().what.empty() || !permit.claim().holds);
  shared_.host.log.log(is_overdue ? io::Level::warn : io::Level::info, is_overdue ? "move_stalled" : "move_turn",
                       fmt::format("topic={} channel={} delivers={}", topic_.name(), channel, permit.may_start()));
}

// A part that is stuck is passed too, or it would stop the Channel for good.
void Permits::pass_finished_parts(const std::string& channel, Permit& permit, Now now) {
  if (permit.is_in_last_part() == part_end(channel).has_value()) permit.begin_part(!part_end(channel));
  while (part_end(channel)) {
    if (const Permit::Work work = work_of(channel, now); (work.has_jobs || work.in_flight) && !permit.has_given_up()) return;
    RQ_SOMETIMES(permit.may_start(), "move: a Broker has run an earlier part of its backlog");
    parts_.pass(channel);
    permit.begin_part(!part_end(channel));
    topic_.dispatcher.mark_all();
  }
}

Permit::Work Permits::work_of(std::string_view name, Now now) {
  constexpr std::int64_t kAsksAgainNs = 30 * kSecond;  // An HTTP worker that is still there has by then.
  ChannelLane* lane = topic_.lane(name);
  if (lane == nullptr || topic_.disk() == nullptr) return {.has_jobs = topic_.log() != nullptr && topic_.unrouted_depth() > 0};
  confine(*lane);
  Channel& channel = lane->channel();
  const storage::MessageLog& log = *topic_.log();
  const bool is_storing = topic_.publisher.queued() > 0 || log.deliverable() < log.written();
  const std::optional<storage::PartEnd> earlier = part_end(name);
  const storage::PartEnd end = earlier.value_or(storage::PartEnd{log.written(), topic_.disk()->last_timestamp_ns()});
  const auto has_waiting_jobs = [&] {
    return channel.cursor() <= end.position || channel.offerable(log, now) > 0 || channel.blocked_by_ack_window(log) ||
           channel.key_counts().waiting > 0 || (channel.key_limits().keeps_order() && channel.requeued_future_count(now) > 0);
  };
  const bool has_workers = !lane->consumers.empty() || lane->pulls.watched || now.mono - lane->pulls.asked_at < kAsksAgainNs ||
                           channel.in_flight_count() > 0;
  const bool is_paced = (lane->start_limit && lane->start_limit->next_deadline(now.mono) != Instant::never()) ||
                        (lane->only_keys_wait && lane->keys_waited_for_rate);
  const bool has_jobs = earlier
                            ? channel.ack_floor() < end.position && has_waiting_jobs()
                            : home_ != shared_.options.node_id && (is_storing || (channel.depth(log) > 0 && has_waiting_jobs()));
  return {.has_jobs = has_jobs,
          .in_flight = channel.in_flight_count() > 0 || lane->commands_durable() < lane->commands_given(),
          .has_workers = has_workers && !topic_.paused() && !channel.paused(),
          .paced = is_paced && lane->requeues_since_finish.count + lane->timeouts_since_finish == 0,
          .finished_at = lane->finished_at,
          .last_publish = {end.timestamp_ns}};
}

void Permits::report(bool arriving) {
  wire::Share share{.node_id = shared_.options.node_id, .home = home_, .arriving = arriving};
  for (const auto& [channel, permit] : permits_) share.claims.push_back(permit.claim());
  if (share == share_) return;
  share_ = std::move(share);
  shared_.meta->bump_revision();  // I1
}

}  // namespace rq::queue
