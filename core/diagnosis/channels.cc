// The findings about one Channel.
#include <fmt/format.h>

#include <algorithm>

#include "core/diagnosis/diagnoser.h"
#include "core/diagnosis/words.h"

namespace rq::diagnosis {
namespace {

constexpr std::uint64_t kIdleGraces = 10;  // A backlog that does not grow may be without consumers for this many grace periods.
constexpr std::uint64_t kFinishesPerTimeoutMin = 10;

// The Channel's state over the owners on which it is not paused.
struct Symptoms {
  bool paused = true;  // on every owner
  std::uint64_t timeouts_since_finish = 0, requeues_since_finish = 0;
  std::uint64_t unanswered_seconds = 0, requeuing_seconds = 0;
  std::uint64_t waiting_seconds = 0, paused_seconds = 0, blocked_seconds = 0;
  bool blocked = false;
};

}  // namespace

void Diagnoser::judge_channel_owners(const Topic& topic, const Channel& channel) {
  const std::string names = fmt::format("{} {}", topic.name, channel.name);
  const auto paused = static_cast<std::size_t>(std::ranges::count_if(channel.shares, &wire::ChannelCounts::paused));
  const auto runs = [](const wire::ChannelCounts* share) {
    return !share->paused && !share->pause_pending && !share->provisional;
  };
  if (paused > 0 && std::ranges::any_of(channel.shares, runs))
    return report("owners_differ", topic.name, channel.name, channel.waiting, partly_paused_text(paused, channel.shares.size()),
                  {"channel pause " + names});
  // A new Channel needs a moment to reach all owners. One that has rates already existed at the reading before.
  if (channel.ephemeral || !channel.rates) return;
  for (std::size_t i = 0; i < topic.owners.size(); ++i) {
    const wire::TopicCounts& share = *topic.shares[i];
    if (share.message_count == 0 || !share.publish_rate || std::ranges::count(channel.owners, topic.owners[i]) > 0) continue;
    return report("owners_differ", topic.name, channel.name, share.message_count,
                  fmt::format("it exists on {} of {} owners, and does not receive the messages on {}", channel.owners.size(),
                              topic.owners.size(), topic.owners[i]),
                  {"channel create " + names});
  }
}

void Diagnoser::judge_delivery(const Topic& topic, const Channel& channel) {
  if (channel.depth == 0) return;
  Symptoms is;
  for (std::size_t i = 0; i < channel.owners.size(); ++i) {
    const wire::ChannelCounts& share = *channel.shares[i];
    const auto owner = static_cast<std::size_t>(std::ranges::find(topic.owners, channel.owners[i]) - topic.owners.begin());
    const std::uint64_t age = age_seconds(channel.owners[i], share.oldest_unfinished_ms);
    const std::uint64_t waited = share.waiting() == 0 ? 0 : share.waiting_seconds.value_or(age);
    if (share.paused || topic.shares[owner]->paused || (share.provisional && channel.paused)) {
      is.paused_seconds = std::max(is.paused_seconds, waited);
      continue;
    }
    is.paused = false;
    is.waiting_seconds = std::max(is.waiting_seconds, waited);
    if (share.in_flight_count > 0) is.timeouts_since_finish += share.timeouts_since_finish;
    is.unanswered_seconds = std::max(is.unanswered_seconds, share.unanswered_seconds);
    is.requeues_since_finish += share.requeues_since_finish;
    is.requeuing_seconds = std::max(is.requeuing_seconds, share.requeuing_seconds);
    is.blocked = is.blocked || share.blocked_by_ack_window;
    if (share.blocked_by_ack_window) is.blocked_seconds = std::max(is.blocked_seconds, age);
  }
  const std::string names = fmt::format("{} {}", topic.name, channel.name);
  const auto tell = [&](std::string_view code, std::uint64_t count, std::string detail, const Advice& advice) {
    report(code, topic.name, channel.name, count, std::move(detail), advice);
  };
  const std::uint64_t grace = options_.grace_seconds;
  const std::string waiting = count_of(channel.waiting, "waiting message");
  if (is.paused) {
    if (is.paused_seconds < grace || channel.waiting == 0) return;
    return tell("paused", channel.waiting, fmt::format("{} paused, with {}", topic.paused ? "its Topic is" : "it is", waiting),
                {topic.paused ? fmt::format("topic unpause {}", topic.name) : "channel unpause " + names, {}, is.paused_seconds});
  }
  const wire::ChannelRates rates = channel.rates.value_or(wire::ChannelRates{});
  const std::string show_holders = fmt::format("peek {} --state in-flight", names), show_consumers = "clients " + names;
  if (is.timeouts_since_finish > 0 && rates.finished <= rates.timed_out)
    return tell("consumers_hung", channel.in_flight,
                fmt::format("its consumers hold {} and finish none in time ({} since the last finish); restart them, and do not "
                            "raise RDY",
                            count_of(channel.in_flight, "message"), count_of(is.timeouts_since_finish, "timeout")),
                {show_holders});
  if (rates.timed_out > rates.finished / kFinishesPerTimeoutMin && channel.in_flight > 0)
    return tell("messages_time_out", channel.in_flight,
                "more than one message in ten times out and is redelivered; a consumer hangs, or needs a longer msg_timeout",
                {show_holders});
  if (is.unanswered_seconds > 0 && is.unanswered_seconds >= grace)
    return tell("consumers_hung", channel.in_flight,
                fmt::format("a consumer has held messages for {} without finishing one; restart it unless its handler takes that "
                            "long, and do not raise RDY",
                            age_text(is.unanswered_seconds)),
                {show_consumers, {}, is.unanswered_seconds});
  if (is.requeues_since_finish >= kRequeuesMin && is.requeuing_seconds >= grace && rates.finished == 0 && channel.clients > 0u)
    return tell("consumers_requeue", channel.depth,
                fmt::format("its consumers have requeued {} in {} and finished none; their log should say why the handler fails",
                            count_of(is.requeues_since_finish, "message"), age_text(is.requeuing_seconds)),
                {show_consumers, {}, is.requeuing_seconds});
  if (is.blocked && is.blocked_seconds >= grace)
    return tell("channel_blocked", channel.waiting,
                fmt::format("its oldest unfinished message holds the ack window, with {} behind it; peek shows that message "
                            "first, and `dead-letters move` releases it",
                            waiting),
                {"peek " + names, {}, is.blocked_seconds});
  if (channel.waiting == 0 || is.waiting_seconds < grace) return;
  const std::string backlog = fmt::format("it has {}, up to {} old", waiting, age_text(is.waiting_seconds));
  if (channel.clients == std::uint64_t{0}) {
    if (rates.depth <= 0 && is.waiting_seconds / kIdleGraces < grace) return;
    return tell("no_consumer", channel.waiting, backlog + ", and no consumer; start one",
                {"peek " + names, (channel.declared ? "channel empty " : "channel delete ") + names, is.waiting_seconds});
  }
  if (channel.rates && rates.finished == 0)
    return tell("backlog_stalled", channel.waiting, backlog + ", and its consumers finish nothing",
                {show_consumers, {}, is.waiting_seconds});
  if (rates.depth > 0)
    tell("backlog_growing", channel.waiting, backlog + ", and its consumers are slower than its producers; add consumers",
         {fmt::format("topics {}", topic.name), {}, is.waiting_seconds});
}

}  // namespace rq::diagnosis
