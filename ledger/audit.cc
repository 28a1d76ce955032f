// The rules that can only be judged at the end: everything owed was delivered, requests are whole, ids ascend.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "ledger/ledger.h"

namespace rq::ledger {
namespace {
std::uint64_t number_of(std::string_view hex) {
  std::uint64_t value = 0;
  std::from_chars(hex.data(), hex.data() + hex.size(), value, 16);
  return value;
}
}  // namespace

// Whether this Channel certainly has to hold what the request published, were it stored.
bool Ledger::owed(const Channel& channel, const Publish& publish) const {
  if (channel.ephemeral || !channel.created || publish.topic != channel.topic || publish.evicted) return false;
  const Instant sent = publish.sent.mono;
  if (may_have_expired(publish, Instant::never()) || sent <= topics_[channel.topic].droppable) return false;
  if (sent < channel.removed || sent < topics_[channel.topic].removed) return false;
  if (sent >= channel.created->mono) return true;  // R39
  for (const Topic::Deletion& deletion : topics_[channel.topic].deletions)
    if (channel.created->mono > deletion.sent && sent < deletion.until) return false;
  if (channel.first) return true;                                                                               // R37
  return settings_.wall_is_steady && publish.sent.wall.ns > channel.created->wall.ns - settings_.bootstrap_ns;  // R38
}

std::uint64_t Ledger::missing() const {
  std::uint64_t count = 0;
  for (const Channel& channel : channels_) {
    for (const Publish& publish : publishes_) {
      if (publish.answer != Answer::ok || !owed(channel, publish)) continue;
      for (MessageRef ref = publish.first; ref < publish.first + publish.count; ++ref) {
        const auto copy = channel.copies.find(ref);
        if ((copy == channel.copies.end() || !copy->second.settled()) && !may_be_cancelled(channel, ref)) ++count;
      }
    }
  }
  return count;
}

bool Ledger::is_kept(const Channel& channel, MessageRef message) const {
  const auto copy = channel.copies.find(message);
  return (copy == channel.copies.end() || !copy->second.settled()) && untouched(channel, message) &&
         !may_be_cancelled(channel, message);
}

bool Ledger::is_unfinished(MessageRef message, std::string_view channel_name, Now now) {
  const Publish& publish = publishes_[messages_[message].publish];
  const Channel& channel = channels_[channel_ref(topics_[publish.topic].name, channel_name)];
  return now.mono >= channel.trust_from && publish.answer == Answer::ok && owed(channel, publish) && is_kept(channel, message);
}

std::optional<MessageRef> Ledger::message_with_id(const std::string& id) const {
  const auto known = by_id_.find(id);
  return known == by_id_.end() ? std::nullopt : std::optional(known->second);
}

std::vector<Ledger::Promise> Ledger::promises(Now now) const {
  std::vector<Promise> all;
  for (const Channel& channel : channels_) {
    if (now.mono < channel.trust_from) continue;
    for (const Publish& publish : publishes_) {
      if (publish.answer != Answer::ok || !owed(channel, publish)) continue;
      for (MessageRef ref = publish.first; ref < publish.first + publish.count; ++ref) {
        const auto copy = channel.copies.find(ref);
        const bool known = copy != channel.copies.end(), finished = known && (copy->second.finished || copy->second.cancelled);
        const bool kept = settings_.relaxed_ns == 0 && is_kept(channel, ref);
        const bool cancelled = std::ranges::any_of(
            messages_[ref].cancels, [&](CancelRef each) { return cancels_[each].taken && concerns(cancels_[each], channel); });
        if (finished || kept)
          all.push_back(
              {topics_[channel.topic].name, channel.name, messages_[ref].label, messages_[ref].hash, finished, cancelled});
      }
    }
  }
  return all;
}

void Ledger::audit(Now now) {
  for (const Channel& channel : channels_) {
    for (const Publish& publish : publishes_) {
      if (publish.answer != Answer::ok || !owed(channel, publish)) continue;
      for (MessageRef ref = publish.first; ref < publish.first + publish.count; ++ref) {
        ++totals_.audited;
        const auto copy = channel.copies.find(ref);
        if ((copy != channel.copies.end() && copy->second.settled()) || may_be_cancelled(channel, ref)) continue;
        if (copy != channel.copies.end() && copy->second.settled_at < copy->second.rewound_at) {
          find("L16", describe(channel, ref) + " is in the range of a rewind, and is not delivered again", now);
          continue;
        }
        find("L4",
             fmt::format("{} was acknowledged at {} ms, {}, and is not delivered", describe(channel, ref),
                         publish.ended.mono.ns / kMillisecond,
                         copy == channel.copies.end() || copy->second.deliveries == 0 ? "never seen" : "never finished"),
             now);
      }
    }
    audit_whole(channel, now);
    audit_causes(channel, now);
  }
  audit_order(now);
}

// L8: a request without an answer is stored as a whole or not at all. In a relaxed mode a part of it may have been delivered
// before a power loss took all of it.
void Ledger::audit_whole(const Channel& channel, Now now) {
  if (settings_.relaxed_ns > 0) return;
  for (const Publish& publish : publishes_) {
    if (publish.count < 2 || publish.answer == Answer::ok || !owed(channel, publish)) continue;
    std::uint32_t seen = 0;
    for (MessageRef ref = publish.first; ref < publish.first + publish.count; ++ref) {
      const auto copy = channel.copies.find(ref);
      if (copy != channel.copies.end() && (copy->second.deliveries > 0 || copy->second.moved || copy->second.fins_open > 0))
        ++seen;
    }
    if (seen != 0 && seen != publish.count)
      find("L8", fmt::format("{}: {} of {} messages of one request", describe(channel, publish.first), seen, publish.count), now);
  }
}

// L8: consecutive ids inside a request, ascending from an answered request to the next one sent on that Topic.
void Ledger::audit_order(Now now) {
  struct Entry {
    Instant at;
    bool ends;  // at one instant a request is sent before another one's answer counts
    std::uint64_t low, high;
    PublishRef publish;
  };
  for (std::uint32_t topic = 0; topic < topics_.size(); ++topic) {
    std::vector<Entry> entries;
    for (PublishRef ref = 0; ref < publishes_.size(); ++ref) {
      const Publish& publish = publishes_[ref];
      if (publish.topic != topic) continue;
      std::uint64_t low = 0, high = 0;
      for (std::uint32_t i = 0; i < publish.count; ++i) {
        const std::string& id = messages_[publish.first + i].id;
        if (id.empty()) continue;
        const std::uint64_t number = number_of(id);
        if (low == 0) low = number;
        if (high != 0 && number != low + i && low == number_of(messages_[publish.first].id))
          find("L8", fmt::format("{}: ids of one request are not consecutive", messages_[publish.first].label), now);
        high = number;
      }
      if (low == 0) continue;
      entries.push_back({publish.sent.mono, false, low, high, ref});
      if (publish.answer == Answer::ok) entries.push_back({publish.ended.mono, true, low, high, ref});
    }
    std::sort(entries.begin(), entries.end(), [](const Entry& a, const Entry& b) {
      if (a.at != b.at) return a.at < b.at;
      if (a.ends != b.ends) return !a.ends;
      return a.publish < b.publish;
    });
    std::uint64_t highest = 0;
    for (const Entry& entry : entries) {
      if (entry.ends) {
        highest = std::max(highest, entry.high);
      } else if (entry.low <= highest) {
        find("L8",
             fmt::format("{}: id {:016x} is not above {:016x}, which was acknowledged before it was sent",
                         messages_[publishes_[entry.publish].first].label, entry.low, highest),
             now);
      }
    }
  }
}

std::string Ledger::describe(const Channel& channel, MessageRef ref) const {
  const Record& record = messages_[ref];
  return fmt::format("{}/{}: \"{}\" ({})", topics_[channel.topic].name, channel.name, record.label,
                     record.id.empty() ? "id unknown" : record.id);
}

std::string Ledger::report() const {
  const Totals& t = totals_;
  std::string out = fmt::format(
      "{} messages in {} publishes: {} acknowledged, {} refused, {} ambiguous\n"
      "{} deliveries ({} again), {} FIN ({} seen durable), {} REQ, {} commands refused\n"
      "{} Broker runs ended ({} clean), {} removals, {} dead letters, {} copies audited\n",
      t.messages, t.publishes, t.acknowledged, t.refused, t.ambiguous, t.deliveries, t.redeliveries, t.fins, t.fins_durable,
      t.requeues, t.refusals, t.runs, t.clean_stops, t.removals, t.letters, t.audited);
  for (const Finding& finding : findings_)
    out += fmt::format("{} at {} ms: {}\n", finding.rule, finding.at.mono.ns / kMillisecond, finding.text);
  return out;
}

}  // namespace rq::ledger
