#include "core/queue/topic/operations.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {

void Operations::add(Operation operation) {
  const Admin action = operation.action;
  if (action == Admin::configure_topic && std::exchange(topic_.inheritance.policy_pending, false))
    shared_.meta->bump_revision();  // the registry says what is pending
  // These must survive a restart, so the Channel needs its files.
  if (action == Admin::empty_channel || operation.action == Admin::pause_channel || action == Admin::unpause_channel)
    make_ordinary(operation.channel);
  if (action == Admin::rewind_channel && !operation.rewind->request.dry_run && !operation.rewind->request.create)
    make_ordinary(operation.channel);
  queue_.push_back(std::move(operation));
  topic_.declared.want_channels();
  topic_.mark();
}

bool Operations::idle() const { return !running() && queue_.empty() && !topic_.declared.due(); }

bool Operations::configuring() const {
  const auto configures = [](const Operation& operation) { return operation.action == Admin::configure_topic; };
  return (running_ && configures(*running_)) || std::ranges::any_of(queue_, configures);
}

void Operations::make_ordinary(const std::string& channel) {
  if (topic_.provisional.contains(channel)) add({.action = Admin::create_channel, .channel = channel, .if_provisional = true});
}

void Operations::pump(Now now) {
  if (running_) {
    if (topic_.work.writing()) return;
    Operation operation = *std::exchange(running_, std::nullopt);
    if (finish(operation, now) == Progress::waits) return queue_.push_front(std::move(operation));
  }
  while (!idle() && topic_.work.may_start(Work::operation)) {
    if (topic_.declared.due()) {
      if (begin_declared_channels(now)) return;
      continue;
    }
    const Progress progress = begin(queue_.front(), now);
    if (progress == Progress::waits) return;
    if (progress == Progress::writes) running_ = std::move(queue_.front());
    queue_.pop_front();
  }
  if (topic_.memory.open_wanted() && idle()) topic_.memory.end_opening();
}

Operations::Progress Operations::begin(Operation& operation, Now now) {
  if (const Code code = refusal_of(operation, now); code != Code::ok) {
    RQ_SOMETIMES(true, "access: an operation that waited meets a fence");
    return answer(operation, {code, {}});
  }
  // A deletion that has begun goes on, and a managed operation was checked before its record was written.
  const ChannelLane* lane = topic_.lane(operation.channel);
  const bool begun = !topic_.live() || (lane != nullptr && lane->removing) || operation.managed;
  if (!begun && topic_.declared.forbids(operation)) return answer(operation, {Code::declared, kDeclaredDetail});
  switch (operation.action) {
    case Admin::create_topic:
      break;
    case Admin::delete_topic:
      return begin_delete_topic(operation, now);
    case Admin::empty_topic:
      return begin_empty_topic(operation);
    case Admin::pause_topic:
      return begin_pause_topic(operation);
    case Admin::unpause_topic:
      return hold_could_return(operation) ? Progress::waits : begin_pause_topic(operation);
    case Admin::configure_topic:
      return begin_configure(operation, now);
    case Admin::create_channel:
      return begin_create_channel(operation, now);
    case Admin::delete_channel:
      return begin_delete_channel(operation, now);
    case Admin::empty_channel:
      return empty_channel(operation, now);
    case Admin::pause_channel:
      return pause_channel(operation, now);
    case Admin::unpause_channel:
      return hold_could_return(operation) ? Progress::waits : pause_channel(operation, now);
    case Admin::rewind_channel:
      return begin_rewind(operation, now);
  }
  return answer(operation);
}

Operations::Progress Operations::finish(Operation& operation, Now now) {
  switch (operation.action) {
    case Admin::delete_topic:
      return finish_delete_topic(operation);
    case Admin::pause_topic:
    case Admin::unpause_topic:
      return finish_pause_topic(operation);
    case Admin::configure_topic:
      return finish_configure(operation, now);
    case Admin::create_channel:
      return operation.declared ? finish_declared_channels() : finish_create_channel(operation);
    case Admin::rewind_channel:
      return finish_rewind(operation);
    case Admin::delete_channel:
      return finish_delete_channel(operation, now);
    default:
      return answer(operation);
  }
}

// Fences are checked again after every wait. A deletion that has begun goes on, and so does what the Broker itself wants.
Code Operations::refusal_of(const Operation& operation, Now now) const {
  if (operation.managed || !operation.reply || !topic_.live()) return Code::ok;
  const ChannelLane* lane = topic_.lane(operation.channel);
  return lane != nullptr && lane->removing ? Code::ok : shared_.access.check(topic_.name(), operation.channel, now.wall);
}

Operations::Progress Operations::answer(const Operation& operation, const Outcome& outcome) {
  operation.answer(shared_.events, outcome);
  return Progress::done;
}

Operations::Progress Operations::start(storage::Script& script) {
  script.start();
  return Progress::writes;
}

void Operations::fail_all(const Outcome& outcome) {
  if (const std::optional<Operation> operation = std::exchange(running_, std::nullopt)) answer(*operation, outcome);
  for (const Operation& operation : std::exchange(queue_, {})) answer(operation, outcome);
}

void Operations::bump_revision(const Operation& operation) {
  if (!operation.managed) shared_.meta->bump_revision();
}

void Operations::log_discard(std::string_view action, const Operation& operation, std::uint64_t messages) {
  if (messages == 0 || !operation.reply) return;
  shared_.host.log.log(io::Level::info, "messages_discarded",
                       fmt::format("action={} topic={}{}{} messages={}", action, topic_.name(),
                                   operation.channel.empty() ? "" : " channel=", operation.channel, messages));
}

// A pause or an unpause ends the wait for the other owners when it runs, so no message slips through between a hold and the pause
// that replaces it. False: the operation is an inherited pause, and a local one has come first.
bool Operations::decide_pause(const Operation& operation) {
  const bool of_topic = operation.action == Admin::pause_topic || operation.action == Admin::unpause_topic;
  if (!topic_.inheritance.decide_pause(of_topic ? std::string() : operation.channel)) return !operation.inherited;
  if (operation.inherited)
    shared_.host.log.log(io::Level::info, "pause_inherited",
                         "topic=" + topic_.name() + (of_topic ? "" : " channel=" + operation.channel) + " paused=true");
  shared_.meta->bump_revision();  // the registry says what is pending
  ++shared_.owners_changes;
  topic_.dispatcher.mark_all();
  return true;
}

// A start restores the holds that the owners file has, so an unpause is durable only once that file is up to date.
bool Operations::hold_could_return(Operation& unpause) {
  if (!unpause.owners_change) {
    if (unpause.action == Admin::unpause_channel && topic_.lane(unpause.channel) == nullptr) return false;
    decide_pause(unpause);
    unpause.owners_change = shared_.inherits_pauses() ? shared_.owners_changes : 0;
  }
  if (shared_.owners_saved >= *unpause.owners_change) return false;
  shared_.waiting_for_owners_file.insert(topic_.id());
  return true;
}

// Empty while a metadata page is being read; its arrival marks the Topic.
std::optional<Position> Operations::emptied_through(Operation& operation) {
  if (!operation.tail) return topic_.log()->written();
  return operation.tail->advance(*topic_.log());
}

}  // namespace rq::queue
