#include "core/queue/topic/unique_ids.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

using storage::UniqueEntry;
using storage::UniqueHash;
using storage::UniqueTable;

namespace {

// With four steps for each new entry, about a quarter of a table is free.
constexpr std::size_t kSweepStepsPerEntry = 4, kSweepStepsAtTheLimit = 1'024;

bool is_younger(const UniqueEntry& entry, std::uint64_t seconds, Now now) {
  return std::cmp_less(now.wall.ns / kSecond, entry.seconds + seconds);
}

// A message id has its node ID in the high bits, so none is that small.
bool is_index(const NamedJob& job) { return job.id < storage::kBatchMessagesMax; }

UniqueHash hash_of_duplicate(const UniqueHash& request, std::size_t index) { return {request.high, request.low + 1 + index}; }

struct ByLowBits {
  std::size_t operator()(const UniqueHash& hash) const { return hash.low; }
};

}  // namespace

void UniqueIds::load(UniqueTable table) {
  table_ = std::move(table);
  charge();
}

void UniqueIds::charge() {
  const std::uint64_t bytes = table_.size() * UniqueTable::kEntryCharge;
  shared_.metrics.unique_bytes += bytes - std::exchange(charged_bytes_, bytes);
}

// An entry that is missing for a moment, as while a ConfigMap is replaced, frees no ID.
std::uint64_t UniqueIds::window_seconds() {
  if (const declared::Entry* entry = topic_.declared.entry(); entry != nullptr && entry->unique_seconds)
    window_seconds_ = *entry->unique_seconds;
  return window_seconds_;
}

bool UniqueIds::is_taken(const UniqueEntry& entry, Now now) {  // I1
  const std::uint64_t window = window_seconds();
  return (window > 0 && is_younger(entry, window, now)) ||
         topic_.retention.next_backlog_run(entry.position).first == entry.position;
}

// --- a publish

void UniqueIds::decide(Publish& request, Now now) {
  Naming& naming = *request.naming;
  RQ_CHECK(!std::exchange(naming.decided, true));  // I3
  if (repeat_response(naming, now)) {
    RQ_SOMETIMES(true, "unique: a request is repeated");
    ++shared_.metrics.repeated_requests;
    for (Slice& body : std::exchange(request.bodies, {})) leave_out(naming.done, std::move(body));
    return;
  }
  if (!naming.names.ids.empty()) sort_out_duplicates(request, now);
  if (request.bodies.empty()) return;

  std::size_t entries = naming.replaced ? 1 : 0;
  for (std::size_t i = 0; i < naming.names.ids.size(); ++i)
    if (naming.names.ids[i] && !naming.done.jobs[i].duplicate) ++entries;
  if (naming.names.request) {
    const std::size_t of_request = 1 + naming.done.unstored_messages;
    const auto fits = [&] {
      return shared_.metrics.unique_bytes + of_request * UniqueTable::kEntryCharge <= shared_.options.node_unique_bytes / 2;
    };
    if (!fits()) sweep(kSweepStepsPerEntry * of_request, now);
    naming.records_request = fits();  // I4
    naming.records_request ? entries += of_request : ++shared_.metrics.unrecorded_requests;
  }
  request.bytes = storage::TopicLog::encoded_bytes(request.bodies);
  if (entries > 0) request.bytes += storage::kRecordHeaderBytes + storage::unique_frames_bytes(entries);
}

bool UniqueIds::repeat_response(Naming& naming, Now now) const {  // I2
  const UniqueEntry* first = naming.names.request ? table_.find(naming.names.request) : nullptr;
  if (first == nullptr) return false;
  std::vector<NamedJob> jobs;
  MessageId next = first->id;
  for (std::size_t i = 0; i < naming.names.ids.size(); ++i) {
    const UniqueEntry* duplicate = table_.find(hash_of_duplicate(naming.names.request, i));
    jobs.push_back(duplicate != nullptr ? NamedJob{duplicate->id, true} : NamedJob{next++, false});
  }
  // After the five minutes, the sweep may have taken some of its entries.
  if (!is_younger(*first, kRequestSeconds, now) || std::ranges::count(jobs, true, &NamedJob::duplicate) != first->duplicates)
    return false;
  naming.done.first_id = first->id;
  naming.done.jobs = std::move(jobs);
  naming.named_through = first->position;
  return true;
}

void UniqueIds::sort_out_duplicates(Publish& request, Now now) {
  Naming& naming = *request.naming;
  const std::vector<UniqueHash>& ids = naming.names.ids;
  RQ_CHECK(ids.size() == request.bodies.size() && (!naming.names.replaces || ids.size() == 1));
  boost::unordered_flat_map<UniqueHash, std::size_t, ByLowBits> in_batch(ids.size() > 1 ? ids.size() : 0);
  naming.done.jobs.reserve(ids.size());
  std::size_t stored = 0;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    NamedJob job{stored, false};
    const UniqueEntry* known = ids[i] ? table_.find(ids[i]) : nullptr;
    if (known != nullptr && naming.names.replaces) {
      if (topic_.replacements.may_run(known->position)) naming.replaced = {.position = known->position, .id = known->id};
    } else if (known != nullptr && is_taken(*known, now)) {
      job = {known->id, true};
      naming.named_through = std::max(naming.named_through, known->position);
    } else if (ids[i] && ids.size() > 1) {
      const auto [earlier, is_first] = in_batch.try_emplace(ids[i], stored);
      job = {earlier->second, !is_first};
    }
    naming.done.jobs.push_back(job);
    if (job.duplicate) {
      leave_out(naming.done, std::move(request.bodies[i]));
      continue;
    }
    if (ids[i] && known == nullptr) ++naming.new_ids;
    std::swap(request.bodies[stored++], request.bodies[i]);
  }
  request.bodies.resize(stored);
  RQ_SOMETIMES(stored > 0 && stored < ids.size(), "unique: a batch has duplicates and new jobs");
  duplicates_ += naming.done.unstored_messages;
  shared_.metrics.duplicate_messages += naming.done.unstored_messages;
}

void UniqueIds::leave_out(PublishDone& done, Slice body) const {
  if (shared_.has_keys()) storage::take_envelope(body);
  ++done.unstored_messages;
  done.unstored_bytes += body.size();
}

Outcome UniqueIds::refusal(const Naming& naming, Now now) {
  const auto fits = [&] {
    return shared_.metrics.unique_bytes + naming.new_ids * UniqueTable::kEntryCharge <= shared_.options.node_unique_bytes;
  };
  if (naming.new_ids == 0 || fits()) return {};
  sweep(kSweepStepsAtTheLimit + kSweepStepsPerEntry * naming.new_ids, now);
  if (fits()) return {};
  RQ_SOMETIMES(true, "unique: a new ID is refused at the limit");
  ++shared_.metrics.unique_ids_refused;
  return {Code::busy,
          "the Broker remembers too many unique IDs; try again when some of their jobs are finished, shorten unique_seconds, or "
          "raise limits.node_unique_bytes",
          Limit::unique_ids};
}

std::string UniqueIds::take(Naming& naming, MessageId first_id, Position first_position, Now now) {
  using Kind = UniqueEntry::Kind;
  const auto seconds = static_cast<std::uint32_t>(std::clamp<std::int64_t>(now.wall.ns / kSecond + 1, 0, UINT32_MAX));
  std::vector<UniqueEntry> entries;
  entries.reserve(naming.names.ids.size() + 2);
  naming.done.first_id = first_id;
  for (std::size_t i = 0; i < naming.names.ids.size(); ++i) {
    NamedJob& job = naming.done.jobs[i];
    if (!job.duplicate && naming.names.ids[i])
      entries.push_back({naming.names.ids[i], first_id + job.id, first_position + job.id, seconds});
    if (is_index(job)) job.id += first_id;
    if (job.duplicate && naming.records_request)
      entries.push_back({hash_of_duplicate(naming.names.request, i), job.id, first_position, seconds, 0, Kind::request});
  }
  if (naming.records_request)
    entries.push_back({naming.names.request, first_id, first_position, seconds,
                       static_cast<std::uint16_t>(naming.done.unstored_messages), Kind::request});
  if (naming.replaced)
    entries.push_back({.id = naming.replaced->id, .position = naming.replaced->position, .kind = Kind::replaced});

  std::string frames;
  if (entries.empty()) return frames;
  sweep(kSweepStepsPerEntry * entries.size(), now);
  for (const UniqueEntry& entry : entries) table_.apply(entry);
  charge();
  storage::put_unique_frames(frames, entries, first_id);
  return frames;
}

// It is logged even if a replacement has the ID by now, because a crash can take that back.
std::uint64_t UniqueIds::free(const UniqueHash& unique_id, MessageId job) {
  const UniqueEntry entry{.hash = unique_id, .id = job, .position = 1, .kind = UniqueEntry::Kind::freed};
  table_.apply(entry);
  charge();
  return topic_.unique_log.save_freed(entry);
}

// --- forgetting

// While there is plenty of memory, a free ID stays for five minutes, so that its job can still be looked up.
bool UniqueIds::may_forget(const UniqueEntry& entry, Now now) {
  const bool is_request = entry.kind == UniqueEntry::Kind::request;
  const bool spares = is_request || shared_.metrics.unique_bytes < shared_.options.node_unique_bytes / 4;
  if (spares && is_younger(entry, kRequestSeconds, now)) return false;
  return is_request || !is_taken(entry, now);
}

void UniqueIds::sweep(std::size_t steps, Now now) {
  for (steps = std::min(steps, table_.size()); steps > 0; --steps) {
    if (sweep_at_ >= table_.size()) sweep_at_ = 0;
    if (may_forget(table_[sweep_at_], now)) {
      table_.erase_at(sweep_at_);
    } else {
      ++sweep_at_;
    }
  }
  charge();
}

// A round takes about five minutes, and less when another Topic may be waiting for the memory.
void UniqueIds::review(Now now) {
  if (!topic_.live()) return;
  const bool is_short = shared_.metrics.unique_bytes >= shared_.options.node_unique_bytes / 2;
  sweep(kSweepStepsAtTheLimit + table_.size() / (is_short ? 16 : 64), now);
  topic_.unique_log.review();
}

void UniqueIds::add_stats(wire::DeclaredFigures& figures) const {
  figures.unique_bytes = charged_bytes_;
  figures.duplicate_messages = duplicates_;
  figures.replaced_messages = topic_.replacements.count();
}

// --- refusals and lookups

Outcome lacks_unique_seconds(std::string_view topic) {
  return {Code::no_unique_ids,
          fmt::format("Topic {} takes no unique IDs; give it unique_seconds and a home in the topics file", topic)};
}

Outcome away_from_home(std::uint64_t home) {
  return {Code::not_home, "topic's home is Broker " + std::to_string(home), Limit::none, static_cast<std::uint16_t>(home)};
}

std::expected<MessageId, Outcome> job_named(const Shared& shared, std::string_view topic_name, const Topic* topic,
                                            const UniqueHash& unique_id) {
  if (const UniqueEntry* known = topic != nullptr ? topic->unique.table().find(unique_id) : nullptr) return known->id;
  const declared::Entry* entry = shared.entry_of(topic_name);
  if (entry == nullptr || !entry->unique_seconds) return std::unexpected(lacks_unique_seconds(topic_name));
  if (!entry->at_home_on(shared.options.node_id)) return std::unexpected(away_from_home(entry->home));
  return std::unexpected(Outcome{Code::message_not_found, "no job has this unique ID"});
}

}  // namespace rq::queue
