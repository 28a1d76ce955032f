// Workers that pull over HTTP. Unlike NSQ consumers, they hear when an answer is durable. L19 is here too.
#include <fmt/format.h>

#include <algorithm>

#include "ledger/ledger.h"

namespace rq::ledger {

// A 204 does not say that the Channel exists, so this makes no message owed to it.
ConsumerRef Ledger::receive_sent(std::string_view topic, std::string_view name, std::int64_t lease_ns, Now now) {
  const ChannelRef channel = channel_ref(topic, name);
  begin_channel(channels_[channel]);
  const ConsumerRef ref = add_consumer(channel, lease_ns, now);
  ready(ref, 1);
  return ref;
}

void Ledger::answer_confirmed(ConsumerRef ref, std::string_view id, Now now) {
  Consumer& consumer = consumers_[ref];
  Channel& channel = channels_[consumer.channel];
  const Held& held = consumer.held.at(std::string(id));
  if (held.elsewhere && !consumer.doubtful) stale_receipt_taken("another consumer holds its message", now);
  if (consumer.opened.mono < channel.trust_from) return;
  Copy& copy = channel.copies[held.message];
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
