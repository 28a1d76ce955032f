#include "core/queue/jobs/cancels.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/hex.h"
#include "core/base/probe.h"
#include "core/queue/jobs/finds.h"
#include "core/wire/message_ids.h"

namespace rq::queue {
namespace {

using wire::CancelResult;

bool concerns(const CancelRequest& request, std::string_view channel) {
  return request.channel.empty() || request.channel == channel;
}

bool is_unfinished(std::string_view state) { return std::ranges::count(kMessageStates, state) > 0; }

}  // namespace

void Cancels::request(CancelRequest request, WaiterId waiter) {
  if (tasks_.size() < kRequestsMax) return void(tasks_.emplace_back(std::move(request), waiter));
  shared_.events.cancelled.push_back({.waiter = waiter, .outcome = {Code::busy, "too many cancels wait"}});
}

// If a provisional Channel has gone meanwhile, the next step finds that out by itself.
void Cancels::Task::on_answer(const Outcome& outcome, bool) {
  RQ_CHECK(awaited > 0);
  --awaited;
  if (done.outcome.ok() && outcome.code != Code::channel_not_found) done.outcome = outcome;
}

void Cancels::advance(Now now) {
  postponed_ = false;
  std::size_t readers = 0;
  for (auto task = tasks_.begin(); task != tasks_.end() && !shared_.fault;) {
    const bool runs = task->awaited == 0 && (task->looked_up || readers < kReadersMax);
    const bool has_time = task->finished || work_ < kWorkPerTurn;
    postponed_ = postponed_ || (runs && !has_time);
    if (runs && has_time && step(*task, now)) {
      shared_.events.cancelled.push_back(std::move(task->done));
      task = tasks_.erase(task);
      continue;
    }
    if (!task->looked_up) ++readers;
    ++task;
  }
}

bool Cancels::refuse(Task& task, Outcome outcome) {
  task.done = {.waiter = task.done.waiter, .outcome = std::move(outcome)};
  return true;
}

bool Cancels::step(Task& task, Now now) {
  if (!task.done.outcome.ok()) return refuse(task, task.done.outcome);
  if (!task.finished) {
    const CancelRequest& request = task.request;
    if (shared_.state == EngineState::stopping) return refuse(task, {Code::exiting, "exiting"});
    if (const Code code = shared_.access.check(request.topic, request.channel, now.wall); code != Code::ok)
      return refuse(task, {code, {}});
    Topic* topic = topics_.live(request.topic);
    if (topic == nullptr || (task.topic != TopicId::none && task.topic != topic->id()))
      return refuse(task, {Code::topic_not_found, {}});
    if (std::exchange(task.topic, topic->id()) == TopicId::none) work_ += request.ids.size();
    task.looked_up = task.lookup.advance(shared_, *topic);
    if (!task.looked_up || !prepare(task, *topic, now)) return false;
    if (!task.finished) return true;
  }
  for (; !task.letters.empty(); task.letters.pop_back()) {
    Letter& letter = task.letters.back();
    if (!trace(letter, task.done.results[letter.result].channels[letter.fate])) return false;
  }
  for (; !task.doubts.empty(); task.doubts.pop_back())
    if (!resolve(task.doubts.back(), task.done.results[task.doubts.back().result])) return false;
  if (task.awaited > 0) return false;
  conclude(task);
  return true;
}

// True when the messages are finished, or the request is refused.
bool Cancels::prepare(Task& task, Topic& topic, Now now) {
  const CancelRequest& request = task.request;
  const bool stores_any = !task.lookup.found().empty();
  if (stores_any && shared_.frozen) return refuse(task, {Code::frozen, "deliveries are frozen, so the files must not change"});
  Lanes lanes;
  for (const auto& [name, lane] : topic.lanes())
    if (concerns(request, name)) lanes.push_back(lane.get());
  // A Channel that is being created, rewound or deleted takes no command.
  if (topic.declared.due() || std::ranges::any_of(lanes, &ChannelLane::removing)) return false;
  if (!request.channel.empty() && lanes.empty() && !topic.provisional.contains(request.channel))
    return refuse(task, {Code::channel_not_found, {}});
  for (const auto& [name, entry] : topic.provisional.entries()) {
    if (!stores_any || !concerns(request, name)) continue;
    ++task.awaited;
    topic.operations.add({.action = Admin::create_channel, .channel = name, .reply = &task, .if_provisional = true});
  }
  if (task.awaited > 0 || is_moving(task, lanes)) return false;
  if (Outcome refused = refusal(task, topic, lanes, now); !refused.ok()) return refuse(task, std::move(refused));

  // A live feed or a `tail` does no work, so the answer leaves its Channel out.
  Lanes shown = lanes;
  std::erase_if(shown, [&](const ChannelLane* lane) { return lane->watches && request.channel.empty(); });
  describe(task, shown, now);
  note_letters(task, shown);
  for (ChannelLane* lane : lanes) {
    ++task.awaited;
    lane->finish_messages(task.lookup.found(), &task, now);
  }
  RQ_SOMETIMES(task.done.cancelled > task.lookup.found().size(), "cancel: a message is finished in several Channels");
  shared_.metrics.cancelled_messages += task.done.cancelled;
  work_ += task.lookup.found().size() * lanes.size() + task.doubts.size();
  return task.finished = true;
}

bool Cancels::is_moving(const Task& task, const Lanes& lanes) const {
  return std::ranges::any_of(task.lookup.found(), [&](const MessageMeta& message) {
    const auto copies = [&](const ChannelLane* lane) {
      return message.position <= lane->letters.copying_through && !lane->channel().is_finished(message.position) &&
             lane->channel().standing(message.position).dead != DeadLetterCause::none;
    };
    return transfers_.moves(message.id) || std::ranges::any_of(lanes, copies);
  });
}

Outcome Cancels::refusal(const Task& task, Topic& topic, const Lanes& lanes, Now now) {
  const std::vector<MessageMeta>& messages = task.lookup.found();
  const std::optional<Position> unrouted = task.request.channel.empty() ? topic.manifest->unrouted_from : std::nullopt;
  if (unrouted && !messages.empty() && messages.back().position >= *unrouted)
    return {Code::unrouted, topic.name().ends_with(shared_.options.dead_letters.suffix)
                                ? "no Channel holds these letters; purge them by their ids instead"
                                : "the message waits for the Topic's first Channel; create that Channel, and cancel it then"};
  const auto shown = static_cast<std::size_t>(std::ranges::count(lanes, false, &ChannelLane::watches));
  if (messages.size() * shown > kFatesMax && messages.size() > 1)
    return {Code::batch_too_large, fmt::format("the Topic has {} Channels, so a request takes at most {} ids", shown,
                                               std::max<std::size_t>(1, kFatesMax / shown))};
  std::uint64_t gaps = 0;
  for (const ChannelLane* lane : lanes) gaps = std::max(gaps, lane->gaps_opened_by(messages));
  if (topic.delays.admit_gaps(gaps, now)) return {};
  ++shared_.metrics.cancels_refused;
  return {Code::busy, DelayLimit::kNoRoomForGaps};
}

void Cancels::describe(Task& task, const Lanes& lanes, Now now) const {
  for (const MessageId id : task.request.ids) {
    CancelResult& result = task.done.results.emplace_back(CancelResult{.id = hex16(id)});
    const MessageMeta* message = task.lookup.find(id);
    if (message == nullptr) continue;
    result.result = CancelResult::kFinished;
    for (ChannelLane* lane : lanes) {
      wire::Fate& fate = result.channels.emplace_back(wire::Fate{.channel = lane->channel().name()});
      describe_fate(Backlog::of_lane(*lane), *message, fate, now);
      if (is_unfinished(fate.state)) ++task.done.cancelled;
    }
  }
}

// A letter outlives its message, which the log may have lost by now.
void Cancels::note_letters(Task& task, const Lanes& lanes) const {
  const std::vector<MessageId>& ids = task.request.ids;
  std::vector<MessageId> settled;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const std::vector<wire::Fate>& fates = task.done.results[i].channels;
    if (fates.empty() || std::ranges::count(fates, "finished", &wire::Fate::state) > 0) settled.push_back(ids[i]);
  }
  if (settled.empty()) return;
  const LetterOrigins::Newest origins = origins_.newest_of(std::move(settled));
  note_doubts(task, lanes, origins);
  for (auto lane = lanes.begin(); lane != lanes.end() && !origins.empty(); ++lane) {
    const std::string& channel = (*lane)->channel().name();
    const std::string target = dead_letter_target(task.request.topic, channel, shared_.options.dead_letters.suffix);
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const auto origin = origins.find({ids[i], LetterOrigins::key_of(target)});
      if (origin == origins.end()) continue;
      std::vector<wire::Fate>& fates = task.done.results[i].channels;
      auto fate = std::ranges::find(fates, channel, &wire::Fate::channel);
      if (fate == fates.end()) fate = fates.insert(fate, {.channel = channel, .state = "finished"});
      if (fate->state != "finished") continue;
      fate->attempts = origin->second.deliveries;
      if (origin->second.redriven_id != 0) {
        fate->state = CancelResult::kRedriven;
        fate->redriven_id = hex16(origin->second.redriven_id);
      } else {
        task.letters.push_back({i, static_cast<std::size_t>(fate - fates.begin()), target, IdLookup({origin->second.letter_id})});
      }
    }
  }
}

bool Cancels::trace(Letter& letter, wire::Fate& fate) {
  Topic* letters = topics_.live(letter.topic);
  if (letters == nullptr || (letter.searched != TopicId::none && letter.searched != letters->id())) return true;
  letter.searched = letters->id();
  if (!letter.lookup.advance(shared_, *letters)) return false;
  for (const MessageMeta& stored : letter.lookup.found()) {
    if (letters->retention.next_backlog_run(stored.position).first != stored.position) continue;
    fate.state = CancelResult::kDeadLetter;
    fate.letter_id = hex16(stored.id);
  }
  return true;
}

void Cancels::note_doubts(Task& task, const Lanes& lanes, const LetterOrigins::Newest& origins) const {
  const std::vector<MessageId>& ids = task.request.ids;
  std::optional<std::map<std::uint32_t, std::vector<MessageId>>> known;
  for (const ChannelLane* lane : lanes) {
    const std::string& channel = lane->channel().name();
    const std::string target = dead_letter_target(task.request.topic, channel, shared_.options.dead_letters.suffix);
    Topic* letters = topics_.live(target);
    for (std::size_t i = 0; letters != nullptr && i < ids.size(); ++i) {
      const std::vector<wire::Fate>& fates = task.done.results[i].channels;
      const auto fate = std::ranges::find(fates, channel, &wire::Fate::channel);
      if (fate != fates.end() && fate->state != "finished") continue;
      if (origins.contains({ids[i], LetterOrigins::key_of(target)}) || wire::node_of(ids[i]) != shared_.options.node_id) continue;
      if (!known) known = origins_.letters_after(std::ranges::min(ids));
      const std::vector<MessageId>& own = (*known)[LetterOrigins::key_of(target)];
      task.doubts.push_back({i, channel, target, IdSearch(ids[i]), letters->id(), letters->log()->durable_position(),
                             static_cast<std::uint64_t>(own.end() - std::ranges::upper_bound(own, ids[i]))});
    }
  }
}

bool Cancels::resolve(Doubt& doubt, CancelResult& result) {
  Topic* letters = topics_.live(doubt.topic);
  if (letters == nullptr || letters->id() != doubt.searched) return true;
  const std::optional<Position> before = doubt.search.advance(*letters->log());
  if (!before) return false;
  if (letters->log()->stored_after(*before) <= doubt.explained + letters->log()->stored_after(doubt.durable)) return true;
  auto fate = std::ranges::find(result.channels, doubt.channel, &wire::Fate::channel);
  if (fate == result.channels.end()) fate = result.channels.insert(fate, {.channel = doubt.channel});
  fate->state = CancelResult::kFinishedOrLetter;
  return true;
}

void Cancels::conclude(Task& task) const {
  const std::uint64_t node_id = shared_.options.node_id;
  for (std::size_t i = 0; i < task.done.results.size(); ++i) {
    CancelResult& result = task.done.results[i];
    const auto any = [&](std::string_view state) { return std::ranges::count(result.channels, state, &wire::Fate::state) > 0; };
    const bool known = !result.result.empty() || !result.channels.empty();
    result.result = any(CancelResult::kRedriven)                                              ? CancelResult::kRedriven
                    : any(CancelResult::kDeadLetter)                                          ? CancelResult::kDeadLetter
                    : any(CancelResult::kFinishedOrLetter)                                    ? CancelResult::kFinishedOrLetter
                    : std::ranges::any_of(result.channels, is_unfinished, &wire::Fate::state) ? CancelResult::kCancelled
                    : known                                                                   ? CancelResult::kFinished
                                                                                              : CancelResult::kUnknown;
    if (const std::uint64_t owner = wire::node_of(task.request.ids[i]); !known && owner != node_id)
      result.detail = fmt::format("the id is of the Broker with the node id {}, and this one has {}", owner, node_id);
  }
}

void Cancels::fail_all(const Outcome& outcome) {
  for (const Task& task : tasks_) shared_.events.cancelled.push_back({.waiter = task.done.waiter, .outcome = outcome});
  tasks_.clear();
}

}  // namespace rq::queue
