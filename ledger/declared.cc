// What the topics file and rewinds mean to the ledger: L15 and L16.
#include <algorithm>
#include <utility>

#include "ledger/ledger.h"

namespace rq::ledger {

void Ledger::declare_channel(std::string_view topic, std::string_view name, std::optional<std::uint16_t> max_deliveries) {
  Channel& channel = channels_[channel_ref(topic, name)];
  channel.created = Now{};
  topics_[channel.topic].had_durable = true;
  if (max_deliveries) channel.attempts_max = *max_deliveries == 0 ? 0 : *max_deliveries + 1;
}

std::uint64_t Ledger::acknowledged_bytes(std::string_view name) {
  const std::uint32_t topic = topic_ref(name);
  std::uint64_t bytes = 0;
  for (const Record& record : messages_)
    if (publishes_[record.publish].topic == topic && publishes_[record.publish].answer == Answer::ok) bytes += record.bytes;
  return bytes;
}

void Ledger::stored_beside(PublishRef ref, std::uint32_t bytes) {
  messages_[publishes_[ref].first].bytes_beside = bytes;
  note_droppable(publishes_[ref].topic);
}

// A drop leaves seven eighths of the limit less one message, so a message is safe while all that may be stored from it on stays
// within that. What clients do at the same time allows no exact count of the backlog; stock.h has that.
void Ledger::note_droppable(std::uint32_t ref) {
  constexpr std::uint64_t kFramingBytes = 72, kEnvelopeBytes = 20;
  Topic& topic = topics_[ref];
  if (topic.drop_bytes == 0) return;
  std::vector<std::pair<Instant, std::uint64_t>> stored;  // the latest time of the append, and the bytes
  Instant last_sent{-1};                                  // A proxy that was cut off can bring an old publish after newer ones.
  for (const Record& record : messages_) {
    const Publish& publish = publishes_[record.publish];
    last_sent = std::max(last_sent, publish.sent.mono);
    const Instant latest = publish.answer == Answer::ok ? publish.ended.mono : Instant::never();
    // What is droppable already would sort last, and could not move the mark.
    if (publish.topic != ref || publish.answer == Answer::refused || latest <= topic.droppable) continue;
    const std::uint64_t key_bytes = record.key.empty() ? 0 : kEnvelopeBytes + record.key.size();
    stored.emplace_back(latest, record.bytes + record.bytes_beside + kFramingBytes + key_bytes);
  }
  std::sort(stored.rbegin(), stored.rend());
  std::uint64_t bytes = 0;
  for (const auto& [latest, size] : stored) {
    bytes += size;
    if (bytes <= topic.drop_bytes / 8 * 7) continue;
    // What is sent from now on is judged by the call that follows its own publish_sent().
    topic.droppable = std::max(topic.droppable, std::min(latest, last_sent));
    return;
  }
}

// Within the range nothing is final any more, and attempts may start again. Older messages keep what is known of them.
void Ledger::doubt_rewound(Channel& channel, Instant until) {
  for (auto& [ref, copy] : channel.copies) {
    if (!messages_[ref].id.empty() && messages_[ref].timestamp_ns < channel.rewind.since_ns) continue;
    copy.finished = false;
    copy.cancelled.reset();
    copy.seen.clear();
    copy.highest = copy.run_start_floor = copy.requeued = 0;
  }
  for (const ConsumerRef open : channel.open) consumers_[open].doubtful = true;
  channel.trust_from = until;
  channel.emptied.reset();
}

void Ledger::rewind_sent(std::string_view topic, std::string_view name, std::int64_t since_ns, Now now) {
  Channel& channel = channels_[channel_ref(topic, name)];
  channel.rewind = {now.mono, channel.trust_from, since_ns};
  channel.rewinds.push_back({since_ns, Instant::never()});
  doubt_rewound(channel, Instant::never());
}

void Ledger::rewind_ended(std::string_view topic, std::string_view name, std::optional<std::int64_t> owed_from_ns, Now now,
                          bool over) {
  Channel& channel = channels_[channel_ref(topic, name)];
  if (!owed_from_ns && !over) channel.rewind_until = now.mono + settings_.zombie_ns;
  if (!channel.rewinds.empty()) channel.rewinds.back().until = std::max(now.mono + 1, channel.rewind_until);
  doubt_rewound(channel, std::max({now.mono + 1, channel.rewind.trust_from, channel.rewind_until}));
  if (!owed_from_ns) return;
  for (auto& [ref, copy] : channel.copies)
    if (!messages_[ref].id.empty() && messages_[ref].timestamp_ns >= *owed_from_ns) copy.rewound_at = channel.rewind.sent;
}

}  // namespace rq::ledger
