// Workers that pull over HTTP. Unlike NSQ consumers, they hear when an answer is durable. L19 and L20 are here too.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "ledger/ledger.h"

namespace rq::ledger {

// A 204 does not say that the Channel exists, so this makes no message owed to it.
ConsumerRef Ledger::receive_sent(std::string_view topic, std::string_view name, std::int64_t lease_ns, Now now) {
  const ChannelRef channel = channel_ref(topic, name);
  begin_channel(channels_[channel]);
  const ConsumerRef ref = add_consumer(channel, lease_ns, now);
  ready(ref, 1);
  consumers_[ref].pulls = true;
  return ref;
}

std::vector<ConsumerRef> Ledger::split_batch(ConsumerRef receive, std::size_t messages) {
  consumers_[receive].in_batch = true;
  const Consumer first = consumers_[receive];
  std::vector<ConsumerRef> refs{receive};
  while (refs.size() < messages) {
    refs.push_back(static_cast<ConsumerRef>(consumers_.size()));
    consumers_.push_back(first);
    if (first.run == run_) channels_[first.channel].open.push_back(refs.back());
  }
  return refs;
}

// From now on, the next delivery may show the same attempts again.
void Ledger::give_back_sent(ConsumerRef ref, std::string_view id, std::int64_t delay_ns, Now now) {
  req_sent(ref, id, delay_ns, now);
  Consumer& consumer = consumers_[ref];
  Held& held = consumer.held.at(std::string(id));
  if (std::exchange(held.given_back, true)) return;
  Copy& copy = channels_[consumer.channel].copies[held.message];
  std::erase(copy.seen, held.attempts);
  --held.attempts;
  copy.highest = std::min(copy.highest, held.attempts);
}

void Ledger::extension_sent(ConsumerRef ref, std::int64_t lease_ns) {
  Consumer& consumer = consumers_[ref];
  consumer.extended_until = {};
  if (lease_ns > 0) consumer.lease_ns = std::min(consumer.lease_ns, lease_ns);
}

void Ledger::extension_confirmed(ConsumerRef ref, Instant until) { consumers_[ref].extended_until = until; }

void Ledger::receipt_refused(ConsumerRef ref, std::string_view id, std::string_view reason, Now now) {
  const Consumer& consumer = consumers_[ref];
  const Channel& channel = channels_[consumer.channel];
  const Held& held = consumer.held.at(std::string(id));
  if (now.mono >= channel.trust_from && lease_certain(consumer, held, now.mono))
    find("L20", fmt::format("{} is in its lease, and its receipt is refused as {}", describe(channel, held.message), reason),
         now);
}

// These are the leases that a clean stop certainly has to keep.
void Ledger::save_leases(Now now) {
  for (const Channel& channel : channels_) {
    for (const ConsumerRef ref : channel.open) {
      const Consumer& consumer = consumers_[ref];
      if (!consumer.pulls || consumer.held.empty()) continue;
      const Held& held = consumer.held.begin()->second;
      if (held.commands == 0 && lease_certain(consumer, held, now.mono)) saved_leases_.push_back(ref);
    }
  }
}

void Ledger::leases_restored(Now now) {
  constexpr std::int64_t kAddedByAStartNs = 30 * kSecond;
  for (const ConsumerRef ref : std::exchange(saved_leases_, {})) {
    Consumer& consumer = consumers_[ref];
    Channel& channel = channels_[consumer.channel];
    if (!consumer.open || channel.trust_from > consumer.opened.mono) continue;
    consumer.run = run_;
    // An extension that is under way may arrive first, and the lease then runs from that moment.
    consumer.extended_until = now.mono + std::min(consumer.lease_ns, kAddedByAStartNs);
    channel.open.push_back(ref);
  }
}

void Ledger::answer_confirmed(ConsumerRef ref, std::string_view id, Now now) {
  Consumer& consumer = consumers_[ref];
  Channel& channel = channels_[consumer.channel];
  const Held& held = consumer.held.at(std::string(id));
  if (held.elsewhere && !consumer.doubtful) stale_receipt_taken("another consumer holds its message", now);
  if (consumer.opened.mono < channel.trust_from) return;
  // The lease has lasted until this answer, so nobody else can have got its message before.
  for (const Suspect& suspect : consumer.suspects)
    if (suspect.rule == "L5" && !consumer.doubtful) find("L5", suspect.text, now);
  Copy& copy = channel.copies[held.message];
  if (held.given_back) copy.given_back = std::min(copy.deliveries, copy.given_back + 1);
  if (held.pending == Held::Pending::fin) return finish(channel, held.message, held.attempts, now);
  copy.requeued = std::max(copy.requeued, held.attempts);
}

// A short lease can run out while its message is still being read from disk.
void Ledger::receive_ended(ConsumerRef ref, Now now) {
  Consumer& consumer = consumers_[ref];
  consumer.saw_all = consumer.lease_ns > settings_.transit_ns && topics_[channels_[consumer.channel].topic].policies.empty();
  closed(ref, now);
}

void Ledger::stale_receipt_taken(std::string_view why, Now now) {
  find("L19", fmt::format("a receipt is taken although {}", why), now);
}

}  // namespace rq::ledger
