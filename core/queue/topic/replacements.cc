#include "core/queue/topic/replacements.h"

#include <algorithm>

#include "core/base/probe.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

void Replacements::load(std::span<const storage::UniqueEntry> interrupted) {
  RQ_SOMETIMES(!interrupted.empty(), "unique: a start completes a replacement");
  for (const storage::UniqueEntry& old : interrupted) replacements_.push_back({.old = {.position = old.position, .id = old.id}});
  if (!interrupted.empty()) topic_.mark();
}

// --- before the append

bool Replacements::may_run(Position position) const {
  if (position < topic_.disk()->earliest_position()) return false;
  const auto lacks_it = [&](const auto& entry) { return !entry.second->ephemeral() && entry.second->durable_floor() < position; };
  return std::ranges::any_of(topic_.lanes(), lacks_it) || topic_.retention.next_backlog_run(position).first == position;
}

// The publishes of a Topic go one by one, so their reads should not.
void Replacements::read_ahead(const PublishNames& names) {
  const storage::UniqueEntry* old = names.replaces ? topic_.unique.table().find(names.ids.front()) : nullptr;
  if (old != nullptr && may_run(old->position)) topic_.disk()->expect_alone(old->position);
}

// The statistics need the old job's due time, so that they stop counting it as deferred.
std::optional<Outcome> Replacements::admit(Naming& naming, Now now) {
  if (shared_.frozen) return Outcome{Code::frozen, "deliveries are frozen, so no job can be replaced"};
  MessageMeta& old = naming.replaced.value();
  if (!naming.found_replaced) {
    MessageMeta stored;
    const Lookup lookup = topic_.disk()->find_alone(old.position, stored);
    holds_publishes_ = lookup == Lookup::loading;
    if (holds_publishes_) return std::nullopt;
    if (lookup == Lookup::found) RQ_CHECK(stored.id == old.id);
    if (lookup == Lookup::found) old = stored;
    naming.found_replaced = true;
  }
  if (Outcome refused = refusal(old, now); !refused.ok()) {
    ++shared_.metrics.cancels_refused;
    return refused;
  }
  holds_publishes_ = !topic_.cancelled.open();
  return holds_publishes_ ? std::nullopt : std::optional(Outcome{});
}

Outcome Replacements::refusal(const MessageMeta& old, Now now) {
  Outcome refused = topic_.cancelled.refusal(replacements_.size() + 1 + topic_.lanes().size());
  std::uint64_t gaps = 0;
  for (const auto& [name, lane] : topic_.lanes()) gaps = std::max(gaps, lane->gaps_opened_by(std::span(&old, 1)));
  if (refused.ok() && !topic_.delays.admit_gaps(gaps, now)) refused = {Code::busy, DelayLimit::kNoRoomForGaps};
  return refused;
}

void Replacements::on_appended(const MessageMeta& old, Position successor) {
  replacements_.push_back({.old = old, .successor = successor});
  ++count_;
  ++shared_.metrics.replaced_messages;
}

// --- after it

void Replacements::pump(Now now) {
  if (replacements_.empty() || !topic_.live()) return;
  std::erase_if(replacements_, [&](Replacement& replacement) { return advance(replacement, now); });
}

bool Replacements::advance(Replacement& replacement, Now now) {
  if (replacement.successor > topic_.disk()->durable_position()) return false;  // I1
  const Position position = replacement.old.position;
  if (!replacement.too_late) {
    replacement.too_late.emplace();
    for (const auto& [name, lane] : topic_.lanes())
      if (!lane->ephemeral() && position > lane->channel().barrier() && lane->channel().is_finished(position) &&
          !topic_.cancelled.contains(name, position))
        replacement.too_late->push_back(name);
  }
  if (!replacement.recorded) record(replacement);
  bool is_over = replacement.recorded && topic_.cancelled.durable() >= *replacement.recorded;
  for (const auto& [name, lane] : topic_.lanes()) {
    if (!lane->removing && lane->channel().is_finished(position)) continue;
    // A Channel that is being created or rewound takes no command, and a dead letter that is being written comes first.
    if (lane->removing || lane->is_moving(position)) {
      is_over = false;
    } else {
      RQ_SOMETIMES(lane->channel().holder(replacement.old.id) != ConsumerId::none, "unique: a running job is replaced");
      lane->finish_messages(std::span(&replacement.old, 1), nullptr, now);
    }
  }
  return is_over;
}

// Only a start can find the log of cancellations missing.
void Replacements::record(Replacement& replacement) {
  CancelledMessages& cancelled = topic_.cancelled;
  if (!cancelled.takes_records()) {
    if (!shared_.frozen) cancelled.open();
    return;
  }
  const MessageMeta& old = replacement.old;
  if (!cancelled.contains({}, old.position)) {
    for (const std::string& channel : replacement.too_late.value()) cancelled.record(channel, true, std::span(&old, 1));
    cancelled.record({}, false, std::span(&old, 1));
    topic_.limit.on_changed({old.position, old.position});  // It may have waited for a Channel that does not exist yet.
  }
  replacement.recorded = cancelled.recorded();
}

bool Replacements::awaits_dead_letter() const {
  return std::ranges::any_of(replacements_, [&](const Replacement& each) {
    const auto moves_it = [&](const auto& entry) {
      return !entry.second->removing && entry.second->is_moving(each.old.position);
    };
    return each.too_late && std::ranges::any_of(topic_.lanes(), moves_it);
  });
}

bool Replacements::all_recorded() const {
  return std::ranges::all_of(replacements_, [](const Replacement& each) { return each.recorded.has_value(); });
}

std::vector<storage::UniqueEntry> Replacements::unfinished() const {
  std::vector<storage::UniqueEntry> entries;
  for (const Replacement& each : replacements_)
    entries.push_back({.id = each.old.id, .position = each.old.position, .kind = storage::UniqueEntry::Kind::replaced});
  return entries;
}

}  // namespace rq::queue
