#include "core/queue/transfers.h"

#include <algorithm>
#include <utility>

namespace rq::queue {

void Transfers::request(TransferRequest request, WaiterId waiter) {
  if (queue_.size() < kQueuedMax) return queue_.push_back({std::move(request), waiter});
  shared_.events.transferred.push_back({.waiter = waiter, .outcome = {Code::busy, "too many transfers wait"}});
}

void Transfers::advance(Now now, bool stopping) {
  while (!idle() && !shared_.fault) {
    if (!job_) {
      begin(std::move(queue_.front()));
      queue_.pop_front();
    }
    take_answers();
    if (job_->awaited > 0 || !step(now, stopping)) return;
  }
}

// The answers to its own publishes and operations leave the events before anybody else sees them.
void Transfers::take_answers() {
  const auto take = [this](const auto& answer) {
    if (answer.waiter != kTransferWaiter) return false;
    --job_->awaited;
    if (job_->done.outcome.ok()) job_->done.outcome = answer.outcome;
    return true;
  };
  std::erase_if(shared_.events.published, take);
  std::erase_if(shared_.events.admin, take);
}

void Transfers::begin(Queued queued) {
  Job& job = job_.emplace(Job{});
  job.request = std::move(queued.request);
  job.done.waiter = queued.waiter;
  job.done.dead_letter_topic = dead_letter_target(job.request.topic, job.request.channel, shared_.options.dead_letters.suffix);
  job.done.tail = job.request.tail.value_or(shared_.meta->newest_id());
  job.search.emplace(takes_one() ? job.request.id : job.done.tail);
}

bool Transfers::step(Now now, bool stopping) {
  Job& job = *job_;
  if (!job.done.outcome.ok()) return end(job.done.outcome);
  switch (job.step) {
    case Step::selecting:
      return stopping ? end({Code::exiting, "exiting"}) : select(now);
    case Step::reading:
      return reader_.advance() && copy(now);
    case Step::copying:
      job.step = Step::syncing;
      return true;
    case Step::syncing:
      return sync(now);
    case Step::removing:
      job.done.count += job.removing;
      if (is(TransferRequest::Kind::move)) ++shared_.metrics.dead_letter_messages;
      if (!is(TransferRequest::Kind::redrive)) return end({});
      shared_.metrics.redriven_messages += job.removing;
      if (takes_one()) return end({});
      job.step = Step::selecting;
      return true;
  }
  return false;
}

bool Transfers::end(Outcome outcome) {
  constexpr std::string_view kActions[] = {"redrive", "purge", "move"};
  const TransferRequest& request = job_->request;
  if (job_->done.count > 0)
    shared_.host.log.log(io::Level::info, "dead_letters_transferred",
                         "action=" + std::string(kActions[static_cast<std::size_t>(request.kind)]) + " topic=" + request.topic +
                             " channel=" + request.channel + " messages=" + std::to_string(job_->done.count));
  job_->done.outcome = std::move(outcome);
  shared_.events.transferred.push_back(std::move(job_->done));
  job_.reset();
  return true;
}

// --- selecting

bool Transfers::select(Now now) {
  Job& job = *job_;
  const bool move = is(TransferRequest::Kind::move);
  const tl::expected<Backlog, Outcome> from = source(now);
  const auto nothing = [&] {
    if (!takes_one()) return Outcome{};
    return Outcome{Code::message_not_found, move ? "the Channel has no unfinished message with this id on this Broker"
                                                 : "the Channel has no dead letter with this id on this Broker"};
  };
  if (!from) return end(!move && from.error().code == Code::topic_not_found ? nothing() : from.error());
  if (job.search) {
    const std::optional<Position> found = job.search->advance(from->log());
    if (!found) return false;
    job.last = *found;
    if (takes_one()) job.position = *found;
    job.search.reset();
  }
  if (!move && from->next(1) > std::min(job.last, from->log().deliverable())) return end(nothing());
  if (from->provisional()) return make_ordinary(from->topic(), move ? job.request.channel : job.request.via);
  if (Topic* target = book_.source_topic(job.request.topic);
      is(TransferRequest::Kind::redrive) && target != nullptr && target->provisional.contains(job.request.channel))
    return make_ordinary(*target, job.request.channel);
  if (Outcome refused = refusal(now); !refused.ok()) return end(std::move(refused));
  if (is(TransferRequest::Kind::purge)) return purge(*from);
  if (!fill_batch(*from)) return false;
  if (takes_one() && (job.batch.empty() || job.batch.front().id != job.request.id)) return end(nothing());
  if (move) job.deliveries = from->lane()->channel().standing(job.batch.front().position).attempts;
  if (job.batch.empty()) {
    job.done.remaining = from->count_through(job.last);
    return end({});
  }
  if (job.batch_bytes > dead_letter_body_max(shared_.options.feature_level)) return end({Code::message_too_large, {}});
  reader_.start(from->topic(), std::exchange(job.batch, {}), UINT32_MAX);
  job.batch_bytes = 0;
  job.step = Step::reading;
  return true;
}

// A Channel needs its files before a message can be finished in it, or be meant for it alone.
bool Transfers::make_ordinary(Topic& topic, const std::string& channel) {
  ++job_->awaited;
  topic.operations.add({.action = Admin::create_channel, .channel = channel, .waiter = kTransferWaiter, .if_provisional = true});
  return true;
}

// A batch ends where a metadata page is missing, so it is always selected within one turn. False: it has no message yet.
bool Transfers::fill_batch(const Backlog& from) {
  Job& job = *job_;
  const std::uint64_t most = std::min<std::uint64_t>(kBatchMessagesMax, job.request.limit - job.done.count);
  const Position last = std::min(job.last, from.log().deliverable());
  for (job.position = from.next(job.position); job.position <= last && job.batch.size() < most;
       job.position = from.next(job.position + 1)) {
    MessageMeta message;
    const Lookup lookup = from.log().find(job.position, message);
    if (lookup == Lookup::loading) return !job.batch.empty();
    RQ_CHECK(lookup == Lookup::found);
    if (!job.batch.empty() && job.batch_bytes + message.body_bytes > kBatchBytesMax) break;
    job.batch_bytes += message.body_bytes;
    job.batch.push_back(message);
  }
  return true;
}

bool Transfers::purge(const Backlog& from) {
  Job& job = *job_;
  Operation operation{.action = from.lane() != nullptr ? Admin::empty_channel : Admin::empty_topic,
                      .waiter = kTransferWaiter,
                      .takes_letters = true};
  if (from.lane() != nullptr) operation.channel = job.request.via;
  operation.tail.emplace(job.done.tail, job.last);
  job.removing = from.count_through(job.last);
  job.step = Step::removing;
  ++job.awaited;
  from.topic().operations.add(std::move(operation));
  return true;
}

// --- copying

bool Transfers::copy(Now now) {
  Job& job = *job_;
  Publish publish{.waiter = kTransferWaiter, .bodies = reader_.take_bodies(), .since = now.mono};
  if (Outcome refused = refusal(now); !refused.ok()) return end(std::move(refused));
  publish.bytes = storage::TopicLog::encoded_bytes(publish.bodies);
  if (!shared_.reserve.room_for(publish.bytes)) return end({Code::busy, "the volume has no room for the copies"});
  Code why = Code::ok;
  Topic* target = book_.target_topic(is(TransferRequest::Kind::move) ? job.done.dead_letter_topic : job.request.topic, why);
  if (target == nullptr) return end({why, {}});
  job.copies.reset();
  job.step = Step::copying;
  ++job.awaited;
  target->publisher.add(std::move(publish));
  if (!io::planted(shared_.host, "remove_letters_before_their_copy")) return true;
  if (const tl::expected<Backlog, Outcome> from = source(now)) remove_from(*from, now);
  return true;
}

void Transfers::on_appended(Topic& topic, storage::Range positions, MessageId first_id) {
  if (is(TransferRequest::Kind::move))
    topic.letter_causes.add(positions.first, {DeadLetterCause::administrator, job_->deliveries});
  job_->copies = {topic.owner(), positions, first_id, is(TransferRequest::Kind::move)};
}

void Transfers::finish_in_other_channels(Now now) {
  if (!job_ || !job_->copies || job_->copies->addressed || shared_.fault) return;
  Copies& copies = *job_->copies;
  Topic* topic = book_.source_topic(job_->request.topic);
  if (topic == nullptr || topic->owner() != copies.topic || topic->log()->deliverable() < copies.positions.last) return;
  topic->redriven.add(copies.positions);
  copies.addressed = true;
  std::vector<MessageMeta> messages;
  for (Position position = copies.positions.first; position <= copies.positions.last; ++position)
    messages.push_back({.position = position, .id = copies.first_id + (position - copies.positions.first)});
  for (const auto& [name, lane] : topic->lanes()) {
    if (name == job_->request.channel || lane->channel().is_finished(copies.positions.last)) continue;
    if (!lane->removing) {
      finish_in(*lane, messages, now);
    } else if (!io::planted(shared_.host, "redrive_skips_a_channel_in_creation")) {
      copies.addressed = false;  // Its files are being written or removed, so it is visited again.
    }
  }
}

// In the relaxed ack modes a publish is answered before it is durable.
bool Transfers::sync(Now now) {
  Job& job = *job_;
  RQ_CHECK(job.copies.has_value());
  Topic* target = book_.source_topic(is(TransferRequest::Kind::move) ? job.done.dead_letter_topic : job.request.topic);
  if (target == nullptr || target->owner() != job.copies->topic) return end({Code::topic_retiring, "the Topic was deleted"});
  if (target->log()->durable_position() < job.copies->positions.last) {
    shared_.committer.want_barrier(target->disk()->active_log());
    return false;
  }
  finish_in_other_channels(now);
  if (!job.copies->addressed) return false;
  if (job.awaited > 0) return true;
  // If the Channel was deleted meanwhile, the letters stay.
  if (Outcome refused = refusal(now); !refused.ok()) return end(std::move(refused));
  const tl::expected<Backlog, Outcome> from = source(now);
  if (!from) return end(from.error());
  job.removing = reader_.messages().size();
  job.step = Step::removing;
  remove_from(*from, now);
  return true;
}

// --- removing

void Transfers::remove_from(const Backlog& from, Now now) {
  if (from.lane() != nullptr) return finish_in(*from.lane(), reader_.messages(), now);
  Operation operation{.action = Admin::empty_topic, .waiter = kTransferWaiter, .takes_letters = true};
  const MessageMeta& last = reader_.messages().back();
  if (takes_one() && from.next(1) < last.position) {  // I5
    from.topic().redriven.add({last.position, last.position});
    job_->done.behind_others = true;
    return;
  }
  // The letters right behind them that were redriven alone go too.
  const Position through = from.topic().redriven.positions().next_clear(last.position + 1) - 1;
  if (!io::planted(shared_.host, "redrive_empties_newer_letters"))
    operation.tail =
        through == last.position ? IdSearch(last.id, through) : IdSearch(UINT64_MAX, storage::Range{through, through});
  ++job_->awaited;
  from.topic().operations.add(std::move(operation));
}

// A consumer that holds one of the messages loses it, as when its Channel is emptied.
void Transfers::finish_in(ChannelLane& lane, std::span<const MessageMeta> messages, Now now) {
  std::optional<storage::WalCommand> run;  // the first of `count` finishes whose positions and ids follow each other
  std::uint32_t count = 1;
  for (const MessageMeta& message : messages) {
    if (lane.channel().is_finished(message.position)) continue;
    // The lane takes the Channel's floor at each commit as durable with it, so a run is committed before the next finish.
    if (run && (message.position != run->position + count || message.id != run->id + count))
      lane.commit(std::exchange(run, std::nullopt), {.count = std::exchange(count, 1)}, now);
    if (Consumer* holder = shared_.consumers.find(lane.channel().holder(message.id))) {
      shared_.give_back_slot(*holder);
      shared_.events.timed_out.push_back({holder->id, message.id});
    }
    std::optional<storage::WalCommand> command;
    lane.channel().finish_position(message.position, message.id, command);
    if (run) {
      ++count;
    } else {
      run = command;
    }
  }
  ++job_->awaited;
  lane.commit(run, {.count = count, .waiter = kTransferWaiter}, now);
  lane.topic().dispatcher.mark(lane);
}

void Transfers::fail_all(const Outcome& outcome) {
  if (job_) {
    take_answers();
    end(outcome);
  }
  for (const Queued& queued : queue_) shared_.events.transferred.push_back({.waiter = queued.waiter, .outcome = outcome});
  queue_.clear();
}

}  // namespace rq::queue
