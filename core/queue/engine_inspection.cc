// The Engine's calls for peek, transfers, cancels, blocked keys and the answers of discovery.
#include <utility>

#include "core/base/hex.h"
#include "core/nsq/names.h"
#include "core/queue/api/permit_state.h"
#include "core/queue/engine_impl.h"

namespace rq::queue {

MessageId Engine::tail() const { return impl_->shared.meta ? impl_->shared.meta->newest_id() : 0; }
std::uint64_t Engine::start_id() const { return impl_->shared.start_id; }

Outcome Engine::Impl::check_call(std::string_view topic, std::optional<MessageId> tail,
                                 std::optional<std::uint64_t> tail_start) const {
  if (!shared.serving()) return shared.check_open();
  if (!nsq::valid_name(topic)) return {Code::bad_topic_name, {}};
  const MessageId newest = shared.meta->newest_id();
  const bool of_this_start = tail_start.value_or(shared.start_id) == shared.start_id;
  if (tail && ((*tail > newest && of_this_start) || *tail / storage::kSequenceEnd != newest / storage::kSequenceEnd))
    return {Code::bad_tail, "the tail " + hex16(*tail) + " was not read from this Broker, whose tail is " + hex16(newest)};
  // Every start finds the ids of the earlier ones, unless it has lost their data. This start has shown no tail that it skipped.
  if (tail && *tail > shared.meta->newest_id_found() && (!of_this_start || *tail < shared.meta->newest_id_at_start()))
    return {Code::bad_tail, "the tail " + hex16(*tail) + " was read before this Broker's data was restored or replaced"};
  return {};
}

void Engine::empty(std::string_view topic, std::string_view channel, MessageId tail, WaiterId waiter, Now now,
                   std::optional<std::uint64_t> tail_start) {
  Operation operation{.action = channel.empty() ? Admin::empty_topic : Admin::empty_channel,
                      .channel = std::string(channel),
                      .reply = waiter,
                      .tail = IdSearch(tail)};
  if (Outcome refused = impl_->check_call(topic, tail, tail_start); !refused.ok())
    return impl_->refuse(operation, refused.code, std::move(refused.detail));
  impl_->topics.operate(topic, std::move(operation), now);
}

void Engine::peek(PeekRequest request, WaiterId waiter) {
  if (Outcome refused = impl_->check_call(request.topic, request.tail, request.tail_start); !refused.ok())
    return impl_->shared.events.peeked.push_back({.waiter = waiter, .outcome = std::move(refused)});
  impl_->peeks.request(std::move(request), waiter);
}

std::expected<MessageId, Outcome> Engine::job_named(std::string_view topic, const storage::UniqueHash& unique_id) const {
  if (Outcome refused = impl_->check_call(topic, std::nullopt); !refused.ok()) return std::unexpected(std::move(refused));
  return queue::job_named(impl_->shared, topic, impl_->topics.live(topic), unique_id);
}

void Engine::find(std::string topic, MessageId id, WaiterId waiter) {
  const bool searches_all = topic.empty() && impl_->shared.serving();
  if (Outcome refused = searches_all ? Outcome{} : impl_->check_call(topic, std::nullopt); !refused.ok())
    return impl_->shared.events.found.push_back({.waiter = waiter, .outcome = std::move(refused)});
  impl_->finds.request(std::move(topic), id, waiter);
}

void Engine::transfer(TransferRequest request, WaiterId waiter) {
  Outcome refused = impl_->check_call(request.topic, request.tail, request.tail_start);
  if (refused.ok() && !nsq::valid_name(request.channel)) refused = {Code::bad_channel_name, {}};
  if (!refused.ok()) return impl_->shared.events.transferred.push_back({.waiter = waiter, .outcome = std::move(refused)});
  impl_->transfers.request(std::move(request), waiter);
}

void Engine::cancel_messages(CancelRequest request, WaiterId waiter) {
  Outcome refused = impl_->check_call(request.topic, std::nullopt);
  if (refused.ok() && !request.channel.empty() && !nsq::valid_name(request.channel)) refused = {Code::bad_channel_name, {}};
  if (!refused.ok()) return impl_->shared.events.cancelled.push_back({.waiter = waiter, .outcome = std::move(refused)});
  impl_->cancels.request(std::move(request), waiter);
}

void Engine::retry_blocking_job(std::string_view topic, std::string_view channel, MessageId id, WaiterId waiter, Now now) {
  const auto refuse = [&](Outcome outcome) { impl_->shared.events.admin.push_back({waiter, std::move(outcome)}); };
  if (Outcome refused = impl_->check_call(topic, std::nullopt); !refused.ok()) return refuse(std::move(refused));
  if (impl_->shared.frozen) return refuse({Code::frozen, "deliveries are frozen, so the files must not change"});
  const std::expected<Backlog, Outcome> backlog = Backlog::find(impl_->shared, impl_->topics, topic, channel, now);
  if (!backlog) return refuse(backlog.error());
  ChannelLane* lane = backlog->lane();
  std::optional<storage::WalCommand> command;
  using Retried = Channel::Retried;
  const Retried retried = lane == nullptr  ? Retried::not_blocking
                          : lane->removing ? Retried::not_known_yet
                                           : lane->channel().retry_now(id, now, command);
  if (retried == Retried::not_known_yet) return refuse({Code::busy, "the Channel is still looking up its keys"});
  if (retried == Retried::not_blocking) return refuse({Code::message_not_found, "no job with this id holds a slot of its key"});
  lane->commit(command, {.reply = waiter}, now);
  lane->mark();
}

void Engine::follow_owners(const OwnersAnswer& answer, Now now) {
  RQ_CHECK(following());
  if (impl_->shared.serving()) impl_->other_owners.apply(answer, now);
}

void Engine::set_following(bool following, Now now) {
  RQ_CHECK(impl_->options.may_follow_pollers && !impl_->options.follows_owners);
  if (following != this->following()) {
    impl_->shared.shares.open(now.mono);
    impl_->shared.review_permits_at = now.mono;
  }
  impl_->shared.window.set_extends(following, now.mono);
  if (following) return;
  impl_->shared.channels_elsewhere.clear();  // The provisional Channels stay, since they hold jobs.
  ++impl_->shared.owners_changes;
}

PermitState permit_state(Engine& engine, std::string_view topic, std::string_view channel, Instant at) {
  const Shared& shared = engine.internals().shared;
  const Topic* found = engine.internals().topics.live(topic);
  return {shared.takes_part_in_moves() && (shared.shares.answered() || shared.shares.awaits_first_answer(at)),
          found != nullptr && found->permits.allow(channel)};
}

bool Engine::takes_part_in_moves() const { return impl_->shared.options.trusts_discovery; }
bool Engine::following() const { return impl_->shared.window.extends(); }
void Engine::set_disk_hung(bool hung) { impl_->statistics.set_disk_hung(hung); }
void Engine::set_disk_short(bool is_short) { impl_->shared.window.set_disk_short(is_short); }
bool Engine::extension_ended() const {
  return impl_->shared.window.extension_ended({impl_->host.clock.now(), impl_->host.clock.wall()});
}

}  // namespace rq::queue
