// What the Manager does, one thing after another: an order of a person first, then operations that are under way, then what
// clients did.
#include <fmt/format.h>

#include <utility>

#include "core/admin/changes.h"
#include "core/base/json_writer.h"
#include "core/base/probe.h"
#include "core/kube/object_event.h"
#include "core/manage/manager.h"

namespace rq::manage {
namespace {

using Kind = kube::Failure::Kind;

// Somebody else wrote, or made or removed it: the watch tells what there is now.
bool is_outrun(const kube::Failure& failure) {
  return failure.kind == Kind::conflict || failure.kind == Kind::exists || failure.kind == Kind::not_found;
}

}  // namespace

void Manager::work(Now now) {
  while (work_ == Work::none && !stopped_) {
    refresh(now);
    if (std::exchange(check_due_, false)) {
      begin_check(now);
    } else if (!waiting_.empty() && (!awaits_round(waiting_.front()) || trouble(now))) {
      begin_apply(now);
    } else if (!todo_.empty()) {
      const Target target = std::move(todo_.front());
      todo_.pop_front();
      if (!trouble(now)) go_on_with(target, now);
    } else if (to_adopt_) {
      begin_adoption(now);
    } else {
      return;
    }
  }
}

void Manager::write(const Resource& resource, Work work, Now now) {
  work_ = work;
  at_work_ = resource;
  if (resource.operation) doing_ = resource.operation->act;
  kube::Request request = write_request(resource, queue_);
  writes_.emplace(kube_.start(std::move(request), now), resource.target);
}

void Manager::on_written(kube::Event& event, Now now) {
  const auto at = writes_.find(event.id);
  if (at == writes_.end()) return;  // an Event, or nobody's any more
  const Target target = std::move(at->second);
  writes_.erase(at);
  const bool done = event.what == kube::Event::What::done;
  if (work_ == Work::adopting) return end_adopted(event, target);
  if (work_ == Work::checking) return end_check(event);
  if (done) records_.learn(event.object);
  const Work work = std::exchange(work_, Work::none);
  if (work == Work::applying) return end_apply(done ? nullptr : &event.failure, now);
  const Resource& resource = *at_work_;
  if (std::exchange(moves_, false) && done) hurries_ = true;
  if (!done) {
    host_.log.log(io::Level::warn, "management_not_recorded",
                  fmt::format("target={} reason={}", target.text(), json_quoted(event.failure.text())));
    return;
  }
  if (resource.phase == Phase::failed) tell("ConsoleManagementFailed", resource, resource.error, now);
  if (work != Work::ending) {
    if (resource.phase == Phase::tombstoned) todo_.push_front({target.topic, {}});  // a Channel went with it: the next one
    return;
  }
  settled_[target] = now.mono;
  tell("ConsoleManagementSucceeded", resource, {}, now);
}

// --- orders

void Manager::begin_apply(Now now) {
  const Waiting& order = waiting_.front();
  std::optional<Refusal> refusal;
  if (order.ends <= now.mono) {
    refusal = {409, "E_ACTION_TOKEN_EXPIRED", "other changes took too long: ask for another preview"};
  } else {
    refusal = trouble(now);
  }
  if (!refusal)
    if (auto still = look_again(order.offer, records_, *seen_); !still) refusal = std::move(still.error());
  if (refusal) {
    answer(order.id, std::move(*refusal));
    waiting_.pop_front();
    return;
  }
  const std::int64_t now_ms = now.wall.ms();
  write(begin(order.offer, records_.find(order.offer.request.target), *seen_,
              {order.operation, now_ms, now_ms + options_.tombstone_ns / kMillisecond}),
        Work::applying, now);
}

void Manager::end_apply(const kube::Failure* failure, Now now) {
  const Waiting order = std::move(waiting_.front());
  waiting_.pop_front();
  std::string fields = fmt::format("source_ip={} user_agent=", order.person.address);
  put_json_string(fields, order.person.agent);
  if (!order.person.name.empty()) put_json_string(fields += " user=", order.person.name);
  const ChangeRequest& request = order.offer.request;
  fields += fmt::format(" action={}.{} target={} result={}", request.target.is_channel() ? "channel" : "topic", request.action(),
                        request.target.text(), failure == nullptr ? "accepted" : "failed");
  host_.log.log(io::Level::info, "management", fields);
  const std::string by = order.person.name.empty() ? std::string() : fmt::format("asked for by {}", order.person.name);
  if (failure == nullptr) {
    answers_.push_back({order.id, at_work_->operation->id, at_work_->revision, {}});
    hurries_ = true;
    todo_.push_back(request.target);
    return tell("ConsoleManagementAccepted", *at_work_, by, now);
  }
  in_doubt_ = request.target;
  check_due_ = true;
  tell("ConsoleManagementFailed", *at_work_, failure->text(), now);
  if (is_outrun(*failure)) return answer(order.id, {409, "E_RESOURCE_CHANGED", "somebody else changed it since the preview"});
  answer(order.id, {503, "E_MANAGEMENT_UNAVAILABLE",
                    fmt::format("Kubernetes did not take the change{}: {}",
                                failure->may_have_happened ? ", or took it and did not say so" : "", failure->text())});
}

void Manager::begin_check(Now now) {
  work_ = Work::checking;
  kube::Request request{.verb = kube::Verb::get,
                        .resource = in_doubt_->is_channel() ? api::kRustQueueChannels : api::kRustQueueTopics,
                        .name_space = queue_.name_space,
                        .name = object_name(queue_.name, *in_doubt_)};
  writes_.emplace(kube_.start(std::move(request), now), *in_doubt_);
}

void Manager::end_check(const kube::Event& event) {
  work_ = Work::none;
  const bool found = event.what == kube::Event::What::done;
  if (found) records_.learn(event.object);
  if (!found && event.failure.kind != Kind::not_found) return;
  in_doubt_.reset();
  check_due_ = false;
}

// --- operations

void Manager::go_on_with(const Target& target, Now now) {
  const Records::Row row = records_.find(target);
  if (!row || !row->pending()) return;
  if (target.is_channel()) {
    const Records::Row parent = records_.find({target.topic, {}});
    if (!parent || parent->phase != Phase::active) return;
  }
  if (const auto late = late_owners(*row, *seen_); !late.empty()) {
    RQ_SOMETIMES(true, "management: an owner appears during an operation");
    Resource wider = *row;
    wider.owners.insert(wider.owners.end(), late.begin(), late.end());
    moves_ = true;
    return write(wider, Work::recording, now);
  }
  Step step = next_step(*row, *seen_, fences_.serial);
  switch (step.what) {
    case Step::What::wait:
      if (!step.text.empty() && step.text != row->error) write(with_error(*row, step.text, now.wall.ms()), Work::recording, now);
      return;
    case Step::What::ask:
      return ask(*row, *step.broker);
    case Step::What::finish:
      return finish(*row, now);
    case Step::What::fail:
      return write(with_failure(*row, step.text, now.wall.ms()), Work::recording, now);
  }
}

void Manager::ask(const Resource& resource, const SeenBroker& broker) {
  const auto moved = revisions_.find(broker.name);
  const std::uint64_t revision = moved == revisions_.end() ? broker.revision : moved->second;
  host_.log.log(io::Level::debug, "management_asked",
                fmt::format("target={} broker={} operation={}", resource.target.text(), broker.name, resource.operation->id));
  work_ = Work::asking;
  at_work_ = resource;
  brokers_.start({.tag = kOperation,
                  .method = "POST",
                  .target = admin::managed_target(resource.target.is_channel(), small_act_name(resource.operation->act)),
                  .body = Slice::copy_of(bytes_of(manage_body(resource, broker, revision))),
                  .token = token_,
                  .idempotent = true,
                  .connect_ns = kConnectNs,
                  .timeout_ns = kAskNs},
                 admin::Broker{broker.name, broker.address});
}

void Manager::on_answer(const admin::Reply& reply, Now now) {
  work_ = Work::none;
  const Resource before = std::move(*at_work_);
  const std::int64_t now_ms = now.wall.ms();
  Verdict verdict = judge(reply);
  if (verdict.what == Verdict::What::done) {
    revisions_[reply.broker] = verdict.revision;
    moves_ = true;
    return write(with_done(before, reply.broker, now_ms), Work::recording, now);
  }
  const std::string said = verdict.text.empty() ? std::string() : fmt::format("{}: {}", reply.broker, verdict.text);
  if (verdict.what == Verdict::What::refused) return write(with_failure(before, said, now_ms), Work::recording, now);
  if (!said.empty() && said != before.error) write(with_error(before, said, now_ms), Work::recording, now);
}

// A Topic that is gone takes its Channels with it, one after another.
void Manager::finish(const Resource& resource, Now now) {
  if (!resource.target.is_channel() && resource.operation->act == Act::remove) {
    const auto& rows = records_.rows();
    for (auto at = rows.upper_bound(resource.target); at != rows.end() && at->first.topic == resource.target.topic; ++at) {
      const Resource& channel = *at->second;
      if (channel.phase == Phase::tombstoned && channel.tombstone_ms == resource.tombstone_ms) continue;
      return write(with_topic_gone(channel, resource.tombstone_ms.value_or(0)), Work::recording, now);
    }
  }
  moves_ = true;
  doing_ = resource.operation->act;
  write(with_end(resource), Work::ending, now);
}

// --- what clients did

void Manager::begin_adoption(Now now) {
  Adoption found = adopt(*seen_, records_, settled_, now.wall, kAdoptedAtOnce);
  to_adopt_ = found.size() >= kAdoptedAtOnce;
  adoption_failure_.clear();
  if (found.size() == 0) return adoption_trouble_.clear();
  for (const Resource& resource : found.writes) write(resource, Work::adopting, now);
  for (const Records::Row& row : found.removals) remove(*row, now);
}

void Manager::remove(const Resource& resource, Now now) {
  work_ = Work::adopting;
  kube::Request request{.verb = kube::Verb::remove,
                        .resource = resource.target.is_channel() ? api::kRustQueueChannels : api::kRustQueueTopics,
                        .name_space = queue_.name_space,
                        .name = object_name(queue_.name, resource.target),
                        .body = kube::deletion({.uid = resource.uid, .version = resource.version})};
  writes_.emplace(kube_.start(std::move(request), now), resource.target);
}

// What is wrong with one object alone stops nothing else.
void Manager::end_adopted(kube::Event& event, const Target& target) {
  if (event.what != kube::Event::What::done) {
    const kube::Failure& failure = event.failure;
    if (!is_outrun(failure) && failure.kind != Kind::invalid)
      adoption_failure_ = fmt::format("the object of {} cannot be written: {}", target.text(), failure.text());
  } else if (kube::text_at(event.object, {"spec", "topic"}).empty()) {  // the answer to a deletion
    records_.forget(target);
    adopted_ = true;
  } else {
    records_.learn(event.object);
    adopted_ = true;
  }
  if (!writes_.empty()) return;
  work_ = Work::none;
  const bool adopted = std::exchange(adopted_, false);
  if (!adoption_failure_.empty()) {
    to_adopt_ = false;  // until the next round
    if (adoption_trouble_ != adoption_failure_)
      host_.log.log(io::Level::warn, "management_takeover_failed", "reason=" + json_quoted(adoption_failure_));
    adoption_trouble_ = adoption_failure_;
  } else if (!to_adopt_ || !adopted) {  // another attempt would be the same
    to_adopt_ = false;
    adoption_trouble_.clear();
  }
}

void Manager::tell(std::string_view reason, const Resource& resource, std::string_view detail, Now now) {
  const std::string action = fmt::format("{}.{}", resource.target.is_channel() ? "channel" : "topic", small_act_name(doing_));
  const std::string_view result = reason.substr(std::string_view("ConsoleManagement").size());
  const std::string message =
      fmt::format("{} of {}: {}{}{}", action, resource.target.text(), result, detail.empty() ? "" : ", ", detail);
  kube_.start(kube::event_request({.api_version = api::kApiVersion,
                                   .kind = "RustQueue",
                                   .name = queue_.name,
                                   .uid = queue_.uid,
                                   .name_space = queue_.name_space,
                                   .component = "rustqueue-console",
                                   .reason = reason,
                                   .message = message,
                                   .action = action,
                                   .warning = result == "Failed"},
                                  now.wall, ++events_),
              now);
}

}  // namespace rq::manage
