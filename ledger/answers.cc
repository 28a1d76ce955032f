// What consumers answer to their messages, when a FIN is final, and L13.
#include <algorithm>
#include <utility>

#include "ledger/ledger.h"

namespace rq::ledger {

// Another connection got the message after this one, and certainly still has it when a command sent now arrives.
bool Ledger::held_elsewhere(ConsumerRef ref, const std::string& id, const Held& held, Now now) const {
  const Consumer& sender = consumers_[ref];
  const Channel& channel = channels_[sender.channel];
  if (sender.doubtful || sender.run != run_ || now.mono < channel.trust_from) return false;
  return std::any_of(channel.open.begin(), channel.open.end(), [&](ConsumerRef open) {
    const Consumer& other = consumers_[open];
    const auto entry = other.held.find(id);
    if (open == ref || entry == other.held.end()) return false;
    return entry->second.attempts > held.attempts && entry->second.commands == 0 &&
           lease_certain(other, entry->second, now.mono + settings_.transit_ns);
  });
}

Ledger::Copy* Ledger::copy_with_id(const Consumer& consumer, std::string_view id) {
  const auto message = by_id_.find(std::string(id));
  auto& copies = channels_[consumer.channel].copies;
  const auto copy = message == by_id_.end() ? copies.end() : copies.find(message->second);
  return copy == copies.end() ? nullptr : &copy->second;
}

void Ledger::fin_sent(ConsumerRef ref, std::string_view id, Now now) {
  Consumer& consumer = consumers_[ref];
  ++totals_.fins;
  note_answer(ref, id, now);
  if (const auto message = by_id_.find(std::string(id)); message != by_id_.end())
    channels_[consumer.channel].departures[message->second].fin_sent = true;
  // Also for a message that the client no longer holds: its next delivery may be on the way, and then this FIN finishes that.
  if (Copy* copy = copy_with_id(consumer, id)) {
    ++copy->fins_open;
    copy->settled_at = std::max(copy->settled_at, now.mono);
    if (settings_.settle_ns > 0) {
      Fins& fins = consumer.fins.try_emplace(std::string(id), Fins{now.mono, now.mono}).first->second;
      fins.last = now.mono;
      ++fins.unrefused;
      const auto held = consumer.held.find(std::string(id));
      fins.attempts = held == consumer.held.end() ? kAttemptsMax : held->second.attempts;
      consumer.fins_due = std::min(consumer.fins_due, now.mono + settings_.settle_ns);
    }
  }
  const auto entry = consumer.held.find(std::string(id));
  if (entry == consumer.held.end()) return;
  Held& held = entry->second;
  ++held.commands;
  if (held.pending != Held::Pending::none) return;
  held.elsewhere = held_elsewhere(ref, entry->first, held, now);
  held.pending = Held::Pending::fin;
  held.sent = now;
  held.order = ++order_;
}

void Ledger::finish(Channel& channel, MessageRef message, std::uint16_t attempts, Now now) {
  Copy& copy = channel.copies[message];
  if (std::exchange(copy.finished, true)) return;
  copy.finished_attempts = attempts;
  copy.finished_at = now.mono;
  ++totals_.fins_durable;
  charge_letters(channel, message, Instant::never(), "is a dead letter and was finished", now);
}

// The connection is alive, so a FIN that has had its time without a refusal was taken, even if its lease might have ended.
void Ledger::settle_fins(Consumer& consumer, Now now) {
  if (consumer.run != run_ || now.mono <= consumer.fins_due) return;
  Channel& channel = channels_[consumer.channel];
  consumer.fins_due = Instant::never();
  std::erase_if(consumer.fins, [&](const auto& entry) {
    const Fins& fins = entry.second;
    if (const Instant due = std::max(fins.last, held_until_.value_or(fins.last)) + settings_.settle_ns; now.mono <= due) {
      consumer.fins_due = std::min(consumer.fins_due, due);
      return false;
    }
    if (fins.unrefused == 0 || fins.failed || fins.first < channel.trust_from) return true;
    const MessageRef message = by_id_.at(entry.first);
    if (fins.unrefused > 1 || (channel.copies[message].highest > fins.attempts && further_lives(channel, message) == 0))
      find("L3", describe(channel, message) + " was delivered again after a FIN that was not refused", now);
    finish(channel, message, fins.attempts, now);
    return true;
  });
}

void Ledger::req_sent(ConsumerRef ref, std::string_view id, std::int64_t delay_ns, Now now) {
  Consumer& consumer = consumers_[ref];
  ++totals_.requeues;
  note_answer(ref, id, now);
  const auto entry = consumer.held.find(std::string(id));
  if (entry == consumer.held.end()) return;
  Held& held = entry->second;
  ++held.commands;
  if (held.pending != Held::Pending::none) return;
  held.pending = Held::Pending::req;
  held.sent = now;
  held.delay_ns = delay_ns + jumps_ns_;
  held.order = ++order_;
}

void Ledger::command_refused(ConsumerRef ref, std::string_view id, bool fin, Now now) {
  Consumer& consumer = consumers_[ref];
  ++totals_.refusals;
  if (Copy* copy = copy_with_id(consumer, id); copy != nullptr && fin && copy->fins_open > 0) --copy->fins_open;
  if (const auto fins = consumer.fins.find(id); fins != consumer.fins.end() && fin) --fins->second.unrefused;
  const auto entry = consumer.held.find(std::string(id));
  if (entry == consumer.held.end()) return;
  const Held& held = entry->second;
  const Channel& channel = channels_[consumer.channel];
  // The answer to a command for an earlier delivery of the same message says nothing about this one.
  const bool same = held.pending == (fin ? Held::Pending::fin : Held::Pending::req);
  if (!same) return;
  if (fin && held.commands == 1 && !channel.ephemeral && now.mono >= channel.trust_from &&
      lease_certain(consumer, held, now.mono))
    find("L13", describe(channel, held.message) + " is in its lease, and its FIN is refused", now);
  consumer.held.erase(entry);
}

void Ledger::command_failed(ConsumerRef ref, std::string_view id) {
  Consumer& consumer = consumers_[ref];
  const auto entry = consumer.held.find(std::string(id));
  if (entry != consumer.held.end()) entry->second.elsewhere = false;
  if (const auto fins = consumer.fins.find(id); fins != consumer.fins.end()) fins->second.failed = true;
}

void Ledger::touch_refused(ConsumerRef ref, std::string_view id, Now now) {
  const Consumer& consumer = consumers_[ref];
  const auto entry = consumer.held.find(std::string(id));
  if (entry == consumer.held.end() || !entry->second.elsewhere || consumer.doubtful || consumer.run != run_) return;
  find("L13", describe(channels_[consumer.channel], entry->second.message) + " is finished by a connection that had lost it",
       now);
}

}  // namespace rq::ledger
