// One batch for one consumer: its messages are reserved, read from disk if the cache lacks them, and handed over.
#include <algorithm>
#include <utility>

#include "core/base/probe.h"
#include "core/queue/topic/dispatcher.h"
#include "core/queue/topic/sparse_bodies.h"
#include "core/queue/topic/topic.h"

namespace rq::queue {
namespace {
constexpr std::size_t kBatchMessages = Channel::kBatchMax;  // read together for one consumer
// A read and a send cost as much as dozens of small messages. So in a long backlog a batch grows to kLongBatchMessages, up to:
constexpr std::uint64_t kLongBatchBytes = 256 << 10;
}  // namespace

struct Dispatcher::Batch {
  std::uint64_t bytes_max = 0, messages_max = 0;
  std::uint64_t bytes = 0, messages = 0;
  std::unique_ptr<Fetch> fetch;  // of what is not in the cache, and what comes after it
};

// Reserves up to a batch for one consumer and hands it over, or starts reading it. False when the Channel has nothing more to
// give now.
bool Dispatcher::fill(ChannelLane& lane, Consumer& consumer, std::uint64_t share, Now now) {
  // An old backlog is set aside only as fast as it moves. If it cannot move, the gap limit bounds it, and new messages pass.
  if (lane.channel().aged_count() >= kLetterBatchMax && lane.letters.refused.empty()) return false;
  if (lane.start_limit) share = std::min(share, starts_left(lane, now));
  RQ_SOMETIMES(lane.start_limit && share == 0, "delivery: a Channel's limit holds a consumer back");
  if (lane.start_limit && share == 0) return false;
  // By the next turn a page that was waited for may be gone again, and a Channel in memory may have dropped messages.
  const bool can_wait = !std::exchange(lane.waits_for_page, false) && !lane.in_memory();
  if (can_wait && (!shared_.allowance.left() || !shared_.allowance_turns.may_take(lane))) {
    RQ_SOMETIMES(!shared_.allowance.left(), "delivery: a Channel waits for the next turn");
    shared_.allowance_turns.wait(lane.waits_for_allowance);
    return false;
  }
  const std::uint64_t most = std::min(consumer.free_rdy(), share);
  const bool takes_all = consumer.is_lease() || lane.channel().key_limits().keeps_order();
  const std::size_t want = takes_all ? most : std::min<std::uint64_t>(most, kBatchMessages);
  const bool backlog = topic_.log()->deliverable() >= lane.channel().cursor() + kLongBatchMessages * lane.consumers.size();
  Batch batch;
  batch.messages_max = backlog && !takes_all ? std::min<std::uint64_t>(most, kLongBatchMessages) : want;
  batch.bytes_max = std::min(shared_.room_of(consumer), consumer.is_lease() ? Engine::kLeaseBytesMax : UINT64_MAX);
  const std::size_t handed_before = shared_.events.deliveries.size();
  Taken taken = Taken::one;
  while (batch.messages < want && taken == Taken::one)
    if (!take_many(lane, consumer, batch, want - batch.messages, now)) taken = take_one(lane, consumer, batch, now);
  batch.bytes_max = std::min(batch.bytes_max, kLongBatchBytes);
  while (taken == Taken::one && take_many(lane, consumer, batch, batch.messages_max - batch.messages, now)) continue;
  consumer.full = taken == Taken::batch_full;
  copy_sparse_bodies(std::span(shared_.events.deliveries).subspan(handed_before));
  note_fetch(batch.messages, batch.bytes, batch.fetch != nullptr);
  if (can_wait) shared_.allowance.delivered(batch.messages, batch.bytes);
  if (can_wait && batch.messages > 0 && io::buggify(shared_.host, "delivery: a short turn")) shared_.allowance.use_up();
  if (batch.messages > 0) ++lane.next_consumer;
  lane.on_delivery(consumer);
  if (batch.fetch) {
    consumer.fetching = true;
    batch.fetch->leases_end = now.mono + consumer.lease_ns();
    fetches_.push_back(std::move(batch.fetch));
    fetches_.back()->start();
  }
  return taken != Taken::nothing;
}

// As take_one() for up to `most`, where none of them could have to be put back. False: it took none.
[[gnu::flatten]] bool Dispatcher::take_many(ChannelLane& lane, Consumer& consumer, Batch& batch, std::size_t most, Now now) {
  if (topic_.policy().ttl_discard || batch.bytes >= batch.bytes_max) return false;
  if (!shared_.slot_left() || !shared_.slot_turns.may_take(lane) || !shared_.read_left() || !shared_.read_turns.may_take(lane))
    return false;
  const std::uint64_t slots = shared_.options.node_delivery_inflight_messages - shared_.slots_in_use;
  const std::span room = std::span(shared_.reserved).first(std::min({most, slots, Channel::kBatchMax}));
  const std::size_t count =
      lane.channel().reserve_batch(*topic_.log(), now, consumer.id, consumer.lease_ns(), batch.bytes_max - batch.bytes, room);
  if (count == 0) return false;
  lane.note_changed();
  for (const Reservation& reservation : room.first(count))
    admit(lane, consumer, batch, reservation, topic_.log()->cached_body(reservation.message.position), now);
  return true;
}

Dispatcher::Taken Dispatcher::take_one(ChannelLane& lane, Consumer& consumer, Batch& batch, Now now) {
  if (!shared_.slot_left() || !shared_.slot_turns.may_take(lane)) {
    RQ_SOMETIMES(!shared_.slot_left(), "delivery: no message slot is free");
    shared_.slot_turns.wait(lane.waits_for_slot);
    return Taken::nothing;
  }
  Reservation reservation;
  const Reserve result = lane.channel().reserve(*topic_.log(), now, consumer.id, consumer.lease_ns(), reservation);
  lane.waits_for_page = result == Reserve::loading;
  if (result != Reserve::reserved) return Taken::nothing;
  lane.note_changed();
  const MessageMeta& message = reservation.message;
  const auto cancel = [&] { lane.channel().cancel(message.id, reservation.token); };
  if (topic_.policy().ttl_discard && !limit_lease(lane, message, now)) {  // not durable yet, so that no pass could take it
    cancel();
    return Taken::nothing;
  }
  Slice body = topic_.log()->cached_body(message.position);
  const bool alone = batch.bytes == 0 && consumer.held_bytes == 0;
  if (!alone && batch.bytes + message.body_bytes > batch.bytes_max) {
    cancel();
    return Taken::batch_full;
  }
  if (body.empty() && !batch.fetch && (!shared_.read_left() || !shared_.read_turns.may_take(lane))) {
    cancel();
    shared_.read_turns.wait(lane.waits_for_read);
    return Taken::nothing;
  }
  admit(lane, consumer, batch, reservation, std::move(body), now);
  return Taken::one;
}

void Dispatcher::admit(ChannelLane& lane, Consumer& consumer, Batch& batch, const Reservation& reservation, Slice body, Now now) {
  ++batch.messages;
  if (set_aside_if_dead(lane, reservation, now)) return;
  batch.bytes += reservation.message.body_bytes;
  if (consumer.outstanding++ == 0 && now.mono >= consumer.silence_resumes_until) consumer.answered_at = now.mono;
  ++shared_.slots_in_use;
  if (!sampled_out(lane, consumer, reservation, now)) pass_on(lane, consumer, batch, reservation, std::move(body), now);
}

// Now, or with the batch.
void Dispatcher::pass_on(ChannelLane& lane, Consumer& consumer, Batch& batch, const Reservation& reservation, Slice body,
                         Now now) {
  const std::uint64_t held = 2 * std::uint64_t{reservation.message.body_bytes};
  if (!body.empty()) ++shared_.metrics.payload_cache_hits;
  const std::uint64_t start = lane.log_start(reservation, now);
  if (start == 0 && !batch.fetch && !body.empty() && shared_.holds.take(held, Shared::size_of(body.size()))) {
    consumer.held_bytes += held;
    if (const std::uint64_t spare = hand_over(lane, consumer.id, reservation, std::move(body), now))
      shared_.give_back_bytes(consumer, spare);
    return;
  }
  // A lease gets its messages together. Those that it has must not wait for the disk or the budget, so the batch ends here.
  if (consumer.is_lease() && !batch.fetch && consumer.outstanding > 1) {
    RQ_SOMETIMES(true, "delivery: a lease's batch ends with its cached messages");
    lane.channel().cancel(reservation.message.id, reservation.token);
    batch.bytes_max = 0;
    return shared_.give_back_slot(consumer);
  }
  if (!batch.fetch) {
    batch.fetch = std::make_unique<Fetch>(shared_, topic_, lane, consumer.id);
    batch.fetch->items.reserve(batch.messages_max);
  }
  batch.fetch->awaited_start = std::max(batch.fetch->awaited_start, start);
  batch.fetch->add(reservation, std::move(body));
}

void Dispatcher::note_fetch(std::uint64_t messages, std::uint64_t bytes, bool reads) {
  EngineMetrics& metrics = shared_.metrics;
  ++metrics.fetch_requests;
  if (messages == 0) {
    ++metrics.fetch_empty;
    return;
  }
  ++metrics.fetch_batches;
  metrics.fetch_messages += messages;
  metrics.fetch_bytes += bytes;
  if (!reads) metrics.payload_read_us.add_us(0);  // everything was in the cache
}

// A message that is too old goes to the dead letters instead, and so does every message if no delivery is allowed.
bool Dispatcher::set_aside_if_dead(ChannelLane& lane, const Reservation& reservation, Now now) {
  if (topic_.policy().ttl_discard) return false;
  const DeadLetterCause cause =
      dead_letter_cause(shared_.options.dead_letters, topic_.name(), reservation.attempts, age_origin_ns(reservation.message),
                        now.wall, lane.max_deliveries_of(reservation.message));
  if (cause == DeadLetterCause::none) return false;
  if (cause == DeadLetterCause::age && lane.channel().was_revived(reservation.message.position)) return false;
  RQ_SOMETIMES(cause == DeadLetterCause::age, "dead letters: a message is too old");
  lane.channel().set_aside(reservation);
  return true;
}

bool Dispatcher::sampled_out(ChannelLane& lane, Consumer& consumer, const Reservation& reservation, Now now) {
  if (consumer.options.sample_rate == 0) return false;
  const std::uint32_t turn = consumer.sample_turn;
  consumer.sample_turn = (turn + 1) % 100;
  if (turn < consumer.options.sample_rate) return false;
  RQ_SOMETIMES(true, "delivery: sampling finishes a message unseen");
  std::optional<storage::WalCommand> command;
  const Held held = lane.channel().finish(consumer.id, reservation.message.id, command);
  RQ_CHECK(held == Held::ok);
  lane.channel().note_discard(reservation.message.position, command);
  lane.commit(command, {.consumer = consumer.id, .id = reservation.message.id, .silent = true}, now);
  return true;
}

std::uint64_t Dispatcher::hand_over(ChannelLane& lane, ConsumerId consumer, const Reservation& reservation, Slice body, Now now) {
  if (lane.start_limit) lane.start_limit->start(now.mono);
  const MessageMeta& message = reservation.message;
  if (message.key_hash != 0) lane.channel().note_sent(message.id, now);
  shared_.events.deliveries.push_back({consumer, message.id, reservation.token, message.timestamp_ns, reservation.attempts,
                                       std::move(body), WallTime{topic_.expiry.time_of(message.timestamp_ns)}});
  Delivery& delivery = shared_.events.deliveries.back();
  delivery.is_last_attempt = lane.channel().is_last_attempt(reservation);
  delivery.expired_twice = reservation.attempts > 2 && lane.channel().expired_twice(message.id);
  if (!shared_.has_keys() || !storage::begins_with_marker(delivery.body.bytes())) return 0;
  delivery.envelope = storage::take_envelope(delivery.body);
  return 2 * std::uint64_t{delivery.envelope.size()};
}

// The lease ends with the message at the latest. False: it has expired.
bool Dispatcher::limit_lease(ChannelLane& lane, const MessageMeta& message, Now now) {
  if (topic_.expiry.expired(message.timestamp_ns, now)) return false;
  lane.cap_lease_at_ttl(message.id, message.timestamp_ns, now);
  return true;
}

// While the batch was read, its Channel was fenced or one of its messages expired.
bool Dispatcher::must_cancel(const Fetch& fetch, Now now) {
  if (shared_.access.check(topic_.name(), fetch.lane->channel().name(), now.wall) != Code::ok) return true;
  const auto late = [&](const Fetch::Item& item) { return topic_.expiry.expired(item.reservation.message.timestamp_ns, now); };
  if (!topic_.policy().ttl_discard || std::ranges::none_of(fetch.items, late)) return false;
  topic_.expiry.want();
  return true;
}

// Nobody has seen its messages, so their attempts do not count.
void Dispatcher::put_back(Fetch& fetch) {
  fetch.leases_end = Instant::never();
  Consumer* consumer = shared_.consumers.find(fetch.consumer);
  if (fetch.lane == nullptr || consumer == nullptr) return;
  for (const Fetch::Item& item : fetch.items)
    if (fetch.lane->channel().cancel(item.reservation.message.id, item.reservation.token)) shared_.give_back_slot(*consumer);
  fetch.lane->note_changed();
}

void Dispatcher::give_up_fetches(ConsumerId consumer) {
  for (const auto& fetch : fetches_) {
    if (fetch->consumer != consumer) continue;
    put_back(*fetch);
    fetch->consumer = ConsumerId::none;
    fetch->give_up();
  }
}

// The bodies are there, or the storage has failed: then nothing is handed over any more.
void Dispatcher::fetch_done(Fetch& fetch, Now now) {
  Consumer* consumer = shared_.consumers.find(fetch.consumer);
  if (consumer != nullptr) consumer->fetching = false;
  if (shared_.fault || fetch.lane == nullptr || consumer == nullptr) return;
  ChannelLane& lane = *fetch.lane;
  if (must_cancel(fetch, now)) {
    put_back(fetch);
    return mark(lane);
  }
  // The maximum limits TOUCH. It never shortens the first lease.
  const std::int64_t max_timeout_ns = std::max(lease_cap_ns(*consumer), consumer->lease_ns());
  const std::size_t handed_before = shared_.events.deliveries.size();
  std::uint64_t not_handed = 0;
  Token touched_below = 0;  // tokens rise along the items
  for (Fetch::Item& item : fetch.items) {
    const Reservation& reservation = item.reservation;
    // The lease starts at the hand-over. A message that was emptied or timed out meanwhile is dropped here alone.
    if (reservation.token >= touched_below)
      touched_below = reservation.token + lane.channel().touch_batch(reservation, now, max_timeout_ns);
    if (reservation.token >= touched_below &&
        lane.channel().touch(consumer->id, reservation.message.id, now, consumer->lease_ns(), max_timeout_ns) != Held::ok) {
      RQ_SOMETIMES(true, "delivery: a message vanished while its body was read");
      not_handed += 2 * std::uint64_t{reservation.message.body_bytes};
      continue;
    }
    if (set_aside_if_dead(lane, reservation, now)) {
      shared_.give_back_slot(*consumer);
      not_handed += 2 * std::uint64_t{reservation.message.body_bytes};
      continue;
    }
    if (topic_.policy().ttl_discard) limit_lease(lane, reservation.message, now);
    not_handed += hand_over(lane, consumer->id, reservation, std::move(item.body), now);
  }
  copy_sparse_bodies(std::span(shared_.events.deliveries).subspan(handed_before));
  consumer->held_bytes += fetch.pass_on();
  shared_.give_back_bytes(*consumer, not_handed);
  mark(lane);
}

}  // namespace rq::queue
